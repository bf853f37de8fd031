use akrida_criteria::threshold::parse::{Options, parse};
use akrida_criteria::threshold::result::{Verdict, Violation};
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{INTERRUPTED, SCHEDULE_LAG};

use super::*;
use crate::view::RunView;

/// Two workers, each with one request a second, of which one was cut off after 8 s and the other has reported 20 s. The
/// request of the first second takes 1 µs, that of the next 2 µs, and so on.
fn with_one_cut_off(threshold: &str) -> Log {
    let threshold = parse(threshold, Options { abort: true, after_s: None }).expect("parses");
    let mut log = Log::running(&["a", "b"], RunSpec { thresholds: vec![threshold], ..spec(LossPolicy::Replace) });
    report(&mut log, "b", 1, 8);
    (1..=20).for_each(|second| report(&mut log, "a", second, second));
    log
}

fn report(log: &mut Log, name: &str, first: u64, last: u64) {
    log.apply(batch(vec![part(name, first, last)])).expect("continues");
}

fn outcome(log: &Log) -> (Verdict, Option<u64>, Option<Violation>) {
    let result = log.run().threshold_results().remove(0);
    (result.verdict, result.observed.map(|figure| figure.value), result.violation)
}

#[test]
fn a_rate_waits_for_a_worker_that_is_cut_off() {
    for cut_off_until in [20, 60] {
        let mut log = with_one_cut_off("rps > 1.5 for 5s");
        (21..=cut_off_until).for_each(|second| report(&mut log, "a", second, second));
        for (first, last) in [(9, 9), (10, 14), (15, cut_off_until)] {
            report(&mut log, "b", first, last);
            assert_eq!(outcome(&log), (Verdict::Passed, Some(2_000_000), None), "up to {last} s");
        }
        assert_eq!(log.run().phase(), RunPhase::Active);
    }
}

#[test]
fn a_rate_is_judged_once_a_worker_is_given_up() {
    for silent_until in [20, 60] {
        let mut log = with_one_cut_off("rps > 1.5 for 5s");
        (21..=silent_until).for_each(|second| report(&mut log, "a", second, second));
        assert_eq!(outcome(&log).0, Verdict::Passed);
        log.lose("b", LossReason::Silence);
        report(&mut log, "a", silent_until + 1, silent_until + 1);
        // 5 requests of the other worker are in the window that ends at 13 s, and 1 is in the one that ends at 17 s.
        let violation = Violation { since_s: 12, failed_at_s: 17 };
        assert_eq!(outcome(&log), (Verdict::Aborted, Some(1_100_000), Some(violation)));
        assert_eq!(log.run().stop_reason(), Some(StopReason::Threshold));
    }
}

#[test]
fn latencies_are_judged_without_a_worker_that_stays_silent() {
    let mut log = with_one_cut_off("min > 30us for 15s");
    (21..=34).for_each(|second| report(&mut log, "a", second, second));
    assert_eq!(log.run().phase(), RunPhase::Active);
    report(&mut log, "a", 35, 35);
    let violation = Violation { since_s: 0, failed_at_s: 15 };
    assert_eq!(outcome(&log), (Verdict::Aborted, Some(6), Some(violation)));
}

#[test]
fn a_rate_since_the_start_is_that_of_the_seconds_which_all_have_reported() {
    let mut log = with_one_cut_off("rps > 1.5");
    report(&mut log, "b", 9, 10);
    assert_eq!(log.run().phase(), RunPhase::Active, "20 requests in 10 s, and not 30 in 20 s");
    log.lose("b", LossReason::Silence);
    report(&mut log, "a", 21, 21);
    assert_eq!(log.run().stop_reason(), Some(StopReason::Threshold), "31 requests in 21 s");
}

#[test]
fn at_the_end_everything_is_judged_whoever_did_not_report() {
    let mut log = with_one_cut_off("rps > 1.5 for 5s");
    let (run, reason) = (RUN, StopReason::Requested);
    log.apply(Command::StopRun { run, at_us: 20_000_000, reason }).expect("stops");
    assert_eq!(outcome(&log).0, Verdict::Passed);
    log.apply(Command::EndRun { run, missing: vec![worker("b")] }).expect("ends");
    assert_eq!(outcome(&log).0, Verdict::Failed, "it stopped nothing");
}

#[test]
fn users_that_hang_until_they_are_cut_off_lower_no_rate() {
    let rate = parse("rps >= 1", Options::default()).expect("parses");
    let mut log = Log::running(&["a"], RunSpec { thresholds: vec![rate], ..spec(LossPolicy::Replace) });
    report(&mut log, "a", 1, 10);
    let (run, reason) = (RUN, StopReason::Requested);
    log.apply(Command::StopRun { run, at_us: 10_000_000, reason }).expect("stops");
    let Command::MergeDeltas(mut rest) = batch(vec![DeltaPart { finished: true, ..part("a", 11, 20) }]) else {
        panic!("statistics are merged")
    };
    for merged in rest.intervals.seconds.values_mut() {
        merged.measurements = Measurements::default().with(&INTERRUPTED, 1);
    }
    log.apply(Command::MergeDeltas(rest)).expect("continues");
    assert_eq!(log.run().phase(), RunPhase::Ended);
    assert_eq!(log.run().stats().until_us, 20_000_000);
    assert_eq!(outcome(&log), (Verdict::Passed, Some(1_000_000), None), "10 requests in 10 s");
    let view = RunView::from_run(log.run());
    assert_eq!((view.elapsed_s, view.total.total_rps), (10.0, 1.0));
}

#[test]
fn requests_that_end_after_the_plan_count_with_the_time_that_they_took() {
    let mut log = Log::running(&["a"], spec(LossPolicy::Replace));
    let (run, reason) = (RUN, StopReason::Requested);
    log.apply(Command::StopRun { run, at_us: 10_000_000, reason }).expect("stops");
    let Command::MergeDeltas(mut all) = batch(vec![DeltaPart { finished: true, ..part("a", 1, 12) }]) else {
        panic!("statistics are merged")
    };
    for merged in all.intervals.seconds.values_mut() {
        merged.measurements.record(&SCHEDULE_LAG, Fixed(0));
    }
    log.apply(Command::MergeDeltas(all)).expect("continues");
    let view = RunView::from_run(log.run());
    assert_eq!((view.elapsed_s, view.total.total_rps), (12.0, 1.0));
}

#[test]
fn the_last_report_of_locust_may_come_late() {
    let mut log = Log::running(&["a"], spec(LossPolicy::Replace));
    let (run, reason) = (RUN, StopReason::Requested);
    log.apply(Command::StopRun { run, at_us: 10_000_000, reason }).expect("stops");
    log.apply(batch(vec![DeltaPart { finished: true, ..part("a", 1, 11) }])).expect("continues");
    assert!(RunView::from_run(log.run()).elapsed_s < 10.1, "the slowest request took 11 µs");
}

#[test]
fn the_last_report_of_a_locustfile_may_come_late_also_if_it_has_schedule_lag() {
    let mut log = Log::running(&["a"], RunSpec { scenario: "locustfile.py".into(), ..spec(LossPolicy::Replace) });
    let (run, reason) = (RUN, StopReason::Requested);
    log.apply(Command::StopRun { run, at_us: 10_000_000, reason }).expect("stops");
    let Command::MergeDeltas(mut all) = batch(vec![DeltaPart { finished: true, ..part("a", 1, 11) }]) else {
        panic!("statistics are merged")
    };
    for merged in all.intervals.seconds.values_mut() {
        merged.measurements.record(&SCHEDULE_LAG, Fixed(0));
    }
    log.apply(Command::MergeDeltas(all)).expect("continues");
    assert!(RunView::from_run(log.run()).elapsed_s < 10.1, "the slowest request took 11 µs");
}
