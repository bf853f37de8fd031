//! The capacity search: finds the highest arrival rate at which the thresholds hold.
//!
//! A state machine over the complete seconds of a run. It is part of the replicated state, so a new leader continues it.
//! Every load that it plans ends by itself: a target is not left overloaded while there is no leader.
//!
//! - [`spec`]: what a scenario asks for
//! - [`step`]: a measured step and its verdict
//! - [`bracket`]: which rate is next, given the steps so far

pub mod bracket;
mod evaluate;
mod gaps;
mod silence;
pub mod spec;
pub mod step;
#[cfg(test)]
mod tests;
mod trial;

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::ids::WorkerId;
use akrida_model::limits::WATERMARK_WAIT_MAX;
use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate};
use akrida_model::samples::Samples;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::UNFINISHED_TASKS;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::validity_limits::ValidityLimits;
use bracket::{Bracket, Next};
use serde::{Deserialize, Serialize};
use spec::SearchSpec;
use step::{Step, StepVerdict};
use trial::{Purpose, Trial};

use crate::threshold::Threshold;

const SECOND_US: u64 = 1_000_000;

/// The furthest ahead that a load is planned.
const LEAD_MAX_S: u64 = 16;

/// What a search evaluates its steps against.
#[derive(Clone, Copy, Debug)]
pub struct Criteria<'a> {
    pub spec: &'a SearchSpec,
    /// The thresholds of the run.
    pub thresholds: &'a [Threshold],
    /// How late the generator may be, and how many arrivals it may lose.
    pub validity: ValidityLimits,
    /// Which release's rules apply.
    pub rules: Rules,
}

/// The verdicts of steps are replicated state, so a log must be replayed by the rules that it was written under.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rules {
    /// Those of 0.2.0, up to cluster version 5.
    Legacy,
    /// From cluster version 6 on.
    Current,
}

/// Where the run stands, in seconds of plan time.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// Up to where every worker has reported.
    pub complete_s: u64,
    /// Up to where any worker has reported: the best estimate of the present.
    pub newest_s: u64,
    /// When the run time is over.
    pub end_s: u64,
    /// Workers that take part.
    pub workers: usize,
    /// Workers that were lost so far.
    pub losses: usize,
}

/// The state of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search {
    steps: Vec<Step>,
    stage: Stage,
    /// The seconds from `next_s` on, as far as workers have reported them.
    pending: BTreeMap<u64, Second>,
    next_s: u64,
    /// How far ahead a load is planned. It doubles whenever one did not reach the workers in time.
    lead_s: u64,
    losses: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Stage {
    Running(Box<Trial>),
    Ended(Ending),
}

/// Why a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ending {
    /// No rate is left to try.
    Complete,
    /// The target did not recover from a step in time.
    NotRecovered,
    /// Every attempt at a rate was disturbed.
    Disturbed,
    /// The run ended first.
    Stopped,
}

/// What a running search is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Activity {
    /// It measures a step at this rate.
    Step(ArrivalRate),
    /// It waits for the target to recover.
    Recovery,
}

/// What the workers reported for one second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Second {
    measurements: Measurements,
    workers: BTreeSet<WorkerId>,
    /// Of the busiest worker.
    cpu_permille: u16,
}

impl Search {
    /// A search at the start of [`SearchSpec::first_plan`].
    #[must_use]
    pub fn new(spec: &SearchSpec) -> Self {
        let stage = Stage::Running(Box::new(Trial::step(spec, spec.lowest, 0)));
        Self { steps: Vec::new(), stage, pending: BTreeMap::new(), next_s: 0, lead_s: 1, losses: 0 }
    }

    /// The steps that are over, in order.
    #[must_use]
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// What it is doing, or why it ended.
    ///
    /// # Errors
    /// Once it has ended.
    pub fn activity(&self) -> Result<Activity, Ending> {
        match &self.stage {
            Stage::Running(trial) if trial.purpose == Purpose::Step => Ok(Activity::Step(trial.rate)),
            Stage::Running(_) => Ok(Activity::Recovery),
            Stage::Ended(ending) => Err(*ending),
        }
    }

    /// The run has ended. A step that is under way is discarded.
    pub fn stop(&mut self) {
        self.pending.clear();
        if matches!(self.stage, Stage::Running(_)) {
            self.stage = Stage::Ended(Ending::Stopped);
        }
    }

    /// Takes in merged intervals, evaluates the seconds that are complete, and edits `plan` for what comes next.
    pub fn advance(
        &mut self,
        intervals: &MergedIntervals,
        progress: Progress,
        criteria: Criteria<'_>,
        plan: &mut ArrivalPlan,
    ) {
        self.add(intervals);
        if let Stage::Running(trial) = &mut self.stage {
            trial.has_lost_worker |= progress.losses > self.losses;
        }
        self.losses = progress.losses;
        let overdue_s = progress.newest_s.saturating_sub(WATERMARK_WAIT_MAX.as_secs());
        let until_s = progress.complete_s.max(overdue_s).min(progress.end_s);
        // More seconds than workers keep are a leap of their clocks.
        self.next_s = self.next_s.max(until_s.saturating_sub(WATERMARK_WAIT_MAX.as_secs()));
        self.pending = self.pending.split_off(&self.next_s);
        while self.next_s < until_s {
            let second = self.pending.remove(&self.next_s).unwrap_or_default();
            self.observe(second, progress, criteria, plan);
            self.next_s += 1;
        }
    }

    fn add(&mut self, intervals: &MergedIntervals) {
        for (&(_, second), interval) in &intervals.seconds {
            let known = self.pending.entry(second.max(self.next_s)).or_default();
            known.measurements.merge_batch(&interval.measurements);
            // The run keeps them.
            known.measurements.samples = Samples::default();
            for (worker, figures) in &interval.workers {
                known.workers.insert(worker.clone());
                known.cpu_permille = known.cpu_permille.max(figures.cpu_permille);
            }
        }
    }

    fn observe(&mut self, second: Second, progress: Progress, criteria: Criteria<'_>, plan: &mut ArrivalPlan) {
        let Stage::Running(trial) = &mut self.stage else { return };
        // A worker that was held up reports several seconds as one, and nothing for the others.
        let has_all_workers = second.workers.len() >= progress.workers;
        let (now_s, is_idle) = (self.next_s, second.measurements.count(&UNFINISHED_TASKS) == 0);
        trial.add(now_s, second, has_all_workers, criteria);
        if trial.end_early(progress.newest_s + 1) {
            *plan = plan.edited(trial.end_s * SECOND_US, ArrivalRate::ZERO, plan.users_max);
        }
        let is_overdue = now_s >= trial.recovery_deadline_s(criteria.spec);
        if now_s < trial.end_s || !has_all_workers || !(is_idle || is_overdue) {
            return;
        }
        if trial.has_missed_arrivals(plan, criteria) {
            self.lead_s = (self.lead_s * 2).min(LEAD_MAX_S);
        }
        let start_s = progress.newest_s + self.lead_s;
        let probe = Trial::probe(criteria.spec, start_s, trial.recovery_deadline_s(criteria.spec));
        // A probe that never reached the workers is no evidence about the target.
        let may_give_up = is_overdue && (trial.due > 0 || self.lead_s == LEAD_MAX_S);
        let (has_recovered, may_give_up) = match trial.purpose {
            Purpose::Probe { .. } => (is_idle && trial.shows_recovery(criteria), may_give_up),
            Purpose::Step => {
                let step = trial.evaluate(&self.steps, plan, criteria);
                let has_passed = step.verdict == StepVerdict::Passed;
                self.steps.push(step);
                // Until a step has passed, there is no baseline by which to detect recovery.
                (is_idle && (has_passed || Bracket::from_steps(&self.steps).held.is_none()), !is_idle)
            }
        };
        self.stage = match bracket::next(criteria.spec, &self.steps) {
            Next::End(ending) => Stage::Ended(ending),
            Next::Rate(rate) if has_recovered => start(Trial::step(criteria.spec, rate, start_s), plan),
            Next::Rate(_) if may_give_up => Stage::Ended(Ending::NotRecovered),
            Next::Rate(_) => start(probe, plan),
        };
    }
}

fn start(trial: Trial, plan: &mut ArrivalPlan) -> Stage {
    let (from_us, to_us) = (trial.start_s * SECOND_US, trial.end_s * SECOND_US);
    *plan = plan.edited(from_us, trial.rate, plan.users_max).edited(to_us, ArrivalRate::ZERO, plan.users_max);
    Stage::Running(Box::new(trial))
}
