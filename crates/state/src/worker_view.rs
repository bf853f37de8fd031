//! The workers as `cluster status` shows them.

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use serde::{Deserialize, Serialize};

use crate::worker::{WorkerHealth, WorkerProfile};

/// A worker as its leader sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerView {
    /// Its name.
    pub worker: WorkerId,
    pub incarnation: Incarnation,
    /// The worker's self-description.
    pub profile: WorkerProfile,
    /// Where it stands.
    pub state: WorkerState,
    /// Milliseconds since this leader last received a message from it; `None` if it never has.
    pub heard_ms_ago: Option<u64>,
    /// Its last reported health.
    pub vitals: Option<WorkerHealth>,
    /// How often it was lost in mid-run.
    pub losses: u32,
    /// The run that holds it.
    #[serde(default)]
    pub run: Option<RunId>,
}

/// Where a worker stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WorkerState {
    /// It was there and is not.
    Gone,
    /// It was lost too often and is no longer taken.
    Quarantined,
    /// It is there and in no run.
    Idle,
    /// It gets ready for a run.
    Preparing,
    /// It generates load.
    Running,
    /// It is there, its part of the run is over.
    Finished,
}

impl WorkerView {
    #[must_use]
    pub fn is_present(&self) -> bool {
        !matches!(self.state, WorkerState::Gone | WorkerState::Quarantined)
    }
}
