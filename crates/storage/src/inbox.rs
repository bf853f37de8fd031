//! The inbox of the raft thread.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{SyncSender, TrySendError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use akrida_model::ids::{LogIndex, ProposalId, RaftId};
use akrida_model::limits;
use akrida_replica::change::{ChangeRefused, MemberChange};
use akrida_replica::reach::Reach;
use bytes::Bytes;
use tokio::sync::oneshot;

use crate::handle::ReplaceRefused;
use crate::peers::PeerFrame;

/// One thing for the raft thread.
pub(super) enum Inbox {
    /// Wakes the thread to check the shared state.
    Wake,
    Peer {
        from: Arc<str>,
        kind: PeerFrame,
        body: Bytes,
    },
    /// The process of another master has ended.
    Ended(Arc<str>),
    Propose(ProposalId, Bytes),
    Read(u64),
    Transfer(RaftId),
    /// This master is about to end.
    HandOver,
    SetPriority(i64),
    Change(MemberChange, oneshot::Sender<Result<(), ChangeRefused>>),
    Replace(Arc<str>, oneshot::Sender<Result<(), ReplaceRefused>>),
    Stop,
}

/// What must not be lost when the inbox is full. The sender that writes it then sends [`Inbox::Wake`]; if that does not
/// fit, the raft thread is awake anyway.
#[derive(Debug)]
pub(super) struct Shared {
    /// The number of the last durable write.
    pub(super) persisted: AtomicU64,
    /// How many writes were finished.
    pub(super) writes_done: AtomicU64,
    /// The last entry that was applied.
    pub(super) applied: AtomicU64,
    /// Whether a run is active. Written before `applied` and read after it, so it is never the older of the two.
    pub(super) is_run_active: AtomicBool,
    pub(super) reach: Mutex<Reach>,
    snapshot: Mutex<Option<(LogIndex, Bytes)>>,
    born: Instant,
    /// When the raft thread began its last turn, in milliseconds since then.
    turned_ms: AtomicU64,
    /// How long the disk had owed an answer then.
    disk_waits_ms: AtomicU64,
    /// When the last message from each other master arrived, by configured name.
    heard: Mutex<BTreeMap<Arc<str>, Instant>>,
}

impl Shared {
    pub(super) fn new() -> Self {
        Self {
            persisted: AtomicU64::default(),
            writes_done: AtomicU64::default(),
            applied: AtomicU64::default(),
            is_run_active: AtomicBool::default(),
            reach: Mutex::default(),
            snapshot: Mutex::default(),
            born: Instant::now(),
            turned_ms: AtomicU64::default(),
            disk_waits_ms: AtomicU64::default(),
            heard: Mutex::default(),
        }
    }

    /// The raft thread is not stuck.
    pub(super) fn note_turn(&self) {
        self.turned_ms.store(self.born.elapsed().as_millis() as u64, Ordering::Relaxed);
    }

    /// How long the raft thread has been busy with one turn.
    pub(super) fn since_turn(&self) -> Duration {
        self.born.elapsed().saturating_sub(Duration::from_millis(self.turned_ms.load(Ordering::Relaxed)))
    }

    /// The disk has owed an answer for so long.
    pub(super) fn note_disk(&self, waits: Duration) {
        self.disk_waits_ms.store(waits.as_millis() as u64, Ordering::Relaxed);
    }

    /// How long the disk has owed an answer.
    pub(super) fn disk_waits(&self) -> Duration {
        Duration::from_millis(self.disk_waits_ms.load(Ordering::Relaxed))
    }

    /// Records that a message from another master has just arrived.
    pub(super) fn record_contact(&self, master: &Arc<str>) {
        let mut heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        // Only after many changes of members are there names of more masters than a cluster can have.
        if heard.len() >= limits::MASTERS_MAX && !heard.contains_key(master) {
            heard.clear();
        }
        heard.insert(Arc::clone(master), Instant::now());
    }

    /// Time since the last message from another master; `None` if there was none.
    pub(super) fn time_since_contact(&self, master: &str) -> Option<Duration> {
        let heard = self.heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.get(master).map(Instant::elapsed)
    }

    pub(super) fn put_snapshot(&self, index: LogIndex, state: Bytes) {
        *self.snapshot.lock().unwrap_or_else(PoisonError::into_inner) = Some((index, state));
    }

    pub(super) fn take_snapshot(&self) -> Option<(LogIndex, Bytes)> {
        self.snapshot.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    pub(super) fn note_applied(&self, index: LogIndex) {
        self.applied.fetch_max(index.0, Ordering::AcqRel);
    }
}

/// Puts something into the inbox if there is room and a receiver takes it out; otherwise gives it back.
pub(super) fn offer(inbox: &SyncSender<Inbox>, what: Inbox) -> Result<(), Inbox> {
    inbox.try_send(what).map_err(|error| match error {
        TrySendError::Full(what) | TrySendError::Disconnected(what) => what,
    })
}
