//! A master: its disk and, while its process runs, a replica and a coordinator, as in the real program.
//!
//! - [`raft`]: what the raft thread does
//! - `coordinator`, [`host`]: the I/O around the program's own wiring
//! - `changes`, `autostart`, [`chunks`]: the I/O around its membership changes, autostart and chunk replication

mod autostart;
mod changes;
pub(crate) mod chunks;
mod clocks;
mod coordinator;
pub(crate) mod host;
pub(crate) mod raft;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use akrida_cluster::coordinator::{Now, Settings};
use akrida_cluster::membership::roster::NOT_JOINED;
use akrida_cluster::wiring::Wiring;
use akrida_model::ids::{RaftId, RunId};
use akrida_replica::event::LogEvent;
use akrida_replica::output::Send;
use akrida_replica::stored::{NamedMember, Stored};
use akrida_replica::ticks::TickClock;
use akrida_replica::{Replica, ReplicaConfig, limits};
use akrida_state::member::Member;
use akrida_wire::Leadership;

use self::autostart::Autostart;
use self::chunks::Transfers;
use crate::bugs::Bug;
use crate::clock::{Clock, MS, Monotonic};
use crate::disk::Disk;
use crate::event::{Event, MasterEvent, Node};
use crate::message::{Asker, ConnectionId, Inbox};
use crate::world::World;

/// The tick intervals of the raft thread and of the coordinator.
const RAFT_TICK_US: u64 = 50 * MS;
const COORDINATOR_TICK_US: u64 = 100 * MS;
/// Election timeouts are one to two times as long: 0.5 to 1 s.
const ELECTION_TICKS: usize = 10;
const HEARTBEAT_TICKS: usize = 2;

/// A master by its place.
#[derive(Debug)]
pub(crate) struct Master {
    pub(crate) name: Arc<str>,
    /// Its id in the group; another one with each new disk.
    pub(crate) id: RaftId,
    pub(crate) priority: i64,
    pub(crate) clock: Clock,
    /// Its own, once they were changed.
    pub(crate) settings: Option<Settings>,
    /// The number of its last process.
    pub(crate) life: u64,
    pub(crate) disk: Disk,
    /// Whether it belongs to the cluster, or is to.
    pub(crate) is_in_use: bool,
    pub(crate) process: Option<Process>,
    pub(crate) dies_after_vote: bool,
    /// The usual maximum delay before the coordinator receives an event.
    pub(crate) lag_us: u64,
    /// When it last died, or resumed after a pause.
    pub(crate) changed_us: u64,
    /// Its last message to each master, for a planted bug.
    last_sent: BTreeMap<usize, Send>,
}

/// The process of a master.
#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) replica: Replica,
    pub(crate) wiring: Wiring<Asker, ConnectionId>,
    /// The requests for membership changes that it serves, by number.
    pub(crate) changes: BTreeMap<u64, changes::Task>,
    pub(crate) autostart: Option<Autostart>,
    transfers: Transfers,
    /// When it first became leader, in true time.
    first_led_us: Option<u64>,
    /// The runs that it has evaluated.
    evaluated: BTreeSet<RunId>,
    mono: Monotonic,
    /// The majority's time at its start, while its own clock is outvoted.
    origin_unix_ms: Option<u64>,
    ticks: TickClock,
    /// Events that the raft thread has sent to the coordinator, in order.
    log: VecDeque<LogEvent>,
    log_due_us: u64,
    raft_due_us: u64,
    /// What came while it was paused.
    pub(crate) frozen: Option<Vec<MasterEvent>>,
}

impl Process {
    /// The term in which its coordinator leads.
    pub(crate) fn leads(&self) -> Option<u64> {
        match self.wiring.master().leadership() {
            Leadership::Leads { term } => Some(term),
            Leadership::Follows { .. } => None,
        }
    }
}

impl Master {
    /// A machine without data.
    pub(crate) fn new(at: usize, clock: Clock) -> Self {
        Self {
            name: format!("master-{at}").into(),
            id: RaftId(0),
            priority: at as i64,
            clock,
            settings: None,
            life: 0,
            disk: Disk::with(Stored::default()),
            is_in_use: false,
            process: None,
            dies_after_vote: false,
            changed_us: 0,
            last_sent: BTreeMap::new(),
            lag_us: MS,
        }
    }

    /// It gets a new disk with this on it, and takes part. Gives the one that it had.
    pub(crate) fn equip(&mut self, id: RaftId, stored: Stored) -> Disk {
        (self.id, self.is_in_use) = (id, true);
        std::mem::replace(&mut self.disk, Disk::with(stored))
    }

    pub(crate) fn named(&self) -> NamedMember {
        NamedMember { id: self.id, name: Arc::clone(&self.name) }
    }

    /// Its name and address, as a configuration lists them.
    pub(crate) fn listing(&self) -> Member {
        let (name, host) = (Arc::clone(&self.name), Arc::clone(&self.name));
        Member { id: NOT_JOINED, name, host, port: 1, web_port: 2, priority: self.priority }
    }

    /// Whether its process is running and not paused.
    pub(crate) fn is_awake(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.frozen.is_none())
    }

    /// The same for a particular incarnation of it.
    pub(crate) fn is_awake_in(&self, life: u64) -> bool {
        self.life == life && self.is_awake()
    }

    /// Its clocks, for its coordinator.
    pub(crate) fn now(&self, now_us: u64) -> Now {
        let mono_us = self.process.as_ref().map_or(0, |process| process.mono.at(now_us));
        let origin_unix_ms = self.process.as_ref().and_then(|process| process.origin_unix_ms);
        let unix_ms = origin_unix_ms.map_or(self.clock.unix_ms(now_us), |origin_ms| origin_ms + mono_us / 1_000);
        Now { mono_us, unix_ms }
    }
}

impl World {
    /// Starts a master's process from its disk.
    pub(crate) fn start_master(&mut self, at: usize) {
        let now_us = self.schedule.now_us();
        if !self.masters[at].is_in_use || self.masters[at].process.is_some() {
            return;
        }
        let config = self.replica_config(at);
        let master = &mut self.masters[at];
        master.life += 1;
        let replica = match Replica::new(config, master.disk.load()) {
            Ok(replica) => replica,
            Err(error) => panic!("{} does not start: {error}", master.name),
        };
        let process = Process {
            replica,
            wiring: Wiring::new(master.settings.unwrap_or(self.settings), self.random.u64(..)),
            changes: BTreeMap::new(),
            autostart: self.features.autostart.map(|options| Autostart::new(master, options)),
            transfers: Transfers::default(),
            first_led_us: None,
            evaluated: BTreeSet::new(),
            mono: Monotonic::started(master.clock, now_us),
            origin_unix_ms: None,
            ticks: TickClock::new(RAFT_TICK_US, ELECTION_TICKS, 0),
            log: VecDeque::new(),
            log_due_us: 0,
            raft_due_us: 0,
            frozen: None,
        };
        master.process = Some(process);
        self.note(format_args!("master {at} starts"));
        self.plan_at_master(at, RAFT_TICK_US, MasterEvent::RaftTick);
        self.plan_at_master(at, COORDINATOR_TICK_US, MasterEvent::CoordinatorTick);
        if self.features.autostart.is_some() {
            self.plan_at_master(at, autostart::POLL_EVERY_US, MasterEvent::AutostartTick);
        }
        if self.features.has_files {
            self.plan_at_master(at, chunks::RECONCILE_EVERY_US, MasterEvent::ChunkTick);
        }
        self.execute_raft(at);
    }

    /// Whether a master is awake, and has a connection to another one.
    fn reaches(&self, from: usize, to: usize) -> bool {
        let (one, other) = (Node::Master(from), Node::Master(to));
        self.masters[from].is_awake() && self.network.passes(one, other) && self.network.passes(other, one)
    }

    fn replica_config(&mut self, at: usize) -> ReplicaConfig {
        let (id, priority, seed) = (self.masters[at].id, self.masters[at].priority, self.random.u64(..));
        let mut config = ReplicaConfig::new(id, ELECTION_TICKS, HEARTBEAT_TICKS, priority, seed);
        config.snapshot_entries = self.pace.snapshot_entries;
        config.tail_entries = self.pace.tail_entries;
        config.fail_back = self.pace.fail_back;
        config.disk_timeout_ticks = Some(limits::RAFT_DISK_PATIENCE.as_micros() as u64 / RAFT_TICK_US);
        config
    }

    /// A master's process dies.
    pub(crate) fn crash_master(&mut self, at: usize, is_clean: bool) {
        let now_us = self.schedule.now_us();
        let master = &mut self.masters[at];
        if master.process.take().is_none() {
            return;
        }
        master.changed_us = now_us;
        master.disk.crash(now_us, &mut self.random);
        if self.bug == Some(Bug::ForgetVote) {
            master.disk.forget_vote();
        }
        let life = master.life;
        self.oracle.autostart.forget(at);
        self.note(format_args!("master {at} dies"));
        self.close_all_of(Node::Master(at), life, is_clean);
        if is_clean {
            self.notify_of_end(at);
        }
    }

    /// Most of the other masters detect that a master's port no longer accepts connections.
    fn notify_of_end(&mut self, of: usize) {
        let id = self.masters[of].id;
        for at in (0..self.masters.len()).filter(|at| *at != of) {
            if self.random.u32(..4) > 0 {
                let wait_us = self.random.u64(..20 * MS);
                self.plan_at_master(at, wait_us, MasterEvent::Raft(Inbox::Ended(id)));
            }
        }
    }

    pub(crate) fn plan_at_master(&mut self, at: usize, wait_us: u64, what: MasterEvent) {
        let life = self.masters[at].life;
        self.schedule.after(wait_us, Event::Master { at, life, what });
    }

    /// Something happens to a master: now, after its pause, or never.
    pub(crate) fn happen_at_master(&mut self, at: usize, life: u64, what: MasterEvent) {
        let master = &mut self.masters[at];
        let Some(process) = master.process.as_mut().filter(|_| master.life == life) else { return };
        if let Some(frozen) = &mut process.frozen {
            return frozen.push(what);
        }
        match what {
            MasterEvent::RaftTick => self.raft_tick(at),
            MasterEvent::Written => self.raft_written(at),
            MasterEvent::Persisted(number) => self.raft_persisted(at, number),
            MasterEvent::Peer(send) => self.raft_receive(at, &send),
            MasterEvent::Raft(inbox) => self.raft_take(at, inbox),
            MasterEvent::Log => self.receive_log(at),
            MasterEvent::CoordinatorTick => {
                self.plan_at_master(at, COORDINATOR_TICK_US, MasterEvent::CoordinatorTick);
                self.follow_majority_clock(at);
                self.with_master(at, |master, now| master.tick(now));
                self.poll_changes(at);
                self.report_reach(at);
                self.follow_schedule(at);
            }
            MasterEvent::ReloadSettings => {
                let settings = master.settings.unwrap_or(self.settings);
                self.with_master(at, |master, now| master.change_settings(settings, now));
            }
            MasterEvent::AutostartTick => self.poll_autostart(at),
            MasterEvent::ChunkTick => self.reconcile_chunks(at),
            MasterEvent::Chunks { from, message } => self.receive_chunk_message(at, from, message),
            MasterEvent::ChunkTimeout(question) => self.end_chunk_question(at, question, None),
            MasterEvent::Arrived(link) => self.read_link(at, link),
            MasterEvent::Order(action) => self.master_takes_order(at, action),
            MasterEvent::RenewQueued(run) => self.with_master(at, |master, now| master.renew_queued(run, now)),
            MasterEvent::FromHost(message) => self.deliver_from_host(at, message),
        }
    }

    /// Sends an event from the raft thread to the coordinator, which receives it after a delay.
    pub(crate) fn send_to_coordinator(&mut self, at: usize, event: LogEvent) {
        let (now_us, lag_us) = (self.schedule.now_us(), self.masters[at].lag_us);
        let due_us = now_us + self.random.u64(20..=lag_us.max(20));
        let Some(process) = &mut self.masters[at].process else { return };
        process.log.push_back(event);
        process.log_due_us = process.log_due_us.max(due_us);
        let (due_us, life) = (process.log_due_us, self.masters[at].life);
        self.schedule.at(due_us, Event::Master { at, life, what: MasterEvent::Log });
    }

    fn send_to_raft(&mut self, at: usize, inbox: Inbox) {
        let due_us = self.schedule.now_us() + self.random.u64(10..300);
        let Some(process) = &mut self.masters[at].process else { return };
        process.raft_due_us = process.raft_due_us.max(due_us);
        let (due_us, life) = (process.raft_due_us, self.masters[at].life);
        self.schedule.at(due_us, Event::Master { at, life, what: MasterEvent::Raft(inbox) });
    }
}
