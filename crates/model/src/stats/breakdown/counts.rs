//! The exact statistics of a set of requests.

use serde::{Deserialize, Serialize};

use super::timeline::Cell;
use crate::stats::measurements::{EndpointMeasurements, Measurements, requests_of};
use crate::stats::varint;

/// How many requests there were, and how long they took.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// Requests that have a response time.
    pub timed: u64,
    pub latency_sum_us: u64,
    /// The longest of them; 0 without any.
    pub max_us: u64,
}

impl Counts {
    /// Those of one endpoint. It reads no buckets.
    #[must_use]
    pub fn of_endpoint(measured: &EndpointMeasurements) -> Self {
        let mut counts = Self { requests: measured.requests(), failures: measured.failures(), ..Self::default() };
        for latency in measured.latencies() {
            let (timed, latency_sum_us, max_us) = (latency.count(), latency.sum_us(), latency.max_us().unwrap_or(0));
            counts.merge(Self { timed, latency_sum_us, max_us, ..Self::default() });
        }
        counts
    }

    /// Those of all endpoints, without transactions.
    #[must_use]
    pub fn of_requests(measurements: &Measurements) -> Self {
        requests_of(&measurements.endpoints).map(Self::of_endpoint).sum()
    }

    /// Adds others.
    pub fn merge(&mut self, other: Self) {
        self.requests = self.requests.saturating_add(other.requests);
        self.failures = self.failures.saturating_add(other.failures);
        self.timed = self.timed.saturating_add(other.timed);
        self.latency_sum_us = self.latency_sum_us.saturating_add(other.latency_sum_us);
        self.max_us = self.max_us.max(other.max_us);
    }

    /// The mean latency; `None` without latencies.
    #[must_use]
    pub fn mean_us(&self) -> Option<f64> {
        (self.timed > 0).then(|| self.latency_sum_us as f64 / self.timed as f64)
    }

    /// The longest latency; `None` without latencies.
    #[must_use]
    pub fn longest_us(&self) -> Option<u64> {
        (self.timed > 0).then_some(self.max_us)
    }

    /// Failures per request; 0 without requests.
    #[must_use]
    pub fn fail_ratio(&self) -> f64 {
        self.failures as f64 / self.requests.max(1) as f64
    }
}

impl std::iter::Sum for Counts {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        let mut sum = Self::default();
        all.for_each(|counts| sum.merge(counts));
        sum
    }
}

impl Cell for Counts {
    fn merge_packed(&mut self, mut bytes: &[u8]) {
        let [requests, failures, untimed, latency_sum_us, max_us] =
            std::array::from_fn(|_| varint::read(&mut bytes).unwrap_or(0));
        self.merge(Self { requests, failures, timed: requests.saturating_sub(untimed), latency_sum_us, max_us });
    }

    fn pack(&self, bytes: &mut Vec<u8>) {
        if self.requests > 0 {
            // It is nearly always 0, and so one byte.
            let untimed = self.requests.saturating_sub(self.timed);
            for value in [self.requests, self.failures, untimed, self.latency_sum_us, self.max_us] {
                varint::write(bytes, value);
            }
        }
    }
}
