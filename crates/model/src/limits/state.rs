//! Bounds of what the replicated state remembers.

use std::time::Duration;

/// Requests with an idempotency key that are remembered at least so long.
pub const REQUESTS_KEPT: Duration = Duration::from_secs(120);

/// Requests with an idempotency key that are remembered however old they seem: the clocks of two leaders may differ by
/// hours, and then a request of a moment ago looks old.
pub const REQUESTS_KEPT_MIN: usize = 1_000;

/// Requests with an idempotency key that are remembered at most.
pub const REQUESTS_KEPT_MAX: usize = 10_000;

/// Runs of the past that are kept, if they are small: teams that share a cluster do dozens in a day.
pub const RUNS_KEPT_MAX: usize = 500;

/// Length of the notes that people write to a run, in characters.
pub const RUN_NOTES_CHARS_MAX: usize = 2_000;

/// Changes of the leader that are remembered.
pub const ELECTIONS_KEPT_MAX: usize = 100;

/// Size of the runs of the past that are kept, as they are written in a snapshot; the oldest go first, and the newest stays
/// even if it alone is larger. Every master has all of them in memory.
pub const HISTORY_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Workers that are known, present or not. When one more registers, one that is gone is forgotten.
pub const WORKERS_MAX: usize = 10_000;

/// Participants of one run, those counted again that came back.
pub const PARTICIPANTS_MAX: usize = 20_000;

/// Workers lost in one run that are kept by name, and changes of leader; further ones are not kept.
pub const INCIDENTS_KEPT_MAX: usize = 500;
