//! The cluster over HTTP.

use akrida_state::ClusterState;
use akrida_state::cluster_version::RELEASE_0_2;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::readiness::Readiness;
use crate::{QueueEntry, RunListed};

/// The prefix of the warning from a master that has no contact with a leader, although one may exist. Released clients
/// match this text.
pub const HEARS_NO_LEADER: &str = "this master hears no leader";

/// The state of a cluster as one master knows it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClusterStatus {
    /// The id that the cluster got when it was bootstrapped or restored.
    pub cluster_id: String,
    /// The master that reports this status.
    pub name: String,
    /// The version of its program.
    #[serde(default)]
    pub version: String,
    /// Its clock, in milliseconds since the Unix epoch.
    #[serde(default)]
    pub clock_unix_ms: u64,
    /// The Raft role of the master that answers.
    pub role: MasterRole,
    /// The term that it knows.
    pub term: u64,
    /// Who leads, as far as it is known.
    #[serde(default)]
    pub leader: Option<LeaderAddress>,
    /// Whether there is a leader that can act.
    #[serde(default)]
    pub ready: bool,
    /// The masters, in the order of their names.
    #[serde(default)]
    pub members: Vec<MemberStatus>,
    /// The workers, in the order of their names.
    #[serde(default)]
    pub workers: Vec<WorkerStatus>,
    /// How many workers a run that starts by itself waits for.
    #[serde(default)]
    pub expected_workers: u64,
    /// The oldest active run, or else the one that ended last.
    #[serde(default)]
    pub run: Option<RunListed>,
    /// The last entry of the log that this master has applied.
    #[serde(default)]
    pub applied: u64,
    /// The last entry of the log that this master knows to be committed.
    #[serde(default)]
    pub committed: u64,
    /// The version of the replicated state that all masters know and that is used: it rises at the end of an upgrade.
    #[serde(default)]
    pub cluster_version: u32,
    /// Problems that need an operator's attention.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// Who became leader recently, oldest first.
    #[serde(default)]
    pub elections: Vec<ElectionStatus>,
    /// Whether the configuration of this master enables drills.
    #[serde(default)]
    pub drills_enabled: bool,
    /// The active runs, the newest first.
    #[serde(default)]
    pub active_runs: Vec<RunListed>,
    /// The runs that wait for workers, in their order.
    #[serde(default)]
    pub queue: Vec<QueueEntry>,
    /// Whether this process runs the users itself, and accepts no workers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_standalone: bool,
    /// How much of the past the cluster keeps. Absent before release 0.4.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention: Option<RetentionStatus>,
    /// The same on masters that admit the same callers in the same roles. Absent before release 0.4.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_digest: Option<String>,
    /// Whether the cluster would survive its next failover. Absent before release 0.5.0, and for a run on one machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readiness: Option<Readiness>,
}

/// The limits of a cluster's history, and their use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RetentionStatus {
    /// Runs that are kept with their statistics.
    pub runs: u64,
    pub runs_max: u64,
    /// The size of the past ones, without baselines and the latest.
    pub bytes: u64,
    pub bytes_max: u64,
    /// Runs in the longest trend of a named scenario.
    pub trend_runs: u64,
    pub trend_runs_max: u64,
}

impl RetentionStatus {
    #[must_use]
    pub fn from_state(state: &ClusterState) -> Self {
        let limits = state.retention();
        Self {
            runs: state.runs().count() as u64,
            runs_max: limits.runs.into(),
            bytes: state.history_bytes(),
            bytes_max: limits.bytes,
            trend_runs: state.trends().longest() as u64,
            trend_runs_max: limits.trend_runs.into(),
        }
    }
}

impl ClusterStatus {
    /// Whether all masters know the queue and concurrent runs. An older leader would ignore those keys of a start.
    #[must_use]
    pub fn can_be_shared(&self) -> bool {
        self.cluster_version >= RELEASE_0_2
    }

    /// How many masters have a vote, and how many of them are not known to be unreachable.
    #[must_use]
    pub fn quorum(&self) -> Quorum {
        let voters = self.members.iter().filter(|member| member.role != MasterRole::Waiting);
        let reachable = voters.clone().filter(|member| member.is_reachable != Some(false)).count();
        Quorum { voters: voters.count(), reachable }
    }
}

/// The masters that have a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quorum {
    /// All of them.
    pub voters: usize,
    /// Those that answer.
    pub reachable: usize,
}

impl Quorum {
    /// The majority.
    #[must_use]
    pub fn needed(self) -> usize {
        self.voters / 2 + 1
    }

    /// Whether so many are unreachable that the others are no majority.
    #[must_use]
    pub fn is_lost(self) -> bool {
        self.voters > 0 && self.reachable < self.needed()
    }
}

/// A master that became leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ElectionStatus {
    /// The term that it won.
    pub term: u64,
    /// The master's name in `master_cluster.nodes`.
    pub leader: String,
    /// When, milliseconds since the Unix epoch.
    pub at_unix_ms: u64,
    /// When the answering master last saw it lead; null if that master has restarted since.
    #[serde(default)]
    pub last_seen_unix_ms: Option<u64>,
}

/// What a master is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum MasterRole {
    /// It is the leader.
    Leader,
    /// It follows a leader, or waits for one.
    #[default]
    Follower,
    /// It has started an election.
    Candidate,
    /// Its data directory is empty, and it waits to be admitted.
    Waiting,
}

impl MasterRole {
    /// In a word.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Waiting => "waiting",
        }
    }
}

/// Where the leader is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaderAddress {
    /// The master's name in `master_cluster.nodes`.
    pub name: String,
    /// The host name or address of the leader.
    pub host: String,
    /// The port of its web UI and HTTP API.
    pub web_port: u16,
}

/// A master.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MemberStatus {
    /// The master's name in `master_cluster.nodes`.
    pub name: String,
    /// Its id in the group: 16 hexadecimal digits.
    pub raft_id: String,
    /// The host name or address at which other masters and workers reach it.
    pub host: String,
    /// Its port for masters and workers.
    pub port: u16,
    /// The port of its web UI and HTTP API.
    pub web_port: u16,
    /// Of two masters that could lead, the one with the higher priority does.
    pub priority: i64,
    /// Its last known role; `is_reachable` shows whether it still responds.
    pub role: MasterRole,
    /// The last entry of the log that it is known to have; only a leader knows.
    #[serde(default)]
    pub match_index: Option<u64>,
    /// Entries that it lacks; only a leader knows.
    #[serde(default)]
    pub lag: Option<u64>,
    /// Whether it answers. A master that follows a leader only knows who has no connection to it.
    #[serde(default)]
    pub is_reachable: Option<bool>,
}

/// A worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct WorkerStatus {
    /// The worker's id, as given with `--node-id` or generated.
    pub name: String,
    /// Where it stands: `ready`, `running`, `missing`, …
    pub state: String,
    /// Users that it runs.
    #[serde(default)]
    pub users: u64,
    /// The most users that it runs; any number without.
    #[serde(default)]
    pub users_max: Option<u64>,
    /// CPU use in percent of what it may use; not known to followers.
    #[serde(default)]
    pub cpu_percent: Option<f64>,
    /// Resident memory in bytes; not known to followers.
    #[serde(default)]
    pub memory_bytes: Option<u64>,
    /// The memory that it may use, in bytes, if that is limited; not known to followers.
    #[serde(default)]
    pub memory_limit_bytes: Option<u64>,
    /// The tags by which runs select the worker.
    #[serde(default)]
    pub tags: Vec<String>,
    /// The version of its program.
    #[serde(default)]
    pub version: String,
    /// How often it was lost.
    #[serde(default)]
    pub losses: u32,
    /// Time since the leader's last contact with it; unknown to followers, and to a leader that has had no contact yet.
    #[serde(default)]
    pub heard_ms_ago: Option<u64>,
    /// The id of the run that it belongs to; not known to followers.
    #[serde(default)]
    pub run: Option<String>,
}

impl WorkerStatus {
    /// Its state in Locust's words, which are fewer.
    #[must_use]
    pub fn locust_state(&self) -> &str {
        match &*self.state {
            "preparing" | "stopped" => "ready",
            "quarantined" => "missing",
            state => state,
        }
    }

    /// Whether it can take part in a run.
    #[must_use]
    pub fn is_present(&self) -> bool {
        self.locust_state() != "missing"
    }

    /// Whether the worker is present and has been in contact with the leader.
    #[must_use]
    pub fn is_attached(&self) -> bool {
        self.is_present() && self.heard_ms_ago.is_some()
    }
}

/// What a master has applied, in short: masters that have applied the same have the same digest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StateDigest {
    /// The last entry of the log that is applied.
    pub applied: u64,
    /// The SHA-256 of the whole replicated state, in hexadecimal.
    pub digest: String,
}

/// Hands leadership to this master.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Transfer {
    /// The name of the master that is to become leader.
    pub to: String,
}

/// A master to add. It waits with an empty data directory, and knows the others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddMember {
    /// The master's name in `master_cluster.nodes`.
    pub name: String,
    /// The host name or address at which other masters and workers reach it.
    pub host: String,
    /// Its port for masters and workers.
    pub port: u16,
    /// The port of its web UI and HTTP API.
    pub web_port: u16,
    /// Of two masters that could lead, the one with the higher priority does.
    #[serde(default)]
    pub priority: i64,
}

/// A worker to readmit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NamedWorker {
    /// The worker's id, as given with `--node-id` or generated.
    pub name: String,
}

/// A master to remove or to replace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NamedMember {
    /// The master's name in `master_cluster.nodes`.
    pub name: String,
}
