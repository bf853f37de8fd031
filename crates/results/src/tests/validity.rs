use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{ARRIVALS_STARTED, HTTP_EXCHANGES, SCHEDULE_LAG};
use akrida_model::validity_limits::ValidityLimits;

use super::*;
use crate::validity::Verdict;
use crate::view::RunView;

#[test]
fn a_run_is_valid_or_degraded_by_the_limits_of_its_scenario() {
    let verdict = |degraded_ms: u64| {
        let validity = ValidityLimits { degraded_us: degraded_ms * 1_000, ..ValidityLimits::default() };
        let mut log = Log::running(&["a"], RunSpec { validity, ..spec(LossPolicy::Replace) });
        let mut measurements = Measurements::default();
        measurements.record(&SCHEDULE_LAG, Fixed(20_000));
        let interval = Interval { to_us: 1_000_000, users: vec![1], measurements, ..Interval::default() };
        let mut intervals = MergedIntervals::default();
        intervals.add(&worker("a"), &interval);
        let batch = DeltaBatch { run: RUN, parts: vec![part("a", 1, 1)], intervals };
        log.apply(Command::MergeDeltas(Box::new(batch))).expect("continues");
        RunView::from_run(log.run()).validity.verdict
    };
    assert_eq!([10, 50].map(verdict), [Verdict::Degraded, Verdict::Valid]);
}

#[test]
fn a_run_that_ends_without_any_request_is_degraded_but_not_one_that_was_reset() {
    let judged = |requests: u64, keep_series: Option<bool>| {
        let mut log = Log::running(&["a"], spec(LossPolicy::Replace));
        let mut measurements = Measurements::default().with(&HTTP_EXCHANGES, requests);
        measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default().untimed.ok = requests;
        let interval = Interval { to_us: 1_000_000, users: vec![1], measurements, ..Interval::default() };
        let mut intervals = MergedIntervals::default();
        intervals.add(&worker("a"), &interval);
        let batch = DeltaBatch { run: RUN, parts: vec![part("a", 1, 1)], intervals };
        log.apply(Command::MergeDeltas(Box::new(batch))).expect("merged");
        if let Some(keep_series) = keep_series {
            log.apply(Command::ResetStatistics { run: RUN, at_us: 1_000_000, keep_series }).expect("reset");
        }
        assert_eq!(RunView::from_run(log.run()).validity.verdict, Verdict::Valid, "requests may still come");
        log.apply(Command::EndRun { run: RUN, missing: Vec::new() }).expect("ended");
        RunView::from_run(log.run()).validity.reasons
    };
    for reset in [None, Some(true), Some(false)] {
        assert_eq!(judged(0, reset), [(Verdict::Degraded, "the run sent no request".to_owned())], "{reset:?}");
        assert_eq!(judged(1, reset), [], "{reset:?}");
    }
}

#[test]
fn an_arrival_is_not_missed_because_a_worker_cut_its_statistics_a_moment_later() {
    let due_and_missed = |started: u64| {
        let reset = Command::ResetStatistics { run: RUN, at_us: 1_000_000, keep_series: true };
        let interval = Interval { from_us: 1_000_000, to_us: 2_000_000, segment: 1, ..Interval::default() };
        due_and_missed_after(reset, interval, started)
    };
    assert_eq!([990, 1_000, 1_010].map(due_and_missed), [(990, 0), (1_000, 0), (1_010, 0)]);
    assert_eq!(due_and_missed(800), (900, 100), "no cut comes that late");
}

#[test]
fn what_a_worker_served_before_it_heard_of_a_stop_was_due() {
    let due_and_missed = |started: u64| {
        let stop = Command::StopRun { run: RUN, at_us: 1_000_000, reason: StopReason::Requested };
        due_and_missed_after(stop, Interval { to_us: 1_002_000, ..Interval::default() }, started)
    };
    assert_eq!([998, 1_000, 1_002].map(due_and_missed), [(1_000, 2), (1_000, 0), (1_002, 0)]);
}

/// What a run with a thousand arrivals a second makes of a worker that has started so many in this interval after this
/// command.
fn due_and_missed_after(command: Command, interval: Interval, started: u64) -> (u64, u64) {
    let per_s = ArrivalRate::per_second(1_000.0).expect("valid");
    let stage = RateStage { from: per_s, to: per_s, length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
    let mut log = Log::running(&["a"], RunSpec::of_one_class("test", "A", Plan::open(arrivals, None)));
    log.apply(command).expect("has begun");
    let mut measurements = Measurements::default();
    measurements.add(&ARRIVALS_STARTED, started);
    let mut intervals = MergedIntervals::default();
    intervals.add(&worker("a"), &Interval { measurements, ..interval });
    let batch = DeltaBatch { run: RUN, parts: vec![part("a", 1, 1)], intervals };
    log.apply(Command::MergeDeltas(Box::new(batch))).expect("continues");
    (log.run().arrivals_due(), log.run().missed_arrivals())
}
