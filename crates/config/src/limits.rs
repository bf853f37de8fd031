//! The limits and timers of this crate.

use std::time::Duration;

/// Length of the name of a person or API token.
pub const USER_NAME_CHARS_MAX: usize = 100;

/// People that a configuration lets in.
pub const WEB_USERS_MAX: usize = 1_000;

/// Size of a configuration file of a master or worker, and of a file with a secret.
pub const CONFIG_BYTES_MAX: usize = 1024 * 1024;

/// Length of a host name.
pub const HOST_NAME_CHARS_MAX: usize = 253;

/// The most trusted proxies that can be configured.
pub const TRUSTED_PROXIES_MAX: usize = 256;

/// The most workers that a run can be configured to wait for.
pub const EXPECTED_WORKERS_MAX: u64 = 100_000;

/// The highest connection limit that can be configured for a master.
pub const CONFIGURED_CONNECTIONS_MAX: u64 = 1_000_000;

/// Shortest interval and timeout between masters and workers that can be configured.
pub const TIMER_MIN: Duration = Duration::from_millis(20);

/// Longest interval and timeout between masters and workers that can be configured.
pub const TIMER_MAX: Duration = Duration::from_secs(24 * 3_600);

/// How long a request waits for a leader before the client is asked to retry. Load balancers wait longer than this.
pub const WEB_HOLD: Duration = Duration::from_secs(5);

/// How long the head of a request to the web port may take to come.
pub const WEB_HEAD_WAIT: Duration = Duration::from_secs(5);

/// Runs that a cluster may be set to keep, and that a trend may be set to have.
pub(crate) const RETAINED_RUNS_MAX: u32 = 10_000;

/// Sizes that the history may be given. It is part of every snapshot, and those are limited to 2 GiB.
pub(crate) const HISTORY_BYTES: std::ops::RangeInclusive<u64> = 1024 * 1024..=512 * 1024 * 1024;
