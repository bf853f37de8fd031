//! The limits and timers of this crate.

use std::time::Duration;

/// Rows that a worker asks for at least, unless users draw only one.
pub(crate) const ROW_LEASE_MIN: u64 = 64;

/// How long the rows that a worker leases should last.
pub(crate) const ROW_LEASE_SPAN: Duration = Duration::from_secs(10);

/// How often a worker that recycles its own rows asks for more, such as those of a lost worker.
pub(crate) const RECYCLE_ASK_EVERY: Duration = Duration::from_secs(5);

/// How long a user waits for the leader if its rows may repeat.
pub(crate) const REPEAT_AFTER: Duration = Duration::from_secs(2);

/// The same in loads that count iterations, where a wait costs no load.
pub(crate) const COUNTED_REPEAT_AFTER: Duration = Duration::from_secs(10);
