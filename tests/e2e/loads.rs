//! Iterations and loads by class: the target receives exactly what the scenario plans, alone and on a cluster.

use akrida::target::{TargetOptions, start};
use serde_json::{Value, json};

use crate::support::akrida::{Akrida, Ended};
use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::raw_http::send;
use crate::support::target::Target;

/// Runs a scenario that must end by itself, and gives what the target received.
fn run(scenario: &str, arguments: &[&str]) -> (Ended, u64) {
    let target = start(TargetOptions { workers: 1, ..TargetOptions::default() }).expect("the target starts");
    let url = target.url();
    let ended = Akrida::with_scenario(scenario).run(&[&["-H", &url, "--processes", "2"], arguments].concat());
    (ended, target.counts().received)
}

fn requests(summary: &Value, name: &str) -> u64 {
    let line = summary["endpoints"].as_array().expect("a list").iter().find(|line| line["name"] == name);
    line.map_or(0, |line| line["requests"].as_u64().expect("a number"))
}

/// Planned, completed, interrupted, unaccounted and remaining iterations of a load.
fn iterations(summary: &Value, load: usize) -> [u64; 5] {
    let counts = &summary["run"]["loads"][load]["iterations"];
    let count = |key| counts[key].as_u64().unwrap_or_else(|| panic!("{key}: {}", summary["run"]));
    ["planned", "completed", "interrupted", "unaccounted", "remaining"].map(count)
}

#[test]
fn users_share_a_total_and_an_iteration_of_a_sequential_class_is_one_pass() {
    let scenario = "load: { iterations: 501 }\nusers: { V: { sequential: true, tasks: { a: /, b: /json } } }";
    let (ended, received) = run(scenario, &["-u", "7", "-r", "1000"]);
    assert_eq!((ended.code, received), (Some(0), 1_002), "{}", ended.stderr);
    assert_eq!([requests(&ended.summary, "/"), requests(&ended.summary, "/json")], [501, 501]);
    assert_eq!(iterations(&ended.summary, 0), [501, 501, 0, 0, 0]);
    assert_eq!(ended.summary["run"]["stop_reason"], "iterations");
    assert!(ended.stderr.contains("V: 501 planned, 501 completed\n"), "{}", ended.stderr);
}

#[test]
fn each_user_runs_its_own_iterations_between_on_start_and_on_stop() {
    let scenario = "load: { users: 4, iterations_per_user: 3 }
users: { V: { on_start: [ /json ], on_stop: [ /json ], tasks: { a: [ { get: /, name: 'u{{ user.index }}' } ] } } }";
    let (ended, received) = run(scenario, &[]);
    assert_eq!((ended.code, received), (Some(0), 12 + 8), "{}", ended.stderr);
    assert_eq!(["u0", "u1", "u2", "u3"].map(|name| requests(&ended.summary, name)), [3; 4]);
}

#[test]
fn a_run_ends_when_its_users_have_all_stopped_for_good() {
    let scenario = "users:
  A: { load: { users: 3, iterations: 100 }, tasks: { a: [ /, { stop_user: true } ] } }
  B: { load: { users: 2, iterations_per_user: 5 }, tasks: { a: [ /, { stop_user: true } ] } }";
    let (ended, received) = run(scenario, &[]);
    assert_eq!((ended.code, received), (Some(0), 5), "{}", ended.stderr);
    assert_eq!([0, 1].map(|load| iterations(&ended.summary, load)), [[100, 3, 0, 0, 97], [10, 2, 0, 0, 8]]);
    assert!(ended.stderr.contains("A: 97 of 100 iterations were not started"), "{}", ended.stderr);
}

const MIXED: &str = "users:
  Seeder: { load: { iterations: 20, users: 2 }, tasks: { a: [ { get: /, name: seed }, { get: /, name: both } ] } }
  Browser: { load: { arrival_rate: 50/s, for: 1s, start_after: Seeder }, tasks: { a: [ { get: /, name: both } ] } }
  Poller: { load: { arrival_rate: 20/s, for: 500ms, start_after: 500ms }, tasks: { a: [ { get: /, name: poll } ] } }";

#[test]
fn open_and_closed_loads_run_together_and_one_after_another() {
    let (ended, received) = run(MIXED, &["-u", "9"]);
    let summary = &ended.summary;
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert!(ended.stderr.contains("[option_ignored]"), "{}", ended.stderr);
    assert!(summary["notices"].as_array().expect("a list").iter().any(|notice| notice["subject"] == "--users"));
    let arrivals = |key: &str| summary["arrivals"][key].as_u64().expect("a number");
    // A busy machine may learn of the start of Browser after its first arrivals were due.
    assert_eq!((arrivals("due"), arrivals("started") + arrivals("missed")), (60, 60), "{}", ended.stderr);
    assert_eq!((requests(summary, "seed"), requests(summary, "poll")), (20, 10));
    assert!(requests(summary, "both") > 20 && received == 40 + arrivals("started"), "{received}: {}", ended.stderr);
    assert_eq!(summary["totals"]["latency_us"]["count"], received, "closed users are in the latencies too");
    let (head, loads) = (&summary["run"], &summary["run"]["loads"]);
    assert_eq!([&head["model"], &head["stop_reason"]], ["mixed", "run_time"]);
    assert!(loads[0]["to_s"].as_f64().is_some() && loads[1]["from_s"].as_f64() >= loads[0]["to_s"].as_f64(), "{loads}");
}

#[test]
fn a_selected_class_does_not_wait_for_one_that_is_left_out() {
    let (ended, received) = run(MIXED, &["Browser"]);
    assert_eq!((ended.code, received), (Some(0), 50), "{}", ended.stderr);
}

#[test]
fn an_arrival_rate_on_the_command_line_conflicts_with_loads_that_leave_no_room_for_it() {
    for scenario in [MIXED, "load: { iterations: 5 }\nusers: { V: { tasks: { a: / } } }"] {
        let (ended, received) = run(scenario, &["--arrival-rate", "5"]);
        assert!(ended.stderr.contains("--arrival-rate conflicts with"), "{}", ended.stderr);
        assert_eq!((ended.code, received), (Some(2), 0));
    }
}

/// A total, and a count for each user, whose index is in the name of its requests.
const COUNTED: &str = "users:
  Shared: { load: { users: 4, iterations: 1000 }, wait_time: 20ms, tasks: { a: [ { get: /, name: shared } ] } }
  Each: { load: { users: 4, iterations_per_user: 250 }, wait_time: 20ms, tasks: { a: [ { get: /, name: 'u{{ user.index }}' } ] } }";

#[test]
fn iterations_of_a_killed_worker_are_unaccounted_for_and_never_repeated() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    let run = start_on(&cluster, &target);
    await_requests(&target, 100);
    cluster.kill_worker(0);
    // Its next incarnation proves that it has died.
    cluster.start_worker(0);
    let ended = run.end(&cluster);
    let [shared, each] = [0, 1].map(|load| iterations(ended.summary(), load));
    assert_eq!((shared[1] + shared[3], each[1] + each[3]), (1_000, 1_000), "{}", ended.text());
    assert!(each[3] > 0 && (shared[1] + each[1]..=2_000).contains(&target.received()), "{}", ended.text());
    assert!(ended.text().contains(&format!("Each: {} of 1,000 iterations are unaccounted for", each[3])));
}

fn start_on(cluster: &Cluster, target: &Target) -> Run {
    let newest = json!(akrida_state::cluster_version::NEWEST);
    cluster.await_that("the newest version", || (cluster.status()?["cluster_version"] == newest).then_some(()));
    Run::start_by(&cluster.addresses(), cluster, target, COUNTED, &["--expect-workers", "2"])
}

mod extended {
    use super::*;

    #[test]
    fn iterations_are_exact_through_a_change_of_leader_and_cannot_be_edited() {
        let target = Target::start(&[]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        let run = start_on(&cluster, &target);
        await_requests(&target, 100);
        let old = cluster.leader();
        let form = [("Content-Type", "application/x-www-form-urlencoded")];
        let edited =
            send(&cluster.url(old), "POST", "/swarm", &form, b"user_count=9&spawn_rate=9").expect("an answer").json();
        cluster.kill_master(old);
        cluster.leader_other_than(Some(old));
        let ended = run.end(&cluster);
        assert!(edited["message"].as_str().is_some_and(|text| text.contains("cannot be edited")), "{edited}");
        assert_exact(&ended, &cluster, &target);
        let summary = ended.summary();
        assert_eq!(["shared", "u4", "u5", "u6", "u7"].map(|name| requests(summary, name)), [1_000, 250, 250, 250, 250]);
        assert_eq!([0, 1].map(|load| iterations(summary, load)), [[1_000, 1_000, 0, 0, 0]; 2]);
    }
}
