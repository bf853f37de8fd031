//! Limits the requests to custom routes that are in progress.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::Semaphore;

use crate::limits;
use crate::relayed::Relayed;

/// What all threads share of custom routes.
pub(crate) struct Admission {
    pub(super) permits: Semaphore,
    /// The idempotency keys of the last requests that change something, each with its caller.
    pub(super) keys: Mutex<VecDeque<(Arc<str>, Arc<str>)>>,
}

impl Admission {
    pub(crate) fn new() -> Self {
        Self { permits: Semaphore::new(limits::WEB_CUSTOM_AT_ONCE_MAX), keys: Mutex::default() }
    }

    /// Whether a request may run. Load balancers retry under the same key, which is safe with our routes and not with these.
    pub(super) fn is_first(&self, relayed: &Relayed) -> bool {
        let Some(key) = relayed.key.as_ref().filter(|_| !relayed.method.is_safe()) else { return true };
        let key = (Arc::clone(&relayed.caller.who), Arc::clone(key));
        let mut keys = self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        if keys.contains(&key) {
            return false;
        }
        if keys.len() >= limits::WEB_CUSTOM_KEYS_MAX {
            keys.pop_front();
        }
        keys.push_back(key);
        true
    }
}
