//! The interface between a coordinator and its replicated log.

use actix::Message;
use akrida_model::ids::{LogIndex, ProposalId};
pub use akrida_replica::event::{Committed, LogEvent};
use akrida_replica::reach::Reach;
use bytes::Bytes;

/// A log that masters agree on. Nothing here waits; what comes of it arrives as [`LogEvent`]s.
pub trait ReplicatedLog: Send {
    /// Proposes a record. It is committed at most once, and then delivered in [`LogEvent::Committed`]. Otherwise
    /// [`LogEvent::Dropped`] follows, or no event at all if the leader changes before the outcome is known.
    fn propose(&mut self, proposal: ProposalId, record: Bytes);

    /// Asks for [`LogEvent::Readable`]: proof that this master led at a time after the call.
    fn read(&mut self, read: u64);

    /// Whether a run is active in the state that [`applied`](Self::applied) reports next. A log that can move the
    /// leadership to a better master waits with that.
    fn set_run_active(&mut self, _is_active: bool) {}

    /// How many workers this master serves, or would serve as the leader.
    fn set_reach(&mut self, _: Reach) {}

    /// Everything up to here is applied.
    fn applied(&mut self, index: LogIndex);

    /// The state as of `index`, after [`LogEvent::SnapshotWanted`].
    fn snapshot(&mut self, index: LogIndex, state: Bytes);
}

/// An event of the log, for its coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub struct LogMessage(pub LogEvent);
