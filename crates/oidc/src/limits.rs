//! Limits of time and size.

use std::time::Duration;

/// How long a request waits for an issuer in all. Balancers must not time out first, or they take the master for dead.
pub(crate) const ISSUER_WAIT: Duration = Duration::from_secs(4);

/// The timeout of one exchange with an issuer.
pub(crate) const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(10);

/// How often keys are fetched, and so how long a withdrawn one is accepted.
pub(crate) const KEYS_FETCHED_EVERY: Duration = Duration::from_secs(300);

/// The same after a failure.
pub(crate) const KEYS_RETRIED_EVERY: Duration = Duration::from_secs(10);

/// The least time between two fetches, however many tokens name an unknown key.
pub(crate) const FETCH_GAP_MIN: Duration = Duration::from_secs(1);

/// How long a person may take at the provider.
pub(crate) const ATTEMPT_AGE_MAX: Duration = akrida_state::limits::SSO_ATTEMPT_AGE_MAX;

pub(crate) const RESPONSE_BYTES_MAX: usize = 1024 * 1024;

/// The longest name of a person.
pub(crate) const NAME_CHARS_MAX: usize = 200;

/// How far the clock of an issuer may differ.
pub(crate) const CLOCK_LEEWAY: Duration = Duration::from_secs(60);

/// How often keys that have not changed are stored again, with a later time.
pub(crate) const KEYS_STORED_EVERY: Duration = Duration::from_secs(3_600);

/// Larger sets of keys are not stored.
pub(crate) const STORED_KEYS_BYTES_MAX: usize = 64 * 1024;
