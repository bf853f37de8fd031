//! Monitoring of masters and workers: `/metrics` for Prometheus on one port, `/health` and `/ready` for supervisors and
//! balancers on another.
//!
//! - [`Watched`]: what is asked of the process; `akrida-node` knows the answers
//! - [`metrics`]: the figures of a process, as plain data
//! - `exposition`: figures as Prometheus reads them
//! - `server`: the two ports
//! - [`resources`]: what a process uses, held against what it may use
//! - [`ServiceReports`]: what systemd hears

pub mod exported_runs;
mod exposition;
pub mod metrics;
pub mod resources;
mod server;
mod service_manager;

pub use exposition::set_commit;
pub use metrics::NodeMetrics;
pub use server::{Answering, Endpoint, MonitoringServer, Watched, metrics_text, start};
pub use service_manager::ServiceReports;
