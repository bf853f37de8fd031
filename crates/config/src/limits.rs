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

/// Proxies that a master may be told to trust.
pub const TRUSTED_PROXIES_MAX: usize = 256;

/// Workers that a run may be told to wait for.
pub const EXPECTED_WORKERS_MAX: u64 = 100_000;

/// Connections that a master may be told to accept.
pub const CONFIGURED_CONNECTIONS_MAX: u64 = 1_000_000;

/// Shortest interval and timeout between masters and workers that can be configured.
pub const TIMER_MIN: Duration = Duration::from_millis(20);

/// Longest interval and timeout between masters and workers that can be configured.
pub const TIMER_MAX: Duration = Duration::from_secs(24 * 3_600);

/// How long a request waits for a leader before it is told to come again. Balancers wait longer than this.
pub const WEB_HOLD: Duration = Duration::from_secs(5);

/// How long the head of a request to the web port may take to come.
pub const WEB_HEAD_WAIT: Duration = Duration::from_secs(5);
