//! Drills over HTTP: faults that operators inflict on their own cluster.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What can be drilled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Drill {
    /// The leader hands leadership to another master.
    Transfer,
    /// The leader's process dies without a word.
    KillLeader,
    /// The leader's process is stalled for a while.
    PauseLeader,
    /// Nothing reaches or leaves the leader for a while.
    PartitionLeader,
    /// The process of another master dies.
    KillFollower,
    /// The process of a worker dies.
    KillWorker,
    /// All masters are restarted, one after the other, the leader last.
    RollingRestart,
    /// Nothing reaches or leaves a majority of the masters for a while.
    QuorumLoss,
    /// A backup is restored into a scratch cluster.
    Restore,
}

impl Drill {
    /// Those that run only if they are named.
    pub const OPTIONAL: [Self; 2] = [Self::QuorumLoss, Self::Restore];

    /// All of them.
    pub const ALL: [Self; 9] = [
        Self::Transfer,
        Self::KillLeader,
        Self::PauseLeader,
        Self::PartitionLeader,
        Self::KillFollower,
        Self::KillWorker,
        Self::RollingRestart,
        Self::QuorumLoss,
        Self::Restore,
    ];

    /// Its name on the command line and in results.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Transfer => "transfer",
            Self::KillLeader => "kill-leader",
            Self::PauseLeader => "pause-leader",
            Self::PartitionLeader => "partition-leader",
            Self::KillFollower => "kill-follower",
            Self::KillWorker => "kill-worker",
            Self::RollingRestart => "rolling-restart",
            Self::QuorumLoss => "quorum-loss",
            Self::Restore => "restore",
        }
    }
}

impl fmt::Display for Drill {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl FromStr for Drill {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|drill| drill.as_str() == text).ok_or_else(|| {
            let names: Vec<_> = Self::ALL.iter().map(|drill| drill.as_str()).collect();
            format!("unknown drill; allowed: {}", names.join(", "))
        })
    }
}

/// What one master or worker is to do to itself. The leader passes it on to the one that it concerns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Fault {
    /// The name of the master or worker that is to fail.
    pub node: String,
    /// The fault to inject.
    pub kind: FaultKind,
    /// How long it lasts, of those that end by themselves.
    #[serde(default)]
    pub lasts_ms: u64,
    /// Whether it is only asked if it would be done.
    #[serde(default)]
    pub is_question: bool,
}

/// Faults of a single process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FaultKind {
    /// The process exits at once, as if killed.
    Die,
    /// The process stalls.
    Freeze,
    /// Nothing reaches or leaves it.
    CutOff,
    /// The process shuts down gracefully, to be restarted by its supervisor.
    Restart,
}

/// The answer: the fault is about to begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FaultBegins {
    /// How long after this answer was written.
    pub in_ms: u64,
    /// When that is, milliseconds since the Unix epoch, by the clock of the master that answers.
    pub at_unix_ms: u64,
}

/// The statistics of a run at one moment of a drill.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DrillCheckpoint {
    /// Opaque, and valid only in the release that has made it.
    pub checkpoint: String,
}

/// What a client has measured of a drill. The leader adds the load and the samples of the run, and judges it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JudgeDrill {
    /// Such as `kill-leader`.
    pub name: String,
    /// The master that it was done to.
    pub node: String,
    pub began_unix_ms: u64,
    /// The time from the fault to this request.
    pub observed_ms: u64,
    pub leaderless_ms: u64,
    /// When all workers were attached again; null if they never were.
    pub attached_ms: Option<u64>,
    pub feed_gap_ms: u64,
    /// The checkpoint from 5 s before the fault.
    pub control: String,
    /// The checkpoint from right before the fault.
    pub before_fault: String,
}

/// The verdict of a drill.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DrillVerdict {
    /// Why it has failed; empty if it has passed.
    pub reasons: Vec<String>,
}
