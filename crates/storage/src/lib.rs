//! Internal to Akrida: its interface may change in any release.
//!
//! A master's part in the Raft group: the shell around `akrida_replica`.
//!
//! Two threads of their own. `raft` takes ticks from a real clock, messages, and proposals, and executes what the
//! replica answers; `raft-log` writes to the [`store`](store::LogStore), so that no fsync delays a tick. While a
//! snapshot of the own state is being written, there is a third one, so that it delays no entry. If any of them panics,
//! or a write to the log fails, the process ends: what is in memory may then be ahead of the disk, and a restart from the
//! disk is safe. Actors hear [`LogEvent`](akrida_coordinator::log::LogEvent)s and speak through a [`RaftHandle`].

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
