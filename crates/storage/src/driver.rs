//! The raft thread of a master that belongs to a cluster.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{RecvTimeoutError, SyncSender};
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use akrida_cluster::limits::PEER_MESSAGE_BYTES_MAX;
use akrida_cluster::membership::plan_replacement;
use akrida_coordinator::log::{LogEvent, LogMessage};
use akrida_model::ids::{ClusterId, LogIndex, RaftId};
use akrida_model::limits::MASTERS_MAX;
use akrida_replica::bootstrap::{BootstrapMessage, answer};
use akrida_replica::limits::RAFT_DISK_PATIENCE;
use akrida_replica::output::{Send, Write};
use akrida_replica::screen::Refused;
use akrida_replica::ticks::TickClock;
use akrida_replica::{Output, Replica};
use akrida_wire::refused::RefusedCallers;
use bytes::Bytes;

use crate::handle::ReplaceRefused;
use crate::inbox::Inbox;
use crate::joiners::Joiners;
use crate::peers::PeerFrame;
use crate::status::{Phase, Role};
use crate::thread::ThreadContext;
use crate::{counters, limits};

/// How long the thread waits for the disk when too much is to be written.
const DISK_PAUSE: Duration = Duration::from_millis(1);

/// Carries between the replica and the world.
pub(super) struct Driver {
    life: ThreadContext,
    replica: Replica,
    cluster: ClusterId,
    clock: TickClock,
    jobs: SyncSender<Write>,
    jobs_sent: u64,
    /// Names of masters that the group does not know yet, which a joining master learns from their messages.
    learned: BTreeMap<RaftId, Arc<str>>,
    joiners: Joiners,
    /// The leader that reported that this master is not a member. That may be wrong if it is no longer the leader.
    excluded_by: Option<Arc<str>>,
    /// Why this master takes no part any more: its log lacks what it had promised to keep, so its vote could cost the others
    /// entries.
    forgetful: Option<String>,
    refused: RefusedCallers,
    started: Instant,
    next_status_at: Instant,
    is_disk_stuck: bool,
    is_stopping: bool,
}

impl Driver {
    pub(super) fn new(life: ThreadContext, replica: Replica, cluster: ClusterId, jobs: SyncSender<Write>) -> Self {
        let now = Instant::now();
        let clock = TickClock::new(life.options.tick.as_micros() as u64, life.options.election_ticks(), 0);
        Self {
            life,
            replica,
            cluster,
            clock,
            jobs,
            jobs_sent: 0,
            learned: BTreeMap::new(),
            joiners: Joiners::default(),
            excluded_by: None,
            forgetful: None,
            refused: RefusedCallers::default(),
            started: now,
            next_status_at: now,
            is_disk_stuck: false,
            is_stopping: false,
        }
    }

    /// Runs until it is stopped.
    pub(super) fn run(mut self) -> ThreadContext {
        self.execute();
        while !self.is_stopping {
            self.life.shared.note_turn();
            self.take_turn();
            self.take_shared();
            let ticks = self.clock.due(self.elapsed_us());
            if ticks > 0 {
                self.note_snapshots_under_way();
            }
            if self.forgetful.is_none() {
                (0..ticks).for_each(|_| self.replica.tick());
            }
            self.note_disk();
            self.execute();
            self.update_status(Instant::now());
        }
        self.life
    }

    /// The time that the ticks go by.
    fn elapsed_us(&self) -> u64 {
        self.started.elapsed().as_micros() as u64
    }

    /// Drains the inbox, waiting until the next tick at most. Messages come before ticks: what the leader sent while
    /// this thread was stalled must count before an election timeout does.
    fn take_turn(&mut self) {
        let wait = Duration::from_micros(self.clock.next_us().saturating_sub(self.elapsed_us()));
        let under_way = self.jobs_sent - self.life.shared.writes_done.load(Ordering::Acquire);
        if under_way >= limits::RAFT_WRITES_MAX as u64 / 2 {
            std::thread::sleep(DISK_PAUSE.min(wait));
            return;
        }
        match self.life.inbox.recv_timeout(wait) {
            Ok(first) => self.take(first),
            Err(RecvTimeoutError::Timeout) => return,
            Err(RecvTimeoutError::Disconnected) => self.is_stopping = true,
        }
        for _ in 1..limits::RAFT_TURN {
            let Ok(next) = self.life.inbox.try_recv() else { return };
            self.take(next);
        }
    }

    fn take_shared(&mut self) {
        let shared = self.life.shared.clone();
        let persisted = shared.persisted.load(Ordering::Acquire);
        self.replica.persisted(persisted);
        let applied = LogIndex(shared.applied.load(Ordering::Acquire));
        self.replica.set_run_active(shared.is_run_active.load(Ordering::Acquire));
        self.replica.applied(applied);
        self.replica.set_reach(*shared.reach.lock().unwrap_or_else(PoisonError::into_inner));
        if let Some((index, state)) = shared.take_snapshot() {
            self.replica.snapshot(index, &state);
        }
    }

    /// An answer to a snapshot is not expected before all of it has left.
    fn note_snapshots_under_way(&mut self) {
        for member in self.replica.awaited_answers() {
            if self.name_of(member).is_some_and(|name| self.life.peers.is_busy(&name)) {
                self.replica.still_sending(member);
            }
        }
    }

    /// Publishes how long this master has been waiting for the disk, and warns once when that is too long.
    fn note_disk(&mut self) {
        let waits = self.life.options.tick * self.replica.waits_for_disk() as u32;
        self.life.shared.note_disk(waits);
        let is_stuck = waits >= RAFT_DISK_PATIENCE;
        if is_stuck && !self.is_disk_stuck {
            let leads = self.replica.leads();
            tracing::warn!(leads, "the disk is stalled; a leader transfers leadership to another master");
        }
        self.is_disk_stuck = is_stuck;
    }

    fn take(&mut self, what: Inbox) {
        match what {
            Inbox::Wake => {}
            Inbox::Peer { from, kind: PeerFrame::Raft, body } => self.receive(from, &body),
            Inbox::Peer { from, kind: PeerFrame::Bootstrap, body } => self.answer(from, &body),
            Inbox::Ended(name) => self.ended(&name),
            Inbox::Propose(proposal, record) => {
                counters::proposed();
                self.replica.propose(proposal, record);
            }
            Inbox::Read(read) => self.replica.read(read),
            Inbox::Transfer(to) => self.replica.transfer(to),
            Inbox::HandOver => self.replica.hand_over(),
            Inbox::SetPriority(priority) => self.replica.set_priority(priority),
            Inbox::Change(change, reply) => {
                // The caller may have stopped waiting for the reply.
                let _ = reply.send(self.replica.change(change));
            }
            Inbox::Replace(name, reply) => {
                let _ = reply.send(self.replace(name));
            }
            Inbox::Stop => self.is_stopping = true,
        }
    }

    fn ended(&mut self, name: &str) {
        let leader = self.replica.status().leader;
        let Some(leader) = leader.filter(|leader| self.name_of(*leader).as_deref() == Some(name)) else { return };
        if self.replica.ended(leader) {
            tracing::warn!(master = name, "the leader's process has exited; starting an election");
        }
    }

    fn receive(&mut self, from: Arc<str>, body: &[u8]) {
        if self.forgetful.is_some() {
            return;
        }
        let id = match self.replica.receive(body) {
            Ok(id) => id,
            Err(Refused::LostEntries { commit, last }) => return self.give_up(&from, commit, last),
            Err(refused) => return self.log_refusal(&from, &refused.to_string()),
        };
        counters::count_received(&from);
        self.life.shared.record_contact(&from);
        if self.replica.leads() && !self.replica.has_member(id) {
            // A member that was removed while it was away does not know it.
            let message = answer(self.cluster, self.replica.id(), id, false);
            self.life.peers.send(&from, PeerFrame::Bootstrap, message.to_bytes().into());
        }
        if self.replica.name_of(id).is_none() {
            if self.learned.len() >= MASTERS_MAX {
                self.learned.clear();
            }
            self.learned.insert(id, from);
        }
    }

    /// The leader has proved that this log lacks entries.
    fn give_up(&mut self, leader: &str, commit: u64, last: u64) {
        let text = forgetful_text(&self.life.options.name, leader, commit, last);
        tracing::error!("{text}");
        self.forgetful = Some(text);
        self.next_status_at = Instant::now();
    }

    /// Handles a bootstrap message. A master without data gets a response. A leader that sends such a response to a
    /// master of its own cluster means that this master is not a member. Any other message is a late response to an old
    /// request.
    fn answer(&mut self, from: Arc<str>, body: &[u8]) {
        match BootstrapMessage::from_bytes(body) {
            Ok(BootstrapMessage::Empty { id, .. }) => {
                let is_member = self.replica.has_member(id);
                let message = answer(self.cluster, self.replica.id(), id, is_member);
                self.life.peers.send(&from, PeerFrame::Bootstrap, message.to_bytes().into());
                if is_member {
                    self.joiners.joined(&from);
                } else {
                    self.joiners.asks(from, id, Instant::now());
                }
            }
            Ok(BootstrapMessage::Member { cluster, .. }) if cluster == self.cluster => {
                if self.excluded_by.is_none() && self.replica.status().leader.is_none() {
                    tracing::warn!("{}", excluded_text(&from, cluster));
                    self.excluded_by = Some(from);
                }
            }
            Ok(_) => {}
            Err(error) => self.log_refusal(&from, &error.to_string()),
        }
    }

    /// Logs that messages from another master are rejected; rate-limited.
    fn log_refusal(&mut self, from: &str, reason: &str) {
        let now = self.started.elapsed();
        if let Some(times) = self.refused.note(from, reason, now) {
            tracing::warn!(from, times, "messages of another master are refused: {reason}");
        }
    }

    fn replace(&mut self, name: Arc<str>) -> Result<(), ReplaceRefused> {
        let joiner = self.joiners.id_of(&name, Instant::now());
        let change = plan_replacement(&name, joiner, &self.replica.status().members);
        let change = change.ok_or_else(|| ReplaceRefused::NobodyWaits(name.clone()))?;
        let id = change.add[0].id;
        tracing::info!(%name, %id, "a master with an empty data directory replaces its earlier self");
        Ok(self.replica.change(change)?)
    }

    fn execute(&mut self) {
        loop {
            let due = self.replica.take();
            if due.is_empty() {
                return;
            }
            due.into_iter().for_each(|output| self.execute_one(output));
        }
    }

    fn execute_one(&mut self, output: Output) {
        match output {
            Output::Send(send) => self.send(send),
            Output::Write(write) => self.write(write),
            // Those that are under way are bounded by the replica's window, and by what the actor itself asks for.
            Output::Tell(event) => {
                self.note(&event);
                self.life.events.do_send(LogMessage(event));
            }
            Output::Transferring { to, reason } => {
                let name = self.name_of(to);
                let to = name.as_deref().unwrap_or("nobody known");
                tracing::info!(to, reason = reason.describe(), "this master transfers its leadership");
            }
            Output::Removed => {
                tracing::warn!("this master was removed from the cluster");
                self.next_status_at = Instant::now();
            }
        }
    }

    /// Logs who leads, and has it shown soon.
    fn note(&mut self, event: &LogEvent) {
        match event {
            LogEvent::Leads { term } => tracing::info!(term, "this master is the leader"),
            LogEvent::Follows { term, leader } => {
                let name = leader.and_then(|leader| self.name_of(leader));
                tracing::info!(term, leader = name.as_deref().unwrap_or("nobody known"), "this master is a follower");
            }
            LogEvent::Dropped(_) => return counters::dropped(),
            _ => return,
        }
        self.next_status_at = Instant::now();
    }

    fn write(&mut self, write: Write) {
        self.jobs_sent += 1;
        // The writer ends the process rather than itself.
        let _ = self.jobs.send(write);
    }

    fn send(&mut self, send: Send) {
        let Send { to, message, is_snapshot } = send;
        if message.len() > PEER_MESSAGE_BYTES_MAX {
            let (bytes, most) = (message.len(), PEER_MESSAGE_BYTES_MAX);
            tracing::error!(
                bytes,
                most,
                "the state is too large to be sent: a master that lags behind cannot catch up"
            );
        }
        let name = self.name_of(to);
        let is_sent = name.is_some_and(|name| self.send_to(&name, message));
        if !is_sent {
            self.replica.not_sent(to, is_snapshot);
        }
    }

    fn send_to(&self, name: &str, message: Bytes) -> bool {
        let is_sent = self.life.peers.send(name, PeerFrame::Raft, message);
        counters::count_sent(name, is_sent);
        is_sent
    }

    fn name_of(&self, member: RaftId) -> Option<Arc<str>> {
        self.replica.name_of(member).or_else(|| self.learned.get(&member)).cloned()
    }

    /// Shows the group to others, now and then.
    fn update_status(&mut self, now: Instant) {
        if now < self.next_status_at {
            return;
        }
        self.next_status_at = now + limits::RAFT_STATUS_EVERY;
        let group = self.replica.status();
        if group.leader.is_some() {
            self.excluded_by = None;
        }
        let phase = match (&self.forgetful, &self.excluded_by) {
            _ if group.role == Role::Removed => Phase::Removed,
            (Some(text), _) => Phase::Waiting(text.clone()),
            (None, Some(leader)) => Phase::Waiting(excluded_text(leader, self.cluster)),
            (None, None) => Phase::Running,
        };
        self.joiners.forget_members(|id| self.replica.has_member(id));
        let joiners = self.joiners.list(now);
        self.life.show.change(|status| {
            status.phase = phase;
            status.cluster = Some(self.cluster);
            status.group = Some(group);
            status.joiners = joiners;
        });
    }
}

fn forgetful_text(name: &str, leader: &str, commit: u64, last: u64) -> String {
    format!(
        "the data directory of {name} is an old copy, or its disk has lost writes: the log ends with entry {last}, \
         and {leader} knows that it had entry {commit}; {name} no longer participates: stop it, move its data \
         directory away, start it with an empty one, and run `akrida cluster replace {name}`"
    )
}

fn excluded_text(leader: &str, cluster: ClusterId) -> String {
    format!(
        "{leader} is the leader of cluster {cluster} and reports that this master is no longer a member: it was \
         removed while it was offline; stop it, and delete its data directory before it is added again"
    )
}
