//! Locust's statistics, computed once for all requests that come at about the same time.
//!
//! With many endpoints they are slow to compute, and clients poll them: the last response is served from a cache while
//! another thread computes a newer one.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use actix_web::web::{self, Data};
use akrida_results::view::{RunView, Status};
use bytes::Bytes;
use serde_json::Value;
use tokio::time::Instant;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::limits;

/// The last response, shared by all threads.
#[derive(Debug, Default)]
pub(super) struct Statistics(Mutex<Option<RunStatistics>>);

/// Statistics of a run that goes on.
#[derive(Debug)]
struct RunStatistics {
    view: Arc<RunView>,
    at: Instant,
    body: Bytes,
    is_being_replaced: bool,
}

struct CachedResponse {
    body: Bytes,
    /// Whether newer ones should be made now.
    is_due: bool,
}

impl Statistics {
    /// The same again, if nothing has happened to the run since but more requests, and not for long.
    fn again(&self, view: &Arc<RunView>) -> Option<CachedResponse> {
        let mut told = self.lock();
        let known = told.as_mut()?;
        let age = known.at.elapsed();
        if !has_only_grown(&known.view, view) || age >= limits::WEB_STATISTICS_AGE_MAX {
            return None;
        }
        // The response also lists workers, whose changes no view reflects.
        let is_old = !Arc::ptr_eq(&known.view, view) || age > limits::WEB_STATISTICS_AGE_MAX / 2;
        let is_due = is_old && !known.is_being_replaced;
        known.is_being_replaced |= is_due;
        Some(CachedResponse { body: known.body.clone(), is_due })
    }

    fn keep(&self, told: Option<RunStatistics>) {
        *self.lock() = told;
    }

    fn lock(&self) -> MutexGuard<'_, Option<RunStatistics>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether nothing has happened to a run since but more requests. After a reset there may soon be more than before it.
fn has_only_grown(known: &RunView, view: &RunView) -> bool {
    let stands = |view: &RunView| (view.run.id, view.status, view.run.statistics_since_unix_ms);
    stands(known) == stands(view)
}

/// The statistics of a run as this master has applied it.
pub(super) async fn render_view(view: Option<Arc<RunView>>, app: &Data<AppState>) -> Result<Bytes, ControlError> {
    match view.as_ref().and_then(|view| app.statistics.again(view)) {
        Some(CachedResponse { body, is_due }) => {
            if is_due {
                let (view, app) = (view, app.clone());
                // If this fails, the cached response expires, and the next request receives the error.
                actix_rt::spawn(async move { made(view, &app).await.map(drop) });
            }
            Ok(body)
        }
        None => made(view, app).await,
    }
}

async fn made(view: Option<Arc<RunView>>, app: &AppState) -> Result<Bytes, ControlError> {
    let (status, make) = (app.cluster().status().await?, app.setup.renderers.stats_requests);
    let (at, shown, has_front_end) = (Instant::now(), view.clone(), app.setup.front_end.is_some());
    let made = web::block(move || {
        let statistics = make(shown.as_deref(), &status);
        let told = if has_front_end { until_its_end(statistics) } else { statistics };
        Bytes::from(told.to_string())
    });
    let body = made.await.map_err(|_| ControlError::Unavailable)?;
    let told = view.filter(|view| matches!(view.status, Status::Spawning | Status::Running));
    app.statistics.keep(told.map(|view| RunStatistics { view, at, body: body.clone(), is_being_replaced: false }));
    Ok(body)
}

/// Reports a stopping run as running. Once Locust's web UI sees that a run is stopping, it stops polling, and would
/// show that state for ever.
pub(super) fn until_its_end(mut told: Value) -> Value {
    if told["state"] == Status::Stopping.as_str() {
        told["state"] = Status::Running.as_str().into();
    }
    told
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(status: Status, since_unix_ms: u64, requests: u64) -> RunView {
        let mut view = RunView::before_the_first();
        (view.status, view.run.statistics_since_unix_ms, view.total.requests) = (status, since_unix_ms, requests);
        view
    }

    #[test]
    fn what_was_told_before_a_reset_or_the_end_is_not_told_again() {
        let known = view(Status::Running, 1, 10);
        assert!(has_only_grown(&known, &view(Status::Running, 1, 20)));
        assert!(!has_only_grown(&known, &view(Status::Running, 2, 20)), "after a reset");
        assert!(!has_only_grown(&known, &view(Status::Stopping, 1, 20)));
    }
}
