//! Capacity searches against the built-in target, whose capacity is known.

use serde_json::Value;

use crate::support::akrida::Akrida;
use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, assert_exact, await_requests};
use crate::support::raw_http::get;
use crate::support::target::Target;

/// Against 100/s: 60/s passes, 120/s fails, 90/s passes. The median is not moved by a pause of the machine.
const SCENARIO: &str = "
load: { search: { arrival_rate: 60/s..400/s, step_for: 2s, precision: 50% } }
metrics: { visits: counter }
thresholds: [ p50 < 250ms, count(visits) > 50 ]
validity: { degraded_lag: 1s, invalid_lag: 1s }
users: { V: { tasks: { home: [ { get: / }, { record: { visits: 1 } } ] } } }";

#[track_caller]
fn assert_found(summary: &Value, capacity: f64) {
    let search = &summary["search"];
    let [rate, limit, precision] = ["rate_per_s", "limit_per_s", "precision"].map(|key| search[key].as_f64());
    let (Some(rate), Some(limit), Some(precision)) = (rate, limit, precision) else {
        panic!("{search:#} {}", summary["validity"])
    };
    assert_eq!(search["outcome"], "found", "{search:#}");
    assert!((rate / capacity - 1.0).abs() <= precision && limit <= rate * (1.0 + precision), "{search:#}");
    assert_eq!(summary["run"]["stop_reason"], "search_ended");
    assert_eq!(summary["validity"]["verdict"], "VALID", "{}", summary["validity"]);
    assert_eq!(summary["thresholds"][0]["verdict"], "passed");
}

#[test]
fn a_search_that_fails_at_its_lowest_rate_is_a_failed_run() {
    let target = Target::start(&["--capacity", "40/s"]);
    let ended = Akrida::with_scenario(SCENARIO).run(&["-H", target.url()]);
    assert_eq!((ended.code, ended.summary["search"]["outcome"].as_str()), (Some(1), Some("below_range")));
    assert!(ended.stderr.contains("no rate passed; the target fails at 60/s: p50 < 250ms (was "), "{}", ended.stderr);
    assert_eq!(ended.total("http_exchanges"), target.received());
}

#[test]
fn a_search_whose_data_runs_out_stops_without_blaming_the_target() {
    let target = Target::start(&[]);
    let data = "data: { ids: { file: ids.csv, pick: unique, per: iteration, on_exhausted: stop_user } }";
    let akrida = Akrida::with_scenario(&format!("{data}{SCENARIO}").replace("get: /", "get: '/?{{ ids.id }}'"));
    std::fs::write(akrida.directory().join("ids.csv"), "id\n1\n2\n3\n").expect("a file");
    let ended = akrida.run(&["-H", target.url()]);
    assert_eq!(
        (ended.code, ended.summary["search"]["outcome"].as_str()),
        (Some(1), Some("stopped")),
        "{}",
        ended.stderr
    );
    assert!(ended.stderr.contains("data feeder `ids` had no rows left"), "{}", ended.stderr);
    assert!(ended.stderr.contains("the test data is the limit"), "{}", ended.stderr);
}

#[test]
fn a_failed_teardown_is_reported_beside_the_result_of_a_search() {
    let target = Target::start(&[]);
    let akrida = Akrida::with_scenario(&format!("teardown: [ {{ get: /status/500 }} ]{SCENARIO}"));
    let ended = akrida.run(&["-H", target.url(), "-t", "1s"]);
    let last = ended.stderr.lines().last().unwrap_or_default();
    assert!(last.contains("no rate passed; incomplete") && last.contains("teardown"), "{}", ended.stderr);
}

#[test]
fn flags_that_contradict_a_search_are_refused() {
    let target = Target::start(&[]);
    for flag in ["--arrival-rate=5/s", "--reset-stats"] {
        let ended = Akrida::with_scenario(SCENARIO).run(&["-H", target.url(), flag]);
        assert_eq!(ended.code, Some(2), "{}", ended.stderr);
        assert!(ended.stderr.contains("conflicts with `load.search`"), "{}", ended.stderr);
    }
    assert_eq!(target.received(), 0);
}

mod extended {
    use super::*;

    #[test]
    fn the_worked_example_finds_the_capacity_of_its_target() {
        let target = Target::start(&["--capacity", "300/s"]);
        let ended = Akrida::with_scenario(include_str!("../../scenarios/search.yml")).run(&["-H", target.url()]);
        assert_eq!(ended.code, Some(0), "{}", ended.stderr);
        assert_found(&ended.summary, 300.0);
        assert_eq!(ended.total("http_exchanges"), target.received());
    }

    #[test]
    fn too_few_users_give_a_lower_bound() {
        let target = Target::start(&["--latency", "100ms"]);
        let ended = Akrida::with_scenario(&SCENARIO.replace("50% }", "50% }, max_users: 9")).run(&[
            "-H",
            target.url(),
            "--processes",
            "1",
        ]);
        let search = &ended.summary["search"];
        assert_eq!((ended.code, search["outcome"].as_str()), (Some(0), Some("generator_limited")), "{}", ended.stderr);
        assert!(search["conclusion"].as_str().is_some_and(|text| text.contains("raise `max_users`")), "{search:#}");
        assert_eq!(ended.summary["validity"]["verdict"], "DEGRADED");
    }

    #[test]
    fn a_step_in_which_a_worker_dies_is_retried() {
        let target = Target::start(&["--capacity", "100/s"]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        let run = Run::start_by(&cluster.addresses(), &cluster, &target, SCENARIO, &[]);
        await_requests(&target, 200);
        cluster.kill_worker(1);
        cluster.start_worker(1);
        let ended = run.end(&cluster);
        assert_found(ended.summary(), 100.0);
        assert!(ended.text().contains("was discarded: a worker was lost"), "{}", ended.text());
    }

    #[test]
    fn a_search_goes_on_through_a_killed_leader_and_refuses_a_reset() {
        let target = Target::start(&["--capacity", "100/s"]);
        let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
        let run = Run::start_by(&cluster.addresses(), &cluster, &target, SCENARIO, &["--html", "out.html"]);
        // The first step has 180 arrivals.
        await_requests(&target, 200);
        let leader = cluster.leader();
        let reset = get(&cluster.url(leader), "/stats/reset");
        assert!(reset.text().contains("the run is a capacity search"), "{}", reset.text());
        cluster.kill_master(leader);
        let ended = run.end(&cluster);
        assert_found(ended.summary(), 100.0);
        assert_exact(&ended, &cluster, &target);
        assert!(ended.summary()["incidents"]["leader_changes_s"][0].is_number(), "{}", ended.text());
        assert!(ended.text().contains("/s; the target fails at "), "{}", ended.text());
        let html = std::fs::read_to_string(cluster.directory().join("out.html")).expect("the report");
        assert!(html.contains("Latency by achieved rate"));
    }
}
