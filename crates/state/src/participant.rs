//! A participant: a worker's part in one run.

use std::sync::Arc;

use akrida_model::ids::{Incarnation, WorkerId};
use akrida_model::layout;
use serde::{Deserialize, Serialize};

use crate::worker::{LossReason, Worker};

/// An incarnation of a worker in a run. It keeps its place in the list for the whole run; a worker that comes back gets
/// a new one.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Participant {
    pub worker: WorkerId,
    pub incarnation: Incarnation,
    /// Where it stands.
    pub state: ParticipantState,
    /// Thousandths of a core that it may use.
    pub cpu_millis: u32,
    /// The most users that it may run.
    pub users_max: Option<u64>,
    /// Requests that it has counted itself up to its last delta that is merged.
    #[serde(default)]
    pub exchanges: u64,
    /// The number of processes in which it runs users, if it has reported that.
    #[serde(default)]
    pub processes: Option<u32>,
    /// The position of the participant whose place it has taken.
    #[serde(default)]
    pub replaces: Option<usize>,
}

layout!(Participant { worker, incarnation, state, cpu_millis, users_max, exchanges } since 6 { processes, replaces });

/// Where a participant stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ParticipantState {
    /// It came after the start and gets ready; it has no slots.
    Joining,
    /// It takes part: its slots are its own, its deltas are merged.
    Live,
    /// Its last delta is merged.
    Finished,
    /// It was lost. Its deltas are taken only if it has timed out, and returns.
    Lost(LossReason),
    /// It was left out, and why.
    Excluded(Arc<str>),
    /// The run stopped before it was ready.
    Dismissed,
}

impl Participant {
    pub(super) fn new(id: &WorkerId, worker: &Worker, state: ParticipantState) -> Self {
        Self {
            worker: id.clone(),
            incarnation: worker.incarnation,
            state,
            cpu_millis: worker.profile.cpu_millis,
            users_max: worker.profile.users_max,
            exchanges: 0,
            replaces: None,
            processes: worker.profile.processes,
        }
    }

    /// Whether it takes part: not getting ready, not done, not gone.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.state == ParticipantState::Live
    }

    /// Whether it takes part or gets ready to.
    #[must_use]
    pub fn is_in(&self) -> bool {
        matches!(self.state, ParticipantState::Joining | ParticipantState::Live)
    }

    /// Whether its worker belongs to the run: it is in it, or has finished its part.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.is_in() || self.state == ParticipantState::Finished
    }
}

/// A worker that was lost in mid-run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WorkerLoss {
    pub worker: WorkerId,
    /// Up to where the statistics of the run were when it was given up, in plan time.
    pub at_us: u64,
    /// The plan time up to which the statistics included its measurements then.
    pub reported_until_us: u64,
    /// Why it was given up.
    pub reason: LossReason,
    /// What it has reported since then.
    #[serde(default)]
    pub late: Option<LateReport>,
}

layout!(WorkerLoss { worker, at_us, reported_until_us, reason } since 7 { late });

/// The deltas that a worker has sent after it timed out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LateReport {
    /// Where they end, in plan time.
    pub until_us: u64,
    /// Whether its last one is among them.
    pub is_complete: bool,
}
