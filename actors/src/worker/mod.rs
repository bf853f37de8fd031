//! The worker: the shell around `akrida_cluster::worker`.
//!
//! - [`WorkerActor`]: gives the core its messages and its time, and carries its decisions to the engine and the leader
//! - `messages`: messages from other parts of the process
//! - `load`: the run that it has got ready, and its users
//! - `log_tail`: sends the last lines of its log to the leader
//! - `masters`: its links, and which master leads
//! - `measured`: summary statistics since the worker started
//! - `relay`: segments of the run's master side; `notices`: the run's notices
//! - `snapshot`: its status, for monitoring

mod actor;
mod chunked_values;
mod load;
mod log_tail;
mod masters;
mod measured;
mod messages;
mod notices;
mod relay;
mod snapshot;

pub use actor::WorkerActor;
pub use actor::debug_user::RunDebugUser;
pub use log_tail::ReadLog;
pub use measured::WorkerTotals;
pub use messages::{AwaitEnd, Connect, Drain, GiveUp, Retire, WorkerEnd};
pub use notices::{NoticeSender, RaiseNotice, log_notice};
pub use relay::{MasterSideLink, MasterSideSegment};
pub use snapshot::{Inspect, WorkerSnapshot};
