//! One attempt to sign in. No master stores it: the browser keeps its id, from which each master derives the state, the
//! nonce and the PKCE verifier with the key that all masters share.

use std::time::Duration;

use akrida_state::access::RelayKey;
use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use ring::hmac;

use crate::Rejection;
use crate::limits::ATTEMPT_AGE_MAX;

#[derive(Debug)]
pub struct Attempt {
    /// When it began, a dot, and a secret.
    id: String,
    key: hmac::Key,
}

impl Attempt {
    #[must_use]
    pub fn begin(secret: &str, key: &RelayKey, now_unix_ms: u64) -> Self {
        Self::with_id(format!("{now_unix_ms}.{secret}"), key)
    }

    /// The attempt of a browser that has returned from the provider with this state.
    ///
    /// # Errors
    /// When the state is not that of the browser's attempt, or the attempt is too old.
    pub fn resume(id: &str, state: &str, key: &RelayKey, now_unix_ms: u64) -> Result<Self, Rejection> {
        let attempt = Self::with_id(id.to_owned(), key);
        let tag = BASE64_URL_SAFE_NO_PAD.decode(state).unwrap_or_default();
        if hmac::verify(&attempt.key, attempt.message("state").as_bytes(), &tag).is_err() {
            return Err(Rejection::invalid("this sign-in was not begun in this browser, or is finished already"));
        }
        Self::reopen(id, key, now_unix_ms)
    }

    /// The attempt of a command line, which has only its id.
    ///
    /// # Errors
    /// When it is too old.
    pub fn reopen(id: &str, key: &RelayKey, now_unix_ms: u64) -> Result<Self, Rejection> {
        let began_unix_ms = id.split_once('.').and_then(|(began, _)| began.parse().ok()).unwrap_or(0);
        // The clock of the master that began it may be ahead.
        if Duration::from_millis(now_unix_ms.abs_diff(began_unix_ms)) > ATTEMPT_AGE_MAX {
            return Err(Rejection::Invalid(format!(
                "this sign-in took over {} minutes",
                ATTEMPT_AGE_MAX.as_secs() / 60
            )));
        }
        Ok(Self::with_id(id.to_owned(), key))
    }

    fn with_id(id: String, key: &RelayKey) -> Self {
        Self { id, key: hmac::Key::new(hmac::HMAC_SHA256, &key.0) }
    }

    #[must_use]
    pub fn id(&self) -> &str {
        &self.id
    }

    /// The value for one purpose: 43 characters, as a PKCE verifier needs.
    #[must_use]
    pub fn derive(&self, purpose: &str) -> String {
        BASE64_URL_SAFE_NO_PAD.encode(hmac::sign(&self.key, self.message(purpose).as_bytes()))
    }

    /// Sessions and relayed addresses are sealed with the same key, and no message of theirs begins with a zero.
    fn message(&self, purpose: &str) -> String {
        format!("\0sso {purpose} {}", self.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_browser_that_began_an_attempt_resumes_it_in_time() {
        let (key, limit_ms) = (RelayKey([7; 32]), ATTEMPT_AGE_MAX.as_millis() as u64);
        let attempt = Attempt::begin("secret", &key, 1_000);
        let state = attempt.derive("state");
        let resumed = Attempt::resume(attempt.id(), &state, &key, 1_000 + limit_ms).expect("in time");
        assert_eq!(resumed.derive("verifier"), attempt.derive("verifier"));
        assert_ne!(state, attempt.derive("verifier"));
        for (id, state, key, now_unix_ms) in [
            (attempt.id(), &*state, &key, 1_001 + limit_ms),
            ("2000.secret", &*state, &key, 2_000),
            ("", &*state, &key, 1_000),
            (attempt.id(), "", &key, 1_000),
            (attempt.id(), &*attempt.derive("nonce"), &key, 1_000),
            (attempt.id(), &*state, &RelayKey([8; 32]), 1_000),
        ] {
            assert!(Attempt::resume(id, state, key, now_unix_ms).is_err(), "{id} {state} {now_unix_ms}");
        }
    }
}
