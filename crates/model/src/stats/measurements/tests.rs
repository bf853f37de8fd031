//! Tests of merging measurements.

use super::*;
use crate::stats::metrics::builtin::HTTP_EXCHANGES;

fn one(name: &str) -> Measurements {
    let mut measured = Measurements::default();
    let key = EndpointKey::request("GET", name);
    measured.endpoints.entry(key.clone()).or_default().failed_latency.record(5);
    let count = ErrorCount::at(7, 1);
    measured.errors.insert(ErrorKey { endpoint: key, text: "boom".into() }, count);
    measured.add(&HTTP_EXCHANGES, 1);
    measured
}

#[test]
fn beyond_the_bound_endpoints_fold_into_other_and_totals_stay_whole() {
    let mut all = Measurements::default();
    let count = limits::ENDPOINTS_LEGACY + 50;
    (0..count).for_each(|at| all.merge_batch(&one(&format!("/{at}"))));
    assert_eq!(all.endpoints.len(), limits::ENDPOINTS_LEGACY + 1);
    let other = &all.endpoints[&EndpointKey::other(EndpointKind::Request)];
    assert_eq!(other.requests(), 50);
    assert_eq!((all.total().requests(), all.total().failures()), (count as u64, count as u64));
    assert!(all.errors.len() <= limits::ERRORS_MAX + 1);
    assert_eq!(all.errors.values().map(|error| error.occurrences).sum::<u64>(), count as u64);
}

#[test]
fn other_takes_up_a_name_only_in_batches_without_a_limit() {
    for (max_names, rows) in [(0, limits::ENDPOINTS_LEGACY), (3, 4), (600, 601)] {
        let mut batch = Measurements::default();
        (0..700).for_each(|at| batch.merge(&one(&format!("/{at}"))));
        batch.endpoints.entry(EndpointKey::request("", limits::OTHER)).or_default().ok_latency.record(1);
        batch.resolution.max_names = max_names;
        let mut all = Measurements::default();
        all.merge_batch(&batch);
        assert_eq!((all.endpoints.len(), all.requests()), (rows, 701));
    }
}

#[test]
fn untimed_requests_count_and_have_no_latency() {
    let mut pushed = one("/");
    pushed.endpoints.values_mut().for_each(|measured| measured.untimed = Untimed { ok: 3, failed: 1 });
    let mut all = pushed.clone();
    all.merge(&pushed);
    let (total, latency) = (all.total(), all.total().latency());
    assert_eq!((total.requests(), total.failures(), latency.count(), latency.min_us()), (10, 4, 2, Some(5)));
}

#[test]
fn errors_keep_their_first_and_last_time() {
    let mut left = ErrorCount { last_seen_us: 20, ..ErrorCount::at(10, 2) };
    left.merge(ErrorCount { last_seen_us: 15, ..ErrorCount::at(5, 3) });
    assert_eq!(left, ErrorCount { last_seen_us: 20, ..ErrorCount::at(5, 5) });
}
