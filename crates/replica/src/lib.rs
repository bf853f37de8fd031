//! Internal to Akrida: its interface may change in any release.
//!
//! A master's part in the Raft group, as a function of its inputs.
//!
//! A [`Replica`] owns raft-rs' node over an in-memory log. It receives ticks, messages, proposals and completed writes,
//! and returns [`Output`]s: what to write, what to send, what is committed. It has no clock, no disk and no randomness
//! but its seed, so that a simulated cluster replays exactly.
//!
//! - [`config`]: the settings of a replica
//! - [`stored`]: what a master keeps on its disk of the group
//! - [`output`]: its outputs, which the shell must execute
//! - [`replica`](self): `inputs` and `ready` go around raft-rs; `screen` refuses messages that it would panic on
//! - [`change`]: members are added and removed in steps
//! - [`fail_back`]: when a better master gets leadership
//! - `fast_election`: a group without a leader elects one at once
//! - [`bootstrap`]: how a group comes to be, and how a lost disk joins it again
//! - [`status`]: what a master shows of the group
//! - [`ticks`]: how many ticks are due

pub mod bootstrap;
pub mod change;
pub mod config;
pub mod event;
pub mod fail_back;
mod fast_election;
mod inputs;
mod leadership;
pub mod limits;
mod log_growth;
mod members;
mod memory_log;
pub mod output;
pub mod reach;
mod ready;
mod removal_notice;
pub mod screen;
mod snapshots;
pub mod status;
pub mod stored;
pub mod ticks;
mod timeouts;
mod window;

pub use config::{ReplicaConfig, ReplicaError};
pub use inputs::Replica;
pub use leadership::TransferReason;
pub use output::Output;
