//! Judges whether the generator itself spoiled a run.
//!
//! A measuring instrument that was overloaded must say so: the verdict comes from how late planned work started, from
//! the generator's CPU use, and from what it could not do for lack of descriptors or ports.

use akrida_model::excerpt::summary;
use akrida_model::ids::WorkerId;
use akrida_model::stats::measurements::{NO_MEMORY_FOR_USERS, STATISTICS_LOST};
use akrida_model::stats::metrics::builtin::{ROUNDED_LATENCIES, SCHEDULE_LAG};
use akrida_model::stats::run::RunStats;
use akrida_model::stop_reason::StopReason;
use akrida_model::validity_limits::{Accepted, ValidityLimits};
use akrida_state::limits;
use akrida_state::worker::LossReason;

use super::{Validity, Verdict};
use crate::view::{ArrivalsView, Incidents, LostWorkerView};

impl Validity {
    /// Judges a run by the limits of its scenario. `excused` of the lost arrivals are listed and do not count.
    #[must_use]
    pub fn judge(stats: &RunStats, arrivals: Option<ArrivalsView>, limits: ValidityLimits, excused: u64) -> Self {
        let lost = arrivals.and_then(|arrivals| lost_arrivals(arrivals, limits.invalid_lost_ppm, excused));
        let cpu = cpu(stats).into_iter().map(|(weight, reason)| (unless(limits.accepted.cpu, weight), reason));
        let reasons: Vec<_> =
            [lag(stats, limits), lost, held_back(stats), lost_statistics(stats), unsent(stats), rounded(stats)]
                .into_iter()
                .flatten()
                .chain(cpu)
                .collect();
        let verdict = reasons.iter().map(|(verdict, _)| *verdict).max().unwrap_or(Verdict::Valid);
        Self { verdict, reasons }
    }

    /// The same for a run that ended without the last figures of some workers: what they did is not in the statistics.
    #[must_use]
    pub fn without_figures_of(self, missing: &[WorkerId]) -> Self {
        let reason = |worker| (Verdict::Invalid, format!("worker {worker} did not report its last statistics in time"));
        self.with_reasons(missing.iter().map(reason))
    }

    /// The same for a run that stopped for this reason: one that no worker could prepare measured nothing.
    #[must_use]
    pub fn of_run_that_stopped(self, reason: Option<StopReason>, incidents: &Incidents) -> Self {
        if reason != Some(StopReason::NoWorkerReady) {
            return self;
        }
        let workers = incidents.excluded_workers.iter();
        let reasons = workers.map(|(worker, why)| format!("worker {worker} could not take part: {}", summary(why)));
        let reasons = ["no worker could take part".to_owned()].into_iter().chain(reasons);
        self.with_reasons(reasons.map(|reason| (Verdict::Invalid, reason)))
    }

    /// The same after what happened to the cluster in mid-run, for a plan with `users_max` users. Once the load is
    /// measured, an election is only a note: whatever it cost is a reason of its own.
    #[must_use]
    pub fn after(
        self,
        incidents: &Incidents,
        users_max: u64,
        accepted: Accepted,
        measured_since_us: Option<u64>,
    ) -> Self {
        let weight = |is_accepted| unless(is_accepted, Verdict::Degraded);
        let losses = incidents.lost_workers.iter().map(|lost| (weight(accepted.worker_losses), loss(lost)));
        let change = |at_s: &f64| {
            let is_measured = measured_since_us.is_some_and(|since_us| since_us as f64 / 1e6 <= *at_s);
            (weight(accepted.elections || is_measured), format!("leader changed at {at_s:.1} s"))
        };
        let mut reasons: Vec<_> = losses.chain(incidents.leader_changes_s.iter().map(change)).collect();
        if incidents.idle_users_max > 0 {
            let idle = incidents.idle_users_max;
            let reason = format!("up to {idle} of {users_max} users did not run: no worker could take them");
            reasons.push((weight(accepted.worker_losses && !incidents.lost_workers.is_empty()), reason));
        }
        self.with_reasons(reasons)
    }
}

/// The weight of a reason, unless the scenario accepts it.
fn unless(is_accepted: bool, weight: Verdict) -> Verdict {
    if is_accepted { Verdict::Valid } else { weight }
}

fn loss(lost: &LostWorkerView) -> String {
    let LostWorkerView { worker, at_s, reported_until_s, reason } = lost;
    match reason {
        LossReason::Goodbye => format!("worker {worker} left at {at_s:.1} s"),
        LossReason::Silence => {
            format!("worker {worker} timed out at {at_s:.1} s; its statistics end at {reported_until_s:.1} s")
        }
        LossReason::Died => {
            format!("worker {worker} died at {at_s:.1} s; its statistics end at {reported_until_s:.1} s")
        }
    }
}

fn lag(stats: &RunStats, limits: ValidityLimits) -> Option<(Verdict, String)> {
    let p99_us = stats.total.times(&SCHEDULE_LAG)?.quantile_us(0.99)?;
    let (verdict, limit_us) = match p99_us {
        us if us > limits.invalid_us => (Verdict::Invalid, limits.invalid_us),
        us if us > limits.degraded_us => (Verdict::Degraded, limits.degraded_us),
        _ => return None,
    };
    let (p99_ms, limit_ms) = (p99_us as f64 / 1e3, limit_us as f64 / 1e3);
    Some((
        verdict,
        format!(
            "the generator started planned work late: schedule lag p99 {p99_ms:.1} ms, limit {limit_ms} ms; \
             use more workers or --processes"
        ),
    ))
}

fn lost_arrivals(arrivals: ArrivalsView, invalid_ppm: u64, excused: u64) -> Option<(Verdict, String)> {
    let ArrivalsView { due, dropped, missed, .. } = arrivals;
    let verdict = match (dropped + missed).saturating_sub(excused) {
        0 => Verdict::Valid,
        lost if lost.saturating_mul(1_000_000) > due.saturating_mul(invalid_ppm) => Verdict::Invalid,
        _ => Verdict::Degraded,
    };
    (dropped + missed > 0)
        .then(|| (verdict, format!("of {due} arrivals that were due, {dropped} were dropped and {missed} missed")))
}

fn cpu(stats: &RunStats) -> Vec<(Verdict, String)> {
    let judged = stats.workers.iter().filter_map(|(name, worker)| {
        let (verdict, percent, seconds) = if worker.saturated.longest_s >= limits::SATURATED_INVALID_S {
            (Verdict::Invalid, 95, worker.saturated.longest_s)
        } else if worker.busy.longest_s >= limits::BUSY_DEGRADED_S {
            (Verdict::Degraded, 80, worker.busy.longest_s)
        } else {
            return None;
        };
        Some((verdict, format!("worker {name} used more than {percent} % of its CPU for {seconds} s")))
    });
    judged.collect()
}

/// Users that did not start, which is no matter of single requests.
fn held_back(stats: &RunStats) -> Option<(Verdict, String)> {
    let is_told = stats.total.generator_errors.contains_key(NO_MEMORY_FOR_USERS);
    is_told.then(|| (Verdict::Degraded, "some users did not start: a worker had no memory left for them".to_owned()))
}

fn lost_statistics(stats: &RunStats) -> Option<(Verdict, String)> {
    let is_told = stats.total.generator_errors.contains_key(STATISTICS_LOST);
    is_told.then(|| (Verdict::Invalid, "a worker lost statistics to a panic: see its log".to_owned()))
}

fn unsent(stats: &RunStats) -> Option<(Verdict, String)> {
    let errors = || {
        stats
            .total
            .generator_errors
            .iter()
            .filter(|(kind, _)| ![NO_MEMORY_FOR_USERS, STATISTICS_LOST].contains(&&***kind))
    };
    let count = errors().map(|(_, count)| *count).fold(0_u64, u64::saturating_add);
    if count == 0 {
        return None;
    }
    let attempted = stats.total.requests().saturating_add(count);
    let invalid = count.saturating_mul(1_000) > attempted.saturating_mul(limits::GENERATOR_ERRORS_INVALID_PERMILLE);
    let kinds: Vec<_> = errors().map(|(kind, count)| format!("{kind} ({count})")).collect();
    let verdict = if invalid { Verdict::Invalid } else { Verdict::Degraded };
    let requests = if count == 1 { "request" } else { "requests" };
    Some((verdict, format!("the generator could not send {count} {requests}: {}", kinds.join(", "))))
}

/// No percentile is finer than the latencies that it is of.
fn rounded(stats: &RunStats) -> Option<(Verdict, String)> {
    let (rounded, requests) = (stats.total.count(&ROUNDED_LATENCIES), stats.total.requests());
    let text = || {
        format!("{rounded} of {requests} response times were rounded by Locust, to two digits and whole milliseconds")
    };
    (rounded > 0).then(|| (Verdict::Valid, text()))
}

#[cfg(test)]
mod tests {
    use akrida_model::limits::LOST_ARRIVALS_INVALID_PPM;
    use akrida_model::plan::arrivals::{ArrivalRate, Distribution};
    use akrida_model::stats::metrics::Fixed;
    use akrida_model::stats::run::Streak;

    use super::*;
    use crate::validity::format_interval;
    use crate::validity::idle::Idle;

    fn judge(stats: &RunStats) -> Validity {
        Validity::judge(stats, None, ValidityLimits::default(), 0)
    }

    fn lagging(us: u64) -> RunStats {
        let mut stats = RunStats::default();
        stats.total.record(&SCHEDULE_LAG, Fixed(us.into()));
        stats
    }

    #[test]
    fn an_undisturbed_run_is_valid_without_reasons() {
        assert_eq!(judge(&lagging(9_000)), Validity { verdict: Verdict::Valid, reasons: Vec::new() });
    }

    #[test]
    fn lag_degrades_and_then_invalidates() {
        assert_eq!(judge(&lagging(20_000)).verdict, Verdict::Degraded);
        assert_eq!(judge(&lagging(200_000)).verdict, Verdict::Invalid);
    }

    #[test]
    fn a_scenario_may_allow_more_lag_or_less() {
        let judge = |degraded_us, invalid_us| {
            let limits = ValidityLimits { degraded_us, invalid_us, ..ValidityLimits::default() };
            Validity::judge(&lagging(20_000), None, limits, 0).verdict
        };
        assert_eq!(judge(50_000, 100_000), Verdict::Valid);
        assert_eq!(judge(5_000, 10_000), Verdict::Invalid);
    }

    #[test]
    fn cpu_counts_only_when_it_lasts() {
        let mut stats = RunStats::default();
        let worker = stats.workers.entry(WorkerId("w".into())).or_default();
        worker.busy = Streak { now_s: 0, longest_s: 9 };
        assert_eq!(judge(&stats).verdict, Verdict::Valid);
        let worker = stats.workers.entry(WorkerId("w".into())).or_default();
        worker.busy.longest_s = 10;
        assert_eq!(judge(&stats).verdict, Verdict::Degraded);
        let worker = stats.workers.entry(WorkerId("w".into())).or_default();
        worker.saturated.longest_s = 30;
        assert_eq!(judge(&stats).verdict, Verdict::Invalid);
    }

    #[test]
    fn lost_arrivals_degrade_and_many_invalidate() {
        let peak = ArrivalRate::per_second(100.0).expect("a rate");
        let distribution = Distribution::Uniform;
        let (due, late, missed) = (1_000, 0, 0);
        let arrivals =
            |dropped| ArrivalsView { peak, distribution, due, started: due - dropped, late, dropped, missed };
        let judge = |invalid_lost_ppm, dropped| {
            let limits = ValidityLimits { invalid_lost_ppm, ..ValidityLimits::default() };
            Validity::judge(&RunStats::default(), Some(arrivals(dropped)), limits, 0).verdict
        };
        let usual = |dropped| judge(LOST_ARRIVALS_INVALID_PPM, dropped);
        assert_eq!([0, 1, 10, 11].map(usual), [Verdict::Valid, Verdict::Degraded, Verdict::Degraded, Verdict::Invalid]);
        assert_eq!([50, 51].map(|dropped| judge(50_000, dropped)), [Verdict::Degraded, Verdict::Invalid]);
    }

    #[test]
    fn what_a_scenario_accepts_is_shown_and_no_reason_to_doubt_a_run() {
        let mut stats = RunStats::default();
        stats.workers.entry(WorkerId("w".into())).or_default().saturated.longest_s = 40;
        let lost =
            LostWorkerView { worker: WorkerId("w".into()), at_s: 9.0, reported_until_s: 8.0, reason: LossReason::Died };
        let incidents = Incidents { leader_changes_s: vec![5.0], lost_workers: vec![lost], ..Incidents::default() };
        let judge = |accepted| {
            let limits = ValidityLimits { accepted, ..ValidityLimits::default() };
            let judged = Validity::judge(&stats, None, limits, 0).after(&incidents, 1, accepted, None);
            (judged.verdict, judged.reasons.len())
        };
        let all = Accepted { cpu: true, elections: true, worker_losses: true };
        assert_eq!(judge(all), (Verdict::Valid, 3));
        assert_eq!(judge(Accepted { cpu: false, ..all }), (Verdict::Invalid, 3));
        assert_eq!(judge(Accepted { elections: false, ..all }), (Verdict::Degraded, 3));
        assert_eq!(judge(Accepted { worker_losses: false, ..all }), (Verdict::Degraded, 3));
    }

    #[test]
    fn a_time_without_load_degrades_a_run_whatever_it_accepts() {
        let idle = Idle { from_us: 14_000_000, to_us: 29_000_000, users: 20 };
        let judged = judge(&RunStats::default()).with_reasons([idle.reason()]);
        let reason = "no users ran from 14 s to 29 s, though 20 were requested";
        assert_eq!((judged.verdict, judged.reasons), (Verdict::Degraded, vec![(Verdict::Degraded, reason.to_owned())]));
    }

    #[test]
    fn a_run_that_no_worker_could_take_part_in_says_why() {
        let excluded_workers = vec![(WorkerId("w".into()), "no memory".into())];
        let incidents = Incidents { excluded_workers, ..Incidents::default() };
        let judged = |reason| judge(&RunStats::default()).of_run_that_stopped(reason, &incidents);
        assert_eq!(judged(Some(StopReason::RunTime)).verdict, Verdict::Valid);
        let none = judged(Some(StopReason::NoWorkerReady));
        assert_eq!(none.verdict, Verdict::Invalid);
        assert!(none.reasons.iter().any(|(_, why)| why == "worker w could not take part: no memory"), "{none:?}");
    }

    #[test]
    fn rounded_latencies_are_marked_and_no_reason_to_doubt_a_run() {
        let mut stats = RunStats::default();
        stats.total.add(&ROUNDED_LATENCIES, 5);
        let judged = judge(&stats);
        assert_eq!(judged.verdict, Verdict::Valid);
        assert!(judged.reasons[0].1.starts_with("5 of 0 response times were rounded"), "{judged:?}");
    }

    #[test]
    fn any_generator_error_degrades_and_many_invalidate() {
        let mut stats = RunStats::default();
        stats.total.generator_errors.insert("out of file descriptors".into(), 1);
        let judged = judge(&stats);
        assert_eq!(judged.verdict, Verdict::Invalid, "the only request was not sent");
        assert!(judged.reasons[0].1.ends_with("could not send 1 request: out of file descriptors (1)"), "{judged:?}");
    }

    #[test]
    fn lost_statistics_make_a_run_invalid() {
        let mut stats = RunStats::default();
        stats.total.generator_errors.insert(STATISTICS_LOST.into(), 1);
        assert_eq!(
            judge(&stats).reasons,
            [(Verdict::Invalid, "a worker lost statistics to a panic: see its log".to_owned())]
        );
    }

    #[test]
    fn users_without_memory_degrade_a_run_and_are_no_requests() {
        let mut stats = RunStats::default();
        stats.total.generator_errors.insert(NO_MEMORY_FOR_USERS.into(), 1);
        let judged = judge(&stats);
        let reason = "some users did not start: a worker had no memory left for them";
        assert_eq!((judged.verdict, judged.reasons), (Verdict::Degraded, vec![(Verdict::Degraded, reason.to_owned())]));
    }

    #[test]
    fn a_short_interval_does_not_read_as_empty() {
        assert_eq!(format_interval(0.1, 0.42), "from 0.10 s to 0.42 s");
    }
}
