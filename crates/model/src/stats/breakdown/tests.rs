use proptest::prelude::*;

use super::timeline::Cell;
use super::*;
use crate::limits;
use crate::stats::delta::Interval;
use crate::stats::endpoint::EndpointKind;
use crate::stats::histogram::{Exact, Histogram};
use crate::stats::measurements::EndpointMeasurements;

const SECOND: u64 = 1_000_000;

/// A breakdown, and the totals beside which a run keeps it.
#[derive(Default)]
struct Recording {
    breakdown: Breakdown,
    total: Measurements,
}

impl Recording {
    fn add(&mut self, worker: &str, interval: &Interval) {
        let (worker, mut intervals) = (WorkerId(worker.into()), MergedIntervals::default());
        intervals.add(&worker, interval);
        intervals.credit_worker(&worker, interval, Counts::of_requests(&interval.measurements));
        if interval.segment == self.breakdown.segment {
            self.total.merge(&interval.measurements);
        }
        self.breakdown.set_tags(&worker, &[]);
        self.breakdown.add(&intervals, &self.total);
    }

    fn series(&self, name: &str) -> Vec<Point> {
        self.breakdown.endpoint_series(|key| &*key.name == name).pop().expect("a series").1
    }

    /// Segment, start, end and requests of each point.
    fn outline(&self, name: &str) -> Vec<(u32, u64, u64, u64)> {
        let outline = |Point { span, counts, .. }| (span.segment, span.from_us, span.to_us, counts.requests);
        self.series(name).into_iter().map(outline).collect()
    }
}

fn interval(second: u64, name: &str, latencies_us: &[u64]) -> Interval {
    let mut measurements = Measurements::default();
    let measured = measurements.endpoints.entry(EndpointKey::request("GET", name)).or_default();
    for us in latencies_us {
        if us % 3 == 0 { &mut measured.failed_latency } else { &mut measured.ok_latency }.record(*us);
    }
    Interval { from_us: second * SECOND, to_us: (second + 1) * SECOND, measurements, ..Interval::default() }
}

fn latency_us() -> impl Strategy<Value = u64> {
    (0..31_u32, 0.0..1.0).prop_map(|(bits, part): (u32, f64)| ((1.0 + part) * f64::from(1 << bits)) as u64 - 1)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4))]

    /// The seconds come in any order, and are more than there are columns.
    #[test]
    fn merged_columns_have_the_exact_counts_and_the_percentiles_of_their_requests(
        added in prop::collection::vec((0..1_500_u64, prop::collection::vec(latency_us(), 1..40)), 400..500),
    ) {
        let mut recording = Recording::default();
        added.iter().for_each(|(second, latencies_us)| recording.add("w", &interval(*second, "/", latencies_us)));
        let points = recording.series("/");
        prop_assert!(recording.breakdown.endpoint_width_s() > 1 && points.len() <= COLUMNS_MAX);
        for point in &points {
            let within = added.iter().filter(|(at, _)| (point.span.from_us..point.span.to_us).contains(&(at * SECOND)));
            let mut all: Vec<u64> = within.flat_map(|(_, latencies_us)| latencies_us.clone()).collect();
            all.sort_unstable();
            let (requests, failures) = (all.len() as u64, all.iter().filter(|us| *us % 3 == 0).count() as u64);
            let (latency_sum_us, max_us) = (all.iter().sum(), all[all.len() - 1]);
            prop_assert_eq!(point.counts, Counts { requests, failures, timed: requests, latency_sum_us, max_us });
            for (percent, found_us) in PERCENTILES.into_iter().zip(point.percentiles_us.expect("latencies")) {
                let true_us = all[(requests * percent).div_ceil(100) as usize - 1];
                prop_assert!(found_us.abs_diff(true_us) * 32 <= true_us, "p{}: {} for {}", percent, found_us, true_us);
            }
        }
        let sum: Counts = points.iter().map(|point| point.counts).sum();
        prop_assert_eq!(sum, Counts::of_requests(&recording.total));
        prop_assert_eq!(recording.breakdown.worker_totals()[0].1, sum);
        recording.breakdown.finish();
        prop_assert_eq!(recording.series("/"), points);
    }

    #[test]
    fn malformed_cells_are_read_without_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..2_000)) {
        let mut bands = Bands::default();
        bands.merge_packed(&bytes);
        prop_assert_eq!(bands.keep_only_percentiles().percentiles_us(), bands.percentiles_us());
        Counts::default().merge_packed(&bytes);
    }

    #[test]
    fn a_histogram_of_any_precision_fills_the_same_bands(values in prop::collection::vec((latency_us(), 1..99_999_u64), 1..500)) {
        let packed = [1, 2, 3, 4, 5].map(|digits| {
            let exact = Exact { sum_us: 0, min_us: 0, max_us: u64::MAX };
            let ok_latency = Histogram::from_counts(digits, values.iter().copied(), exact);
            let (mut bands, mut unpacked, mut bytes) = (Bands::default(), Bands::default(), Vec::new());
            bands.add(&EndpointMeasurements { ok_latency, ..EndpointMeasurements::default() });
            bands.pack(&mut bytes);
            unpacked.merge_packed(&bytes);
            assert_eq!(unpacked, bands);
            bytes
        });
        prop_assert!(packed.iter().all(|bytes| *bytes == packed[0]));
    }
}

#[test]
fn a_warm_up_stays_apart_and_a_reset_drops_it() {
    let mut recording = Recording::default();
    recording.add("a", &interval(0, "/", &[10]));
    recording.breakdown.reset(1, true);
    recording.add("a", &Interval { segment: 1, ..interval(1, "/", &[20, 20]) });
    recording.add("b", &interval(0, "/", &[10, 10]));
    assert_eq!(recording.outline("/"), [(0, 0, SECOND, 3), (1, SECOND, 2 * SECOND, 2)]);
    let requests = |recording: &Recording| {
        recording.breakdown.worker_totals().iter().map(|(_, counts)| counts.requests).collect::<Vec<_>>()
    };
    assert_eq!(requests(&recording), [2, 0]);
    recording.breakdown.reset(2, false);
    recording.add("a", &Interval { segment: 1, ..interval(2, "/", &[20]) });
    recording.add("b", &Interval { segment: 2, ..interval(3, "/", &[20]) });
    assert_eq!((recording.outline("/"), requests(&recording)), (vec![(2, 3 * SECOND, 4 * SECOND, 1)], vec![0, 1]));
}

#[test]
fn a_part_of_a_second_joins_its_neighbour_with_its_latencies() {
    let mut recording = Recording::default();
    recording.add("a", &interval(0, "/", &[10]));
    recording.add("a", &Interval { to_us: SECOND + 500, ..interval(1, "/", &[20, 25]) });
    for _ in 0..2 {
        assert_eq!(recording.outline("/"), [(0, 0, SECOND + 500, 3)]);
        assert_eq!(recording.series("/")[0].percentiles_us, Some([20, 25, 25, 25]));
        recording.breakdown.finish();
    }
}

#[test]
fn the_long_interval_of_a_stalled_worker_stretches_no_point() {
    let mut recording = Recording::default();
    (0..2).for_each(|second| recording.add("a", &interval(second, "/", &[10])));
    recording.add("b", &Interval { to_us: 2 * SECOND, ..interval(0, "/slow", &[10]) });
    assert_eq!(recording.outline("/"), [(0, 0, SECOND, 1), (0, SECOND, 2 * SECOND, 1)]);
    assert_eq!(recording.series("/slow")[1].percentiles_us, None);
}

#[test]
fn names_beyond_the_limit_are_counted_where_the_totals_count_them() {
    let mut recording = Recording::default();
    let mut many = interval(0, "/", &[]);
    for number in 0..limits::ENDPOINTS_MAX + 2 {
        many.measurements.endpoints.extend(interval(0, &format!("/{number}"), &[10]).measurements.endpoints);
    }
    recording.add("a", &many);
    let series = recording.breakdown.endpoint_series(|_| true);
    let found: Vec<_> = series.iter().map(|(key, points)| (*key, points[0].counts)).collect();
    let totals = recording.total.endpoints.iter().map(|(key, measured)| (key, Counts::of_endpoint(measured)));
    assert_eq!(found, totals.collect::<Vec<_>>());
    assert_eq!(recording.total.endpoints[&EndpointKey::other(EndpointKind::Request)].requests(), 3);
}

#[test]
fn latencies_are_those_of_the_reports_and_workers_count_no_transactions() {
    let mut open = EndpointMeasurements::default();
    open.ok_latency.record(5);
    open.corrected.record(30);
    open.untimed.failed = 2;
    let mut measured = interval(0, "/", &[]);
    measured.measurements.endpoints =
        [(EndpointKey::request("GET", "/"), open.clone()), (EndpointKey::group("buy"), open)].into();
    let mut recording = Recording::default();
    recording.add("a", &measured);
    let counts = Counts { requests: 3, failures: 2, timed: 1, latency_sum_us: 30, max_us: 30 };
    let point = recording.series("buy")[0];
    assert_eq!((point.counts, point.percentiles_us), (counts, Some([30; 4])));
    assert_eq!(recording.breakdown.worker_totals()[0].1, counts);
}

#[test]
fn two_intervals_of_a_worker_in_one_second_add_up() {
    let (worker, mut intervals) = (WorkerId("a".into()), MergedIntervals::default());
    for interval in [interval(0, "/", &[10]), interval(0, "/", &[20])] {
        intervals.add(&worker, &interval);
        intervals.credit_worker(&worker, &interval, Counts::of_requests(&interval.measurements));
    }
    assert_eq!(intervals.seconds[&(0, 0)].workers[&worker].counts.map(|counts| counts.requests), Some(2));
}

/// An hour of `/` at 10 ms with a slow 31st minute, beside `/other` at 1 ms.
fn record_slow_minute() -> Recording {
    let mut recording = Recording { breakdown: Breakdown::default().with_windows(), ..Recording::default() };
    for second in 0..3_600 {
        let latency_us = if second / 60 == 30 { 900_000 } else { 10_000 };
        recording.add("w", &interval(second, "/", &[latency_us; 3]));
        recording.add("w", &interval(second, "/other", &[1_000]));
    }
    recording
}

#[test]
fn a_period_isolates_a_slow_minute_of_an_hour() {
    let mut breakdown = record_slow_minute().breakdown;
    let minute = 1_800 * SECOND..1_860 * SECOND;
    let outline = |breakdown: &Breakdown, range_us| {
        let period = breakdown.select_period(range_us).expect("a period");
        let [(_, slow), (_, other)] = period.rows[..] else { panic!("{period:?}") };
        let seconds = period.span.width_us() / SECOND;
        assert_eq!([slow, other, period.total].map(|row| row.counts.requests), [3, 1, 4].map(|each| each * seconds));
        let median_ms = |row: PeriodFigures| row.percentiles_us.expect("latencies")[0] / 1_000;
        (period.span.from_us / SECOND, period.span.to_us / SECOND, slow.counts.failures, median_ms(slow) / 100)
    };
    assert_eq!(outline(&breakdown, &minute), (1_792, 1_856, 168, 9), "while the run is active");
    breakdown.finish_with_fine_windows();
    assert_eq!(outline(&breakdown, &minute), (1_792, 1_856, 168, 9));
    let (snapped, moment, all) = (1_792 * SECOND..1_856 * SECOND, 100 * SECOND..101 * SECOND, 0..u64::MAX);
    assert_eq!(outline(&breakdown, &snapped), (1_792, 1_856, 168, 9));
    assert_eq!(outline(&breakdown, &moment), (96, 128, 0, 0));
    assert_eq!(outline(&breakdown, &all), (0, 3_600, 180, 0));
    assert_eq!(breakdown.select_period(&(3_600 * SECOND..u64::MAX)), None);
}

#[test]
fn comparisons_read_the_same_windows_however_fine_the_stored_ones_are() {
    let mut coarse = record_slow_minute().breakdown;
    let mut fine = coarse.clone();
    coarse.finish();
    fine.finish_with_fine_windows();
    let [coarse, fine] = [coarse, fine].map(|breakdown| breakdown.latency_windows());
    assert_eq!((fine.spans.len(), &fine.spans, &fine.rows), (15, &coarse.spans, &coarse.rows));
}

#[test]
fn a_period_of_a_run_without_windows_has_counts_and_no_percentiles() {
    let mut recording = Recording::default();
    (0..10).for_each(|second| recording.add("w", &interval(second, "/", &[1_000, 2_000])));
    recording.breakdown.finish();
    let total = recording.breakdown.select_period(&(2 * SECOND..5 * SECOND)).expect("a period").total;
    assert_eq!((total.counts.requests, total.percentiles_us), (6, None));
}

#[test]
fn a_worker_is_active_from_its_first_request_to_its_last() {
    let mut recording = Recording::default();
    for (worker, seconds) in [("steady", &[0, 1, 2, 3, 4][..]), ("lost", &[0, 2]), ("late", &[4])] {
        seconds.iter().for_each(|second| recording.add(worker, &interval(*second, "/", &[1_000])));
    }
    assert_eq!(recording.breakdown.count_active_workers(|_| true), [2, 2, 2, 1, 2]);
    assert_eq!(recording.breakdown.count_active_workers(|worker| &*worker.name.0 == "late"), [0, 0, 0, 0, 1]);
}
