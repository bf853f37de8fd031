//! Locustfiles on a cluster: to the masters, a bridge with its Locust processes is a worker.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Stdio};

use serde_json::{Value, json};

use super::python_locust::{PythonLocust, environment};
use super::tcp_balancer::TcpBalancer;
use crate::support::cluster::run::{await_requests, exchanges, stop_run};
use crate::support::cluster::{Cluster, Options, free_ports};
use crate::support::raw_http;
use crate::support::target::Target;

const LOCUSTFILE: &str = "from locust import FastHttpUser, constant, task

class Visitor(FastHttpUser):
    wait_time = constant(0.05)

    @task
    def home(self):
        self.client.get('/')
";

/// More requests than ten users of that file send in the seconds that a bridge may take along.
const LOST_MAX: u64 = 1_000;

/// Less than a Locust process takes, and far more than a worker of ours takes for having one.
const PYTHON_BYTES_MIN: u64 = 30_000_000;

/// What a process is told by a variable.
fn told(process: &str, name: &str, value: &str) -> [String; 3] {
    [process, name, value].map(str::to_owned)
}

/// Masters and two workers: `worker-1` has the file, and `worker-2` gets it from the masters.
pub(super) fn cluster_for(file: &str) -> Cluster {
    let python = environment().display().to_string();
    let of_worker = |(worker, file)| {
        let told = |name, value| told(worker, name, value);
        [told("LOCUST_LOCUSTFILE", file), told("AKRIDA_PYTHON", &python), told("AKRIDA_PROCESSES", "1")]
    };
    let workers = [("worker-1", file), ("worker-2", "-")];
    let options = Options { variables: workers.into_iter().flat_map(of_worker).collect(), ..Options::default() };
    Cluster::start(&options, &["worker-1", "worker-2"])
}

#[test]
fn the_load_goes_on_when_the_leader_dies_and_no_sample_is_lost_or_doubled() {
    let target = Target::start(&[]);
    let directory = tempfile::tempdir().unwrap();
    let file = locustfile_in(directory.path());
    let mut cluster = cluster_for(&file);

    let run = start_run(&cluster, &target, &file, &["-u", "10", "-r", "10"]);
    await_users(&cluster, 10);
    await_requests(&target, 300);
    let leader = cluster.leader();
    cluster.kill_master(leader);
    cluster.leader_other_than(Some(leader));
    await_requests(&target, 300);
    await_users(&cluster, 10);
    stop_run(&cluster);
    assert_eq!(reported(run, &cluster), target.received(), "{}", cluster.logs());
    cluster.agreed_state();
}

#[test]
fn a_worker_with_a_file_of_its_own_loads_no_other_and_keeps_its_secrets() {
    let (directory, python) = (tempfile::tempdir().unwrap(), environment().display().to_string());
    let [own, other] = ["own", "other"].map(|name| {
        let file = directory.path().join(format!("{name}.py"));
        let names = "[name for name in os.environ if name.startswith('AKRIDA')]";
        fs::write(
            &file,
            format!("import os, sys\nprint('{name} is loaded with', {names}, file=sys.stderr)\n{LOCUSTFILE}"),
        )
        .unwrap();
        file.display().to_string()
    });
    let told = |name, value| told("worker-1", name, value);
    let secret = told("AKRIDA_CLUSTER_SECRET", "a-secret-of-the-tests");
    let variables = vec![secret, told("LOCUST_LOCUSTFILE", &own), told("AKRIDA_PYTHON", &python)];
    let cluster = Cluster::start(&Options { masters: 1, variables, ..Options::default() }, &["worker-1"]);
    let nothing: &[&str] = &[];
    for (arguments, tags, reason) in [
        (&["-f", &other][..], nothing, "-f is an option of Locust"),
        (nothing, &["-f", &other], "the tag -f would be an option of Locust"),
    ] {
        let run = post_run(&cluster, arguments, tags);
        let excluded = cluster.await_that("the end of the run", || {
            let run = cluster.try_get(0, &format!("/api/v1/runs/{run}"))?.json()["run"].take();
            (run["status"] == "stopped").then(|| run["excluded_workers"].to_string())
        });
        assert!(excluded.contains(reason), "{excluded}\n{}", cluster.logs());
    }
    post_run(&cluster, &["Visitor"], &[]);
    cluster.await_that("its own file", || cluster.worker_log(0).contains("own is loaded with []").then_some(()));
    assert!(!cluster.worker_log(0).contains("other is loaded"), "{}", cluster.logs());
}

/// Starts a run of that file as somebody does who writes the request by hand.
fn post_run(cluster: &Cluster, arguments: &[&str], tags: &[&str]) -> String {
    let classes = json!([{"name": "Visitor", "weight": 1.0, "tasks": [{"name": "home", "weight": 1}]}]);
    let outline = json!({"version": "2.47.0", "classes": classes, "arguments": arguments});
    let host = "http://127.0.0.1:9";
    let selection = json!({"classes": [], "tags": tags, "exclude_tags": [], "equal_weights": false, "host": host});
    let bundle = json!({"name": "own.py", "kind": "Locustfile", "text": outline.to_string(), "files": {},
        "selection": selection});
    let body = json!({"bundle": bundle, "run_time_ms": 1_000}).to_string();
    let headers = [("content-type", "application/json")];
    let reply = raw_http::send(&cluster.url(0), "POST", "/api/v1/runs", &headers, body.as_bytes()).unwrap();
    assert_eq!(reply.status, 201, "{}", reply.text());
    reply.json()["run"].as_str().unwrap().to_owned()
}

fn locustfile_in(directory: &Path) -> String {
    let file = directory.join("locustfile.py");
    fs::write(&file, LOCUSTFILE).unwrap();
    file.display().to_string()
}

pub(super) fn start_run(cluster: &Cluster, target: &Target, file: &str, arguments: &[&str]) -> Child {
    start_run_of(cluster, file, &[&["-H", target.url()][..], arguments].concat())
}

/// Starts one against the host that the file names, unless the arguments say another.
pub(super) fn start_run_of(cluster: &Cluster, file: &str, arguments: &[&str]) -> Child {
    let python = environment().display().to_string();
    let mut command = cluster.command(&["run", "--masters", &cluster.addresses(), "-f", file, "--python", &python]);
    command.args(["--only-summary", "--summary-json", "out.json"]).args(arguments);
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

/// The users that a worker has now.
fn users_of(cluster: &Cluster, name: &str) -> Option<u64> {
    figure_of(cluster, name, "users")
}

/// What the cluster says of a worker now.
fn figure_of(cluster: &Cluster, name: &str, figure: &str) -> Option<u64> {
    let status = cluster.status()?;
    status["workers"].as_array()?.iter().find(|worker| worker["name"] == name)?[figure].as_u64()
}

/// The requests that a run reports at its end.
fn reported(run: Child, cluster: &Cluster) -> u64 {
    exchanges(&summary(run, cluster))
}

pub(super) fn summary(run: Child, cluster: &Cluster) -> Value {
    let ended = run.wait_with_output().unwrap();
    assert!(ended.status.success(), "{}\n{}", String::from_utf8_lossy(&ended.stderr), cluster.logs());
    let summary = fs::read_to_string(cluster.directory().join("out.json")).unwrap();
    serde_json::from_str(&summary).unwrap()
}

pub(super) fn await_users(cluster: &Cluster, users: u64) {
    cluster.await_that("the users", || {
        let stats = (0..3).find_map(|master| cluster.try_get(master, "/stats/requests"))?;
        (stats.status == 200 && stats.json()["user_count"] == users).then_some(())
    });
}

mod extended {
    use super::*;

    #[test]
    fn locust_workers_that_connect_to_a_bridge_serve_run_after_run() {
        let (target, own) = (Target::start(&[]), Target::start(&[]));
        let directory = tempfile::tempdir().unwrap();
        let file = locustfile_in(directory.path());
        // Locust can kill a user whose wait ends with the stop, despite the stop timeout. Its task must not have sent by then.
        let text = format!(
            "import time
from locust import FastHttpUser, task

class Visitor(FastHttpUser):
    host = '{}'

    @task
    def home(self):
        time.sleep(0.05)
        self.client.get('/')
",
            own.url()
        );
        fs::write(&file, text).unwrap();
        let port = free_ports(1)[0].to_string();
        let address = format!("127.0.0.1:{port}");
        let variables = vec![told("bridge", "AKRIDA_LISTEN", &address), told("bridge", "LOCUST_LOCUSTFILE", &file)];
        let cluster = Cluster::start(&Options { masters: 1, variables, ..Options::default() }, &["bridge"]);
        let _workers = ["a", "b"].map(|name| PythonLocust::worker(directory.path(), name, "-", &port));

        let mut all = 0;
        for users in ["4", "7"] {
            let run =
                start_run(&cluster, &target, &file, &["-u", users, "-r", "10", "-t", "4s", "--stop-timeout", "15"]);
            let of_run = reported(run, &cluster);
            assert!(of_run > 0, "a run waits while Locust sleeps for the last stop timeout\n{}", cluster.logs());
            all += of_run;
            assert_eq!(all, target.received(), "{}", cluster.logs());
        }
        let run = start_run_of(&cluster, &file, &["-u", "4", "-r", "10", "-t", "2s", "--stop-timeout", "15"]);
        let of_own_host = reported(run, &cluster);
        assert_eq!((of_own_host, all), (own.received(), target.received()), "{}", cluster.logs());
        assert!(of_own_host > 0);
    }

    /// Whether a strict run passes on one of Locust's own workers, and what it says. Its users run `task` after 20 requests.
    fn run_behind_bridge(task: &str) -> (bool, String) {
        let (target, directory) = (Target::start(&[]), tempfile::tempdir().unwrap());
        let file = locustfile_in(directory.path());
        let text = format!(
            "from locust import HttpUser, task
from locust.exception import StopUser

class Visitor(HttpUser):
    def on_stop(self):
        self.client.get('/', name='logout')

    @task
    def visit(self):
        for _ in range(20):
            self.client.get('/')
        {task}
"
        );
        fs::write(&file, text).unwrap();
        let port = free_ports(1)[0].to_string();
        let address = format!("127.0.0.1:{port}");
        let variables = vec![told("bridge", "AKRIDA_LISTEN", &address), told("bridge", "LOCUST_LOCUSTFILE", &file)];
        let cluster = Cluster::start(&Options { masters: 1, variables, ..Options::default() }, &["bridge"]);
        let _worker = PythonLocust::worker(directory.path(), "a", "-", &port);

        let load = ["-u", "4", "-r", "4", "-t", "20s", "--strict", "--threshold", "fail_ratio < 20%"];
        let ended = start_run(&cluster, &target, &file, &load).wait_with_output().unwrap();
        let said = format!("{}{}", String::from_utf8_lossy(&ended.stdout), String::from_utf8_lossy(&ended.stderr));
        (ended.status.success(), format!("{said}\n{}", cluster.logs()))
    }

    #[test]
    fn a_strict_run_fails_when_the_requests_of_locust_workers_hang() {
        let mute = TcpListener::bind("127.0.0.1:0").unwrap();
        let (has_passed, said) =
            run_behind_bridge(&format!("self.client.get('http://{}/')", mute.local_addr().unwrap()));
        assert!(!has_passed && said.contains("no request ended in the last"), "{said}");
        assert!(said.contains("Requests: 84 ended, 0 failed; more may be unreported"), "{said}");
    }

    #[test]
    fn users_that_end_on_locust_workers_run_once_and_do_not_count_as_delivered() {
        let (has_passed, said) = run_behind_bridge("raise StopUser");
        assert!(has_passed && said.contains("Requests: 84 ended"), "{said}");
        assert!(
            said.contains("% ended (Locust's workers do not report why)") && said.contains("[users_ended]"),
            "{said}"
        );
        assert!(!said.contains("100.0 % delivered"), "{said}");
    }

    #[test]
    fn the_workers_of_a_lost_bridge_go_on_behind_another_one() {
        let target = Target::start(&[]);
        let directory = tempfile::tempdir().unwrap();
        let file = locustfile_in(directory.path());
        let ports = free_ports(3);
        let listening = |bridge, port: u16| {
            let told = |name, value| told(bridge, name, value);
            [told("AKRIDA_LISTEN", &format!("127.0.0.1:{port}")), told("LOCUST_LOCUSTFILE", &file)]
        };
        let variables = [listening("bridge-1", ports[1]), listening("bridge-2", ports[2])].concat();
        let options = Options { masters: 1, variables, ..Options::default() };
        let mut cluster = Cluster::start(&options, &["bridge-1", "bridge-2"]);
        let _balancer = TcpBalancer::start(directory.path(), ports[0], &ports[1..]);
        let address = ports[0].to_string();
        // Each connects once, and so to a bridge of its own.
        let _workers = ["a", "b"].map(|name| PythonLocust::worker(directory.path(), name, &file, &address));

        let run = start_run(&cluster, &target, &file, &["-u", "10", "-r", "10"]);
        await_users(&cluster, 10);
        await_requests(&target, 300);
        cluster.kill_worker(0);
        cluster.await_workers(1);
        await_users(&cluster, 10);
        await_requests(&target, 300);
        stop_run(&cluster);
        let summary = summary(run, &cluster);
        let (reported, received) = (exchanges(&summary), target.received());
        assert!((received.saturating_sub(LOST_MAX)..=received).contains(&reported), "{reported} of {received}");
        let reasons = summary["validity"]["reasons"].to_string();
        assert!(reasons.contains("worker bridge-1 ") && reasons.contains("rounded by Locust"), "{reasons}");
    }

    #[test]
    fn each_process_of_all_workers_has_a_number_of_its_own() {
        let target = Target::start(&[]);
        let directory = tempfile::tempdir().unwrap();
        let (file, signs) = (locustfile_in(directory.path()), directory.path().join("signs"));
        fs::create_dir(&signs).unwrap();
        let begins = format!(
            "
from locust import events

@events.test_start.add_listener
def begin(environment, **_):
    number, count = environment.runner.worker_index, environment.parsed_options.expect_workers
    open(f'{}/{{number}} of {{count}}', 'w').close()
",
            signs.display()
        );
        fs::write(&file, format!("{LOCUSTFILE}{begins}")).unwrap();
        let cluster = cluster_for(&file);

        let run = start_run(&cluster, &target, &file, &["-u", "4", "-r", "10"]);
        await_users(&cluster, 4);
        cluster.await_that("a number for each", || {
            let names = fs::read_dir(&signs).ok()?.map(|sign| sign.ok()?.file_name().into_string().ok());
            let mut names: Vec<String> = names.collect::<Option<_>>()?;
            // The master has a number too, which is no worker's.
            names.retain(|name| !name.starts_with("-1 "));
            names.sort();
            (names == ["0 of 2", "1 of 2"]).then_some(())
        });
        stop_run(&cluster);
        assert_eq!(reported(run, &cluster), target.received(), "{}", cluster.logs());
    }

    #[test]
    fn a_worker_whose_locustfile_quits_leaves_its_users_to_the_other_one() {
        let target = Target::start(&[]);
        let directory = tempfile::tempdir().unwrap();
        let (file, sign) = (locustfile_in(directory.path()), directory.path().join("quit"));
        let quits = format!(
            "
        try:
            os.rmdir('{}')
        except OSError:
            return
        self.environment.runner.quit()
",
            sign.display()
        );
        fs::write(&file, format!("import os\n{}{quits}", LOCUSTFILE.trim_end())).unwrap();
        let cluster = cluster_for(&file);

        let run = start_run(&cluster, &target, &file, &["-u", "10", "-r", "10"]);
        let users = || ["worker-1", "worker-2"].map(|name| users_of(&cluster, name).unwrap_or(0));
        cluster.await_that("users on both workers", || users().iter().all(|users| *users > 0).then_some(()));
        // The first user that finds it ends its process.
        fs::create_dir(&sign).unwrap();
        cluster.await_that("all users on one worker", || users().contains(&10).then_some(()));
        await_requests(&target, 100);
        stop_run(&cluster);
        assert_eq!(reported(run, &cluster), target.received(), "{}", cluster.logs());
        cluster.agreed_state();
    }

    #[test]
    fn a_worker_that_ends_in_mid_run_leaves_its_users_to_the_other_one_and_loses_nothing() {
        let target = Target::start(&[]);
        let directory = tempfile::tempdir().unwrap();
        let file = locustfile_in(directory.path());
        let mut cluster = cluster_for(&file);
        let memory = || figure_of(&cluster, "worker-1", "memory_bytes").filter(|bytes| *bytes > 0);
        let idle_bytes = cluster.await_that("the memory of a worker", memory);

        let run = start_run(&cluster, &target, &file, &["-u", "10", "-r", "10"]);
        cluster.await_that("users on both workers", || {
            let [one, other] = [users_of(&cluster, "worker-1")?, users_of(&cluster, "worker-2")?];
            (one > 0 && other > 0 && one + other == 10).then_some(())
        });
        let with_python = || memory().filter(|bytes| *bytes > idle_bytes + PYTHON_BYTES_MIN);
        cluster.await_that("the memory of its Locust process", with_python);
        await_requests(&target, 300);
        assert_eq!(cluster.end_worker_as_a_service(0), Some(0), "{}", cluster.logs());
        cluster.await_that("all users on the other worker", || (users_of(&cluster, "worker-2")? == 10).then_some(()));
        await_requests(&target, 300);
        stop_run(&cluster);
        assert_eq!(reported(run, &cluster), target.received(), "{}", cluster.logs());
        cluster.agreed_state();
    }
}
