//! The loads of a run that has several, or counts iterations.

use std::sync::Arc;

use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate};
use akrida_model::plan::loads::{ClassLoad, IterationCount, Start};
use akrida_state::loads::{Account, LoadState};
use akrida_state::run::{Run, RunPhase};
use serde::{Deserialize, Serialize};

use super::shortfall::Shortfall;

/// One load of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LoadView {
    /// The classes that share it.
    pub classes: Vec<Arc<str>>,
    /// Its highest arrival rate; `None` if it is closed.
    pub peak: Option<ArrivalRate>,
    /// The most users that it asks for, or that may serve its arrivals.
    pub users_max: u64,
    /// Its start in seconds of plan time; `None` while it waits for another load.
    pub from_s: Option<f64>,
    /// Its own end in seconds of plan time; `None` if that is not known, or the run ends earlier.
    pub to_s: Option<f64>,
    /// The first class of the load that it follows.
    pub after: Option<Arc<str>>,
    /// Its iterations, if it counts them.
    pub iterations: Option<IterationsView>,
    /// What was not delivered of it.
    pub shortfall: Option<Shortfall>,
}

/// What became of the iterations of a load since the start of the run; a reset of the statistics does not change them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IterationsView {
    /// Of all users together.
    pub planned: u64,
    /// For each user; `None` if users share them.
    pub per_user: Option<u64>,
    /// Those that ran to their end, with failures or without.
    pub completed: u64,
    /// Those that began and were cut off.
    pub interrupted: u64,
    /// Those that lost workers held: they may have run, and do not run again.
    pub unaccounted: u64,
}

impl IterationsView {
    /// The rest: still to run or running, and after the end never started.
    #[must_use]
    pub fn remaining(&self) -> u64 {
        [self.completed, self.interrupted, self.unaccounted].into_iter().fold(self.planned, u64::saturating_sub)
    }
}

pub(crate) fn build_views(run: &Run) -> Vec<LoadView> {
    let name = |class: &usize| run.spec().classes.get(*class).cloned();
    let seconds = |us: u64| us as f64 / 1e6;
    let view = |(load, state): (&ClassLoad, &LoadState)| {
        let (planned_us, after) = match load.start {
            Start::At(at_us) => (Some(at_us), None),
            Start::After(other) => (None, run.plan().loads().get(other).and_then(|other| name(other.classes.first()?))),
        };
        let is_in_run = |end_us: &u64| run.plan().ends_at_us().is_none_or(|last_us| *end_us <= last_us);
        LoadView {
            classes: load.classes.iter().filter_map(name).collect(),
            peak: load.template().arrivals().map(ArrivalPlan::peak),
            users_max: load.template().users_max(),
            from_s: load.starts_at_us().or(planned_us).map(seconds),
            to_s: load.plan().ends_at_us().filter(is_in_run).map(seconds),
            after,
            iterations: iterations(run, load, state),
            shortfall: Shortfall::of_plan(run, load.plan(), &state.delivery),
        }
    };
    run.plan().loads().iter().zip(run.loads()).map(view).collect()
}

fn iterations(run: &Run, load: &ClassLoad, state: &LoadState) -> Option<IterationsView> {
    let per_user = match load.iterations? {
        IterationCount::Total(_) => None,
        IterationCount::PerUser(count) => Some(count),
    };
    let sum = |of: fn(&Account) -> u64| state.accounts.values().map(of).fold(0, u64::saturating_add);
    let is_gone = |position: usize| run.phase() == RunPhase::Ended || !run.participants()[position].is_live();
    let gone = state.accounts.iter().filter(|(position, _)| is_gone(**position));
    Some(IterationsView {
        planned: load.planned_iterations(),
        per_user,
        completed: sum(|account| account.progress.tally.completed),
        interrupted: sum(|account| account.progress.tally.interrupted),
        unaccounted: gone.map(|(_, account)| account.held()).fold(0, u64::saturating_add),
    })
}

pub(crate) fn worst_shortfall(run: &Run) -> Option<Shortfall> {
    build_views(run).into_iter().filter_map(|load| load.shortfall).max_by_key(|shortfall| shortfall.verdict)
}
