//! The delivered load against the plan.

mod users;

use std::ops::Range;

use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::classes::ClassShare;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::load_report::{LoadReport, LoadTime};
use akrida_model::stats::measurements::Arrivals;
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::command::UniqueFeeder;

use super::*;
use crate::validity::Verdict;
use crate::view::RunView;

const SECOND: u64 = 1_000_000;

/// Twenty users from the first instant on.
fn closed(run_time_s: u64) -> RunSpec {
    let plan = Plan::new(20, SpawnRate::per_second(1e6).expect("valid"), Some(run_time_s * SECOND));
    RunSpec::of_one_class("test", "A", plan)
}

fn poisson(run_time_s: u64) -> RunSpec {
    let per_s = ArrivalRate::per_second(50.0).expect("valid");
    let stage = RateStage { from: per_s, to: per_s, length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Poisson, 10, LatePolicy::Queue).expect("valid");
    RunSpec::of_one_class("test", "A", Plan::open(arrivals, Some(run_time_s * SECOND)))
}

fn running(spec: RunSpec) -> Log {
    Log::running(&["a", "b"], spec)
}

fn with_evidence(spec: RunSpec) -> Log {
    let mut log = Log::with_workers(&["a", "b"]);
    log.apply(Command::RaiseVersion(cluster_version::RELEASE_0_4)).expect("raises");
    log.start(spec).expect("starts");
    log.apply(Command::LaunchRun { run: RUN }).expect("launches");
    log
}

fn load(delivered: u64, suspended: u64) -> Option<LoadReport> {
    let time = LoadTime { delivered_us: delivered * SECOND, suspended_us: suspended * SECOND };
    Some(LoadReport { time, ..LoadReport::default() })
}

impl Log {
    /// One delta of a worker for each of these seconds, in one batch. No user exists, as if all had ended by themselves.
    fn report(&mut self, name: &str, seconds: Range<u64>, load: &Option<LoadReport>) {
        self.report_with_users(name, seconds, load, 0);
    }

    fn report_with_users(&mut self, name: &str, seconds: Range<u64>, load: &Option<LoadReport>, users: u64) {
        let mut intervals = MergedIntervals::default();
        for second in seconds.clone() {
            let measurements = Measurements::default().with(&HTTP_EXCHANGES, 1);
            let (from_us, to_us, segment) = (second * SECOND, (second + 1) * SECOND, self.run().stats().segment);
            let (load, users) = (load.clone(), vec![users]);
            let interval = Interval { from_us, to_us, segment, measurements, load, users, ..Interval::default() };
            intervals.add(&worker(name), &interval);
        }
        let parts = vec![part(name, seconds.start + 1, seconds.end)];
        self.apply(Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts, intervals }))).expect("continues");
    }

    /// One delta of each worker for all of these seconds.
    fn report_at_once(&mut self, seq: u64, seconds: Range<u64>, interval_s: u32, load: &Option<LoadReport>) {
        for name in ["a", "b"] {
            let mut measurements = Measurements::default().with(&HTTP_EXCHANGES, 1);
            measurements.resolution.interval_s = interval_s;
            let (from_us, to_us, segment) = (seconds.start * SECOND, seconds.end * SECOND, self.run().stats().segment);
            let mut intervals = MergedIntervals::default();
            let interval =
                Interval { from_us, to_us, segment, measurements, load: load.clone(), ..Interval::default() };
            intervals.add(&worker(name), &interval);
            let parts = vec![part(name, seq, seq)];
            self.apply(Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts, intervals }))).expect("continues");
        }
    }

    fn edit(&mut self, at_s: u64, users: u64) {
        let rate = SpawnRate::per_second(1e6).expect("valid");
        self.apply(Command::EditRun { run: RUN, at_us: at_s * SECOND, users, rate }).expect("is active");
    }

    /// From, to and the missing amount of each interval.
    fn final_gaps(&mut self) -> Vec<(f64, f64, f64)> {
        self.final_reasons();
        let intervals = RunView::from_run(self.run()).incidents.shortfall.into_iter().flat_map(|found| found.intervals);
        intervals.map(|gap| (gap.from_s, gap.to_s, gap.missing.round())).collect()
    }

    fn report_both(&mut self, seconds: Range<u64>, load: &Option<LoadReport>) {
        self.report("a", seconds.clone(), load);
        self.report("b", seconds, load);
    }

    fn elect(&mut self, at_s: u64) {
        self.apply(Command::NoteElection { run: RUN, at_us: at_s * SECOND }).expect("noted");
    }

    fn final_reasons(&mut self) -> Vec<(Verdict, String)> {
        let at_us = self.run().plan().ends_at_us().expect("a run time");
        self.apply(Command::StopRun { run: RUN, at_us, reason: StopReason::RunTime }).expect("stops");
        self.apply(Command::EndRun { run: RUN, missing: Vec::new() }).expect("ends");
        RunView::from_run(self.run()).validity.reasons
    }
}

fn with_outage(spec: RunSpec, share: u64, outage: Range<u64>) -> Vec<(Verdict, String)> {
    let end_s = spec.plan.ends_at_us().expect("a run time") / SECOND;
    let mut log = running(spec);
    log.report_both(0..outage.start, &load(share, 0));
    log.report_both(outage.clone(), &load(0, share));
    log.report_both(outage.end..end_s, &load(share, 0));
    log.final_reasons()
}

#[test]
fn an_outage_is_reported_with_its_interval_and_weighs_by_its_size() {
    let text = "the load was below the plan from 10 s to 30 s: 400 of 2,000 user-seconds are missing (20.0 %)";
    assert_eq!(with_outage(closed(100), 10, 10..30), [(Verdict::Invalid, text.to_owned())]);
    let verdict = |run_time_s, outage| with_outage(closed(run_time_s), 10, outage)[0].0;
    assert_eq!([verdict(100, 10..20), verdict(100, 10..21)], [Verdict::Degraded, Verdict::Invalid]);
    assert_eq!([verdict(900, 10..39), verdict(900, 10..40)], [Verdict::Degraded, Verdict::Invalid]);
}

#[test]
fn arrivals_of_a_poisson_process_are_missing_although_no_worker_drew_them() {
    let text = "the load was below the plan from 10 s to 12 s: 100 of 5,000 arrivals are missing (2.0 %)";
    assert_eq!(with_outage(poisson(100), SLOTS_U64 / 2, 10..12), [(Verdict::Invalid, text.to_owned())]);
}

#[test]
fn an_election_is_a_note_once_the_load_is_measured() {
    let mut log = running(closed(20));
    log.report_both(0..5, &None);
    log.elect(3);
    log.report("a", 5..20, &load(10, 0));
    log.report("b", 5..8, &None);
    log.report("b", 8..20, &load(10, 0));
    log.elect(12);
    let note = |verdict, at_s| (verdict, format!("leader changed at {at_s}.0 s"));
    assert_eq!(log.final_reasons(), [note(Verdict::Degraded, 3), note(Verdict::Valid, 12)]);
}

#[test]
fn accepted_losses_excuse_what_they_cost_and_no_outage() {
    let verdicts = |accepts: bool, outage_s: u64| {
        let mut spec = closed(100);
        spec.validity.accepted.worker_losses = accepts;
        spec.distribution.on_loss = LossPolicy::Continue;
        let mut log = running(spec);
        log.report_both(0..10, &load(10, 0));
        log.lose("b", LossReason::Died);
        log.report("a", 10..100 - outage_s, &load(10, 0));
        (100 - outage_s..100).for_each(|second| log.report("a", second..second + 1, &load(0, 10)));
        log.final_reasons().into_iter().map(|(verdict, _)| verdict).collect::<Vec<_>>()
    };
    // The shortfall, the loss, and the users without a worker.
    assert_eq!(verdicts(false, 0), [Verdict::Invalid, Verdict::Degraded, Verdict::Degraded]);
    assert_eq!(verdicts(true, 0), [Verdict::Valid; 3]);
    assert_eq!(verdicts(true, 30), [Verdict::Invalid, Verdict::Valid, Verdict::Valid]);
}

#[test]
fn a_worker_that_reports_long_after_the_other_leaves_no_shortfall_and_bounded_state() {
    let seconds = 3 * limits::LOAD_SPANS_PENDING_MAX as u64;
    let mut log = running(closed(seconds));
    log.report("a", 0..seconds, &load(10, 0));
    let size = packed_size::packed_size(&log.run().delivery());
    assert!(size < 40 * limits::LOAD_SPANS_PENDING_MAX as u64, "{size}");
    assert_eq!(RunView::from_run(log.run()).incidents.shortfall, None);
    log.report("b", 0..seconds, &load(10, 0));
    assert_eq!(log.final_reasons(), []);
}

#[test]
fn time_for_which_no_worker_reported_is_missing_at_the_end() {
    let mut log = running(closed(20));
    log.report_both(0..15, &load(10, 0));
    assert!(log.final_reasons()[0].1.contains("from 15 s to 20 s: 100 of 400 user-seconds"));
}

#[test]
fn an_outage_counts_although_the_workers_never_learned_of_the_reset_before_it() {
    let mut log = Log::running(&["a"], closed(20));
    log.report("a", 0..4, &load(20, 0));
    log.apply(Command::ResetStatistics { run: RUN, at_us: 4 * SECOND, keep_series: true }).expect("resets");
    let mut intervals = MergedIntervals::default();
    let interval = Interval { from_us: 4 * SECOND, to_us: 20 * SECOND, load: load(0, 320), ..Interval::default() };
    intervals.add(&worker("a"), &interval);
    let batch = DeltaBatch { run: RUN, parts: vec![last_part("a", 5)], intervals };
    log.apply(Command::MergeDeltas(Box::new(batch))).expect("continues");
    assert_eq!(RunView::from_run(log.run()).incidents.shortfall.map(|shortfall| shortfall.missing), Some(320.0));
}

#[test]
fn an_outage_of_hours_counts_from_the_reset_before_it() {
    let mut log = with_evidence(closed(30_000));
    log.report_both(0..4, &load(10, 0));
    log.apply(Command::ResetStatistics { run: RUN, at_us: 5 * SECOND, keep_series: false }).expect("resets");
    assert_eq!(log.final_gaps(), [(5.0, 30_000.0, 20.0 * 29_995.0)]);
}

#[test]
fn a_reset_is_never_dated_before_the_one_that_it_follows() {
    let mut log = with_evidence(closed(30));
    for at_s in [21, 4] {
        log.apply(Command::ResetStatistics { run: RUN, at_us: at_s * SECOND, keep_series: false }).expect("resets");
    }
    assert_eq!(log.run().stats().since_us, 21 * SECOND);
}

#[test]
fn an_outage_before_a_reset_does_not_count() {
    let mut log = running(closed(20));
    log.report_both(0..10, &load(0, 10));
    log.apply(Command::ResetStatistics { run: RUN, at_us: 10 * SECOND, keep_series: true }).expect("resets");
    log.report_both(10..20, &load(10, 0));
    assert_eq!(log.final_reasons(), []);
}

#[test]
fn a_second_that_a_reset_splits_is_compared_once_both_parts_are_there() {
    let mut log = running(closed(20));
    log.report_both(0..10, &load(10, 0));
    log.report("a", 10..11, &load(10, 0));
    for (seq, tenths) in [(11, 100..103), (12, 103..110)] {
        let (from_us, to_us) = (tenths.start * SECOND / 10, tenths.end * SECOND / 10);
        let mut intervals = MergedIntervals::default();
        let load = load(tenths.end - tenths.start, 0);
        intervals.add(&worker("b"), &Interval { from_us, to_us, load, ..Interval::default() });
        let batch = DeltaBatch { run: RUN, parts: vec![part("b", seq, seq)], intervals };
        log.apply(Command::MergeDeltas(Box::new(batch))).expect("continues");
    }
    let totals = RunView::from_run(log.run()).load_totals[0];
    assert_eq!((totals.planned_milli, totals.missing_milli), (220_000, 0));
}

#[test]
fn a_second_with_few_users_excuses_nothing_else_in_a_widened_interval() {
    let mut log = running(closed(20));
    log.edit(18, 2);
    log.report_at_once(1, 0..10, 10, &load(100, 0));
    log.report_at_once(2, 10..20, 10, &load(32, 50));
    assert_eq!(log.final_gaps(), [(10.0, 20.0, 100.0)]);
}

#[test]
fn a_widened_interval_counts_from_a_reset_on() {
    let mut log = running(closed(20));
    log.report_at_once(1, 0..10, 10, &load(100, 0));
    log.apply(Command::ResetStatistics { run: RUN, at_us: 12 * SECOND, keep_series: true }).expect("resets");
    log.report_at_once(2, 10..20, 10, &load(50, 50));
    assert_eq!(log.final_gaps(), [(12.0, 20.0, 80.0)]);
}

#[test]
fn what_a_paused_worker_delivered_came_before_its_pause() {
    let mut log = running(closed(20));
    log.edit(15, 2);
    log.report_both(0..10, &load(10, 0));
    log.report_at_once(11, 10..20, 0, &load(10, 90));
    assert_eq!(log.final_gaps(), [(11.0, 20.0, 90.0)]);
}

#[test]
fn users_beyond_the_fixed_counts_of_all_classes_are_not_planned() {
    let mut log = running(RunSpec { shares: vec![ClassShare { fixed_count: 4, weight_milli: 1_000 }], ..closed(20) });
    log.report_both(0..20, &load(2, 0));
    assert_eq!(log.final_reasons(), []);
}

#[test]
fn users_that_ended_for_lack_of_rows_are_a_note() {
    let mut log = running(closed(20));
    let mut first = load(10, 0);
    first.iter_mut().for_each(|report| _ = report.users_out_of_rows.0.insert("ids".into(), 3));
    log.report_both(0..1, &first);
    log.report_both(1..20, &load(10, 0));
    let note = "6 users ended because data feeder `ids` had no rows left";
    let doubt =
        "users ran out of data while other workers may have had unused rows, which masters before 0.3.0 do not recall";
    assert_eq!(log.final_reasons(), [note, doubt].map(|text| (Verdict::Valid, text.to_owned())));
}

#[test]
fn arrivals_that_were_dropped_while_an_older_worker_kept_rows_count_as_lost() {
    for (unused, verdict) in [(0, Verdict::Valid), (30, Verdict::Invalid)] {
        let mut spec = poisson(1);
        spec.distribution.unique_rows =
            vec![Some(UniqueFeeder { rows: 60, recycles: false, ends_with_last_row: false })];
        let (mut log, incarnation) = (Log::new(), Incarnation(1));
        let register =
            |name| Command::RegisterWorker { worker: worker(name), incarnation, profile: WorkerProfile::default() };
        let lease = |name| Command::LeaseRows {
            run: RUN,
            worker: worker(name),
            incarnation,
            feeder: 0,
            request: 1,
            used: vec![],
            want: 64,
        };
        let returned = vec![RowRange { low: 0, high: unused }];
        let mut interval = Interval { to_us: SECOND, load: load(65_536, 0), ..Interval::default() };
        interval.load.iter_mut().for_each(|report| _ = report.users_out_of_rows.0.insert("ids".into(), 20));
        let arrivals = Arrivals { due: 50, started: 30, late: 0, dropped: 20 };
        interval.measurements = interval.measurements.with_arrivals(arrivals);
        let mut intervals = MergedIntervals::default();
        intervals.add(&worker("b"), &interval);
        for command in [
            Command::RaiseVersion(6),
            register("a"),
            register("b"),
            Command::StartRun { run: RUN, spec: Box::new(spec) },
            Command::LaunchRun { run: RUN },
            lease("a"),
            lease("b"),
            Command::CloseRows { run: RUN, worker: worker("a"), incarnation, feeder: 0, unused: returned },
            Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts: vec![part("b", 1, 1)], intervals })),
        ] {
            log.apply(command).expect("valid");
        }
        let reasons = log.final_reasons();
        let weight = |text| reasons.iter().find(|(_, reason)| reason.contains(text)).map(|(weight, _)| *weight);
        assert_eq!(weight("20 were dropped"), Some(verdict), "{reasons:?}");
        assert_eq!(weight("raise max_users"), None, "they had no rows");
        assert_eq!(weight("30 rows stayed unused"), (unused > 0).then_some(Verdict::Degraded));
    }
}

#[test]
fn a_changing_plan_does_not_hide_a_lost_worker() {
    let missing = |version| {
        let mut log = Log::new();
        let mut spec = closed(6);
        spec.distribution.on_loss = LossPolicy::Continue;
        log.apply(Command::RaiseVersion(version)).expect("raises");
        ["a", "b"].iter().for_each(|name| log.register_as(name, 1, WorkerProfile::default()));
        log.start(spec).expect("starts");
        log.apply(Command::LaunchRun { run: RUN }).expect("launches");
        log.report_both(0..2, &load(10, 0));
        log.lose("b", LossReason::Died);
        for (second, users) in [(2, 40), (3, 20), (4, 40), (5, 20)] {
            log.edit(second, users);
            log.report("a", second..second + 1, &load(users / 2, 0));
        }
        log.final_gaps().iter().map(|(.., missing)| missing).sum::<f64>()
    };
    assert_eq!([missing(6), missing(7)], [0.0, 60.0]);
}

/// Worker b has reported 5 s and times out at 20 s. Worker a then takes all users, and reports up to 30 s.
fn with_timeout(spec: RunSpec, share: u64) -> Log {
    let mut log = Log::with_workers(&["a", "b"]);
    log.apply(Command::RaiseVersion(7)).expect("rises");
    log.start(spec).expect("starts");
    log.apply(Command::LaunchRun { run: RUN }).expect("launches");
    log.report("a", 0..20, &load(share, 0));
    log.report("b", 0..5, &load(share, 0));
    log.lose("b", akrida_state::worker::LossReason::Silence);
    log.report("a", 20..30, &load(2 * share, 0));
    log
}

#[test]
fn load_that_a_worker_reports_after_its_timeout_is_no_longer_missing() {
    assert_eq!(with_timeout(closed(30), 10).final_gaps(), [(5.0, 20.0, 150.0)]);
    for (spec, share, missing) in [(closed(30), 10, 50.0), (poisson(30), SLOTS_U64 / 2, 125.0)] {
        let mut log = with_timeout(spec, share);
        log.report("b", 5..15, &load(share, 0));
        log.report("b", 15..28, &load(0, share));
        let view = RunView::from_run(log.run());
        assert_eq!((view.http_exchanges, view.incidents.lost_workers[0].reported_until_s), (58, 28.0));
        assert_eq!(log.run().delivery().expect("measured").gaps[0].suspended_milli, 0, "the loss is still the cause");
        assert_eq!(log.final_gaps(), [(15.0, 20.0, missing)]);
    }
}

#[test]
fn late_deltas_count_once_and_only_until_the_worker_registers_again() {
    let mut spec = closed(30);
    spec.distribution.workers = Some(2);
    let mut log = with_timeout(spec, 10);
    log.report("b", 5..8, &load(10, 0));
    // One of them is a spare for the first run.
    log.register("c", 1);
    log.register("d", 1);
    let mut other = closed(5);
    other.distribution.workers = Some(1);
    log.apply(Command::StartRun { run: akrida_model::ids::RunId(99), spec: Box::new(other) }).expect("starts");
    assert!(log.apply(batch(vec![part("b", 8, 9)])).is_err() && log.apply(batch(vec![part("b", 1, 1)])).is_err());
    log.apply(batch(vec![part("b", 9, 9)])).expect("continues");
    log.register("b", 1);
    assert!(log.apply(batch(vec![part("b", 10, 10)])).is_err() && log.apply(batch(vec![part("b", 1, 1)])).is_err());
}

#[test]
fn a_threshold_with_for_is_undecided_by_late_statistics() {
    let parse = |text| akrida_criteria::threshold::parse::parse(text, Default::default()).expect("parses");
    for is_late in [false, true] {
        let thresholds = ["rps < 1000 for 2s", "rps < 1000"].map(parse).to_vec();
        let mut log = with_timeout(RunSpec { thresholds, gate: Some(Default::default()), ..closed(30) }, 10);
        if is_late {
            log.report("b", 5..15, &load(10, 0));
        }
        log.final_reasons();
        let checks = RunView::from_run(log.run()).verdict.checks;
        let undecided = checks.iter().filter(|check| check.code == Code::ThresholdUndecided);
        assert_eq!(undecided.count(), usize::from(is_late), "{checks:?}");
    }
}
