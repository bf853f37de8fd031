//! A batch of workers' deltas, which one entry of the log merges.

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::stats::run::MergedIntervals;
use serde::{Deserialize, Serialize};

/// Deltas of one or more workers, merged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeltaBatch {
    /// The run they belong to.
    pub run: RunId,
    pub parts: Vec<DeltaPart>,
    /// What they hold, merged.
    pub intervals: MergedIntervals,
}

/// Consecutive deltas of one worker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeltaPart {
    pub worker: WorkerId,
    pub incarnation: Incarnation,
    pub first: Seq,
    pub last: Seq,
    /// Whether the last one is the worker's last of the run.
    pub finished: bool,
    /// What the worker itself had counted up to the end of the last one.
    #[serde(default)]
    pub exchanges_so_far: u64,
}
