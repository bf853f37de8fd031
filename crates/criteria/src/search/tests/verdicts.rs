//! Whether a single step holds, and what is blamed if not. It runs at 10/s until second 14.

use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::metrics::builtin::UNFINISHED_TASKS;

use super::*;

const MAX_USERS: StepVerdict = StepVerdict::Limited(GeneratorLimit::MaxUsers);
const THRESHOLDS: StepVerdict = StepVerdict::Failed(TargetLimit::Thresholds);
const UNFINISHED: StepVerdict = StepVerdict::Failed(TargetLimit::UnfinishedTasks);

fn first_verdict(mut world: World) -> StepVerdict {
    world.spec.highest = rate(11);
    world.run().steps()[0].verdict
}

/// One user, who serves 5/s. First events come after 100 ms.
fn short_of_users(threshold: &str) -> World {
    World { users_max: 1, latency_us: 200_000, ..world(100_000, &[threshold]) }
}

/// A request to `/rare` ends in this second, with a response or with a timeout of 2 s.
fn add_rare(now_s: u64, measured: &mut Measurements, is_answered: bool) {
    let (endpoint, at_us) = (EndpointKey::request("GET", "/rare"), now_s * SECOND_US);
    let latencies = measured.endpoints.entry(endpoint.clone()).or_default();
    if is_answered {
        return latencies.ok_latency.record(1_000);
    }
    latencies.failed_latency.record(2 * SECOND_US);
    let count = ErrorCount::at(at_us, 1);
    measured.errors.insert(ErrorKey { endpoint, text: "timed out after 2s".into() }, count);
}

#[test]
fn too_few_users_are_blamed_only_for_what_more_users_could_change() {
    for (threshold, verdict) in [
        ("p95(first_event /) < 150ms", MAX_USERS),
        ("rps > 8 for 3s", MAX_USERS),
        ("p95(first_event /) < 50ms", THRESHOLDS),
        ("rps < 2", THRESHOLDS),
    ] {
        assert_eq!(first_verdict(short_of_users(threshold)), verdict, "{threshold}");
        let replayed = World { rules: Rules::Legacy, ..short_of_users(threshold) };
        assert_eq!(first_verdict(replayed), THRESHOLDS, "{threshold}");
    }
}

#[test]
fn hanging_tasks_are_told_from_a_backlog_of_the_generator() {
    let amend = |_, measured: &mut Measurements| measured.add(&UNFINISHED_TASKS, 1);
    assert_eq!(first_verdict(World { amend, ..world(100, &["p50 < 60s"]) }), UNFINISHED);
    assert_eq!(first_verdict(World { amend, ..short_of_users("p50 < 60s") }), UNFINISHED);
    let mut draining = short_of_users("p50 < 60s");
    draining.spec.recovery_s = 2;
    assert_eq!(first_verdict(draining), MAX_USERS);
}

#[test]
fn an_endpoint_that_stops_answering_fails_a_step_whose_thresholds_hold() {
    let verdict = |amend| first_verdict(World { amend, ..world(100, &["fail_ratio < 50%"]) });
    assert_eq!(verdict(|now_s, measured| add_rare(now_s, measured, false)), UNFINISHED);
    assert_eq!(verdict(|now_s, measured| add_rare(now_s, measured, now_s < 8)), UNFINISHED);
    assert_eq!(verdict(|now_s, measured| add_rare(now_s, measured, now_s > 8)), StepVerdict::Passed, "it recovers");
    let late = verdict(|now_s, measured| add_rare(now_s, measured, now_s < 12));
    assert_eq!(late, StepVerdict::Passed, "two of three were sent while it still answered");
}

#[test]
fn gaps_in_the_thresholds_fail_only_a_strict_step() {
    let flaky: fn(u64, &mut Measurements) = |now_s, measured| add_rare(now_s, measured, now_s != 5);
    for (threshold, amend, strict_verdict) in [
        ("fail_ratio(/) < 50%", flaky, StepVerdict::Failed(TargetLimit::Failures)),
        ("fail_ratio(GET /rare) < 50%", flaky, StepVerdict::Passed),
        ("fail_ratio < 50%", flaky, StepVerdict::Passed),
        ("p95 < 1s for 13s", |_, _| {}, THRESHOLDS),
        ("p95 < 1s for 12s", |_, _| {}, StepVerdict::Passed),
        ("failures < 5", |_, measured| measured.endpoints.clear(), THRESHOLDS),
    ] {
        let verdicts = [false, true].map(|is_strict| {
            let mut world = World { amend, ..world(100, &[threshold]) };
            world.spec.is_strict = is_strict;
            first_verdict(world)
        });
        assert_eq!(verdicts, [StepVerdict::Passed, strict_verdict], "{threshold}");
    }
}
