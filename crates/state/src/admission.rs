//! Decides whether a run starts, waits or is refused, and which workers it gets.
//!
//! A queued run reserves every worker that it could use against all later runs. So smaller runs do not overtake a larger
//! one, and runs on separate groups of workers do not wait for each other.

use akrida_model::ids::{RunId, WorkerId};

use crate::cluster_version::RELEASE_0_2;
use crate::command::{Refusal, RunSpec};
use crate::master_side::HostKind;
use crate::participant::{Participant, ParticipantState};
use crate::queue::QueuedRun;
use crate::worker::Worker;
use crate::{ClusterState, Effect, limits};

/// What is left for a run after the active ones, and after the queued ones ahead of it.
struct Capacity<'a> {
    state: &'a ClusterState,
    free: Vec<(&'a WorkerId, &'a Worker)>,
    ahead: Vec<&'a RunSpec>,
}

impl<'a> Capacity<'a> {
    /// For the run behind so many queued ones.
    fn behind(state: &'a ClusterState, queued: usize) -> Self {
        let occupancy = state.occupancy();
        let free = state.select_workers(&[]).filter(|(id, worker)| occupancy.is_free(id, worker)).collect();
        let mut capacity = Self { state, free, ahead: state.active_runs().map(|run| run.spec()).collect() };
        state.queue().take(queued).for_each(|entry| capacity.reserve(&entry.spec));
        capacity
    }

    fn reserve(&mut self, spec: &'a RunSpec) {
        self.free.retain(|(_, worker)| !spec.distribution.selects(worker));
        self.ahead.push(spec);
    }

    /// The participants that a run gets now.
    fn allocate(&self, spec: &RunSpec) -> Result<Vec<Participant>, Refusal> {
        let policy = &spec.distribution;
        let connected = self.state.select_workers(&policy.select_tags).count() as u64;
        let needed = policy.workers.map_or(connected, |workers| workers.max(1).into());
        let mut chosen: Vec<_> = self.free.iter().filter(|(_, worker)| policy.selects(worker)).collect();
        let free = chosen.len() as u64;
        if connected == 0 {
            return Err(Refusal::NoWorkers);
        }
        if needed > connected {
            return Err(Refusal::TooFewWorkers { needed, connected });
        }
        if needed > free {
            let is_plain = free == 0 && policy.workers.is_none() && self.state.has_active_run();
            return Err(if is_plain { Refusal::RunIsActive } else { Refusal::WorkersBusy { needed, free } });
        }
        if self.state.active_runs().count() >= limits::ACTIVE_RUNS_MAX {
            return Err(Refusal::TooManyRuns);
        }
        if self.ahead.iter().any(|other| needs_host_of(spec, other)) {
            return Err(Refusal::HostIsBusy);
        }
        // Workers with further tags are left to the runs that select them.
        chosen.sort_by_key(|(_, worker)| worker.profile.tags.len());
        chosen.truncate((needed as usize).min(limits::PARTICIPANTS_MAX));
        chosen.sort_by_key(|(id, _)| *id);
        Ok(chosen.into_iter().map(|(id, worker)| Participant::new(id, worker, ParticipantState::Live)).collect())
    }
}

/// A master has one process for its locustfile, which hosts one run, or stands by for the client that does.
fn needs_host_of(spec: &RunSpec, other: &RunSpec) -> bool {
    let is_same_file = || spec.bundle.as_ref().zip(other.bundle.as_ref()).is_some_and(|(a, b)| a.files == b.files);
    match (spec.distribution.master_side, other.distribution.master_side) {
        (Some(HostKind::Master), Some(HostKind::Master)) => true,
        (Some(HostKind::Master), Some(HostKind::Client)) => is_same_file(),
        _ => false,
    }
}

impl ClusterState {
    /// Checks that a new run would be started or queued.
    ///
    /// # Errors
    /// Why it would be refused.
    pub fn check_start(&self, spec: &RunSpec) -> Result<(), Refusal> {
        if spec.distribution.shares_cluster() && self.cluster_version < RELEASE_0_2 {
            return Err(Refusal::NotKnownToAll);
        }
        self.refuse_second_run()?;
        self.allocate_or_queue(spec).map(drop)
    }

    /// The queued runs in their order, each with the reason why it cannot start now, if there is one.
    #[must_use]
    pub fn queue_with_obstacles(&self) -> Vec<(&QueuedRun, Option<Refusal>)> {
        if self.queue().next().is_none() {
            return Vec::new();
        }
        let mut capacity = Capacity::behind(self, 0);
        let checked = self.queue().map(|entry| {
            let obstacle = capacity.allocate(&entry.spec).err();
            capacity.reserve(&entry.spec);
            (entry, obstacle)
        });
        checked.collect()
    }

    pub(super) fn start_run(&mut self, id: RunId, spec: &RunSpec) -> Result<Vec<Effect>, Refusal> {
        self.refuse_second_run()?;
        self.may_start_intended(id)?;
        Ok(match self.allocate_or_queue(spec)? {
            Some(participants) => self.begin_run(id, spec.clone(), participants),
            None => {
                self.enqueue(id, spec);
                Vec::new()
            }
        })
    }

    pub(super) fn start_queued(&mut self, id: RunId) -> Result<Vec<Effect>, Refusal> {
        let (position, entry) = self.find_queued(id)?;
        let (participants, spec) =
            (Capacity::behind(self, position).allocate(&entry.spec)?, RunSpec::clone(&entry.spec));
        self.sharing.queue.remove(position);
        Ok(self.begin_run(id, spec, participants))
    }

    /// Older masters know one run at a time.
    fn refuse_second_run(&self) -> Result<(), Refusal> {
        if self.cluster_version < RELEASE_0_2 && self.has_active_run() { Err(Refusal::RunIsActive) } else { Ok(()) }
    }

    /// The participants of a new run; `None` if it joins the queue.
    fn allocate_or_queue(&self, spec: &RunSpec) -> Result<Option<Vec<Participant>>, Refusal> {
        match Capacity::behind(self, usize::MAX).allocate(spec) {
            Err(refusal) if refusal.is_busy() && spec.distribution.queue.is_some() => {
                if self.sharing.queue.has_room_for(spec) { Ok(None) } else { Err(Refusal::QueueIsFull) }
            }
            allocated => allocated.map(Some),
        }
    }
}
