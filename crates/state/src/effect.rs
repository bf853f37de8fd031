//! What the leader does because a command was applied.

use akrida_model::ids::{RunId, Seq, WorkerId};
use akrida_model::rows::exchange::RowReply;
use akrida_model::rows::ranges::RowRange;

/// What the leader does because a command was applied. Participants of the run are named by their position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a worker which of its deltas are safe.
    Welcome {
        worker: WorkerId,
        /// What it may drop.
        last_seq: Seq,
    },
    /// Have these participants get ready.
    BeginRun(RunId, Vec<usize>),
    /// Have these participants generate load.
    LaunchRun(RunId, Vec<usize>),
    /// Give the changed plan or statistics segment to the workers.
    UpdateRun(RunId),
    /// Send these participants their slots.
    Slots(RunId, Vec<usize>),
    /// Acknowledge to workers that deltas up to these are safe.
    Acknowledge { run: RunId, safe: Vec<(WorkerId, Seq)> },
    /// Give leased rows to a worker.
    Rows {
        run: RunId,
        /// To whom.
        worker: WorkerId,
        feeder: u32,
        /// The request that they answer.
        request: u64,
        rows: Vec<RowRange>,
    },
    /// Answer a [`crate::command::Command::ExchangeRows`].
    RowReply(RunId, RowReply),
    /// Have a worker forget a run.
    Leave { run: RunId, worker: WorkerId },
    /// The run is over and its result is final.
    RunEnded(RunId),
}
