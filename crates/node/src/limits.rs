//! The limits and timers of this crate.

use std::time::Duration;

/// Questions of other masters about chunks that one master answers at the same time; further ones get no answer.
pub const CHUNK_QUESTIONS_MAX: usize = 64;

/// How often a master checks that it has all chunks that the state references.
pub const CHUNKS_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Refused callers that an operator is shown, each with its reason.
pub const REFUSED_SHOWN_MAX: usize = 10;

/// How long after the answer to its order a fault of a drill begins.
pub const FAULT_AHEAD: Duration = Duration::from_millis(200);

/// Longest fault of a drill that ends by itself.
pub const FAULT_MAX: Duration = Duration::from_secs(60);

/// How long `/stop` waits for the end of the run. Balancers wait as long as this and `WEB_HOLD` together.
pub const WEB_END_WAIT: Duration = Duration::from_secs(3);

/// How long a draining worker without a run waits for the leader to retire it.
pub const DRAIN_IDLE_MAX: Duration = Duration::from_secs(15);

/// How often a node looks for changed certificate files, and whether its certificate is due for renewal.
pub const CERTIFICATES_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The longest pause between two attempts of a worker to renew its certificate.
pub const RENEWAL_PAUSE_MAX: Duration = Duration::from_secs(30);
