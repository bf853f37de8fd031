//! The messages between the host of a run's master-side code and the leader, and the segments that the leader relays
//! between that host and workers.
//!
//! Any of them may be lost or repeated. The leader stores nothing of a segment.

use std::sync::Arc;

use akrida_model::ids::{RunId, WorkerId};
use akrida_model::layout;
use akrida_model::plan::rate::SpawnRate;
pub use akrida_state::master_side::Finished;
use akrida_state::master_side::{HostAction, HostId};
use akrida_state::run::RunPhase;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// Consecutive messages of a stream, and an acknowledgement for the opposite direction.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Segment {
    /// The number of the first message, from 0.
    pub first: u64,
    pub messages: Vec<ByteBuf>,
    /// How many messages the sender has received.
    pub received: u64,
}

/// What a host sends to the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FromHost {
    pub run: RunId,
    /// The sender.
    pub host: HostId,
    pub request: HostRequest,
}

/// A request of a host. One of an epoch that the sender does not own is rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostRequest {
    /// Requests the status. From the owner it also signals liveness.
    Heartbeat,
    /// Asks to own the next epoch. Granted if the run has no host, and this is still the last epoch.
    Claim {
        /// The last epoch that the sender knows; 0 before the first claim.
        after_epoch: u64,
    },
    /// An action, applied once and in order.
    Act {
        /// The sender's epoch.
        epoch: u64,
        /// 1, 2, 3, … within the epoch.
        seq: u64,
        action: HostAction,
    },
    /// A segment for a worker.
    Relay {
        /// The sender's epoch.
        epoch: u64,
        /// The worker's position in the run.
        position: usize,
        segment: Segment,
    },
}

/// What the leader sends to a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToHost {
    /// The answer to a heartbeat. The owner also gets it unasked when the run's phase or its own actions advance.
    Status(Box<HostStatus>),
    /// A segment from a worker.
    Relay {
        run: RunId,
        /// The epoch that the worker addressed.
        epoch: u64,
        /// The worker's position in the run.
        position: usize,
        segment: Segment,
    },
    /// The leader does not have this run, or no longer as its current one.
    NoSuchRun(RunId),
}

/// A run, as far as its master side needs to know it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct HostStatus {
    pub run: RunId,
    /// The log index of the state that this shows: a status with a lower one is outdated.
    pub index: u64,
    /// The last epoch; 0 before the first claim.
    pub epoch: u64,
    /// Its owner; `None` before the first claim and after the owner's loss.
    pub owner: Option<HostId>,
    /// How many actions of this epoch are applied.
    pub applied: u64,
    /// Whether [`HostAction::BeginSetup`] is applied, in any epoch.
    pub has_begun_setup: bool,
    /// The exit code of [`HostAction::Finish`], once that is applied.
    pub finished: Option<Finished>,
    pub phase: RunPhase,
    /// Plan time; `None` before the launch, or while the leader does not know it.
    pub plan_us: Option<i64>,
    /// The target of the current stage, or of an edit that is about to take effect.
    pub users: u64,
    pub rate: SpawnRate,
    /// How many edits of the load came from others than a host.
    pub operator_edits: u64,
    /// The statistics segment.
    pub segment: u32,
    /// The participants that take part or get ready to.
    pub workers: Vec<HostedWorker>,
    /// Whether the run takes [`HostAction::Notice`].
    #[serde(default)]
    pub keeps_notices: bool,
}

layout!(HostStatus {
    run, index, epoch, owner, applied, has_begun_setup, finished, phase, plan_us, users, rate, operator_edits, segment,
    workers
} since 8 {
    keeps_notices
});

/// A participant of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostedWorker {
    /// Its position in the run.
    pub position: usize,
    pub name: WorkerId,
    /// Whether it has prepared the run.
    pub is_ready: bool,
    /// The version of its program.
    pub version: Arc<str>,
}

/// What masters forward to each other for a host that is attached to a follower.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Forwarded {
    /// From the follower.
    ToLeader(FromHost),
    /// From the leader.
    ToHost(HostId, ToHost),
}

impl Forwarded {
    /// Whether it carries a segment.
    #[must_use]
    pub fn is_segment(&self) -> bool {
        matches!(
            self,
            Self::ToLeader(FromHost { request: HostRequest::Relay { .. }, .. }) | Self::ToHost(_, ToHost::Relay { .. })
        )
    }
}
