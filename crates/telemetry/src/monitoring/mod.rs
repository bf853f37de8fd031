//! Monitoring of masters and workers: `/metrics` for Prometheus on one port, `/health` and `/ready` for supervisors and
//! balancers on another.
//!
//! - [`Watched`]: the queries that a process must answer; `akrida-node` implements them
//! - [`metrics`]: the metrics of a process, as plain data
//! - `exposition`: metrics in the Prometheus text format
//! - `server`: the two ports
//! - [`resources`]: a process's resource usage, compared with its limits
//! - [`ServiceReports`]: notifications to systemd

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
