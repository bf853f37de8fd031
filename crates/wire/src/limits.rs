//! The limits and timers of this crate.

use std::time::Duration;

use akrida_document::limits::SCENARIO_BYTES_MAX;

/// Distinct pairs of address and reason tracked for rejected callers; further ones are counted together.
pub const REFUSED_KINDS_MAX: usize = 256;

/// Characters kept of the name that a rejected caller claims.
pub const REFUSED_NAME_CHARS_MAX: usize = 64;

/// How often repeated rejections of one address for one reason are reported.
pub const REFUSED_SAID_EVERY: Duration = Duration::from_secs(10);

/// How long an operator is shown that callers were refused.
pub const REFUSED_SHOWN: Duration = Duration::from_secs(60);

/// The widest interval that a leader orders.
pub const INTERVAL_WIDTH_MAX_S: u32 = 10;

/// User classes for which a worker may report user counts. No scenario has more: a class takes over 4 bytes of it.
pub const USER_CLASSES_TOLD_MAX: usize = SCENARIO_BYTES_MAX / 4;

/// Maximum size of a worker's profile: its tags, version and capacity.
pub const WORKER_PROFILE_BYTES_MAX: u64 = 16 * 1024;
