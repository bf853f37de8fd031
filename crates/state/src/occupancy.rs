//! Which run each worker belongs to.

use std::collections::BTreeMap;

use akrida_model::ids::{Incarnation, RunId, WorkerId};

use crate::ClusterState;
use crate::run::Run;
use crate::worker::Worker;

/// The workers of the active runs.
///
/// A run *holds* its participants until it is over, and the worker of its hook. A run without a number of workers also
/// *claims* every other worker that it selects, which will join it.
#[derive(Debug)]
pub struct Occupancy<'a> {
    holders: BTreeMap<(&'a WorkerId, Incarnation), RunId>,
    claimants: Vec<&'a Run>,
}

impl ClusterState {
    /// Which run each worker belongs to. It takes time in proportion to the participants.
    #[must_use]
    pub fn occupancy(&self) -> Occupancy<'_> {
        let mut occupancy = Occupancy { holders: BTreeMap::new(), claimants: Vec::new() };
        for run in self.active_runs() {
            let held = run.participants.iter().filter(|known| known.is_held());
            let job = run.hooks().and_then(|hooks| hooks.job.as_ref()).map(|job| (&job.worker, job.incarnation));
            let held = held.map(|known| (&known.worker, known.incarnation)).chain(job);
            occupancy.holders.extend(held.map(|worker| (worker, run.id)));
            if run.spec.distribution.workers.is_none() {
                occupancy.claimants.push(run);
            }
        }
        occupancy
    }
}

impl Occupancy<'_> {
    /// The run that holds a worker.
    #[must_use]
    pub fn holder(&self, id: &WorkerId, worker: &Worker) -> Option<RunId> {
        self.holders.get(&(id, worker.incarnation)).copied()
    }

    /// Whether no run holds or claims a worker.
    #[must_use]
    pub fn is_free(&self, id: &WorkerId, worker: &Worker) -> bool {
        self.holder(id, worker).is_none() && !self.claimants.iter().any(|run| run.spec.distribution.selects(worker))
    }

    /// Whether an active run may use a worker.
    #[must_use]
    pub fn is_available_to(&self, run: &Run, id: &WorkerId, worker: &Worker) -> bool {
        match self.holder(id, worker) {
            Some(holder) => holder == run.id,
            None if !run.spec.distribution.selects(worker) => false,
            None => run.spec.distribution.workers.is_none() || self.is_free(id, worker),
        }
    }
}
