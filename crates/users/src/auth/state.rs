//! The tokens and digest challenges that users keep between requests.

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use akrida_auth::oauth2::{Decision, Grant, TokenState};
use akrida_scenario::auth::OAuth2;

use super::signing::Challenges;

/// Grants whose tokens a worker keeps. Beyond that, users do not share further ones.
const SHARED_GRANTS_MAX: usize = 100_000;

/// The tokens that the users of a worker share.
#[derive(Default)]
pub struct SharedTokens(Mutex<HashMap<Grant, Arc<TokenSlot>>>);

pub(super) struct TokenSlot {
    /// Only to tell it from others: each token request is rendered again.
    pub(super) grant: Grant,
    pub(super) state: Mutex<TokenState>,
    /// Held during a token request.
    pub(super) turn: tokio::sync::Mutex<()>,
}

/// The token that a user has for one `auth`.
pub(super) struct HeldToken {
    pub(super) rules: Arc<OAuth2>,
    pub(super) slot: Arc<TokenSlot>,
    pub(super) header: Option<Arc<str>>,
}

impl TokenSlot {
    pub(super) fn new(grant: Grant) -> Arc<Self> {
        Arc::new(Self { grant, state: Mutex::default(), turn: tokio::sync::Mutex::default() })
    }

    pub(super) fn state(&self) -> MutexGuard<'_, TokenState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn decide(&self) -> Decision {
        self.state().decide(Instant::now())
    }
}

impl SharedTokens {
    pub(super) fn find_slot(&self, grant: Grant) -> Arc<TokenSlot> {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if slots.len() >= SHARED_GRANTS_MAX && !slots.contains_key(&grant) {
            return TokenSlot::new(grant);
        }
        Arc::clone(slots.entry(grant).or_insert_with_key(|grant| TokenSlot::new(grant.clone())))
    }
}

impl fmt::Debug for SharedTokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedTokens")
    }
}

/// What a user keeps between requests.
#[derive(Default)]
pub(crate) struct AuthState {
    pub(super) tokens: Vec<HeldToken>,
    pub(super) challenges: Challenges,
}
