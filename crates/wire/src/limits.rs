//! The limits and timers of this crate.

use std::time::Duration;

use akrida_model::limits::SCENARIO_BYTES_MAX;

/// Addresses and reasons of refused callers that are told apart; further ones are counted together.
pub const REFUSED_KINDS_MAX: usize = 256;

/// Characters kept of what a caller that is refused says that its name is.
pub const REFUSED_NAME_CHARS_MAX: usize = 64;

/// How often it is said again that callers of one address are refused for one reason.
pub const REFUSED_SAID_EVERY: Duration = Duration::from_secs(10);

/// How long an operator is shown that callers were refused.
pub const REFUSED_SHOWN: Duration = Duration::from_secs(60);

/// The widest interval that a leader orders.
pub const INTERVAL_WIDTH_MAX_S: u32 = 10;

/// User classes of which a worker may tell how many users it has: a class takes more bytes of its scenario than that.
pub const USER_CLASSES_TOLD_MAX: usize = SCENARIO_BYTES_MAX / 4;

/// Size of what a worker says of itself: its tags, its version and how much it can do.
pub const WORKER_PROFILE_BYTES_MAX: u64 = 16 * 1024;
