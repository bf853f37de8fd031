//! The metrics of a master or worker, as plain data.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use akrida_model::stats::histogram::Histogram;
use akrida_results::view::{RunView, Status};
use akrida_state::ClusterState;
use akrida_state::webhooks::WebhookStatus;

use super::exported_runs::ExportedRun;

#[derive(Clone, Debug)]
pub enum NodeMetrics {
    Master(Box<MasterMetrics>),
    Worker(Box<WorkerMetrics>),
}

#[derive(Clone, Debug, Default)]
pub struct MasterMetrics {
    /// Whether it leads.
    pub is_leader: bool,
    /// Whether it has won the election, even if it cannot act yet.
    pub is_elected: bool,
    /// Whether it knows of a leader, itself included.
    pub has_leader: bool,
    /// The term that it knows.
    pub term: u64,
    /// The last entry of its log.
    pub last_index: u64,
    /// The last entry that it knows to be committed.
    pub commit_index: u64,
    /// The last entry that it has applied.
    pub applied_index: u64,
    /// How many leader changes it has seen since it started; re-election of the same leader in a later term counts too.
    pub leader_changes: u64,
    /// Connections of workers.
    pub connections: u64,
    /// The most connections of workers and masters that it takes.
    pub connections_max: u64,
    /// The disk that holds its data directory, if the system reports on it.
    pub disk: Option<DiskMetrics>,
    /// What its process uses and may use.
    pub process: ProcessMetrics,
    /// Only the leader reports these: on another master they would be stale or duplicated.
    pub leader: Option<LeaderMetrics>,
}

/// The disk under a data directory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskMetrics {
    /// What the data directory takes.
    pub data_bytes: u64,
    pub free_bytes: u64,
    /// What the disk holds.
    pub size_bytes: u64,
}

/// A process's usage and limits, beyond the standard process metrics from the system.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ProcessMetrics {
    /// The memory that it may use.
    pub memory_limit_bytes: Option<u64>,
    /// Limits that it is near, or beyond.
    pub limits_near: u64,
    /// Log lines of it that were written.
    pub log_lines: u64,
    /// Log lines of it that could not be written.
    pub log_lines_lost: u64,
    /// When its certificate for other masters and workers expires, in seconds since the Unix epoch.
    pub certificate_expires_unix_s: Option<i64>,
}

/// The metrics that only the leader reports.
#[derive(Clone, Debug, Default)]
pub struct LeaderMetrics {
    /// Workers that a run waits for when it starts by itself.
    pub workers_expected: u64,
    pub workers: Vec<WorkerObservation>,
    /// The other masters.
    pub peers: Vec<PeerObservation>,
    /// Whether the cluster would survive the loss of any one master, and a rolling restart.
    pub survives_failover: bool,
    /// How many runs wait in the queue.
    pub queued_runs: u64,
    /// Entries that it has proposed and that are not applied yet.
    pub proposals_pending: u64,
    /// How far the merged statistics are behind the run, in microseconds.
    pub merge_lag_us: u64,
    /// Deltas of workers that came once more and were not counted again.
    pub repeated_deltas: u64,
    /// How often users had to move from one worker to another.
    pub rebalances: u64,
    /// Actions and logins that the audit has noted, ever.
    pub audited: u64,
    /// The webhooks, by name.
    pub webhooks: BTreeMap<Arc<str>, WebhookStatus>,
    pub runs: Vec<ExportedRun>,
    /// The workers that runs want, by group.
    pub workers_wanted: BTreeMap<String, u64>,
    /// The missed occurrences of each schedule.
    pub missed_occurrences: BTreeMap<Arc<str>, u64>,
}

/// A worker as its leader sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorkerObservation {
    pub name: String,
    /// Where it stands, in Locust's words and some more.
    pub state: String,
    pub users: u64,
    /// Whether it can take part in a run.
    pub is_present: bool,
}

/// Another master as its leader sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerObservation {
    pub name: String,
    /// The last entry that it is known to have; `None` until it has answered this leader.
    pub match_index: Option<u64>,
    /// Entries that it lacks; known when `match_index` is.
    pub lag: Option<u64>,
    /// Whether a message from it arrived within the election timeout.
    pub is_healthy: bool,
    /// Time since its last message; `None` if there was none.
    pub time_since_contact: Option<Duration>,
}

#[derive(Clone, Debug)]
pub struct WorkerMetrics {
    /// Users that it runs.
    pub users: u64,
    /// The most that it runs; any number if `None`.
    pub users_max: Option<u64>,
    /// Whether a leader knows it and listens to it.
    pub is_connected: bool,
    pub masters_linked: u64,
    /// How often a link to a master came up again.
    pub reconnects: u64,
    /// Deltas of statistics that are not known to be safe.
    pub unsafe_deltas: u64,
    /// CPU that the busiest of its threads with users takes of its core, from 0 to 1.
    pub cpu_ratio: f64,
    /// Requests since it started, failed ones included.
    pub requests: u64,
    /// Failures among them.
    pub failures: u64,
    /// How long its requests took since it started, in microseconds.
    pub latency: Histogram,
    /// Its built-in metrics since it started.
    pub builtins: akrida_model::stats::metrics::Metrics,
    /// Names whose addresses were known when a user connected.
    pub names_known: u64,
    pub names_looked_up: u64,
    /// Idle connections that were closed because their user may keep no more.
    pub connections_displaced: u64,
    /// Connections of its users on which a request is under way.
    pub connections_busy: u64,
    /// Connections of its users that wait for the next request.
    pub connections_idle: u64,
    /// What its process uses and may use.
    pub process: ProcessMetrics,
}

impl LeaderMetrics {
    /// Those about the queue, schedules and webhooks.
    #[must_use]
    pub fn from_state(state: &ClusterState) -> Self {
        Self {
            queued_runs: state.queue().count() as u64,
            workers_wanted: state.workers_wanted(),
            webhooks: state.webhook_statuses(),
            missed_occurrences: state.schedules().iter().map(|(name, one)| (Arc::clone(name), one.missed)).collect(),
            ..Self::default()
        }
    }

    pub(super) fn active_runs(&self) -> impl Iterator<Item = &RunView> {
        self.runs.iter().map(|one| &*one.run).filter(|view| view.status != Status::Stopped)
    }
}
