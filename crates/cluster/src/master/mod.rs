//! A master's copy of the replicated state, and its part as the leader.
//!
//! The inputs are log events, worker messages and operator commands, with the time; the outputs are [`Action`]s. While
//! this master is leader, the [`Coordinator`] decides.
//!
//! - `orders`: commands of operators, which may wait for plan time
//! - `proposals`, `reads`: what waits for the log
//! - `unconfirmed`: messages held back until leadership is confirmed

mod orders;
mod proposals;
mod reach;
mod reads;
#[cfg(test)]
mod tests;
mod unconfirmed;

use akrida_model::ids::{Incarnation, LogIndex, ProposalId, RaftId, RunId, WorkerId};
use akrida_model::layout::Versioned;
use akrida_replica::event::Committed;
use akrida_state::command::{Command, Refusal};
use akrida_state::format::FormatError;
use akrida_state::master_side::HostId;
use akrida_state::record::Record;
use akrida_state::request::{Reply, RequestKey};
use akrida_state::{Applied, ClusterState, Entry};
use akrida_wire::master_side::{FromHost, ToHost};
use akrida_wire::{FromWorker, Leadership, ToWorker};
use bytes::Bytes;
use orders::QueuedCommand;
use proposals::{PendingProposal, Proposals};
use reads::{Reader, Reads};
use unconfirmed::PendingConfirmations;

use crate::coordinator::{Coordinator, Input, Now, Output, Settings};
use crate::limits;

/// What became of an order.
pub type CommandResult = Result<Reply, CommandError>;

/// Why an order was not executed, or may not have been.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// It was refused, and changed nothing.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// This master does not lead. Nothing was changed.
    #[error("this master is not the leader")]
    NotLeading,
    /// The leader changed, or did not answer in time, before the order was known to be executed. It may still be:
    /// a client that repeats it with the same key does no harm.
    #[error("the outcome of the command is not known yet")]
    Unknown,
}

/// A master without its log, its links and its clocks. An `A` stands for a client that waits for an answer.
#[derive(Debug)]
pub struct Master<A> {
    settings: Settings,
    state: ClusterState,
    role: Role,
    proposals: Proposals<A>,
    /// Oldest first; at most `limits::COMMANDS_HELD_MAX`.
    held: Vec<QueuedCommand<A>>,
    reads: Reads<A>,
    unconfirmed: PendingConfirmations,

    actions: Vec<Action<A>>,
    cut_off: reach::CutOffWorkers,
}

/// What this master is in the group.
#[derive(Debug)]
enum Role {
    Leads { term: u64, core: Box<Coordinator> },
    Follows { term: u64, leader: Option<RaftId> },
}

/// One thing to be done.
#[derive(Debug)]
pub enum Action<A> {
    /// Propose a record to the log.
    Propose(ProposalId, Bytes),
    /// Ask the log to confirm leadership. The confirmation is passed to [`Master::readable`] with this number.
    Read(u64),
    /// Send a message to one incarnation of a worker.
    Tell(WorkerId, Incarnation, ToWorker),
    /// Send to a host of master-side code.
    SendToHost(HostId, ToHost),
    /// Send [`Master::leadership`] to all workers.
    Announce,
    /// Sends a client the result of its request.
    Answer(A, CommandResult),
}

/// A command that was applied, and from which nothing has followed yet.
#[derive(Debug)]
pub struct AppliedCommand<A> {
    /// Whose proposal it was.
    pub proposal: ProposalId,
    /// What was done.
    pub command: Command,
    /// What it gave.
    pub applied: Applied,
    /// Whether it is a request that was answered as it had been the first time.
    pub is_repeated: bool,
    own: Option<PendingProposal<A>>,
}

impl<A> AppliedCommand<A> {
    /// Whether this incarnation of this master has proposed it.
    #[must_use]
    pub fn is_own(&self) -> bool {
        self.own.is_some()
    }
}

impl<A> Master<A> {
    /// A master that has applied nothing. `seed` differs with each incarnation of its process.
    #[must_use]
    pub fn new(settings: Settings, seed: u64) -> Self {
        Self {
            settings,
            state: ClusterState::default(),
            role: Role::Follows { term: 0, leader: None },
            proposals: Proposals::new(seed),
            held: Vec::new(),
            reads: Reads::default(),
            unconfirmed: PendingConfirmations::default(),

            actions: Vec::new(),
            cut_off: reach::CutOffWorkers::default(),
        }
    }

    /// What is to be done since the last time, in order.
    #[must_use]
    pub fn take(&mut self) -> Vec<Action<A>> {
        std::mem::take(&mut self.actions)
    }

    /// The state as it is applied here.
    #[must_use]
    pub fn state(&self) -> &ClusterState {
        &self.state
    }

    /// The leader's part, if this master leads.
    #[must_use]
    pub fn coordinator(&self) -> Option<&Coordinator> {
        match &self.role {
            Role::Leads { core, .. } => Some(core),
            Role::Follows { .. } => None,
        }
    }

    /// Who else leads, as far as this master knows.
    #[must_use]
    pub fn leader(&self) -> Option<RaftId> {
        match &self.role {
            Role::Leads { .. } => None,
            Role::Follows { leader, .. } => *leader,
        }
    }

    /// The leadership status that is announced to workers.
    #[must_use]
    pub fn leadership(&self) -> Leadership {
        match &self.role {
            Role::Leads { term, .. } => Leadership::Leads { term: *term },
            Role::Follows { term, .. } => Leadership::Follows { term: *term },
        }
    }

    /// How many proposals of this master are not applied yet.
    #[must_use]
    pub fn pending(&self) -> usize {
        self.proposals.len()
    }

    /// Who waits for what becomes of a proposal.
    #[must_use]
    pub fn asker_of(&self, proposal: ProposalId) -> Option<&A> {
        self.proposals.get(proposal)?.asker.as_ref()
    }

    /// Applies a committed entry. What follows from it is to be had by [`Self::follow_up`], before the next entry. `None` if
    /// the log made it for itself.
    ///
    /// # Errors
    /// When it cannot be read. A master that cannot apply what the others apply must not go on.
    pub fn apply(&mut self, Committed { index, record }: &Committed) -> Result<Option<AppliedCommand<A>>, FormatError> {
        if record.is_empty() {
            self.state.note(*index);
            return Ok(None);
        }
        let Record { proposal, time_ms, request, command } =
            self.proposals.take_batch(record).map_or_else(|| Record::from_bytes(record), Ok)?;
        let entry = Entry { index: *index, time_ms, request, command };
        let is_repeated = entry.request.as_ref().is_some_and(|request| self.has_answered(request));
        let applied = self.state.apply(&entry);
        let own = self.proposals.take(proposal);
        Ok(Some(AppliedCommand { proposal, command: entry.command, applied, is_repeated, own }))
    }

    /// Does what follows from an entry that was applied.
    pub fn follow_up(&mut self, done: Option<AppliedCommand<A>>, now: Now) {
        match done {
            Some(AppliedCommand { applied, own: Some(PendingProposal { command, asker, .. }), .. }) => {
                self.answer(asker, applied.reply.clone().map_err(CommandError::Refused));
                self.step(Input::Applied { command, applied }, now);
            }
            // While this master leads, it is its own, and was given up before.
            Some(AppliedCommand { command, applied, own: None, .. }) => {
                self.step(Input::AppliedLate { command, applied }, now)
            }
            None => {}
        }
        let ended = self.reads.applied(self.state.applied());
        self.end_reads(ended, &Ok(()), now);
    }

    /// Puts the state of a snapshot in place of what was applied.
    ///
    /// # Errors
    /// When it cannot be read. A master that does not have the state of the others must not go on.
    pub fn restore(&mut self, state: &[u8]) -> Result<(), FormatError> {
        self.state = ClusterState::from_bytes(state)?;
        Ok(())
    }

    /// This master leads since this term, and its first entry is applied.
    pub fn lead(&mut self, term: u64, now: Now) {
        let core = Coordinator::lead(self.settings, now, &self.state);
        self.role = Role::Leads { term, core: Box::new(core) };
        self.actions.push(Action::Announce);
    }

    /// Other settings apply from now on, also in later terms. Whether there are leases at all stays as it is, since
    /// nothing could bound an endless one.
    pub fn change_settings(&mut self, settings: Settings, now: Now) {
        let lease = self.settings.lease.map(|earlier| settings.lease.unwrap_or(earlier));
        self.settings = Settings { lease, ..settings };
        self.step(Input::Settings(self.settings), now);
    }

    /// This master does not lead.
    pub fn follow(&mut self, term: u64, leader: Option<RaftId>) {
        self.role = Role::Follows { term, leader };
        self.cut_off = reach::CutOffWorkers::default();
        for waiting in self.proposals.take_all() {
            self.answer(waiting.asker, Err(CommandError::Unknown));
        }
        self.reject_held();
        for reader in self.reads.take_all() {
            if let Reader::Asker(asker) = reader {
                self.answer(Some(asker), Err(CommandError::NotLeading));
            }
        }
        self.unconfirmed = PendingConfirmations::default();
        self.actions.push(Action::Announce);
    }

    /// The log has not taken a proposal.
    pub fn dropped(&mut self, proposal: ProposalId, now: Now) {
        if let Some(dropped) = self.proposals.take(proposal) {
            self.give_up(dropped, CommandError::NotLeading, now);
        }
    }

    /// This master led after it had asked the log with this number; so much was committed then.
    pub fn readable(&mut self, read: u64, index: LogIndex, now: Now) {
        let ended = self.reads.readable(read, index, self.state.applied());
        self.end_reads(ended, &Ok(()), now);
    }

    /// Time has passed.
    pub fn tick(&mut self, now: Now) {
        for overdue in self.proposals.take_overdue(now.mono_us) {
            self.give_up(overdue, CommandError::Unknown, now);
        }
        let overdue = self.reads.take_overdue(now.mono_us);
        self.end_reads(overdue, &Err(CommandError::Unknown), now);
        self.cut_off.expire(now);
        self.step(Input::Tick, now);
        self.retry_held(now);
        self.ask_for_proof(now);
    }

    /// Handles a message from a worker's incarnation.
    pub fn receive(&mut self, worker: WorkerId, incarnation: Incarnation, message: FromWorker, now: Now) {
        let waits = self.gives_leases() && matches!(message, FromWorker::Hello(_));
        match &mut self.role {
            _ if matches!(message, FromWorker::NoLeader) => self.cut_off.note(worker, now),
            Role::Leads { core, .. } if waits => {
                core.record_contact(&worker, incarnation, &message, now, &self.state);
                self.unconfirmed.keep_hello(worker, incarnation, message, now);
            }
            _ => self.step(Input::Message { worker, incarnation, message }, now),
        }
        self.ask_for_proof(now);
    }

    /// A host of master-side code has sent a request. A follower drops it.
    pub fn handle_host(&mut self, message: FromHost, now: Now) {
        self.step(Input::Host(message), now);
    }

    /// The client of a queued run still waits for it. A follower drops that.
    pub fn renew_queued(&mut self, run: RunId, now: Now) {
        self.step(Input::RenewQueued(run), now);
    }

    /// The link of a worker's incarnation has ended; `died` if its process is certainly gone.
    pub fn unlinked(&mut self, worker: WorkerId, incarnation: Incarnation, died: bool, now: Now) {
        self.unconfirmed.forget(&worker, incarnation);
        self.step(Input::Unlinked { worker, incarnation, died }, now);
    }

    /// Whether a request was executed before; it is answered as it was then.
    #[must_use]
    pub fn has_answered(&self, request: &RequestKey) -> bool {
        self.state.outcome_of(request).is_some()
    }

    /// A client proposes a command as it is, and is answered when it is applied.
    pub fn command(&mut self, mut command: Command, request: Option<RequestKey>, asker: A, now: Now) {
        if let Command::NoteDrill { drill, .. } = &mut command {
            // In mid-upgrade, a drill without its limits is better than none.
            drill.downgrade(self.state.cluster_version());
        }
        match self.role {
            Role::Leads { .. } => self.propose(command, request, Some(asker), now),
            Role::Follows { .. } => self.answer(Some(asker), Err(CommandError::NotLeading)),
        }
    }

    /// A client wants leadership confirmed. It is answered once that is done, and everything is applied that was
    /// committed before he asked.
    pub fn prove(&mut self, asker: A, now: Now) {
        match self.role {
            Role::Leads { .. } => self.read(Reader::Asker(asker), now),
            Role::Follows { .. } => self.answer(Some(asker), Err(CommandError::NotLeading)),
        }
    }

    fn read(&mut self, reader: Reader<A>, now: Now) {
        let read = self.reads.add(reader, now.mono_us);
        self.actions.push(Action::Read(read));
    }

    fn end_reads(&mut self, ended: Vec<Reader<A>>, outcome: &Result<(), CommandError>, now: Now) {
        for reader in ended {
            match reader {
                Reader::Asker(asker) => self.answer(Some(asker), outcome.clone().map(|()| Reply::Done)),
                Reader::Workers => self.end_proof(outcome.is_ok(), now),
            }
        }
    }

    fn answer(&mut self, asker: Option<A>, outcome: CommandResult) {
        self.actions.extend(asker.map(|asker| Action::Answer(asker, outcome)));
    }

    /// Passes an input to the coordinator and executes its outputs. Does nothing unless this master is leader.
    fn step(&mut self, input: Input, now: Now) {
        let Role::Leads { core, .. } = &mut self.role else { return };
        // What is applied was committed by this leader, and a greeting comes here only after the proof.
        let is_proved = matches!(
            input,
            Input::Applied { .. } | Input::AppliedLate { .. } | Input::Message { message: FromWorker::Hello(_), .. }
        );
        let outputs = core.step(input, now, &self.state);
        self.execute(outputs, is_proved, now);
    }

    /// `is_proved`: whether leadership was confirmed after the input that produced `outputs` arrived.
    fn execute(&mut self, outputs: Vec<Output>, is_proved: bool, now: Now) {
        for output in outputs {
            match output {
                Output::Propose(command) => self.propose(command, None, None, now),
                Output::Send(worker, message) => {
                    let Some(life) = self.coordinator().and_then(|core| core.incarnation_of(&worker)) else { continue };
                    match message {
                        ToWorker::HeartbeatHeard { sent_us, plan } if self.gives_leases() => {
                            self.unconfirmed.keep_heartbeat(worker, life, sent_us, plan, now);
                        }
                        welcome @ ToWorker::Welcome { .. } if self.gives_leases() && !is_proved => {
                            self.unconfirmed.keep_welcome(worker, life, welcome);
                        }
                        message => self.actions.push(Action::Tell(worker, life, message)),
                    }
                }
                Output::SendTo(worker, life, message) => self.actions.push(Action::Tell(worker, life, message)),
                Output::SendToHost(host, message) => self.actions.push(Action::SendToHost(host, message)),
            }
        }
    }

    fn propose(&mut self, command: Command, request: Option<RequestKey>, asker: Option<A>, now: Now) {
        let refused = if let Some(capability) = command.find_unsupported(self.state.cluster_version()) {
            Some(CommandError::Refused(Refusal::Unsupported { capability: capability.to_owned() }))
        } else {
            (self.proposals.len() >= limits::PROPOSALS_MAX).then_some(CommandError::Unknown)
        };
        if let Some(refused) = refused {
            self.answer(asker, Err(refused));
            return self.step(Input::Dropped { command }, now);
        }
        let (proposal, record) = self.proposals.add(command, request, asker, now);
        self.actions.push(Action::Propose(proposal, record));
    }

    fn give_up(&mut self, PendingProposal { command, asker, .. }: PendingProposal<A>, why: CommandError, now: Now) {
        self.answer(asker, Err(why));
        self.step(Input::Dropped { command }, now);
    }

    /// Whether workers stop their users when no leader answers.
    fn gives_leases(&self) -> bool {
        self.settings.lease.is_some()
    }
}
