//! Internal to Akrida: its interface may change in any release.
//!
//! Access logs, from their lines to the requests of a replay.
//!
//! An [`Intake`] reads logs in one pass, and keeps the selected requests in a spool. It then writes them in the order of
//! their starts, as blocks that a [`PreparedLog`] reads one at a time. Memory does not grow with the number of lines.

mod blocks;
mod durations;
mod format_options;
mod formats;
mod intake;
pub mod limits;
mod names;
mod prepared;
mod preview;
mod request_target;
mod schedule;
mod selection;
mod sizes;
pub mod spec;
mod spool;
pub mod status;
mod successes;
mod tally;
#[cfg(test)]
mod tests;
mod time;

pub use blocks::{Request, Storage};
pub use formats::is_log;
pub use intake::Intake;
pub use prepared::{Index, Name, PreparedLog, Reader};
pub use preview::PreviewLine;
pub use spool::SpoolFile;
