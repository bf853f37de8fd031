//! The coordinator actor: connects the master's part (`akrida_cluster::master`) with the log, the workers and the rest of
//! the process.

use std::fmt;
use std::sync::Arc;
use std::time::Instant;

use actix::{Actor, AsyncContext, Context, Recipient};
use akrida_cluster::coordinator::{Now, Settings};
use akrida_cluster::master::{Action, Done, Master, Outcome};
use akrida_cluster::wire::refused::RefusedCallers;
use akrida_cluster::wire::{Leadership, MasterEndpoint, ToWorker};
use akrida_model::ids::{RaftId, WorkerId};
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::cluster_version;
use akrida_state::command::Command;
use akrida_transport::Downlink;
use tokio::sync::oneshot;

use super::log::{Committed, LogEvent, LogMessage, ReplicatedLog};
use super::published::{Published, Publisher};
use super::sessions::Sessions;
use super::worker_logs::WorkerLogs;
use super::{changes, counters};
use crate::limits;

/// Opens a log that tells its events to this recipient.
pub type OpenLog = Box<dyn FnOnce(Recipient<LogMessage>) -> Box<dyn ReplicatedLog> + Send>;

/// Where an answer goes.
pub(super) type Asker = oneshot::Sender<Outcome>;

/// A master's copy of the replicated state, and its part as leader.
pub struct CoordinatorActor {
    master: Master<Asker>,
    log: Log,
    pub(super) sessions: Sessions,
    publisher: Publisher,
    clock: Instant,
    refused: RefusedCallers,
    worker_logs: WorkerLogs,
}

enum Log {
    Closed(Option<OpenLog>),
    Open(Box<dyn ReplicatedLog>),
}

impl CoordinatorActor {
    /// A coordinator that has applied nothing, and what it publishes. `seed` differs with each life of the process.
    #[must_use]
    pub fn new(settings: Settings, seed: u64, open_log: OpenLog) -> (Self, Published) {
        counters::register();
        let (publisher, published) = Publisher::new();
        let actor = Self {
            master: Master::new(settings, seed),
            log: Log::Closed(Some(open_log)),
            sessions: Sessions::default(),
            publisher,
            clock: Instant::now(),
            refused: RefusedCallers::default(),
            worker_logs: WorkerLogs::default(),
        };
        (actor, published)
    }

    /// This master's part, to be looked at.
    pub(super) fn master(&self) -> &Master<Asker> {
        &self.master
    }

    /// Has the master's part do something, and carries out what it wants.
    pub(super) fn act(&mut self, act: impl FnOnce(&mut Master<Asker>, Now)) {
        let now = self.now();
        act(&mut self.master, now);
        for action in self.master.take() {
            self.carry_out(action);
        }
    }

    fn carry_out(&mut self, action: Action<Asker>) {
        match action {
            Action::Propose(proposal, record) => self.log().propose(proposal, record),
            Action::Read(read) => self.log().read(read),
            Action::Tell(worker, life, message) => {
                self.log_refusal(&worker, &message);
                self.sessions.send(&worker, life, Downlink::Message(message));
            }
            Action::Announce => self.announce(),
            // Whoever stopped waiting has no use for the answer.
            Action::Answer(asker, outcome) => _ = asker.send(outcome),
        }
    }

    /// What the workers' logs say, as far as this master was told.
    pub(super) fn worker_logs(&self) -> &WorkerLogs {
        &self.worker_logs
    }

    /// Keeps what a worker's log says.
    pub(super) fn keep_worker_log(&mut self, worker: &WorkerId, lines: &[Arc<str>]) {
        let state = self.master.state();
        self.worker_logs.keep(worker, lines, |worker| state.worker(worker).is_some());
    }

    /// Where the masters are that belong to the group; `None` if none is known, as on one machine.
    pub(super) fn masters(&self) -> Option<Downlink> {
        let members = self.master.state().members().iter().filter(|member| member.id != RaftId(0));
        let places: Vec<MasterEndpoint> = members
            .map(|member| MasterEndpoint {
                name: Arc::clone(&member.name),
                host: Arc::clone(&member.host),
                port: member.port,
            })
            .collect();
        (!places.is_empty()).then_some(Downlink::Masters(places))
    }

    /// Tells all workers where the masters are.
    fn announce_masters(&self) {
        if let Some(masters) = self.masters() {
            self.sessions.send_all(&masters);
        }
    }

    /// What to tell a worker that attaches.
    pub(super) fn announcement(&self) -> Downlink {
        match self.master.leadership() {
            Leadership::Leads { term } => Downlink::Leads { term },
            Leadership::Follows { term } => Downlink::Follows { term },
        }
    }

    fn announce(&self) {
        let term = match self.master.leadership() {
            Leadership::Leads { term } => Some(term),
            Leadership::Follows { .. } => None,
        };
        self.publisher.leads(term);
        self.sessions.send_all(&self.announcement());
    }

    pub(super) fn now(&self) -> Now {
        Now { mono_us: self.clock.elapsed().as_micros() as u64, unix_ms: now_unix_ms() }
    }

    /// Says that a worker is not taken, but not each time that it asks.
    fn log_refusal(&mut self, worker: &WorkerId, message: &ToWorker) {
        let (ToWorker::NotNow { reason } | ToWorker::Refused { reason }) = message else { return };
        if let Some(times) = self.refused.note(&worker.0, reason, self.clock.elapsed()) {
            tracing::warn!(%worker, times, "worker is not taken: {reason}");
        }
    }

    fn log(&mut self) -> &mut dyn ReplicatedLog {
        match &mut self.log {
            Log::Open(log) => log.as_mut(),
            Log::Closed(_) => unreachable!("the log opens before the first message is handled"),
        }
    }

    pub(super) fn hear_log(&mut self, event: LogEvent) {
        match event {
            LogEvent::Committed(entries) => self.commit(&entries),
            LogEvent::Restored { index, state } => {
                let restored = self.master.restore(&state);
                restored.unwrap_or_else(|error| {
                    diverged(&format!("the snapshot at entry {} cannot be read: {error}", index.0))
                });
                self.check_version();
                self.announce_masters();
                self.publisher.publish_access(self.master.state());
                self.publisher.hurry(self.master.state().applied());
                self.publish();
            }
            LogEvent::SnapshotWanted => {
                let state = self.master.state();
                let (index, bytes) = (state.applied(), state.to_bytes().into());
                self.log().snapshot(index, bytes);
            }
            LogEvent::Leads { term } => {
                tracing::debug!(term, "this master leads");
                self.act(|master, now| master.lead(term, now));
            }
            LogEvent::Follows { term, leader } => {
                if self.master.coordinator().is_some() {
                    tracing::info!(term, "this master no longer leads");
                }
                self.act(|master, _| master.follow(term, leader));
            }
            LogEvent::Dropped(proposal) => self.act(|master, now| master.dropped(proposal, now)),
            LogEvent::Readable { read, index } => self.act(|master, now| master.readable(read, index, now)),
        }
    }

    fn commit(&mut self, entries: &[Committed]) {
        for entry in entries {
            let began = Instant::now();
            let done = self.master.apply(entry).unwrap_or_else(|error| {
                diverged(&format!("entry {} of the log cannot be applied: {error}", entry.index.0))
            });
            if let Some(done) = &done {
                counters::applied(began);
                self.look_at(done);
                if !comes_all_the_time(&done.command) {
                    self.publisher.hurry(self.master.state().applied());
                    // Whoever is answered next is to find it in the views.
                    self.publish();
                }
            }
            self.act(|master, now| master.follow_up(done, now));
        }
        let applied = self.master.state().applied();
        self.log().applied(applied);
        self.publish();
    }

    /// What others are to know of a command that was applied.
    fn look_at(&self, done: &Done<Asker>) {
        self.check_version();
        match done.command {
            Command::SetMembers(_) | Command::ChangeMembers { .. } => self.announce_masters(),
            Command::Access { .. } => self.publisher.publish_access(self.master.state()),
            _ => {}
        }
        if done.is_own() && done.is_repeated {
            counters::repeated();
        } else if done.is_own() && done.applied.reply.is_ok() {
            changes::log(&done.command);
        }
    }

    /// What follows may be unknown to this build.
    fn check_version(&self) {
        let (used, newest) = (self.master.state().cluster_version(), cluster_version::NEWEST);
        if used > newest {
            diverged(&format!(
                "the masters of this cluster use version {used} of the replicated state and this build knows {newest}: \
                 install the version of akrida that the others have"
            ));
        }
    }

    fn tick(&mut self, _: &mut Context<Self>) {
        self.act(Master::tick);
        self.publish();
    }

    fn publish(&mut self) {
        let now_us = self.now().mono_us;
        self.publisher.publish(self.master.state(), now_us);
    }
}

/// Whether workers propose a command again and again while a run goes on: nobody waits for a view of it.
fn comes_all_the_time(command: &Command) -> bool {
    matches!(command, Command::MergeDeltas(_) | Command::LeaseRows { .. } | Command::CloseRows { .. })
}

/// A master that cannot apply what the others apply must not go on.
fn diverged(reason: &str) -> ! {
    tracing::error!("{reason}; this master ends, so that it never shows another state than the others");
    std::process::abort()
}

impl Actor for CoordinatorActor {
    type Context = Context<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        context.set_mailbox_capacity(limits::COORDINATOR_MAILBOX);
        if let Log::Closed(open) = &mut self.log
            && let Some(open) = open.take()
        {
            self.log = Log::Open(open(context.address().recipient()));
        }
        context.run_interval(limits::COORDINATOR_TICK, Self::tick);
    }
}

impl fmt::Debug for CoordinatorActor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CoordinatorActor").field("leads", &self.master.leadership()).finish_non_exhaustive()
    }
}
