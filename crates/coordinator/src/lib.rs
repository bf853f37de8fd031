//! Internal to Akrida: its interface may change in any release.
//!
//! The coordinator: the shell around a master's part (`akrida_cluster::master`).
//!
//! - [`log`]: the interface of a replicated log; [`LocalLog`] is that of a group of one
//! - [`messages`]: messages from other parts of the process
//! - [`master_side`]: the link of a host of master-side code
//! - [`debug_users`]: single users that workers run outside any run
//! - `actor`: runs the wiring (`akrida_cluster::wiring`); `host`: performs its I/O
//! - `changes`: logs which workers are left out or lost
//! - `published`: views and other data for the rest of the process; `view_maker`: makes
//!   the views; `worker_logs`: the last log lines of workers; `counters`: metrics

mod actor;
mod changes;
mod counters;
pub mod debug_users;
mod host;
pub mod limits;
mod local_log;
pub mod log;
pub mod master_side;
pub mod messages;
mod no_log;
mod parallel_sum;
mod published;
mod secrets;
mod view_maker;
mod worker_logs;

pub use akrida_cluster::master::{CommandError, CommandResult};

pub use actor::CoordinatorActor;
pub use host::OpenLog;
pub use local_log::LocalLog;
pub use no_log::NoLog;
pub use published::{CurrentRuns, PlacedView, PlacedViewReceiver, Published, ViewReceiver};
pub use worker_logs::WorkerLogs;
