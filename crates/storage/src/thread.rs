//! The incarnation of the raft threads.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use actix::Recipient;
use akrida_coordinator::log::LogMessage;
use akrida_model::ids::ClusterId;
use akrida_replica::fail_back::FailBackRule;
use akrida_replica::limits::RAFT_DISK_PATIENCE;
use akrida_replica::{Replica, ReplicaConfig};
use tokio::sync::watch;

use crate::driver::Driver;
use crate::forming::{Forming, identify};
use crate::handle::RaftHandle;
use crate::inbox::{Inbox, Shared};
use crate::peers::PeerSender;
use crate::process_end::{end_process, or_end_process};
use crate::status::{Phase, RaftStatus};
use crate::store::{Identity, LogStore, StoreError};
use crate::writer::write_all;
use crate::{counters, limits};

/// How a master takes part.
#[derive(Clone, Debug)]
pub struct RaftOptions {
    /// Its configured name.
    pub name: Arc<str>,
    /// The names of all configured masters, in the same order everywhere; this one's among them.
    pub masters: Vec<Arc<str>>,
    /// How finely time is counted.
    pub tick: Duration,
    /// Lower bound of the election timeout: each is drawn from one to two times as long.
    pub election_timeout: Duration,
    /// Time between heartbeats.
    pub heartbeat_interval: Duration,
    /// Of two masters that could lead, the one with the higher priority does. Different for each master.
    pub priority: i64,
    /// When a better master gets leadership back; `None` for never.
    pub fail_back: Option<FailBackAfter>,
}

/// How patient a leader is with a better master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailBackAfter {
    /// How long the better one must have been healthy and caught up.
    pub steady: Duration,
    /// Least time between two transfers by one master.
    pub rest: Duration,
}

impl Default for FailBackAfter {
    fn default() -> Self {
        Self { steady: limits::FAIL_BACK_STEADY, rest: limits::FAIL_BACK_REST }
    }
}

impl RaftOptions {
    /// The defaults of the program: ticks of 20 ms, an election after 0.5 to 1 s.
    #[must_use]
    pub fn new(name: Arc<str>, masters: Vec<Arc<str>>, priority: i64) -> Self {
        Self {
            name,
            masters,
            tick: Duration::from_millis(20),
            election_timeout: Duration::from_millis(500),
            heartbeat_interval: Duration::from_millis(100),
            priority,
            fail_back: Some(FailBackAfter::default()),
        }
    }

    fn ticks(&self, span: Duration) -> u64 {
        let tick = self.tick.as_micros().max(1);
        span.as_micros().div_ceil(tick).max(1) as u64
    }

    pub(super) fn election_ticks(&self) -> usize {
        self.ticks(self.election_timeout).max(2) as usize
    }

    fn replica(&self, identity: &Identity) -> ReplicaConfig {
        let election = self.election_ticks();
        let heartbeat = (self.ticks(self.heartbeat_interval) as usize).min(election - 1);
        let mut config = ReplicaConfig::new(identity.raft_id, election, heartbeat, self.priority, fastrand::u64(..));
        config.fail_back = self.fail_back.map(|after| FailBackRule {
            steady_ticks: self.ticks(after.steady),
            rest_ticks: self.ticks(after.rest),
            idle_ticks: self.ticks(limits::FAIL_BACK_IDLE),
        });
        config.disk_timeout_ticks = Some(self.ticks(RAFT_DISK_PATIENCE));
        config
    }
}

/// Ends when the raft threads do.
#[derive(Debug)]
pub struct RaftThread(JoinHandle<()>);

impl RaftThread {
    /// Waits until both threads have ended.
    pub fn join(self) {
        // A panic in the thread has ended the process.
        let _ = self.0.join();
    }
}

/// Starts the raft threads. The store belongs to this master alone.
///
/// # Errors
/// When the system gives no threads.
pub fn start(
    options: RaftOptions,
    store: Box<dyn LogStore>,
    peers: Box<dyn PeerSender>,
    events: Recipient<LogMessage>,
) -> std::io::Result<(RaftHandle, RaftThread)> {
    counters::register();
    let (sender, inbox) = sync_channel(limits::RAFT_INBOX);
    let (status, status_receiver) = watch::channel(RaftStatus::starting(options.name.clone()));
    let shared = Arc::new(Shared::new());
    let handle =
        RaftHandle { inbox: sender.clone(), shared: shared.clone(), events: events.clone(), status: status_receiver };
    let life = ThreadContext { options, peers, events, show: Show(status), shared, sender, inbox };
    let work = move || or_end_process("raft", || life.live(store));
    Ok((handle, RaftThread(Builder::new().name("raft".to_owned()).spawn(work)?)))
}

/// Shows the status to others.
#[derive(Debug)]
pub(super) struct Show(watch::Sender<RaftStatus>);

impl Show {
    pub(super) fn phase(&self, phase: Phase) {
        self.change(|status| status.phase = phase);
    }

    /// Notifies subscribers only if the status changed.
    pub(super) fn change(&self, change: impl FnOnce(&mut RaftStatus)) {
        self.0.send_if_modified(|status| {
            let before = status.clone();
            change(status);
            *status != before
        });
    }
}

/// What the raft thread owns for its whole lifetime.
pub(super) struct ThreadContext {
    pub(super) options: RaftOptions,
    pub(super) peers: Box<dyn PeerSender>,
    pub(super) events: Recipient<LogMessage>,
    pub(super) show: Show,
    pub(super) shared: Arc<Shared>,
    pub(super) sender: SyncSender<Inbox>,
    pub(super) inbox: Receiver<Inbox>,
}

impl ThreadContext {
    fn live(self, mut store: Box<dyn LogStore>) {
        match self.begin(store.as_mut()) {
            Ok(Some((replica, cluster))) => self.take_part(store, replica, cluster),
            Ok(None) => self.show.phase(Phase::Stopped),
            Err(error) => end_process(&error.to_string()),
        }
    }

    /// Finds or joins a cluster, and reads the log. `None` if it is stopped before.
    fn begin(&self, store: &mut dyn LogStore) -> Result<Option<(Replica, ClusterId)>, StoreError> {
        let identity = identify(store, &self.options.name)?;
        self.show.change(|status| status.id = identity.raft_id);
        let cluster = match identity.cluster_id {
            Some(cluster) => Some(cluster),
            None => self.form(store, &identity)?,
        };
        let Some(cluster) = cluster else { return Ok(None) };
        let replica = Replica::new(self.options.replica(&identity), store.load()?)
            .map_err(|error| StoreError::Contradictory(error.to_string()))?;
        Ok(Some((replica, cluster)))
    }

    fn form(&self, store: &mut dyn LogStore, identity: &Identity) -> Result<Option<ClusterId>, StoreError> {
        let forming = Forming {
            options: &self.options,
            identity,
            store,
            peers: self.peers.as_ref(),
            inbox: &self.inbox,
            events: &self.events,
            show: &self.show,
            shared: &self.shared,
        };
        forming.run()
    }

    fn take_part(self, store: Box<dyn LogStore>, replica: Replica, cluster: ClusterId) {
        let (jobs, work) = sync_channel(limits::RAFT_WRITES_MAX);
        let (shared, inbox) = (self.shared.clone(), self.sender.clone());
        let write = move || or_end_process("raft-log", || write_all(store, &work, &shared, &inbox));
        let writer = match Builder::new().name("raft-log".to_owned()).spawn(write) {
            Ok(writer) => writer,
            Err(error) => end_process(&format!("cannot start the Raft log thread: {error}")),
        };
        let life = Driver::new(self, replica, cluster, jobs).run();
        // The last sender of jobs is gone, so the writer ends once it has written them.
        let _ = writer.join();
        life.show.phase(Phase::Stopped);
    }
}
