//! The limits and timers of this crate.

use std::time::Duration;

/// Time that requests in flight get to end once their user was told to stop without a stop timeout.
pub const STOP_GRACE: Duration = Duration::from_secs(1);

/// Mean pause of a user whose request this machine could not make (no file handles, no ports).
pub const GENERATOR_FAULT_PAUSE: Duration = Duration::from_millis(100);

/// Pause before a user starts again whose code has panicked.
pub const PANIC_PAUSE: Duration = Duration::from_secs(1);

/// How long the end of a body is awaited after the last event of a stream, to keep the connection.
pub const STREAM_END_WAIT: Duration = Duration::from_millis(50);
