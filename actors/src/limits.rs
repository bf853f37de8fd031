//! The limits and timers of this crate.

use std::time::Duration;

/// Minimum interval between two checks for due arrivals on an arbiter.
pub const ARRIVAL_TURN: Duration = Duration::from_micros(250);

/// Arrivals that an arbiter hands out before it lets its users run.
pub const ARRIVALS_PER_TURN_MAX: usize = 1_000;

/// How often a worker checks its log for new lines.
pub const WORKER_LOG_EVERY: Duration = Duration::from_secs(5);

/// How often a worker checks whether it has memory for more users.
pub const WORKER_MEMORY_EVERY: Duration = Duration::from_millis(100);

/// The interval over which a worker measures its CPU use.
pub const WORKER_CPU_EVERY: Duration = Duration::from_secs(2);

/// Messages that wait for a worker.
pub const WORKER_MAILBOX: usize = 256;

/// Messages that wait for the host of an arbiter's users.
pub const HOST_MAILBOX: usize = 256;

/// Segments of a worker that wait for the link to the leader. Further ones are dropped.
pub const WORKER_SEGMENTS_MAX: usize = 64;

/// How often a worker repeats its notices to a leader.
pub const WORKER_NOTICES_EVERY: Duration = Duration::from_secs(5);
