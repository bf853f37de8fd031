//! What travels between the simulated processes, and who asked for it.

use akrida_model::ids::{LogIndex, ProposalId, RaftId, RunId};
use akrida_wire::{FromWorker, Leadership, ToWorker};
use bytes::Bytes;

/// One connection; never the same again.
pub(crate) type ConnectionId = u64;

/// What travels to a master.
#[derive(Debug)]
pub(crate) enum Up {
    Attach,
    Message(FromWorker),
    Closed,
}

/// What travels to a worker.
#[derive(Debug)]
pub(crate) enum Down {
    Attached,
    Leadership(Leadership),
    Message(ToWorker),
    Closed,
}

/// A message from the coordinator to the raft thread.
#[derive(Debug)]
pub(crate) enum Inbox {
    /// The process of another master has ended.
    Ended(RaftId),
    Propose(ProposalId, Bytes),
    /// Whether this master still leads.
    Read(u64),
    Applied {
        index: LogIndex,
        is_run_active: bool,
    },
    Snapshot(LogIndex, Bytes),
}

/// What a client wants, once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ActionId(pub(crate) usize);

/// Who waits for an answer of a master.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Asker {
    Client(ActionId),
    /// The membership change with this number.
    Change(u64),
    /// Autostart, which records its intent, starts the run, or cancels it.
    Intent,
    Start(RunId),
    Cancel,
    Nobody,
}
