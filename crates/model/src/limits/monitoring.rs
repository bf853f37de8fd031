//! Bounds of kept log lines, of the ports for metrics and health checks, and of reports to a service manager.

use std::time::Duration;

/// Lines of its own log that a process keeps, to be shown elsewhere.
pub const LOG_LINES_KEPT_MAX: usize = 500;

/// How long whoever logs waits for the disk, or for whoever reads standard error; later lines wait by themselves.
pub const LOG_PATIENCE: Duration = Duration::from_secs(1);

/// Lines that wait to be written. What comes beyond them is lost, and counted.
pub const LOG_LINES_WAITING_MAX: usize = 1_000;

/// Bytes of such a line.
pub const LOG_LINE_KEPT_BYTES_MAX: usize = 2_048;

/// Lines of its log that a worker tells the leader.
pub const WORKER_LOG_LINES_MAX: usize = 100;

/// Bytes of such a line.
pub const WORKER_LOG_LINE_BYTES_MAX: usize = 512;

/// How often a worker looks whether its log says anything new.
pub const WORKER_LOG_EVERY: Duration = Duration::from_secs(5);

/// How often a worker looks whether it has memory for more users.
pub const WORKER_MEMORY_EVERY: Duration = Duration::from_secs(1);

/// Connections to a port for metrics or health checks.
pub const MONITORING_CONNECTIONS_MAX: usize = 64;

/// How long a process may take to say how it is before it counts as stuck.
pub const MONITORING_ANSWER_WAIT: Duration = Duration::from_secs(5);

/// How often a service manager hears of a process, at least.
pub const SERVICE_REPORT_EVERY: Duration = Duration::from_secs(1);

/// How long a process that cannot serve yet keeps a service manager waiting. Then it counts as started: what it lacks are
/// other processes, which may be next to be started.
pub const SERVICE_START_WAIT: Duration = Duration::from_secs(30);
