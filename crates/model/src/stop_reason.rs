//! Why a run was stopped.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StopReason {
    /// Its run time is over.
    RunTime,
    /// An operator asked for it.
    Requested,
    /// A threshold that stops the run was violated.
    Threshold,
    /// Every row of a data feeder that stops the run was drawn.
    DataExhausted,
    /// A worker was lost, and the run was to fail then; or none was left.
    WorkerLost,
    /// No participant could prepare it, or its master side had no host.
    NoWorkerReady,
    /// The code of its locustfile has ended the users of all workers.
    Quit,
    /// Its iterations are over: none is left, or no user that would run one.
    Iterations,
    /// Its capacity search has ended.
    SearchEnded,
    /// The client that started it asked for it. A run records that in its gate, and has [`Self::Requested`] as its reason.
    Interrupted,
}
