//! The outputs of a replica, which the shell must execute in order.

use akrida_model::ids::RaftId;
use bytes::Bytes;

use crate::event::LogEvent;
use crate::leadership::TransferReason;
use crate::stored::{Entry, HardState, StoredSnapshot};

/// One thing to execute.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// To be sent as soon as possible. It may be lost, doubled or overtaken.
    Send(Send),
    /// To be written durably, in the order in which these come.
    Write(Write),
    /// For the code that applies committed entries. It must call `applied` after [`LogEvent::Committed`] and
    /// [`LogEvent::Restored`], and `snapshot` after [`LogEvent::SnapshotWanted`].
    Tell(LogEvent),
    /// This master has begun to transfer its leadership.
    Transferring { to: RaftId, reason: TransferReason },
    /// This master was removed from the group. The replica does nothing any more.
    Removed,
}

/// A message to another master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Send {
    /// To whom.
    pub to: RaftId,
    /// What, for its `receive`.
    pub message: Bytes,
    /// Whether it carries a snapshot: if it cannot be sent, the replica wants to know.
    pub is_snapshot: bool,
}

/// One thing to write.
#[derive(Clone, Debug, PartialEq)]
pub enum Write {
    /// A write to the log; the shell then calls `persisted`.
    Log(Persist),
    /// A snapshot of this replica's own state. Nothing waits for it, but [`Self::Compact`] must not overtake it.
    Snapshot(StoredSnapshot),
    /// Entries up to this one may go from the disk, once the snapshots before this are written.
    Compact(u64),
}

impl Write {
    /// The number to pass to `persisted` once the write is durable, if the replica waits for it.
    #[must_use]
    pub fn number(&self) -> Option<u64> {
        match self {
            Self::Log(persist) => Some(persist.number),
            Self::Snapshot(_) | Self::Compact(_) => None,
        }
    }
}

/// What must be written before the replica may go on.
#[derive(Clone, Debug, PartialEq)]
pub struct Persist {
    /// For `persisted`. They grow; the last of several that were written together stands for all of them.
    pub number: u64,
    /// To be written first, if there is one: it replaces the log.
    pub snapshot: Option<StoredSnapshot>,
    /// New entries; stored ones of the same or a higher index are dropped.
    pub entries: Vec<Entry>,
    /// Term, vote and commit index, if they changed.
    pub hard_state: Option<HardState>,
}
