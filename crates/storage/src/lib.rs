//! Internal to Akrida: its interface may change in any release.
//!
//! A master's part in the Raft group: the shell around `akrida_replica`.
//!
//! It runs two dedicated threads. `raft` takes ticks from a real clock, messages and proposals, and executes the
//! replica's outputs; `raft-log` writes to the [`store`](store::LogStore), so that no fsync delays a tick. A third
//! thread exists while a snapshot of the local state is being written, so that the snapshot delays no entry. If any of
//! them panics, or a write to the log fails, the process exits: memory may then be ahead of the disk, and a restart
//! from the disk is safe. Actors receive [`LogEvent`](akrida_coordinator::log::LogEvent)s and send through a
//! [`RaftHandle`].

mod counters;
mod driver;
mod forming;
mod handle;
mod inbox;
mod joiners;
pub mod limits;
mod local_snapshot;
pub mod peers;
mod process_end;
pub mod restore;
pub mod status;
pub mod store;
mod thread;
mod writer;

pub use handle::{RaftHandle, ReplaceRefused, Unanswered};
pub use process_end::or_end_process;
pub use thread::{FailBackAfter, RaftOptions, RaftThread, start};
