//! A trial: a rate that is held for a time, and what is measured until its tasks have finished.

use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution};
use akrida_model::stats::load_report::scale;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::UNFINISHED_TASKS;
use akrida_model::stats::run::{MergedInterval, MergedIntervals, RunStats};
use serde::{Deserialize, Serialize};

use super::silence::SilenceWatch;
use super::spec::SearchSpec;
use super::{Criteria, Rules, SECOND_US, Second, evaluate};
use crate::threshold::evaluate::ThresholdWatch;

/// Arrivals that a probe should have, if that takes no longer than a step.
const PROBE_ARRIVALS: u64 = 10;

/// A step is hopeless after a third of its time in violation, but never after fewer seconds than this.
const HOPELESS_MIN_S: u64 = 3;

/// CPU use above which a worker's timing is not trusted, as for the validity of a run.
const BUSY_PERMILLE: u16 = 800;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Purpose {
    /// To find out whether the target sustains the rate.
    Step,
    /// To find out, at the lowest rate, whether it has recovered.
    Probe { deadline_s: u64 },
}

/// All times are seconds of plan time.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Trial {
    pub(super) purpose: Purpose,
    pub(super) rate: ArrivalRate,
    pub(super) start_s: u64,
    /// When the settling time is over.
    pub(super) from_s: u64,
    pub(super) end_s: u64,
    pub(super) ended_early: bool,
    pub(super) has_lost_worker: bool,
    /// All arrivals that workers counted, those of the settling time included.
    pub(super) due: u64,
    /// Everything from `from_s` on.
    pub(super) stats: RunStats,
    pub(super) watch: ThresholdWatch,
    pub(super) window: Window,
    /// The latest count of tasks that were queued or running.
    pub(super) unfinished: u64,
    /// Consecutive seconds that each violated a limit.
    violated_s: u64,
    is_hopeless: bool,
    /// From cluster version 6 on.
    #[serde(default)]
    pub(super) silence: SilenceWatch,
}

akrida_model::layout!(Trial {
    purpose, rate, start_s, from_s, end_s, ended_early, has_lost_worker, due, stats, watch, window, unfinished,
    violated_s, is_hopeless
} since 6 {
    silence
});

/// What was measured from `from_s` to `end_s`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Window {
    /// Arrivals that were due and not dropped.
    pub(super) accepted: u64,
    pub(super) unfinished_before: u64,
    pub(super) unfinished_after: u64,
    /// Seconds in which a worker was short of CPU.
    pub(super) busy_s: u64,
    /// The latencies of its first and second half.
    pub(super) halves: [LatencySum; 2],
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LatencySum {
    pub(super) sum_us: u64,
    pub(super) count: u64,
}

impl Trial {
    pub(super) fn step(spec: &SearchSpec, rate: ArrivalRate, start_s: u64) -> Self {
        Self::new(Purpose::Step, rate, start_s, spec.settle_s, spec.step_s)
    }

    pub(super) fn probe(spec: &SearchSpec, start_s: u64, deadline_s: u64) -> Self {
        let arrivals_s = (PROBE_ARRIVALS * 1_000_000).div_ceil(spec.lowest.millionths().max(1));
        let length_s = arrivals_s.max(spec.settle_s).min(spec.step_s);
        Self::new(Purpose::Probe { deadline_s }, spec.lowest, start_s, 0, length_s)
    }

    fn new(purpose: Purpose, rate: ArrivalRate, start_s: u64, settle_s: u64, length_s: u64) -> Self {
        Self {
            purpose,
            rate,
            start_s,
            from_s: start_s + settle_s,
            end_s: start_s + settle_s + length_s,
            ended_early: false,
            has_lost_worker: false,
            due: 0,
            stats: RunStats::default(),
            watch: ThresholdWatch::default(),
            window: Window::default(),
            unfinished: 0,
            violated_s: 0,
            is_hopeless: false,
            silence: SilenceWatch::default(),
        }
    }

    /// By when the target has to have recovered from the last step.
    pub(super) fn recovery_deadline_s(&self, spec: &SearchSpec) -> u64 {
        match self.purpose {
            Purpose::Step => self.end_s + spec.recovery_s,
            Purpose::Probe { deadline_s } => deadline_s,
        }
    }

    /// Adds a complete second. Its count of unfinished tasks is true only if it `has_all_workers`.
    pub(super) fn add(&mut self, now_s: u64, second: Second, has_all_workers: bool, criteria: Criteria<'_>) {
        let Second { measurements, cpu_permille, .. } = second;
        // Also before the start: an interval is sealed a moment after its end.
        self.due = self.due.saturating_add(measurements.arrivals().due);
        if has_all_workers {
            self.unfinished = measurements.count(&UNFINISHED_TASKS);
        }
        if now_s < self.from_s {
            self.window.unfinished_before = self.unfinished;
            return;
        }
        if now_s < self.end_s {
            self.add_to_window(now_s, &measurements, cpu_permille);
            self.count_violation(&measurements, criteria);
        }
        let (from_us, to_us) = (now_s * SECOND_US, (now_s + 1) * SECOND_US);
        let interval = MergedInterval { from_us, to_us, measurements, ..MergedInterval::default() };
        let intervals = MergedIntervals { seconds: [((0, now_s), interval)].into() };
        self.stats.merge(&intervals);
        if criteria.rules == Rules::Current {
            self.silence.add(&intervals.seconds[&(0, now_s)].measurements, to_us, &self.stats.total);
        }
        self.watch.observe(criteria.thresholds, &self.stats, &intervals);
        self.watch.advance(criteria.thresholds, &self.stats, now_s + 1, self.end_s);
        let is_long_enough = self.violated_s >= HOPELESS_MIN_S.max(criteria.spec.step_s / 3);
        self.is_hopeless |= self.watch.aborting(criteria.thresholds).is_some()
            || (is_long_enough && evaluate::violates_limit(&self.stats.total, criteria));
    }

    fn add_to_window(&mut self, now_s: u64, measurements: &Measurements, cpu_permille: u16) {
        let (window, arrivals) = (&mut self.window, measurements.arrivals());
        window.accepted = window.accepted.saturating_add(arrivals.due).saturating_sub(arrivals.dropped);
        window.unfinished_after = self.unfinished;
        window.busy_s += u64::from(cpu_permille > BUSY_PERMILLE);
        let latency = measurements.total().latency();
        let half = &mut window.halves[usize::from(now_s >= self.from_s.midpoint(self.end_s))];
        half.sum_us = half.sum_us.saturating_add(latency.sum_us());
        half.count = half.count.saturating_add(latency.count());
    }

    /// A second without requests shows neither a violation nor a recovery.
    fn count_violation(&mut self, measurements: &Measurements, criteria: Criteria<'_>) {
        if measurements.requests() > 0 {
            self.violated_s = if evaluate::violates_limit(measurements, criteria) { self.violated_s + 1 } else { 0 };
        }
    }

    /// Ends the load of a step that cannot pass any more at `at_s`. Returns whether that is earlier than planned.
    pub(super) fn end_early(&mut self, at_s: u64) -> bool {
        let at_s = at_s.max(self.start_s);
        let ends = self.purpose == Purpose::Step && (self.is_hopeless || self.has_lost_worker) && at_s < self.end_s;
        if ends {
            (self.end_s, self.ended_early) = (at_s, true);
        }
        ends
    }

    /// Planned arrivals that no worker counted; of a Poisson process those that chance does not explain.
    pub(super) fn missed_arrivals(&self, plan: &ArrivalPlan) -> u64 {
        let planned = self.planned_arrivals();
        let by_chance = match plan.distribution {
            Distribution::Uniform => 0,
            Distribution::Poisson => 4 * (planned.isqrt() + 1),
        };
        planned.saturating_sub(self.due).saturating_sub(by_chance)
    }

    /// Whether more arrivals were missed than a valid run may lose.
    pub(super) fn has_missed_arrivals(&self, plan: &ArrivalPlan, criteria: Criteria<'_>) -> bool {
        self.missed_arrivals(plan) > scale(self.planned_arrivals(), criteria.validity.invalid_lost_ppm, 1_000_000)
    }

    fn planned_arrivals(&self) -> u64 {
        scale(self.rate.millionths(), self.end_s - self.start_s, 1_000_000)
    }

    /// Whether a probe was answered within all limits.
    pub(super) fn shows_recovery(&self, criteria: Criteria<'_>) -> bool {
        self.stats.total.requests() > 0
            && self.silence.find_silent().is_none()
            && !evaluate::violates_limit(&self.stats.total, criteria)
    }
}
