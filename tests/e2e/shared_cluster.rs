//! Teams share a cluster: their runs go on side by side, or wait in its queue.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::process::{Command, Output};

use serde_json::{Value, json};

use crate::support::cluster::run::{SCENARIO, await_requests, exchanges};
use crate::support::cluster::{Cluster, Options};
use crate::support::raw_http::{get, send};
use crate::support::target::Target;

fn akrida(cluster: &Cluster, arguments: &[&str]) -> Command {
    let mut command = cluster.command(arguments);
    command.args(["--masters", &cluster.addresses()]);
    command
}

fn run(cluster: &Cluster, target: &Target, arguments: &[&str]) -> Command {
    let file = cluster.directory().join("scenario.yml");
    if !file.exists() {
        std::fs::write(file, SCENARIO).unwrap();
    }
    akrida(cluster, &[&["run", "-f", "scenario.yml", "-H", target.url(), "-u", "4", "-r", "50"], arguments].concat())
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn succeed(mut command: Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", stderr(&output));
    String::from_utf8(output.stdout).unwrap().trim_end().to_owned()
}

fn fail(mut command: Command) -> String {
    let output = command.output().unwrap();
    assert!(!output.status.success(), "{command:?}: {}", stderr(&output));
    stderr(&output)
}

fn detach(cluster: &Cluster, target: &Target, arguments: &[&str]) -> String {
    succeed(run(cluster, target, &[&["--detach"], arguments].concat()))
}

fn json_of(cluster: &Cluster, arguments: &[&str]) -> Value {
    serde_json::from_str(&succeed(akrida(cluster, &[&["runs"], arguments, &["--json"]].concat()))).unwrap()
}

fn ids(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|item| item["id"].as_str().unwrap()).collect()
}

fn assert_counts_its_target(cluster: &Cluster, run: &str, target: &Target) {
    assert!(target.received() > 0);
    assert_eq!(exchanges(&json_of(cluster, &["show", run])), target.received(), "{run}\n{}", cluster.logs());
}

#[test]
fn two_runs_go_on_side_by_side_and_a_third_waits_for_both() {
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &["worker-1", "worker-2"]);
    let (url, targets) = (cluster.url(0), [(); 3].map(|()| Target::start(&[])));
    let refused = fail(run(&cluster, &targets[0], &["--workers", "3"]));
    assert!(refused.contains("needs 3 workers, and the cluster has 2"), "{refused}");
    let [first, second] = [0, 1].map(|team| detach(&cluster, &targets[team], &["--workers", "1"]));
    assert!(fail(run(&cluster, &targets[2], &["--workers", "1"])).contains("not enough free workers"));
    let [cancelled, third] = [(); 2].map(|()| detach(&cluster, &targets[2], &["-t", "1s", "--wait-for-turn", "1m"]));
    assert_eq!(ids(&json_of(&cluster, &["queue"])), [&cancelled, &third]);
    assert!(fail(akrida(&cluster, &["runs", "show", &third])).contains("is queued at position 2"));
    assert_eq!(ids(&json_of(&cluster, &["list"])), [&second, &first]);
    succeed(akrida(&cluster, &["runs", "cancel", &cancelled]));
    assert!(fail(akrida(&cluster, &["runs", "follow", &cancelled])).contains("it was cancelled"));
    assert!(fail(akrida(&cluster, &["runs", "cancel", &first])).contains("was started"));

    // Whoever names no run changes none, and reads the oldest.
    assert!(fail(akrida(&cluster, &["runs", "stop"])).contains("several runs are active"));
    for path in ["/stop", "/stats/reset"] {
        let refused = get(&url, path);
        assert_eq!((refused.status, &refused.json()["error"]), (409, &json!("several_runs")), "{path}");
    }
    let form = [("content-type", "application/x-www-form-urlencoded")];
    let swarm = |path: &str| send(&url, "POST", path, &form, b"user_count=6&spawn_rate=50").unwrap().json();
    assert_eq!(swarm("/swarm")["success"], false);
    assert_eq!(swarm(&format!("/swarm?run={second}"))["success"], true);
    let users = |path: &str| get(&url, path).json()["user_count"].clone();
    let has_users = || users("/stats/requests") == 4 && users(&format!("/stats/requests?run={second}")) == 6;
    cluster.await_that("the users of both runs", || has_users().then_some(()));
    let metrics = get(&url, "/metrics");
    let of_second = format!("locust_run_users{{run=\"{second}\",scenario=\"scenario.yml\"}} 6");
    for line in ["locust_runs_active 2", "locust_runs_queued 1", "locust_users 4", &of_second] {
        assert!(metrics.text().lines().any(|there| there == line), "{line}\n{}", metrics.text());
    }
    for (query, run) in [(String::new(), &first), (format!("?run={second}"), &second)] {
        let (mut feed, _) = tungstenite::connect(format!("{}/api/v1/feed{query}", url.replace("http", "ws"))).unwrap();
        let mut events = std::iter::repeat_with(|| serde_json::from_slice::<Value>(&feed.read().unwrap().into_data()));
        let event = events.find_map(|event| event.ok().filter(|event| event["kind"] == "state")).unwrap();
        assert_eq!((&event["active"], &event["queued"]), (&json!([second, first]), &json!([third])));
        assert!(event["run"].to_string().contains(run), "{event}");
    }

    assert_eq!(get(&url, &format!("/stop?run={second}")).json()["success"], true);
    assert_counts_its_target(&cluster, &second, &targets[1]);
    await_requests(&targets[0], 20);
    assert_eq!(targets[2].received(), 0, "it needs both workers");
    succeed(akrida(&cluster, &["runs", "stop"]));
    succeed(akrida(&cluster, &["runs", "follow", &third, "--only-summary"]));
    assert_counts_its_target(&cluster, &first, &targets[0]);
    assert_counts_its_target(&cluster, &third, &targets[2]);
}

mod extended {
    use std::process::{Child, Stdio};

    use nix::sys::signal::{Signal, kill};
    use nix::unistd::Pid;

    use super::*;

    /// A client that is killed if the test fails.
    struct Client(Child);

    impl Client {
        fn start(mut command: Command) -> Self {
            Self(command.arg("--only-summary").stderr(Stdio::null()).spawn().unwrap())
        }

        fn interrupt(&mut self) -> Option<i32> {
            kill(Pid::from_raw(self.0.id().cast_signed()), Signal::SIGINT).unwrap();
            self.0.wait().unwrap().code()
        }
    }

    impl Drop for Client {
        fn drop(&mut self) {
            let _ = self.0.kill();
            let _ = self.0.wait();
        }
    }

    /// The id of the last of so many queued runs.
    fn await_queued(cluster: &Cluster, count: usize) -> String {
        let queue = || Some(json_of(cluster, &["queue"])).filter(|queue| ids(queue).len() == count);
        ids(&cluster.await_that("the queue", queue))[count - 1].to_owned()
    }

    #[test]
    fn three_teams_count_exactly_through_the_loss_of_the_leader() {
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2", "worker-3", "worker-4"]);
        let targets = [(); 4].map(|()| Target::start(&[]));
        let mut teams = [(0, "2"), (1, "1"), (2, "1")].map(|(team, workers)| {
            let client = Client::start(run(&cluster, &targets[team], &["--workers", workers]));
            await_requests(&targets[team], 1);
            (client, ids(&json_of(&cluster, &["list"]))[0].to_owned())
        });
        let mut waiting = Client::start(run(&cluster, &targets[3], &["-t", "1s", "--wait-for-turn", "5m"]));
        let queued = await_queued(&cluster, 1);
        let old = cluster.leader();
        cluster.kill_master(old);
        cluster.leader_other_than(Some(old));
        for (team, (client, _)) in teams.iter_mut().enumerate() {
            targets[team..3].iter().for_each(|target| await_requests(target, 100));
            assert_eq!(targets[3].received(), 0);
            assert_eq!(client.interrupt(), Some(0), "{}", cluster.logs());
        }
        assert!(waiting.0.wait().unwrap().success(), "{}", cluster.logs());
        let runs = teams.iter().map(|(_, run)| run).chain([&queued]);
        runs.zip(&targets).for_each(|(run, target)| assert_counts_its_target(&cluster, run, target));
        cluster.agreed_state();
    }

    #[test]
    fn queued_runs_go_with_their_clients_and_a_lost_worker_harms_only_its_own_run() {
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        let targets = [(); 3].map(|()| Target::start(&[]));
        let [first, second] = [0, 1].map(|team| detach(&cluster, &targets[team], &["--workers", "1"]));
        let waits = |most| run(&cluster, &targets[2], &["--workers", "1", "--wait-for-turn", most]);
        assert!(fail(waits("1s")).contains("its turn did not come"));
        let mut interrupted = Client::start(waits("5m"));
        await_queued(&cluster, 1);
        assert_eq!(interrupted.interrupt(), Some(1));
        assert_eq!(json_of(&cluster, &["queue"]), json!([]));
        let killed = Client::start(waits("5m"));
        let orphan = await_queued(&cluster, 1);
        drop(killed);
        assert!(fail(akrida(&cluster, &["runs", "follow", &orphan])).contains("its client was silent"));
        cluster.kill_worker(0);
        fail(akrida(&cluster, &["runs", "follow", &first, "--only-summary"]));
        await_requests(&targets[1], 100);
        assert_eq!(get(&cluster.url(0), "/stop").json()["success"], true);
        assert_counts_its_target(&cluster, &second, &targets[1]);
        assert_eq!(targets[2].received(), 0);
    }
}

#[test]
fn a_retried_fault_is_not_tried_again() {
    let cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &["worker-1"]);
    let errors = ["first", "first", "second"].map(|key| {
        let headers = [("content-type", "application/json"), ("idempotency-key", key)];
        let fault = br#"{"node": "nobody", "kind": "die", "lasts_ms": 0}"#;
        send(&cluster.url(0), "POST", "/api/v1/faults", &headers, fault).unwrap().json()["error"].clone()
    });
    assert_eq!(errors, ["impossible", "not_repeated", "impossible"]);
}
