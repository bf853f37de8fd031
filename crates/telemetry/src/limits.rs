//! The limits and timers of this crate.

use std::time::Duration;

/// Lines of its own log that a process keeps, to be shown elsewhere.
pub const LOG_LINES_KEPT_MAX: usize = 500;

/// Lines that wait to be written. What comes beyond them is lost, and counted.
pub const LOG_LINES_WAITING_MAX: usize = 1_000;

/// Bytes of such a line.
pub const LOG_LINE_KEPT_BYTES_MAX: usize = 2_048;

/// Connections to a port for metrics or health checks.
pub const MONITORING_CONNECTIONS_MAX: usize = 64;

/// How long a process may take to report its state before it counts as hung.
pub const MONITORING_ANSWER_WAIT: Duration = Duration::from_secs(5);

/// The longest interval between two reports to the service manager.
pub const SERVICE_REPORT_EVERY: Duration = Duration::from_secs(1);

/// How long a process that cannot serve yet keeps a service manager waiting. Then it counts as started: what it lacks are
/// other processes, which may be next to be started.
pub const SERVICE_START_WAIT: Duration = Duration::from_secs(30);
