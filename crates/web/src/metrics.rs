//! The metrics of the web port, and `/metrics`.

use std::sync::LazyLock;

use actix_web::Error;
use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::middleware::Next;
use prometheus::{
    Histogram, IntCounterVec, IntGauge, register_histogram, register_int_counter_vec, register_int_gauge,
};
use tokio::time::Instant;

/// Why a metric cannot fail to be registered.
const ONCE: &str = "a valid name that is taken once";

static REQUESTS: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Requests to the web port, by the pattern of their path and the status of the answer.";
    register_int_counter_vec!("locust_http_requests_total", help, &["route", "code"]).expect(ONCE)
});

static DURATIONS: LazyLock<Histogram> = LazyLock::new(|| {
    let buckets = vec![0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0];
    let help = "Time until requests to the web port were answered, on whichever master.";
    register_histogram!("locust_http_request_duration_seconds", help, buckets).expect(ONCE)
});

static FORWARDED: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Requests that were forwarded to the leader, by whether it answered.";
    register_int_counter_vec!("locust_forwarded_requests_total", help, &["result"]).expect(ONCE)
});

static LOGINS: LazyLock<IntCounterVec> = LazyLock::new(|| {
    let help = "Password logins, by outcome.";
    register_int_counter_vec!("locust_logins_total", help, &["result"]).expect(ONCE)
});

static HELD: LazyLock<IntGauge> =
    LazyLock::new(|| register_int_gauge!("locust_held_requests", "Requests that wait for a leader.").expect(ONCE));

static FEEDS: LazyLock<IntGauge> =
    LazyLock::new(|| register_int_gauge!("locust_ws_connections", "Live feeds that are open.").expect(ONCE));

/// Makes all of them known, so that they are there before anything has happened.
pub(super) fn register() {
    for result in ["answered", "failed"] {
        FORWARDED.with_label_values(&[result]);
    }
    for result in ["ok", "wrong", "too_many", "busy"] {
        LOGINS.with_label_values(&[result]);
    }
    LazyLock::force(&REQUESTS);
    LazyLock::force(&DURATIONS);
    LazyLock::force(&HELD);
    LazyLock::force(&FEEDS);
}

/// Counts a request. Paths are labelled by route pattern, so that clients cannot create one series per URL.
pub(super) async fn count(
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    let began = Instant::now();
    let response = next.call(request).await;
    let (route, code) = match &response {
        Ok(response) => (response.request().match_pattern(), response.status()),
        Err(error) => (None, error.as_response_error().status_code()),
    };
    REQUESTS.with_label_values(&[route.as_deref().unwrap_or("none"), code.as_str()]).inc();
    DURATIONS.observe(began.elapsed().as_secs_f64());
    response
}

/// A request was passed on to the leader.
pub(super) fn forwarded(is_answered: bool) {
    FORWARDED.with_label_values(&[if is_answered { "answered" } else { "failed" }]).inc();
}

/// A user has signed in, or was rejected for this reason.
pub(super) fn signed_in(result: &str) {
    LOGINS.with_label_values(&[result]).inc();
}

/// Counts in a gauge until it is dropped.
#[derive(Debug)]
pub(super) struct GaugeGuard(&'static IntGauge);

impl GaugeGuard {
    /// One more request that waits for a leader.
    pub(super) fn held() -> Self {
        Self::one_more(&HELD)
    }

    /// One more live feed.
    pub(super) fn feed() -> Self {
        Self::one_more(&FEEDS)
    }

    fn one_more(gauge: &'static IntGauge) -> Self {
        gauge.inc();
        Self(gauge)
    }
}

impl Drop for GaugeGuard {
    fn drop(&mut self) {
        self.0.dec();
    }
}
