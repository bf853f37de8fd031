//! The limits and timers of this crate.

use std::time::Duration;

/// The most master addresses that a client accepts.
pub const CLIENT_MASTERS_MAX: usize = 16;

/// How long a client waits for a connection to one master.
pub const CLIENT_CONNECT_WAIT: Duration = Duration::from_secs(2);

/// Size of an answer that a master passes on from the leader, or that a client reads. The view of a run takes up to 50 kB
/// for each of 5000 names.
pub const WEB_ANSWER_BYTES_MAX: usize = 320 * 1024 * 1024;

/// How long the leader may take to start a run: it reads a scenario and its data.
pub const WEB_START_WAIT: Duration = Duration::from_secs(30);

/// Characters of an idempotency key.
pub const IDEMPOTENCY_KEY_CHARS_MAX: usize = 128;

/// How long a start that needs the queue or concurrent runs waits for the version of a new cluster to rise.
pub const CLUSTER_VERSION_WAIT: Duration = Duration::from_secs(3);

/// How often it checks meanwhile.
pub const CLUSTER_VERSION_POLL: Duration = Duration::from_millis(100);

/// Length of the name of a named scenario.
pub const SCENARIO_NAME_CHARS_MAX: usize = 64;
