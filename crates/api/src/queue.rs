//! The queue of runs over HTTP.

use akrida_model::ids::RunId;
use akrida_state::ClusterState;
use akrida_state::command::Refusal;
use akrida_state::queue::{DequeueReason, QueuedRun};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The status of a run that waits.
pub const QUEUED: &str = "queued";

/// The status of a run that has left the queue to start, or was never in it.
pub const STARTED: &str = "started";

/// The error of a cancellation that comes too late.
pub const RUN_WAS_STARTED: &str = "run_was_started";

/// A run in the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QueueEntry {
    /// The id that it keeps when it starts.
    pub id: String,
    /// Always `queued`.
    pub status: String,
    /// Its position; 1 for the first.
    pub position: u64,
    /// The name of its scenario.
    pub scenario: String,
    /// The label given with `--profile`.
    pub profile: Option<String>,
    /// The account or token that submitted the run.
    pub owner: Option<String>,
    /// How many workers it needs; all that have its tags if null.
    pub workers: Option<u32>,
    /// The tags that its workers must have.
    pub select_tags: Vec<String>,
    /// Whether it keeps its place without renewals.
    pub detached: bool,
    /// When it was queued, in milliseconds since the Unix epoch.
    pub queued_unix_ms: u64,
    /// What it waits for; null if its turn has come.
    pub reason: Option<String>,
}

impl QueueEntry {
    /// The queue, in its order.
    #[must_use]
    pub fn all(state: &ClusterState) -> Vec<Self> {
        let entries = (1..).zip(state.queue_with_obstacles());
        entries.map(|(position, (entry, obstacle))| Self::new(entry, position, obstacle.as_ref())).collect()
    }

    fn new(entry: &QueuedRun, position: u64, obstacle: Option<&Refusal>) -> Self {
        let policy = &entry.spec.distribution;
        Self {
            id: entry.id.to_string(),
            status: QUEUED.to_owned(),
            position,
            scenario: entry.spec.scenario.to_string(),
            profile: entry.spec.profile.as_deref().map(str::to_owned),
            owner: entry.spec.owner().map(ToString::to_string),
            workers: policy.workers,
            select_tags: policy.select_tags.iter().map(ToString::to_string).collect(),
            detached: entry.policy().is_detached,
            queued_unix_ms: entry.queued_unix_ms,
            reason: obstacle.map(ToString::to_string),
        }
    }
}

/// What has become of a run that was submitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct QueueStatus {
    /// The id of the run, as in `/api/v1/runs/{id}`.
    pub id: String,
    /// `queued`, `started`, `cancelled` or `expired`.
    pub status: String,
    /// Its position while it is queued; 1 for the first.
    pub position: Option<u64>,
    /// Why it will not start, if it is cancelled or expired.
    pub reason: Option<String>,
}

impl QueueStatus {
    /// The status of a run; `None` if it is unknown.
    #[must_use]
    pub fn find(state: &ClusterState, run: RunId) -> Option<Self> {
        let (status, position, reason) = match state.find_queued(run) {
            Ok((ahead, _)) => (QUEUED, Some(ahead as u64 + 1), None),
            Err(Refusal::RunWasStarted) => (STARTED, None, None),
            Err(_) => match state.dequeue_reason(run)? {
                reason @ (DequeueReason::Cancelled | DequeueReason::Restored) => ("cancelled", None, Some(reason)),
                reason => ("expired", None, Some(reason)),
            },
        };
        let detailed = state.find_unstarted(run).map(|run| run.reason.to_string());
        let reason = reason.map(|reason| detailed.unwrap_or_else(|| reason.to_string()));
        Some(Self { id: run.to_string(), status: status.to_owned(), position, reason })
    }
}
