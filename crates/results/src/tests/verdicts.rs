//! Verdicts from the statistics of a run of 60 s, in which `/` is answered every second.

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::hooks::{Hook, HookEnd, HookOutcome};
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{INTERRUPTED, LAST_REPORT_DELAY, SCHEDULE_LAG};
use akrida_model::stats::unanswered::RequestState::{self, Pending, Streaming, Waiting, WithinTimeout};
use akrida_model::stats::user_time::ClassTime;
use akrida_model::stop_reason::StopReason;
use akrida_state::cluster_version::{RELEASE_0_4, RELEASE_0_5};
use akrida_state::gate::Gate;
use akrida_state::hooks::{HookChange, HookJob};
use akrida_state::master_side::{HostAction, HostId, HostKind};

use super::*;
use crate::verdict::{Verdict, gaps};
use crate::view::RunView;

const SECOND_US: u64 = 1_000_000;

fn gated(thresholds: &[&str]) -> RunSpec {
    let plan = Plan::new(1, SpawnRate::ONE_PER_SECOND, Some(60 * SECOND_US));
    RunSpec {
        thresholds: thresholds.iter().map(|text| parse(text, Options::default()).expect("parses")).collect(),
        run_time_ms: Some(60_000),
        gate: Some(Gate { may_be_stopped: false, ..Gate::default() }),
        ..RunSpec::of_one_class("test", "A", plan)
    }
}

fn pay() -> EndpointKey {
    EndpointKey::request("GET", "/pay")
}

/// Reports so many seconds, each as `change` leaves it, and ends the run.
fn finish(log: &mut Log, seconds: u64, change: impl Fn(u64, &mut Measurements)) -> RunView {
    log.apply(Command::StopRun { run: RUN, at_us: 60 * SECOND_US, reason: StopReason::RunTime }).expect("stops");
    let mut intervals = MergedIntervals::default();
    for second in 0..seconds {
        let mut measurements = Measurements::default();
        measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default().ok_latency.record(1_000);
        change(second, &mut measurements);
        let (from_us, to_us) = (second * SECOND_US, (second + 1) * SECOND_US);
        let interval = Interval { from_us, to_us, users: vec![1], measurements, ..Interval::default() };
        intervals.add(&worker("a"), &interval);
        intervals.credit_worker(&worker("a"), &interval, Counts::default());
    }
    let parts = vec![DeltaPart { finished: true, ..part("a", 1, seconds) }];
    log.apply(Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts, intervals }))).expect("merges");
    RunView::from_run(log.run())
}

/// `/pay` answers five requests a second for a time, and leaves some unanswered at the end.
fn judge(thresholds: &[&str], (answers_s, latency_ms): (u64, u64), state: RequestState, ages_s: &[u64]) -> Verdict {
    let view = finish(&mut Log::running(&["a"], gated(thresholds)), 60, |second, measured| {
        for _ in (0..5).filter(|_| second < answers_s) {
            measured.endpoints.entry(pay()).or_default().ok_latency.record(latency_ms * 1_000);
        }
        for age_s in ages_s.iter().filter(|_| second == 59) {
            measured.add(&INTERRUPTED, 1);
            let row = measured.unanswered.row_mut(&pay());
            row.until_us = 60 * SECOND_US;
            row.ages_mut(state).record(age_s * SECOND_US);
        }
    });
    view.verdict
}

#[test]
fn an_endpoint_fails_the_run_only_if_it_has_stopped_answering() {
    let (fails, warns, passes) = ((1, 0), (0, 1), (0, 0));
    let cases: [(&str, _, _, &[u64], _); 13] = [
        ("it never answers", (0, 0), Pending, &[8, 9, 10], fails),
        ("its only user hangs from the start", (0, 0), Pending, &[60], fails),
        ("its only user hangs at the end", (50, 20), Pending, &[10], fails),
        ("it loses a share", (60, 20), Pending, &[20; 40], fails),
        ("it loses a few", (60, 20), Pending, &[20; 4], warns),
        ("it hangs for the last moment", (57, 20), Pending, &[3; 20], warns),
        ("one rare slow request", (0, 0), Pending, &[8], warns),
        ("requests of the last second", (60, 20), Pending, &[1; 20], passes),
        ("it is always slow", (50, 9_000), Pending, &[9; 50], passes),
        ("users are meant to wait", (0, 0), Waiting, &[60; 50], passes),
        ("a long timeout", (0, 0), WithinTimeout, &[60; 50], passes),
        ("it stops within a long timeout", (50, 20), WithinTimeout, &[10; 4], fails),
        ("streams go on", (0, 0), Streaming, &[60; 50], passes),
    ];
    for (what, answers, state, ages_s, expected) in cases {
        let verdict = judge(&[], answers, state, ages_s);
        assert_eq!((verdict.reasons.len(), verdict.warnings.len()), expected, "{what}: {verdict:?}");
        assert!(verdict.reasons.iter().chain(&verdict.warnings).all(|text| text.contains("GET /pay")), "{verdict:?}");
    }
    assert!(judge(&["max(/pay) < 40s"], (10, 20), Pending, &[30; 9]).has_passed(), "a threshold allows long polls");
}

#[test]
fn an_age_is_a_lower_bound_of_the_latency() {
    let cases = [
        ("max < 5s", Streaming, false),
        ("max(/pay) < 5s", Pending, false),
        ("p99.9 < 5s", Pending, false),
        ("mean(/pay) < 30ms", Pending, false),
        ("max < 1s for 5s", Pending, false),
        ("max < 5s for 5s", Pending, true),
        ("max < 9s", Pending, true),
        ("p95 < 1s", Pending, true),
        ("max(/) < 5s", Pending, true),
        ("max < 5s", Waiting, true),
        ("max(/pay) < 5s", Waiting, false),
    ];
    for (threshold, state, passes) in cases {
        assert_eq!(judge(&[threshold], (60, 20), state, &[8]).has_passed(), passes, "{threshold}, {state:?}");
    }
}

#[test]
fn a_threshold_is_a_gap_exactly_if_it_cannot_fail() {
    for (threshold, is_gap) in [("p95 < 1us for 60s", false), ("p95 < 1us for 61s", true)] {
        let verdict = judge(&[threshold], (0, 0), Pending, &[]);
        assert_eq!((verdict.has_passed(), verdict.warnings.len()), (is_gap, is_gap.into()), "{verdict:?}");
        assert_eq!(gaps::Prediction::new(&gated(&[threshold])).to_notices().to_texts(), verdict.warnings);
    }
}

#[test]
fn failures_that_no_threshold_covers_are_a_gap_and_so_is_a_run_without_requests() {
    let fail = |_, measured: &mut Measurements| measured.endpoints.entry(pay()).or_default().failed_latency.record(1);
    let warnings = |threshold| finish(&mut Log::running(&["a"], gated(&[threshold])), 60, fail).verdict.warnings;
    assert_eq!(warnings("failures(/) < 99"), ["no threshold covers the failures of GET /pay (60 of 60)"]);
    assert_eq!([warnings("failures < 99"), warnings("failures(GET /pay) < 99")], [[""; 0]; 2]);
    let idle = finish(&mut Log::running(&["a"], gated(&[])), 60, |_, measured| measured.endpoints.clear());
    assert_eq!(idle.verdict.warnings, ["the run measured no request"]);
}

#[test]
fn a_slow_last_response_does_not_lower_the_rate() {
    let view = finish(&mut Log::running(&["a"], gated(&[])), 120, |second, measured| {
        measured.endpoints.retain(|_, _| second < 60 || second == 119);
    });
    assert_eq!((view.total.requests, view.total.total_rps), (61, 1.0));
}

#[test]
fn the_time_of_an_early_stop_leaves_out_the_wait_for_the_users() {
    let mut log = Log::running(&["a"], gated(&[]));
    log.apply(Command::StopRun { run: RUN, at_us: 2 * SECOND_US, reason: StopReason::Requested }).expect("stops");
    let reasons = finish(&mut log, 12, |_, _| {}).verdict.reasons;
    assert!(reasons.iter().any(|reason| reason.starts_with("another client stopped it after 2 s of")), "{reasons:?}");
}

#[test]
fn the_first_stop_decides_whether_an_early_end_fails() {
    use StopReason::{Interrupted, Requested};
    for (reasons, passes) in [([Interrupted, Requested], true), ([Requested, Interrupted], false)] {
        let mut log = Log::running(&["a"], gated(&[]));
        for reason in reasons {
            log.apply(Command::StopRun { run: RUN, at_us: 5 * SECOND_US, reason }).expect("stops");
        }
        let view = finish(&mut log, 5, |_, _| {});
        assert_eq!((view.verdict.has_passed(), view.run.stop_reason), (passes, Some(Requested)));
    }
}

#[test]
fn the_verdict_waits_for_the_locustfile_or_for_the_timeout_of_its_host() {
    let act = |seq, action| Command::HostAct { run: RUN, epoch: 1, seq, at_us: 0, action };
    let lost =
        vec![Command::LoseHost { run: RUN, epoch: 1, at_us: 0 }, Command::TimeOutHostClaim { run: RUN, epoch: 1 }];
    for (ending, exit_code) in [(vec![act(2, HostAction::Finish { exit_code: Some(7) })], 7), (lost, 2)] {
        let (mut log, mut spec) = (Log::with_workers(&["a"]), gated(&[]));
        spec.distribution.master_side = Some(HostKind::Client);
        log.start(spec).expect("starts");
        let host = HostId { kind: HostKind::Client, name: "client".into(), incarnation: Incarnation(1) };
        log.apply(Command::ClaimHost { run: RUN, host, after_epoch: 0, at_us: 0 }).expect("claims");
        let launch =
            HostAction::Launch { users: 1, rate: SpawnRate::ONE_PER_SECOND, run_time_ms: None, has_fallback: false };
        log.apply(act(1, launch)).expect("acts");
        log.apply(Command::LaunchRun { run: RUN }).expect("launches");
        finish(&mut log, 60, |_, _| {});
        for command in ending {
            assert_eq!(RunView::from_run(log.run()).verdict.exit_code, None);
            log.apply(command).expect("applies");
        }
        assert_eq!(RunView::from_run(log.run()).verdict.exit_code, Some(exit_code));
    }
}

#[test]
fn what_code_records_in_a_teardown_is_a_gap() {
    let mut spec = gated(&[]);
    spec.hooks.teardown_timeout_ms = Some(1_000);
    let mut log = Log::running(&["a"], spec);
    finish(&mut log, 60, |_, _| {});
    let job = HookJob { seq: 1, hook: Hook::Teardown, worker: worker("a"), incarnation: Incarnation(1), at_us: 0 };
    let outcome = HookOutcome { has_recorded: true, ..HookEnd::Succeeded.into() };
    for change in [HookChange::Assign(job), HookChange::Finish { seq: 1, outcome }] {
        log.apply(Command::Hook { run: RUN, change }).expect("applies");
    }
    assert_eq!(RunView::from_run(log.run()).verdict.warnings, ["no threshold sees what the teardown has recorded"]);
}

#[test]
fn a_late_launch_is_no_reset() {
    let mut log = Log::running(&["a"], gated(&[]));
    let Command::MergeDeltas(mut late) = batch(vec![part("a", 1, 2)]) else { panic!("statistics are merged") };
    late.intervals.seconds.pop_first();
    log.apply(Command::MergeDeltas(late)).expect("merges");
    assert_eq!(RunView::from_run(log.run()).elapsed_s, 2.0);
}

#[test]
fn a_violation_that_the_end_cuts_short_is_a_gap_if_the_whole_run_breaks_the_limit() {
    for (threshold, gaps) in [("fail_ratio < 1% for 20s", 1), ("fail_ratio < 20% for 20s", 0)] {
        let view = finish(&mut Log::running(&["a"], gated(&[threshold])), 60, |second, measured| {
            if second >= 55 {
                measured.endpoints.entry(pay()).or_default().failed_latency.record(1);
            }
        });
        assert_eq!((view.verdict.has_passed(), view.verdict.warnings.len()), (true, gaps), "{:?}", view.verdict);
    }
}

#[test]
fn requests_that_an_older_worker_only_counts_are_a_gap() {
    let view = finish(&mut Log::running(&["a"], gated(&[])), 60, |second, measured| {
        measured.add(&INTERRUPTED, second / 59 * 4)
    });
    assert!(view.verdict.warnings[0].starts_with("4 unanswered requests have no name"), "{:?}", view.verdict);
}

#[test]
fn cancelled_requests_are_a_gap_unless_a_threshold_bounds_them() {
    let warnings = |thresholds: &[&str]| {
        let view = finish(&mut Log::running(&["a"], gated(thresholds)), 60, |_, measured| {
            let row = measured.unanswered.row_mut(&pay());
            row.cancelled = 1;
            row.ages_mut(Pending).record(100_000);
        });
        view.verdict.warnings
    };
    assert_eq!(warnings(&["p99 < 1s"]), ["users cancelled requests before their answer: GET /pay (60)"]);
    assert_eq!(warnings(&["max(/pay) < 1s"]), [""; 0]);
}

#[test]
fn tasks_that_go_on_until_they_are_cut_off_extend_the_run_by_all_their_time() {
    let measure = |version: u32, after_end_us: Option<u64>, seconds: u64| {
        let view = finish(&mut super::evidence::launch(version, "0.5.0", gated(&[])), seconds, |second, measured| {
            match after_end_us {
                Some(after_end_us) => measured.user_time.add("A", &ClassTime { after_end_us, ..ClassTime::default() }),
                None => {
                    measured.record(&SCHEDULE_LAG, Fixed(0));
                    measured.add(&INTERRUPTED, second / 62);
                }
            }
        });
        view.elapsed_s
    };
    assert_eq!([RELEASE_0_4, RELEASE_0_5].map(|version| measure(version, None, 63)), [62.0, 63.0]);
    assert_eq!([800_000, 0].map(|after_end_us| measure(RELEASE_0_5, Some(after_end_us), 61)), [60.8, 60.001]);
}

#[test]
fn the_wait_for_the_last_report_behind_a_bridge_does_not_extend_the_run() {
    let measure = |version: u32, delay_us: i128| {
        let view = finish(&mut super::evidence::launch(version, "0.5.0", gated(&[])), 63, |second, measured| {
            if second == 62 {
                measured.record(&LAST_REPORT_DELAY, Fixed(delay_us));
            }
        });
        view.elapsed_s
    };
    assert_eq!([0, 1_000_000, 2_500_000].map(|delay_us| measure(RELEASE_0_5, delay_us)), [62.0, 61.0, 60.001]);
    assert_eq!(measure(RELEASE_0_4, 2_500_000), 62.0);
}
