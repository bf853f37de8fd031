//! T: a worker is in at most one run. V: a queued run starts once, in its turn, unless it is cancelled or expires.
//!
//! U, that each run counts its own deltas exactly once, is the ledger's.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use akrida_cluster::master::AppliedCommand;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_state::ClusterState;
use akrida_state::command::{Command, WorkerPolicy};
use akrida_state::queue::DequeueReason;
use akrida_state::run::{Run, RunPhase};
use akrida_state::schedules::ScheduleChange;
use akrida_state::worker::Worker;

use super::report::{Counts, Invariant};
use crate::message::Asker;

type Checked = Result<(), (Invariant, String)>;

/// What clients asked for, and what the log has made of it.
#[derive(Debug, Default)]
pub(crate) struct SharingWatch {
    requested: BTreeMap<RunId, WorkerPolicy>,
    queue: Vec<RunId>,
    started: BTreeSet<RunId>,
    /// The run and the position of each worker that is in a run.
    places: BTreeMap<(WorkerId, Incarnation), (RunId, usize)>,
    active: Vec<RunId>,
    /// The hosted runs that need a host, oldest first.
    hosted: Vec<RunId>,
}

impl SharingWatch {
    /// A client asks for a run.
    pub(crate) fn request(&mut self, run: RunId, policy: &WorkerPolicy) {
        self.requested.insert(run, policy.clone());
    }

    /// The active and the queued runs.
    pub(crate) fn current(&self) -> Vec<RunId> {
        [&self.active[..], &self.queue].concat()
    }

    /// The queued runs that their clients have not detached.
    pub(crate) fn attached(&self) -> impl Iterator<Item = RunId> {
        self.queue.iter().copied().filter(|run| !self.is_detached(*run))
    }

    pub(crate) fn hosted(&self) -> &[RunId] {
        &self.hosted
    }

    /// The run that a worker is in, and its position there.
    pub(crate) fn place_of(&self, worker: &WorkerId, incarnation: Incarnation) -> Option<(RunId, usize)> {
        self.places.get(&(worker.clone(), incarnation)).copied()
    }

    fn is_detached(&self, run: RunId) -> bool {
        self.requested.get(&run).and_then(|policy| policy.queue).is_some_and(|queue| queue.is_detached)
    }

    /// A command was accepted, and has left this state.
    pub(crate) fn applied(
        &mut self,
        done: &AppliedCommand<Asker>,
        state: &ClusterState,
        counts: &mut Counts,
    ) -> Checked {
        if !done.is_repeated {
            self.follow_queue(&done.command, state, counts).map_err(|what| (Invariant::V, what))?;
        }
        if !state.queue().map(|entry| entry.id).eq(self.queue.iter().copied()) {
            return Err((Invariant::V, format!("the queue is not {:?} after {:?}", self.queue, done.command)));
        }
        self.active = state.active_runs().map(|run| run.id()).collect();
        let needs_host = |run: &&Arc<Run>| {
            run.master_side().is_some_and(|side| !run.is_over() || (side.owner.is_some() && side.finished.is_none()))
        };
        self.hosted = state.open_runs().filter(needs_host).map(|run| run.id()).collect();
        self.hosted.reverse();
        self.check_places(state).map_err(|what| (Invariant::T, what))
    }

    fn follow_queue(&mut self, command: &Command, state: &ClusterState, counts: &mut Counts) -> Result<(), String> {
        match *command {
            Command::Schedule { change: ScheduleChange::Settle { run, .. }, .. }
                if state.find_unstarted(run).is_some() => {}
            Command::StartRun { run, .. }
            | Command::StartQueued { run }
            | Command::Schedule { change: ScheduleChange::Settle { run, .. }, .. } => match state.open_run(run) {
                Some(started) => return self.start(started, state, counts),
                None => self.queue.push(run),
            },
            Command::Dequeue { run, reason: DequeueReason::ClientGone } if self.is_detached(run) => {
                return Err(format!("run {run} expires with its client, although it is detached"));
            }
            Command::Dequeue { run, reason } => {
                counts.expiries += u64::from(reason != DequeueReason::Cancelled);
                self.queue.retain(|queued| *queued != run);
            }
            Command::StopRun { run, .. } => self.queue.retain(|queued| *queued != run),
            _ => {}
        }
        Ok(())
    }

    fn start(&mut self, run: &Run, state: &ClusterState, counts: &mut Counts) -> Result<(), String> {
        let id = run.id();
        if !self.started.insert(id) {
            return Err(format!("run {id} starts twice"));
        }
        let workers = || run.participants().iter().filter_map(|known| state.worker(&known.worker));
        let ahead = self.queue.iter().take_while(|queued| **queued != id);
        let mut ahead = ahead.filter(|earlier| state.queued(**earlier).is_some_and(|entry| !entry.is_on_demand));
        let is_of_use = |worker: &Worker| worker.unavailability.is_none() && worker.profile.users_max.is_none();
        if let Some(earlier) =
            ahead.find(|earlier| workers().any(|worker| is_of_use(worker) && self.requested[earlier].selects(worker)))
        {
            return Err(format!("run {id} takes a worker that run {earlier} has waited for longer"));
        }
        counts.queued_starts += u64::from(self.queue.contains(&id));
        counts.concurrent_starts += u64::from(state.active_runs().count() > 1);
        self.queue.retain(|queued| *queued != id);
        Ok(())
    }

    fn check_places(&mut self, state: &ClusterState) -> Result<(), String> {
        self.places.clear();
        let mut owners = BTreeMap::new();
        for run in state.active_runs() {
            let held = run.participants().iter().enumerate().filter(|(_, known)| known.is_held());
            let job = run.hooks().and_then(|hooks| hooks.job.as_ref()).map(|job| (&job.worker, job.incarnation));
            for worker in held.clone().map(|(_, known)| (&known.worker, known.incarnation)).chain(job) {
                if let Some(other) = owners.insert(worker, run.id()).filter(|other| *other != run.id()) {
                    return Err(format!("{} is in the runs {other} and {}", worker.0, run.id()));
                }
            }
            if run.spec().distribution.workers.is_some_and(|most| held.clone().count() > most as usize) {
                return Err(format!("run {} has more workers than it asked for: {:?}", run.id(), run.participants()));
            }
            let working = held.filter(|(_, known)| known.is_in() && run.phase() != RunPhase::Ended);
            self.places.extend(working.map(|(at, known)| ((known.worker.clone(), known.incarnation), (run.id(), at))));
        }
        Ok(())
    }
}
