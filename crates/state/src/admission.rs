//! Decides whether a run starts, waits or is refused.
//!
//! A queued run reserves every worker that it could use against all later runs. So smaller runs do not overtake a larger
//! one, and runs on separate groups of workers do not wait for each other.

use akrida_model::ids::RunId;

use crate::cluster_version::RELEASE_0_2;
use crate::command::{Refusal, RunSpec};
use crate::master_side::HostKind;
use crate::participant::{Participant, ParticipantState};
use crate::placement::{Candidate, Placement, place};
use crate::queue::QueuedRun;
use crate::{ClusterState, Effect, limits};

enum Admission {
    Start(Vec<Participant>),
    Queue { is_on_demand: bool },
}

/// What is left for a run after the active ones, and after the queued ones ahead of it.
struct Capacity<'a> {
    state: &'a ClusterState,
    candidates: Vec<Candidate<'a>>,
    ahead: Vec<&'a RunSpec>,
}

impl<'a> Capacity<'a> {
    /// For the run behind so many queued ones.
    fn behind(state: &'a ClusterState, queued: usize) -> Self {
        let occupancy = state.occupancy();
        let candidate =
            |(id, worker)| Candidate { id, worker, is_busy: !occupancy.is_free(id, worker), is_reserved: false };
        let candidates = state.select_workers(&[]).map(candidate).collect();
        let mut capacity = Self { state, candidates, ahead: state.active_runs().map(|run| run.spec()).collect() };
        state.queue().take(queued).for_each(|entry| _ = capacity.reserve(entry));
        capacity
    }

    /// Returns why the run cannot start now.
    fn reserve(&mut self, entry: &'a QueuedRun) -> Option<Refusal> {
        let Placement { eligible, chosen } = place(&entry.spec, &self.candidates);
        let obstacle = self.check_limits(&entry.spec, chosen).err();
        // Workers that may never come must not hold up the others.
        if !entry.is_on_demand || obstacle.as_ref().is_none_or(Refusal::is_busy) {
            eligible.into_iter().for_each(|at| self.candidates[at].is_reserved = true);
            self.ahead.push(&entry.spec);
        }
        obstacle
    }

    /// The participants that a run gets now.
    fn allocate(&self, spec: &RunSpec) -> Result<Vec<Participant>, Refusal> {
        let mut chosen = self.check_limits(spec, place(spec, &self.candidates).chosen)?;
        chosen.truncate(limits::PARTICIPANTS_MAX);
        // Those that will be excluded come last, and so leave no gap in the numbers of the others.
        chosen.sort_by_key(|at| (!spec.distribution.selects(self.candidates[*at].worker), *at));
        let chosen = chosen.into_iter().map(|at| self.candidates[at]);
        Ok(chosen.map(|one| Participant::new(one.id, one.worker, ParticipantState::Live)).collect())
    }

    fn check_limits(&self, spec: &RunSpec, chosen: Result<Vec<usize>, Refusal>) -> Result<Vec<usize>, Refusal> {
        match chosen {
            Err(Refusal::WorkersBusy { free: 0, .. })
                if spec.distribution.workers.is_none() && self.state.has_active_run() =>
            {
                Err(Refusal::RunIsActive)
            }
            Ok(_) if self.state.active_runs().count() >= limits::ACTIVE_RUNS_MAX => Err(Refusal::TooManyRuns),
            Ok(_) if self.ahead.iter().any(|other| needs_host_of(spec, other)) => Err(Refusal::HostIsBusy),
            chosen => chosen,
        }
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
        self.queue().map(|entry| (entry, capacity.reserve(entry))).collect()
    }

    pub(super) fn start_run(&mut self, id: RunId, spec: &RunSpec) -> Result<Vec<Effect>, Refusal> {
        self.refuse_second_run()?;
        self.may_start_intended(id)?;
        Ok(match self.allocate_or_queue(spec)? {
            Admission::Start(participants) => self.begin_run(id, spec.clone(), participants),
            Admission::Queue { is_on_demand } => {
                self.enqueue(id, spec, is_on_demand);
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

    fn allocate_or_queue(&self, spec: &RunSpec) -> Result<Admission, Refusal> {
        let allocated = Capacity::behind(self, usize::MAX).allocate(spec);
        let is_on_demand = matches!(allocated, Err(Refusal::TooFewFitting { .. }));
        match allocated {
            Err(refusal) if (is_on_demand || refusal.is_busy()) && spec.distribution.queue.is_some() => self
                .sharing
                .queue
                .has_room_for(spec)
                .then_some(Admission::Queue { is_on_demand })
                .ok_or(Refusal::QueueIsFull),
            allocated => allocated.map(Admission::Start),
        }
    }
}
