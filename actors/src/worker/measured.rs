//! The totals of what a worker has measured since it started, over all runs.

use akrida_model::limits;
use akrida_model::stats::endpoint::EndpointKind;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::Metrics;

/// What a worker has measured since it started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerTotals {
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failures among them.
    pub failures: u64,
    /// How long requests took, failed ones included, in microseconds; in an open model from when they were due.
    pub latency: Histogram,
    pub builtins: Metrics,
}

impl Default for WorkerTotals {
    fn default() -> Self {
        Self { requests: 0, failures: 0, latency: Histogram::new(limits::LATENCY_DIGITS), builtins: Metrics::default() }
    }
}

impl WorkerTotals {
    /// Adds what was measured since the last time.
    pub(super) fn add(&mut self, measurements: &Measurements) {
        let requests = measurements.endpoints.iter().filter(|(key, _)| key.kind == EndpointKind::Request);
        for (_, measured) in requests {
            self.requests = self.requests.saturating_add(measured.requests());
            self.failures = self.failures.saturating_add(measured.failures());
            self.latency.merge(&measured.latency());
        }
        self.builtins.merge(&measurements.builtins);
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::endpoint::EndpointKey;

    use super::*;

    #[test]
    fn requests_of_all_endpoints_add_up_and_groups_are_none() {
        let mut measurements = Measurements::default();
        let mut take = |key: EndpointKey, took_us: u64| {
            measurements.endpoints.entry(key).or_default().ok_latency.record(took_us);
        };
        take(EndpointKey::request("GET", "/"), 1_000);
        take(EndpointKey::request("GET", "/slow"), 30_000);
        take(EndpointKey::group("checkout"), 31_000);
        let mut measured = WorkerTotals::default();
        (0..2).for_each(|_| measured.add(&measurements));
        assert_eq!((measured.requests, measured.latency.count(), measured.latency.sum_us()), (4, 4, 62_000));
    }
}
