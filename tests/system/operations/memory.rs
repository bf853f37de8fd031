//! A worker that runs short of memory while users start, and the pages of a master.

use std::fs;

use super::{MONITORING, metrics, status, text, value, watched};
use crate::support::cluster::Cluster;
use crate::support::target::Target;

/// One user sends requests; all others only take up room.
const SCENARIO: &str = "users:
  Visitor: { fixed_count: 1, wait_time: 5ms, tasks: { home: [ { get: / } ] } }
  Sleeper: { tasks: { rest: [ { wait: 1h } ] } }
";

/// What the worker may use beside what it uses without a run: enough to prepare one, and far too little for its users.
const ROOM_BYTES: f64 = 16e6;

#[test]
fn a_master_gets_no_huge_pages() {
    let cluster = Cluster::with_workers(&[]);
    let status = fs::read_to_string(format!("/proc/{}/status", cluster.pid(cluster.leader()))).expect("it runs");
    assert!(status.lines().any(|line| line == "THP_enabled:\t0"), "{status}");
}

mod extended {
    use super::*;

    #[test]
    fn a_worker_without_memory_for_more_users_goes_on_with_those_it_has_and_the_run_says_so() {
        let target = Target::start(&[]);
        let mut cluster = Cluster::start(&watched(1), &["worker-1"]);
        let [worker, health] = cluster.watched_worker(0);
        // The list of workers may still show the incarnation before.
        let await_worker = |cluster: &Cluster| {
            cluster.await_that("a worker that is ready", || (status(&health, "/ready") == Some(200)).then_some(()));
        };
        await_worker(&cluster);
        let idle_bytes = value(&metrics(&worker), "process_resident_memory_bytes").expect("its size");
        let config = cluster.directory().join("worker-1.yml");
        let limit_mb = ((idle_bytes + ROOM_BYTES) / 1e6).ceil();
        let limit = format!("  resources: {{ memory_limit: {limit_mb}MB }}\n{MONITORING}");
        let limited = fs::read_to_string(&config).expect("its configuration").replace(MONITORING, &limit);
        fs::write(&config, limited).expect("a file");
        cluster.end_worker(0);
        cluster.start_worker(0);
        await_worker(&cluster);
        fs::write(cluster.directory().join("sleepers.yml"), SCENARIO).expect("a file");
        let masters = cluster.addresses();
        let run = ["run", "--masters", &masters, "-f", "sleepers.yml", "-H", target.url(), "--only-summary"];
        let load = ["-u", "40000", "-r", "4000", "-t", "10s"];
        let output = cluster.command(&run).args(load).output().expect("it ends");
        let said = text(&output);
        assert!(output.status.success(), "{said}\n{}", cluster.logs());
        assert!(said.contains("a worker had no memory left for them"), "{said}\n{}", cluster.logs());
        assert!(cluster.worker_log(0).contains("no memory left for more users"), "{}", cluster.logs());
        assert!(cluster.master_log(0).contains("worker has left"), "the one without a limit: {}", cluster.logs());
    }
}
