//! The limits and timers of this crate.

use std::time::Duration;

/// Grace period for in-flight requests when their user is stopped without a stop timeout.
pub const STOP_GRACE: Duration = Duration::from_secs(1);

/// Mean pause of a user whose request this machine could not make (no file handles, no ports).
pub const GENERATOR_FAULT_PAUSE: Duration = Duration::from_millis(100);

/// Unsent requests and exceptions in a row, without any wait between them, after which a user is in a busy loop.
pub const BUSY_LOOP_FAILURES: u8 = 100;

/// Its pause after each further one.
pub const BUSY_LOOP_PAUSE: Duration = Duration::from_millis(100);

/// A shorter wait for a token is none: the token was there.
pub const TOKEN_WAIT_MIN: Duration = Duration::from_millis(1);

/// Pause before a user starts again whose code has panicked.
pub const PANIC_PAUSE: Duration = Duration::from_secs(1);

/// How long the end of a body is awaited after the last event of a stream, to keep the connection.
pub const STREAM_END_WAIT: Duration = Duration::from_millis(50);

/// In a closed model, each user of a paired run starts up to this much later. `pairing.py` has the same.
pub(crate) const STAGGER_MAX: Duration = Duration::from_millis(100);
