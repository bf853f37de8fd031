//! The limits and timers of this crate.

use std::time::Duration;

/// The interval of the coordinator's timer.
pub const COORDINATOR_TICK: Duration = Duration::from_millis(50);

/// Messages that wait for the coordinator.
pub const COORDINATOR_MAILBOX: usize = 1_024;

/// How often the view of an active run is rebuilt.
pub const VIEW_EVERY: Duration = Duration::from_millis(250);

/// How long a view waits for more statistics when some have come: all workers report at about the same time.
pub const VIEW_GATHERS: Duration = Duration::from_millis(100);
