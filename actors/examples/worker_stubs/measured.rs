//! What stubs report. It is drawn and serialized beforehand, so that a delta costs them little more than its write.

use std::collections::BTreeMap;

use akrida_model::limits::PHASE_DIGITS;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::measurements::{EndpointMeasurements, Measurements};
use akrida_model::stats::metrics::builtin::{HTTP_EXCHANGES, SCHEDULE_LAG};
use akrida_model::stats::resolution::Resolution;
use akrida_wire::packed_delta::PackedEndpoints;

/// Endpoints in all draws of a pool, at least. With few draws the totals would fill too few buckets.
const ENDPOINTS_MIN: usize = 500_000;

/// Draws for each width above a second. They are made when they are first needed, which holds the stubs up.
const WIDE_DRAWS: usize = 32;

/// The endpoints of an interval, and its other measurements.
type Draw = (PackedEndpoints, Measurements);

/// Draws that are handed out in turn. No two workers get the same one for a second.
pub(super) struct Pool {
    endpoints: usize,
    samples_per_s: u64,
    /// By seconds.
    draws: BTreeMap<u64, Vec<Draw>>,
    turn: usize,
}

impl Pool {
    pub(super) fn new(workers: usize, endpoints: usize, samples_per_s: u64) -> Self {
        let count = (workers + workers / 2).max((ENDPOINTS_MIN / endpoints.max(1)).min(2_000));
        let draws = (0..count).map(|_| draw(endpoints, samples_per_s, 1)).collect();
        Self { endpoints, samples_per_s, draws: [(1, draws)].into(), turn: 0 }
    }

    /// What a worker measures in about so many seconds.
    pub(super) fn next(&mut self, seconds: u64) -> Draw {
        let seconds = [10, 5, 2].into_iter().find(|width_s| *width_s <= seconds).unwrap_or(1);
        let wide = || (0..WIDE_DRAWS).map(|_| draw(self.endpoints, self.samples_per_s, seconds)).collect();
        let draws = self.draws.entry(seconds).or_insert_with(wide);
        self.turn += 1;
        draws[self.turn % draws.len()].clone()
    }
}

/// Log-normal latencies with medians from 5 to 80 ms, and their times to the first byte. One request in 100 opens a
/// connection, and one in 1000 fails. They are rounded as a worker's are in an interval of so many seconds.
fn draw(endpoints: usize, samples_per_s: u64, seconds: u64) -> Draw {
    let samples = samples_per_s * seconds;
    let digits = Resolution { interval_s: seconds as u32, ..Resolution::default() }.interval_digits();
    let mut rest = Measurements::default().with(&HTTP_EXCHANGES, endpoints as u64 * samples);
    let mut all = BTreeMap::new();
    for number in 0..endpoints {
        let key = EndpointKey::request("GET", &format!("/api/endpoint/{number}"));
        let mut measured = EndpointMeasurements { content_bytes: samples * 2_000, ..EndpointMeasurements::default() };
        for _ in 0..samples {
            let latency_us = log_normal_us(5_000.0 * (1 + number % 16) as f64);
            let latencies =
                if fastrand::u32(..1_000) == 0 { &mut measured.failed_latency } else { &mut measured.ok_latency };
            latencies.record(latency_us);
            measured.first_byte.record(latency_us - latency_us / 10);
            if fastrand::u32(..100) == 0 {
                measured.connect.record(log_normal_us(500.0));
            }
        }
        if measured.failures() > 0 {
            let count = ErrorCount::at(0, measured.failures());
            rest.errors.insert(ErrorKey::bounded(key.clone(), "status was 503"), count);
        }
        measured.round(digits);
        all.insert(key, measured);
    }
    let mut lag = Histogram::new(PHASE_DIGITS);
    (0..samples).for_each(|_| lag.record(log_normal_us(300.0)));
    rest.add_times(&SCHEDULE_LAG, &lag);
    (PackedEndpoints::pack(&all).expect("recorded histograms are valid"), rest)
}

/// With a sigma of 0.6: the 99th percentile is four times the median.
fn log_normal_us(median_us: f64) -> u64 {
    let normal = (-2.0 * (1.0 - fastrand::f64()).ln()).sqrt() * (std::f64::consts::TAU * fastrand::f64()).cos();
    (median_us * (0.6 * normal).exp()) as u64
}
