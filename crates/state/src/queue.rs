//! The queue of runs that wait for workers.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use akrida_model::ids::RunId;
use akrida_model::layout;
use serde::{Deserialize, Serialize};

use crate::cluster_version::RELEASE_0_3;
use crate::command::{QueuePolicy, Refusal, RunSpec};
use crate::packed_size::packed_size;
use crate::{ClusterState, Effect, limits};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Queue {
    /// Oldest first.
    entries: VecDeque<QueuedRun>,
    /// The latest runs that left it without a start, oldest first.
    dequeued: VecDeque<(RunId, DequeueReason)>,
}

/// A run that waits for workers.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct QueuedRun {
    /// The id that it keeps when it starts.
    pub id: RunId,
    /// The run, with its scenario.
    pub spec: Arc<RunSpec>,
    /// When it was queued, in milliseconds since the Unix epoch.
    pub queued_unix_ms: u64,
    /// The size of `spec` in a snapshot.
    bytes: u64,
    /// Whether the cluster had too few workers for it when it was queued.
    #[serde(default)]
    pub is_on_demand: bool,
}

layout!(QueuedRun { id, spec, queued_unix_ms, bytes } since 6 { is_on_demand });

/// Why a queued run will not start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DequeueReason {
    /// A user cancelled it.
    Cancelled,
    /// Its client stopped renewing it.
    ClientGone,
    /// It has waited as long as it was allowed to.
    TimedOut,
    /// The cluster lost workers that it needs, and they did not return.
    WorkersGone,
    /// The cluster was restored from a backup, after which the run may have started in the lost one.
    Restored,
}

impl fmt::Display for DequeueReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cancelled => f.write_str("it was cancelled"),
            Self::ClientGone => write!(f, "its client was silent for {} s", limits::QUEUE_CLIENT_TIMEOUT.as_secs()),
            Self::TimedOut => f.write_str("its turn did not come within the time that it was allowed to wait"),
            Self::WorkersGone => {
                write!(f, "the cluster had too few workers for it for {} s", limits::QUEUE_WORKERS_TIMEOUT.as_secs())
            }
            Self::Restored => f.write_str("the cluster was restored from a backup"),
        }
    }
}

impl QueuedRun {
    /// How it waits.
    #[must_use]
    pub fn policy(&self) -> QueuePolicy {
        self.spec.distribution.queue.unwrap_or(QueuePolicy { max_wait_ms: 0, is_detached: false })
    }
}

impl Queue {
    pub(super) fn has_room_for(&self, spec: &RunSpec) -> bool {
        let bytes: u64 = self.entries.iter().map(|entry| entry.bytes).sum();
        self.entries.len() < limits::QUEUED_RUNS_MAX && bytes + packed_size(spec) <= limits::QUEUE_BYTES_MAX
    }

    pub(super) fn remove(&mut self, position: usize) {
        self.entries.remove(position);
    }

    fn record(&mut self, id: RunId, reason: DequeueReason) {
        if self.dequeued.len() >= limits::DEQUEUED_KEPT_MAX {
            self.dequeued.pop_front();
        }
        self.dequeued.push_back((id, reason));
    }
}

impl ClusterState {
    /// The queued runs, oldest first.
    pub fn queue(&self) -> impl Iterator<Item = &QueuedRun> {
        self.sharing.queue.entries.iter()
    }

    #[must_use]
    pub fn queued(&self, id: RunId) -> Option<&QueuedRun> {
        self.queue().find(|entry| entry.id == id)
    }

    /// Why a run left the queue without a start, if it did so recently.
    #[must_use]
    pub fn dequeue_reason(&self, id: RunId) -> Option<DequeueReason> {
        self.sharing.queue.dequeued.iter().rfind(|(run, _)| *run == id).map(|(_, reason)| *reason)
    }

    /// A queued run, and how many are ahead of it.
    ///
    /// # Errors
    /// What has become of the run instead.
    pub fn find_queued(&self, id: RunId) -> Result<(usize, &QueuedRun), Refusal> {
        self.queue().enumerate().find(|(_, entry)| entry.id == id).ok_or_else(|| {
            match (self.find_run(id), self.dequeue_reason(id)) {
                (Some(_), _) => Refusal::RunWasStarted,
                (None, Some(_)) => Refusal::RunIsCancelled,
                (None, None) => Refusal::NoSuchRun,
            }
        })
    }

    pub(super) fn enqueue(&mut self, id: RunId, spec: &RunSpec, is_on_demand: bool) {
        let (bytes, spec) = (packed_size(spec), Arc::new(spec.clone()));
        self.sharing.queue.entries.push_back(QueuedRun {
            id,
            spec,
            queued_unix_ms: self.clock_ms,
            bytes,
            is_on_demand,
        });
    }

    pub(super) fn dequeue(&mut self, id: RunId, reason: DequeueReason) -> Result<Vec<Effect>, Refusal> {
        let (position, entry) = self.find_queued(id)?;
        if reason != DequeueReason::Cancelled && self.cluster_version >= RELEASE_0_3 {
            let obstacle = self.queue_with_obstacles().swap_remove(position).1;
            let text = obstacle.map_or_else(|| reason.to_string(), |obstacle| format!("{reason} ({obstacle})"));
            self.note_expiry(id, &Arc::clone(&entry.spec), text.into());
        }
        self.sharing.queue.remove(position);
        self.sharing.queue.record(id, reason);
        Ok(Vec::new())
    }

    pub(super) fn clear_queue(&mut self, reason: DequeueReason) {
        while let Some(id) = self.sharing.queue.entries.front().map(|entry| entry.id) {
            self.dequeue(id, reason).expect("it is queued");
        }
    }
}
