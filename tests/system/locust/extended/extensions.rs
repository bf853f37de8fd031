//! Arrival rates and rows of data files in locustfiles: on a cluster, through failovers, and with code that conflicts.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::json;

use crate::support::akrida::{Ended, program};
use crate::support::cluster::run::{await_requests, exchanges};
use crate::support::cluster::{Cluster, Options, free_ports};
use crate::support::target::Target;
use crate::support::with_pages::WithPages;
use crate::system::locust::extensions::{
    ACCOUNTS, PRELUDE, SHOP, arrivals, assert_each_arrival_runs_one_task, assert_each_row_has_one_user, ids, notes,
    with_code,
};
use crate::system::locust::locustfiles::run;
use crate::system::locust::locustfiles_on_cluster::{cluster_for, start_run, summary};
use crate::system::locust::python_locust::environment;

/// Each task takes a row of its own. The listener gives the run a master side.
const ORDERS: &str = "
orders = akrida.data('accounts.csv', pick='unique', on_exhausted='EXHAUSTED')

@events.test_start.add_listener
def prepare(environment, **_):
    note('test_start', type(environment.runner).__name__)

class Buyer(FastHttpUser):
    wait_time = constant(0.1)

    def on_start(self):
        note('started', 0)

    @task
    def order(self):
        note('rows', orders.next()['id'])
        self.client.get('/')
";

/// Runs code with 20 arrivals.
fn run_open(code: &str, target: &Target, arguments: &[&str]) -> Ended {
    let load = ["-H", target.url(), "--arrival-rate", "10/s", "-t", "2s", "-s", "30s"];
    run(&with_code(code, 0), &[&load[..], arguments].concat())
}

fn kill_leader(cluster: &mut Cluster) {
    let leader = cluster.leader();
    cluster.kill_master(leader);
    cluster.leader_other_than(Some(leader));
}

#[test]
fn arrivals_are_exact_with_two_processes() {
    assert_each_arrival_runs_one_task("2");
}

#[test]
fn rows_are_unique_in_one_process() {
    assert_each_row_has_one_user("1");
}

#[test]
fn arrivals_and_their_rows_are_exact_through_a_change_of_leader() {
    let (target, akrida) = (Target::start(&[]), with_code(&ORDERS.replace("EXHAUSTED", "stop_user"), 100_000));
    let file = akrida.directory().join("locustfile.py").display().to_string();
    let mut cluster = cluster_for(&file);
    let run = start_run(&cluster, &target, &file, &["--arrival-rate", "50/s", "-t", "12s", "-s", "30s"]);
    await_requests(&target, 100);
    kill_leader(&mut cluster);
    let summary = summary(run, &cluster);
    assert_eq!(arrivals(&summary), [600, 600, 0], "{}", cluster.logs());
    assert_eq!((exchanges(&summary), target.received()), (600, 600), "{}", cluster.logs());
    let mut rows = ids(akrida.directory(), "rows");
    rows.dedup();
    assert_eq!(rows.len(), 600);
    let mut runners = notes(akrida.directory(), "test_start");
    runners.sort();
    assert_eq!(runners, ["MasterRunner", "WorkerRunner", "WorkerRunner"]);
}

#[test]
fn every_row_is_used_once_through_a_change_of_leader() {
    let (target, akrida) = (Target::start(&[]), with_code(&ORDERS.replace("EXHAUSTED", "stop_run"), 800));
    let file = akrida.directory().join("locustfile.py").display().to_string();
    let mut cluster = cluster_for(&file);
    let run = start_run(&cluster, &target, &file, &["-u", "10", "-r", "10", "-s", "30s"]);
    await_requests(&target, 100);
    kill_leader(&mut cluster);
    assert_eq!((exchanges(&summary(run, &cluster)), target.received()), (800, 800), "{}", cluster.logs());
    assert_eq!(ids(akrida.directory(), "rows"), (0..800).collect::<Vec<_>>());
}

#[test]
fn arrivals_without_a_row_start_no_users() {
    let (target, akrida) = (Target::start(&[]), with_code(&ORDERS.replace("EXHAUSTED", "stop_user"), 5));
    let ended = run(&akrida, &["-H", target.url(), "--arrival-rate", "10/s", "-u", "1", "-t", "2s", "-s", "30s"]);
    assert_eq!((arrivals(&ended.summary), target.received()), ([20, 6, 14], 5), "{}", ended.stderr);
    assert_eq!(notes(akrida.directory(), "started").len(), 1);
    assert_eq!(ended.summary["incidents"]["users_out_of_rows"][0]["feeder"], "accounts.csv");
}

#[test]
fn users_that_end_or_fail_lose_no_arrival() {
    let code = "
class Visitor(FastHttpUser):
    @task
    def leave(self):
        self.client.get('/')
        raise StopUser()

class Clumsy(FastHttpUser):
    @task
    def fail(self):
        self.client.get('/')
        raise ValueError('no luck')
";
    let target = Target::start(&[]);
    let ended = run_open(code, &target, &[]);
    assert_eq!((arrivals(&ended.summary), target.received()), ([20, 20, 0], 20), "{}", ended.stderr);
    assert_eq!(ended.summary["exceptions"][0]["count"], 10);
}

#[test]
fn a_full_pool_makes_arrivals_late() {
    let code = "
class Slow(FastHttpUser):
    @task
    def look(self):
        self.client.get('/')
        gevent.sleep(0.2)
";
    let target = Target::start(&[]);
    let ended = run_open(code, &target, &["-u", "1"]);
    assert_eq!((arrivals(&ended.summary), target.received()), ([20, 20, 0], 20), "{}", ended.stderr);
    assert_eq!(ended.summary["arrivals"]["late"], 19);
}

#[test]
fn code_that_decides_the_load_itself_gets_one_error() {
    let shape = "class Steps(LoadTestShape):\n    def tick(self):\n        return (1, 1)\n";
    let own_loop = "class Looping(Visitor):\n    def run(self):\n        pass\n";
    let start = "@events.test_start.add_listener\ndef more(environment, **_):\n    environment.runner.start(5, 5)\n";
    let target = Target::start(&[]);
    for (code, error) in [
        (shape, "--arrival-rate conflicts with the load shape Steps"),
        (own_loop, "the user class Looping overrides run()"),
        (start, "called runner.start(), which conflicts with --arrival-rate"),
    ] {
        let ended = run_open(&format!("{SHOP}\n{code}"), &target, &[]);
        assert!(ended.code == Some(2) && ended.stderr.contains(error), "{:?}: {}", ended.code, ended.stderr);
    }
    assert_eq!(target.received(), 0);
}

#[test]
fn a_bridge_refuses_an_arrival_rate() {
    let (target, akrida) = (Target::start(&[]), with_code(SHOP, 0));
    let file = akrida.directory().join("locustfile.py").display().to_string();
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    let variables = [["bridge-1", "AKRIDA_LISTEN", &address], ["bridge-1", "LOCUST_LOCUSTFILE", &file]];
    let variables = variables.map(|variable| variable.map(str::to_owned)).to_vec();
    let cluster = Cluster::start(&Options { masters: 1, variables, ..Options::default() }, &["bridge-1"]);
    let ended = start_run(&cluster, &target, &file, &["--arrival-rate", "5/s", "-t", "1s"]).wait_with_output().unwrap();
    let said = [ended.stdout, ended.stderr].map(|text| String::from_utf8_lossy(&text).into_owned()).concat();
    assert!(!ended.status.success() && said.contains("behind a bridge do not support an arrival rate"), "{said}");
}

#[test]
fn a_locustfile_keeps_its_own_option_and_its_own_module() {
    let code = "
@events.init_command_line_parser.add_listener
def add_option(parser):
    parser.add_argument('--arrival-rate')

class Visitor(FastHttpUser):
    @task
    def home(self):
        note('seen', f'{akrida.OWNER} {self.environment.parsed_options.arrival_rate}')
        self.environment.runner.quit()
";
    let (target, akrida) = (Target::start(&[]), with_code(code, 0));
    fs::write(akrida.directory().join("akrida.py"), "OWNER = 'mine'\n").unwrap();
    let ended = run(&akrida, &["-H", target.url(), "--arrival-rate", "brisk"]);
    assert_eq!(notes(akrida.directory(), "seen"), ["mine brisk"], "{}", ended.stderr);
    assert_eq!(ended.summary["arrivals"], json!(null));
}

#[test]
fn a_locustfile_keeps_the_options_that_share_a_cluster() {
    let code = "
@events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument('--workers')
    parser.add_argument('--detach', action='store_true')

class Visitor(FastHttpUser):
    wait_time = constant(60)

    @task
    def home(self):
        options = self.environment.parsed_options
        note('seen', f'{options.workers} {options.detach}')
";
    let (target, akrida) = (Target::start(&[]), with_code(code, 0));
    let file = akrida.directory().join("locustfile.py").display().to_string();
    let cluster = cluster_for(&file);
    summary(start_run(&cluster, &target, &file, &["--workers", "many", "--detach", "-t", "2s"]), &cluster);
    assert_eq!(notes(akrida.directory(), "seen"), ["many True"]);
}

#[test]
fn a_bad_data_file_is_reported_with_the_call_and_its_own_line() {
    let (target, akrida) = (Target::start(&[]), with_code(ACCOUNTS, 0));
    fs::write(akrida.directory().join("accounts.csv"), "id,name\n1,a\n2,\"b\n").unwrap();
    let ended = run(&akrida, &["-H", target.url(), "-t", "1s"]);
    let is_named = ended.stderr.contains("locustfile.py:11: akrida.data(): accounts.csv:3");
    assert!(ended.code == Some(2) && is_named, "{}", ended.stderr);
}

#[test]
fn one_process_serves_run_after_run_from_the_web_port() {
    let (target, python, data) = (Target::start(&[]), environment().display().to_string(), with_code("", 1_000));
    let directory = data.directory().to_str().unwrap();
    let orders = ORDERS.replace("EXHAUSTED", "stop_user").replace("accounts.csv", &format!("{directory}/accounts.csv"));
    let code = PRELUDE.replace("NOTES", directory) + &orders;
    let arguments = ["-f", "locustfile.py", "--python", &python, "-H", target.url(), "--arrival-rate", "20/s"];
    let mut akrida = WithPages::start(program(), ("locustfile.py", &code), &arguments);
    for _ in 0..2 {
        akrida.swarm("user_count=4&spawn_rate=1");
        await_requests(&target, 10);
        akrida.stop_run();
    }
    assert_eq!(akrida.end(Signal::SIGTERM), Some(0), "{}", akrida.log());
    assert_eq!(arrivals(&akrida.summary())[1], exchanges(&akrida.summary()), "{}", akrida.log());
    assert_eq!(ids(data.directory(), "rows")[..4], [0, 0, 1, 1], "each run has all rows");
}
