//! Internal to Akrida: its interface may change in any release.
//!
//! Akrida's bridge to Locust: unmodified Python locustfiles run as one worker of a cluster.
//!
//! To its masters the bridge is an ordinary worker, with the same shares, leases and numbered deltas. To Locust's
//! worker processes it is a Locust master: it assigns them a number of users per class and receives their reports.
//!
//! - [`external_runner`]: the users of a run, as the worker sees them; [`chosen_classes`]: those of a load shape
//! - [`bridge`]: the actor between the two
//! - [`session`]: the master half of Locust's protocol, without clock and socket
//! - [`report`]: Locust's statistics as ours; [`log_line`]: its log in ours
//! - [`message`]: the messages of both sides; [`zmtp`] carries it
//! - [`client`]: the connections of `self.client`
//! - `extensions`: the open model, and rows of data files
//! - [`host`]: connects the process that has a `LocalRunner` or a `MasterRunner` with runs
//! - [`python`]: finds Python, reads locustfiles, starts Locust's processes

pub mod bridge;
pub mod chosen_classes;
pub mod client;
mod client_report;
mod extensions;
pub mod external_runner;
pub mod host;
pub mod limits;
pub mod log_line;
pub mod message;
mod missing_load;
pub mod python;
mod python_time;
pub mod report;
pub mod samples;
pub mod session;
mod stall_detector;
pub mod zmtp;
