//! The leader's decisions: what to propose and what to send to workers.
//!
//! Everything that must survive is in the replicated state; the leader's local state can be rebuilt. Messages and
//! proposals may be lost: whatever is due is derived from the state and resent until it is confirmed.

mod availability;
mod batch;
mod deltas;
mod denial;
mod due;
mod duplicates;
mod effects;
mod exhausted;
mod greet;
mod hooks;
mod hosts;
mod intent;
mod leases;
mod notices;
mod operator_commands;
mod overload;
mod plan_clock;
mod queue;
mod receive;
mod resets;
mod rows;
mod run_control;
mod session;
mod throttle;
mod timestamps;
mod work;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use akrida_model::bundle::Bundle;
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::rate::SpawnRate;
use akrida_state::command::{Command, RunDescription, RunSpec};
use akrida_state::limits::{LOST_AFTER, REBALANCE_EVERY};
use akrida_state::master_side::HostId;
use akrida_state::participant::Participant;
use akrida_state::run::{Run, RunPhase};
use akrida_state::worker::LossReason;
use akrida_state::{Applied, ClusterState};
use akrida_wire::master_side::{FromHost, ToHost};
use akrida_wire::packed_delta::{Endpoints, PackedRow, add_up};
use akrida_wire::{FromWorker, Greeting, ToWorker};
use duplicates::DuplicateWorker;
use intent::Intent;
use leases::LeaseBounds;
pub use operator_commands::Decision;
use queue::QueueWatch;
use run_control::RunControl;
use session::Session;
pub use work::LeaderWork;

use crate::limits;

/// What a leader keeps beside the replicated state. A new leader starts empty: all of it can be had again.
#[derive(Debug, Default)]
pub struct Coordinator {
    settings: Settings,
    leases: LeaseBounds,
    /// When it became leader, or went on after it had stalled, by its monotonic clock.
    led_us: u64,
    /// Time of the last tick.
    ticked_us: u64,
    /// When it last checked the timers of all workers.
    swept_us: u64,
    sessions: BTreeMap<WorkerId, Session>,
    runs: BTreeMap<RunId, RunControl>,
    queue: QueueWatch,
    /// What was proposed, and neither applied nor lost so far.
    under_way: BTreeSet<Intent>,
    /// Processes that were turned away because another one has their name.
    duplicates: BTreeMap<WorkerId, DuplicateWorker>,
    work: LeaderWork,
}

/// What the configuration asks of a leader.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// How often workers that came later are taken into a run, at most.
    pub rebalance_every: Duration,
    /// How often workers send heartbeats.
    pub heartbeat: Duration,
    /// How long a worker's users may go on after the last heartbeat that was answered; without end if `None`.
    pub lease: Option<Duration>,
    /// How long a silent worker stays part of its run: its lease has surely ended then, and its users are gone.
    pub lost_after: Duration,
    /// How often a worker may be lost before it is put in quarantine; 0 lets it never come back.
    pub losses_max: u32,
    /// How long to wait for participants to get ready.
    pub ready_wait: Duration,
    /// The widest interval between two entries of statistics, however much there is of them.
    pub sync_interval: Duration,
    /// Statistics of a run that are replicated per second at full detail.
    pub statistics_bytes_per_s: u64,
    /// Size of the deltas of a run that wait to be proposed.
    pub buffered_bytes_max: usize,
    /// Computes [`add_up`], on as many threads as the process likes.
    pub add_up: fn(&[PackedRow<'_>]) -> Endpoints,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            rebalance_every: REBALANCE_EVERY,
            heartbeat: limits::HEARTBEAT,
            lease: None,
            lost_after: LOST_AFTER,
            losses_max: 3,
            ready_wait: limits::READY_WAIT,
            sync_interval: limits::SYNC_INTERVAL,
            statistics_bytes_per_s: limits::STATISTICS_BYTES_PER_S,
            buffered_bytes_max: limits::DELTAS_BUFFERED_BYTES_MAX,
            add_up,
        }
    }
}

/// The clocks of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// Microseconds of a monotonic clock of this process.
    pub mono_us: u64,
    /// Milliseconds since the Unix epoch, by the majority's clock if this master's is outvoted. It decides only how long
    /// a run was queued before this master led, and how long all workers of a run were unreachable.
    pub unix_ms: u64,
}

/// What happens to a leader.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message from a worker.
    Message { worker: WorkerId, incarnation: Incarnation, message: FromWorker },
    /// A host of master-side code has sent a request.
    Host(FromHost),
    /// The link of a worker ended.
    Unlinked {
        worker: WorkerId,
        incarnation: Incarnation,
        /// Whether its process is certainly gone.
        died: bool,
    },
    /// A proposal of this leader was applied, or refused.
    Applied {
        /// What was proposed.
        command: Command,
        /// What came of it.
        applied: Applied,
    },
    /// A proposal of this leader was applied, or refused, after it had counted as lost.
    AppliedLate {
        /// What was proposed.
        command: Command,
        /// What came of it.
        applied: Applied,
    },
    /// A proposal of this leader was lost, or has timed out and counts as lost.
    Dropped {
        /// What was proposed.
        command: Command,
    },
    /// The client of a queued run still waits for it.
    RenewQueued(RunId),
    /// Other settings apply from now on.
    Settings(Settings),
    /// Time has passed.
    Tick,
}

/// What an operator can ask for. An order that names no run is for the only active one.
#[derive(Clone, Debug)]
pub enum OperatorCommand {
    /// Start a run, or queue it if it may wait.
    Start(RunId, Box<RunSpec>),
    /// Change the load of the active run.
    Edit {
        /// New target; in an open model the most users that serve arrivals.
        users: u64,
        /// Rate to get there; in an open model that of arrivals.
        rate: SpawnRate,
    },
    /// Forget the statistics so far.
    Reset,
    /// Stop the active run.
    Stop,
    /// The same for the client that has started it, which does not fail it.
    Interrupt,
    /// Take a run out of the queue.
    Cancel(RunId),
    /// Keep this scenario for runs that bring none.
    SetScenario(Arc<Bundle>),
    /// Change the description of a run, including a past run.
    Describe(RunId, RunDescription),
    /// Let a worker come back that was lost too often.
    Readmit(WorkerId),
    /// Do something to this run, and to no other that may be active meanwhile.
    To(RunId, Box<OperatorCommand>),
}

/// What a leader does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    Propose(Command),
    /// Send a message to a worker's current incarnation: see [`Coordinator::incarnation_of`].
    Send(WorkerId, ToWorker),
    /// Send a message to one specific incarnation of a worker.
    SendTo(WorkerId, Incarnation, ToWorker),
    /// Send to a host of master-side code, the way its last request came.
    SendToHost(HostId, ToHost),
}

/// What a decision is taken on: the time and the state as it is applied.
#[derive(Clone, Copy, Debug)]
struct At<'a> {
    now: Now,
    state: &'a ClusterState,
}

impl<'a> At<'a> {
    /// The runs that go on.
    fn runs(self) -> impl Iterator<Item = &'a Run> {
        self.state.open_runs().map(Arc::as_ref).filter(|run| run.phase() != RunPhase::Ended)
    }

    /// The run of an id, if it goes on.
    fn run(self, id: RunId) -> Option<&'a Run> {
        self.runs().find(|run| run.id() == id)
    }

    /// The place of a worker's incarnation in a run that goes on, if it takes part or gets ready to.
    fn place(self, worker: &WorkerId, incarnation: Incarnation) -> Option<(&'a Run, usize, &'a Participant)> {
        self.runs().find_map(|run| {
            let (position, participant) = run.participant(worker, incarnation)?;
            participant.is_in().then_some((run, position, participant))
        })
    }
}

impl Coordinator {
    /// The coordinator of a master that has just become leader: its own first entry is applied to `state`. Pending work
    /// of earlier leaders is derived again. Silence timers restart, so that a leader change is not mistaken for a loss.
    #[must_use]
    pub fn lead(settings: Settings, now: Now, state: &ClusterState) -> Self {
        let present = state.workers().filter(|(_, worker)| worker.is_present);
        let sessions = present.map(|(id, worker)| (id.clone(), Session::awaited(worker.incarnation, now))).collect();
        Self {
            settings,
            leases: LeaseBounds::take_over(&settings, At { now, state }),
            led_us: now.mono_us,
            ticked_us: now.mono_us,
            sessions,
            runs: state.open_runs().map(|run| (run.id(), RunControl::take_over(run, now))).collect(),
            ..Self::default()
        }
    }

    /// Decides what to do about an input, given the state as it is applied.
    pub fn step(&mut self, input: Input, now: Now, state: &ClusterState) -> Vec<Output> {
        let at = At { now, state };
        match input {
            Input::Message { worker, incarnation, message: FromWorker::MasterSide { run, epoch, segment } } => {
                hosts::relay_to_host((&worker, incarnation), (run, epoch), segment, at).into_iter().collect()
            }
            Input::Message { worker, incarnation, message }
                if denial::denies_its_run(&worker, incarnation, &message, at) =>
            {
                Vec::new()
            }
            // Its slots are about to be reassigned, so it must not get more time. It resends what matters.
            Input::Message { worker, incarnation, message } if self.is_being_lost(&worker, incarnation) => {
                self.record_contact(&worker, incarnation, &message, now, state);
                Vec::new()
            }
            Input::Message { worker, incarnation, message } => match message {
                FromWorker::Hello(Greeting { profile, running, greeted_us, capabilities }) => {
                    let mut session = Session::from_contact(incarnation, now);
                    (session.profile, session.running, session.greeted_us) = (Some(profile), running, greeted_us);
                    session.capabilities = capabilities;
                    self.hello(&worker, session, at)
                }
                other => self.handle_message(&worker, incarnation, other, at),
            },
            Input::Host(message) => self.handle_host(message, at),
            Input::Unlinked { worker, incarnation, died } => self.unlinked(&worker, incarnation, died, at),
            Input::Applied { command, applied } => self.applied(&command, applied, at),
            Input::AppliedLate { command, applied } => self.follow_up(&command, applied, at),
            Input::Dropped { command } => self.dropped(&command, at),
            Input::RenewQueued(run) => {
                self.queue.renew(run, at);
                Vec::new()
            }
            Input::Settings(settings) => self.change_settings(settings, at),
            Input::Tick => self.tick(at),
        }
    }

    /// The incarnation of a worker that this leader speaks with.
    #[must_use]
    pub fn incarnation_of(&self, worker: &WorkerId) -> Option<Incarnation> {
        self.sessions.get(worker).map(|session| session.incarnation)
    }

    /// Records contact from a worker's incarnation whose message is handled later, so that it does not count as silent.
    /// A message that denies its run is ignored.
    pub fn record_contact(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        message: &FromWorker,
        now: Now,
        state: &ClusterState,
    ) {
        if denial::denies_its_run(worker, incarnation, message, At { now, state }) {
            return;
        }
        if let Some(session) = self.sessions.get_mut(worker).filter(|session| session.incarnation == incarnation) {
            session.heard_us = now.mono_us;
        }
    }

    /// Whether it was proposed to give a worker's incarnation up, and that is not applied yet.
    fn is_being_lost(&self, worker: &WorkerId, incarnation: Incarnation) -> bool {
        self.under_way.contains(&Intent::Lose(worker.clone(), incarnation))
    }

    fn unlinked(&mut self, worker: &WorkerId, incarnation: Incarnation, died: bool, at: At<'_>) -> Vec<Output> {
        if let Some(session) = self.sessions.get_mut(worker).filter(|session| session.incarnation == incarnation) {
            (session.is_linked, session.link_has_ended) = (false, true);
        }
        let is_present = at.state.worker(worker).is_some_and(|w| w.incarnation == incarnation && w.is_present);
        if died && is_present { self.lose(worker, incarnation, LossReason::Died) } else { Vec::new() }
    }

    fn lose(&mut self, worker: &WorkerId, incarnation: Incarnation, reason: LossReason) -> Vec<Output> {
        // A batch that comes after the loss must not be refused because of them.
        self.forget_deltas_of(worker);
        self.propose(Command::LoseWorker { worker: worker.clone(), incarnation, reason })
    }

    /// Takes a worker out of the run.
    fn exclude(&mut self, run: RunId, worker: &WorkerId, reason: Arc<str>) -> Vec<Output> {
        // As above.
        self.forget_deltas_of(worker);
        self.propose(Command::ExcludeWorker { run, worker: worker.clone(), reason })
    }

    fn forget_deltas_of(&mut self, worker: &WorkerId) {
        self.runs.values_mut().for_each(|control| control.deltas.forget_worker(worker));
    }

    fn applied(&mut self, command: &Command, applied: Applied, at: At<'_>) -> Vec<Output> {
        self.under_way.remove(&Intent::from_command(command));
        let mut workers = Vec::new();
        match (command, &applied.reply) {
            (Command::MergeDeltas(batch), Ok(_)) => self.control(batch.run, at).deltas.settle(),
            (Command::MergeDeltas(batch), Err(_)) => return self.start_over(batch.run, at),
            (Command::RaiseVersion(_), Ok(_)) => workers.extend(at.state.workers().map(|(worker, _)| worker)),
            // It may have been under way when the version was raised.
            (Command::RegisterWorker { worker, .. }, Ok(_)) => workers.push(worker),
            _ => {}
        }
        let mut outputs = self.follow_up(command, applied, at);
        outputs.extend(workers.into_iter().flat_map(|worker| self.complete_profile(worker, at)));
        outputs
    }

    /// Does what follows from a command. If it had counted as lost, the same may have been proposed again: that is still
    /// under way, and will be refused.
    fn follow_up(&mut self, command: &Command, applied: Applied, at: At<'_>) -> Vec<Output> {
        self.count_moves(command, &applied, at);
        match (command, &applied.reply) {
            (Command::NoteElection { run, .. }, _) => self.control(*run, at).took_over = false,
            (Command::LoseWorker { worker, .. } | Command::ExcludeWorker { worker, .. }, Ok(_)) => {
                self.forget_deltas_of(worker);
                self.sessions.entry(worker.clone()).and_modify(Session::leave);
            }
            (
                Command::SetAvailability(_)
                | Command::StartQueued { .. }
                | Command::Dequeue { .. }
                | Command::Hook { .. },
                Ok(_),
            ) => {
                self.queue.checked_us = None;
            }
            _ => {}
        }
        let mut outputs: Vec<_> = applied.effects.into_iter().flat_map(|effect| self.execute(effect, at)).collect();
        for run in at.state.open_runs() {
            outputs.extend(self.drive_hooks(run, at));
            outputs.extend(self.launch_if_all_are_ready(run, at));
            outputs.extend(self.resend_turned_away(run.id(), at));
            outputs.extend(self.propose_batch(run.id(), at));
            outputs.extend(self.push_status(run, at));
        }
        outputs
    }

    fn dropped(&mut self, command: &Command, at: At<'_>) -> Vec<Output> {
        self.under_way.remove(&Intent::from_command(command));
        if let Command::MergeDeltas(batch) = command { self.start_over(batch.run, at) } else { Vec::new() }
    }

    /// Proposes a command, unless the same is under way.
    fn propose(&mut self, command: Command) -> Vec<Output> {
        let is_new = self.under_way.insert(Intent::from_command(&command));
        is_new.then_some(Output::Propose(command)).into_iter().collect()
    }
}

fn to(worker: &WorkerId, message: ToWorker) -> Output {
    Output::Send(worker.clone(), message)
}

#[cfg(test)]
mod tests;
