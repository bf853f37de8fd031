//! The metrics of coordinators.

use std::sync::LazyLock;
use std::time::Duration;

use prometheus::{Histogram, IntCounter, exponential_buckets, register_histogram, register_int_counter};

/// Why a metric cannot fail to be registered.
const ONCE: &str = "a valid name that is taken once";

static APPLIED: LazyLock<Histogram> = LazyLock::new(|| {
    // 10 µs to 2.6 s.
    let buckets = exponential_buckets(0.000_01, 4.0, 10).expect("they grow");
    let help = "Time that it took to apply an entry of the log to the state.";
    register_histogram!("locust_raft_apply_duration_seconds", help, buckets).expect(ONCE)
});

static REPEATED: LazyLock<IntCounter> = LazyLock::new(|| {
    let help = "Commands that were retried with the same idempotency key.";
    register_int_counter!("locust_idempotent_replays_total", help).expect(ONCE)
});

/// Makes all of them known, so that they are there before anything has happened.
pub(super) fn register() {
    LazyLock::force(&APPLIED);
    LazyLock::force(&REPEATED);
}

/// An entry is applied, which took so long.
pub(super) fn applied(took: Duration) {
    APPLIED.observe(took.as_secs_f64());
}

/// An order was executed before.
pub(super) fn repeated() {
    REPEATED.inc();
}
