//! Preparations for requests that take long, such as the specification of a run with large data files.
//!
//! It can take longer than a load balancer waits for an answer. The balancer then asks again, with the same key: that waits
//! for the same work instead of beginning again, which would never end.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use akrida_state::request::RequestKey;
use futures_util::future::{BoxFuture, FutureExt, Shared};
use tokio::task::spawn_blocking;

use crate::limits;

/// The outcome of a preparation; `None` if its thread died before it returned one.
type PreparationResult<T> = Option<Result<Arc<T>, String>>;

type Making<T> = Shared<BoxFuture<'static, PreparationResult<T>>>;

/// What is being made for which request, and what the last ones got.
pub(super) struct Preparations<T>(Mutex<VecDeque<(RequestKey, Making<T>)>>);

impl<T> Default for Preparations<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Send + Sync + 'static> Preparations<T> {
    /// The result of `make`, or of the pending or finished preparation of an earlier request with this key. The work
    /// continues even if no request waits for it any more.
    pub(super) async fn made(
        &self,
        key: Option<RequestKey>,
        make: impl FnOnce() -> Result<T, String> + Send + 'static,
    ) -> PreparationResult<T> {
        let Some(key) = key else { return begun(make).await };
        // It may have come on another way this time.
        let key = RequestKey { author: None, ..key };
        let made = self.joined(&key, make).await;
        if !matches!(made, Some(Ok(_))) {
            // What was lacking may be there next time.
            self.known().retain(|(known, _)| *known != key);
        }
        made
    }

    fn joined(&self, key: &RequestKey, make: impl FnOnce() -> Result<T, String> + Send + 'static) -> Making<T> {
        let mut known = self.known();
        if let Some((_, making)) = known.iter().find(|(known, _)| known == key) {
            return making.clone();
        }
        if known.len() == limits::WEB_PREPARATIONS_KEPT {
            known.pop_front();
        }
        let making = begun(make);
        known.push_back((key.clone(), making.clone()));
        making
    }

    fn known(&self) -> MutexGuard<'_, VecDeque<(RequestKey, Making<T>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Has a thread of its own make it.
fn begun<T: Send + Sync + 'static>(make: impl FnOnce() -> Result<T, String> + Send + 'static) -> Making<T> {
    spawn_blocking(move || make().map(Arc::new)).map(Result::ok).boxed().shared()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    fn key(key: &str) -> Option<RequestKey> {
        Some(RequestKey { key: key.into(), fingerprint: 1, author: None })
    }

    #[actix_rt::test]
    async fn who_asks_again_waits_for_the_same_work_also_when_the_first_is_gone() {
        let preparations = Preparations::default();
        let (finish, finished) = mpsc::channel::<()>();
        let first = preparations.made(key("a"), move || finished.recv().map(|()| 1).map_err(|error| error.to_string()));
        // The preparation has started, and its caller stops waiting.
        assert!(first.now_or_never().is_none());
        let again = preparations.made(key("a"), || Ok(2));
        let other = preparations.made(key("b"), || Ok(3));
        assert_eq!(other.await, Some(Ok(Arc::new(3))));
        finish.send(()).unwrap();
        assert_eq!(again.await, Some(Ok(Arc::new(1))));
        assert_eq!(preparations.made(key("a"), || Ok(4)).await, Some(Ok(Arc::new(1))));
        assert_eq!(preparations.made(None, || Ok(5)).await, Some(Ok(Arc::new(5))));
    }

    #[actix_rt::test]
    async fn what_failed_is_tried_anew_and_only_the_last_ones_are_kept() {
        let preparations = Preparations::default();
        assert_eq!(preparations.made(key("a"), || Err("no".into())).await, Some(Err("no".into())));
        assert_eq!(preparations.made(key("a"), || Ok(0)).await, Some(Ok(Arc::new(0))));
        for other in 1..=limits::WEB_PREPARATIONS_KEPT {
            preparations.made(key(&other.to_string()), move || Ok(other)).await;
        }
        assert_eq!(preparations.made(key("a"), || Ok(9)).await, Some(Ok(Arc::new(9))));
        assert_eq!(preparations.known().len(), limits::WEB_PREPARATIONS_KEPT);
    }
}
