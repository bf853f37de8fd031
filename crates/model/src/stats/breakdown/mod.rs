//! The breakdown of a run: a time series for each endpoint and for each worker, within a fixed size.

mod bands;
mod counts;
mod period;
#[cfg(test)]
mod tests;
mod timeline;
mod windows;

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use super::measurements::Measurements;
use super::run::{MergedInterval, MergedIntervals};
use crate::ids::WorkerId;
use crate::limits;
use bands::Bands;
pub use bands::{PERCENTILES, to_band_middle_us};
pub use counts::Counts;
pub use period::{Period, PeriodFigures};
pub use timeline::{COLUMNS_MAX, Span};
use timeline::{Slot, Timeline};
use windows::Windows;
pub use windows::{BandCounts, TrendWindow, WindowTable};

/// Size of the counts of all endpoints.
const ENDPOINT_COUNTS_BYTES_MAX: usize = 3 * 1024 * 1024;

/// Size of the histograms of all endpoints.
const LATENCIES_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Size of the counts of all workers.
const WORKER_COUNTS_BYTES_MAX: usize = 3 * 1024 * 1024;

/// Size of a breakdown in memory and in a snapshot, without names and tags.
pub const BYTES_MAX: usize =
    ENDPOINT_COUNTS_BYTES_MAX + LATENCIES_BYTES_MAX + WORKER_COUNTS_BYTES_MAX + windows::BYTES_MAX;

/// The time series of the endpoints and workers of a run. A copy shares all names and columns with the original.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Breakdown {
    /// The first segment of the statistics that it covers.
    first_segment: u32,
    /// The segment that the totals of the run are of. Earlier ones are the warm-up.
    segment: u32,
    /// The row of each endpoint in the two timelines that follow.
    endpoints: Arc<BTreeMap<EndpointKey, u32>>,
    endpoint_counts: Timeline<Counts>,
    /// Its columns are never narrower than those of the counts.
    latencies: Timeline<Bands>,
    workers: Arc<BTreeMap<WorkerId, WorkerRow>>,
    worker_counts: Timeline<Counts>,
    #[serde(default)]
    windows: Option<Windows>,
}

crate::layout!(Breakdown {
    first_segment, segment, endpoints, endpoint_counts, latencies, workers, worker_counts
} since 6 {
    windows
});

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct WorkerRow {
    row: u32,
    tags: Vec<Arc<str>>,
}

/// A point of a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Point {
    /// Its time.
    pub span: Span,
    /// The requests that ended in it.
    pub counts: Counts,
    /// The [`PERCENTILES`] of the window that contains it; `None` for workers, and without latencies.
    pub percentiles_us: Option<[u64; PERCENTILES.len()]>,
}

/// A worker that has reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaggedWorker<'a> {
    pub name: &'a WorkerId,
    /// The tags of its latest incarnation.
    pub tags: &'a [Arc<str>],
}

impl Breakdown {
    /// An empty breakdown of a run whose series begin in one segment of its statistics, and whose totals are of another.
    #[must_use]
    pub fn new(first_segment: u32, segment: u32) -> Self {
        Self { first_segment, segment, ..Self::default() }
    }

    /// Records the tags of a worker, which the cluster may forget before it forgets the run.
    pub fn set_tags(&mut self, worker: &WorkerId, tags: &[Arc<str>]) {
        let row = self.workers.len() as u32;
        let workers = Arc::make_mut(&mut self.workers);
        workers.entry(worker.clone()).or_insert(WorkerRow { row, tags: Vec::new() }).tags = tags.to_vec();
    }

    /// Adds intervals that were just merged into `total`, which decides what counts as "(other)".
    pub fn add(&mut self, intervals: &MergedIntervals, total: &Measurements) {
        for (&(segment, second), interval) in &intervals.seconds {
            if (self.first_segment..=self.segment).contains(&segment) {
                let slot = Slot { second, span: Span { segment, from_us: interval.from_us, to_us: interval.to_us } };
                self.add_endpoints(slot, interval, total);
                self.add_workers(slot, interval);
                self.add_trends(slot, interval, total);
            }
        }
    }

    fn add_endpoints(&mut self, slot: Slot, interval: &MergedInterval, total: &Measurements) {
        let is_warm_up = slot.span.segment != self.segment;
        let endpoints = &interval.measurements.endpoints;
        let in_total = look_up(&total.endpoints, endpoints.keys());
        let known: Vec<_> = look_up(&self.endpoints, endpoints.keys()).map(Option::<&u32>::copied).collect();
        let mut rows = Vec::with_capacity(endpoints.len());
        for (((key, measured), in_total), known) in endpoints.iter().zip(in_total).zip(known) {
            // The totals that bounded the names of a warm-up are gone.
            let has_room = known.is_some() || self.endpoints.len() < limits::ENDPOINTS_MAX;
            let has_own_row = if is_warm_up { has_room } else { in_total.is_some() };
            let row = if has_own_row {
                known.unwrap_or_else(|| self.row_of(key))
            } else {
                self.row_of(&EndpointKey::other(key.kind))
            };
            rows.push((row, measured));
        }
        self.endpoint_counts.add(slot, &mut rows, |counts, measured| counts.merge(Counts::of_endpoint(measured)));
        self.endpoint_counts.fit(ENDPOINT_COUNTS_BYTES_MAX, 1);
        self.latencies.add(slot, &mut rows, |bands, measured| bands.add(measured));
        self.latencies.fit(LATENCIES_BYTES_MAX, self.endpoint_counts.width_s());
    }

    fn row_of(&mut self, key: &EndpointKey) -> u32 {
        let (known, next) = (self.endpoints.get(key).copied(), self.endpoints.len() as u32);
        known.unwrap_or_else(|| *Arc::make_mut(&mut self.endpoints).entry(key.clone()).or_insert(next))
    }

    fn add_workers(&mut self, slot: Slot, interval: &MergedInterval) {
        let workers = look_up(&self.workers, interval.workers.keys()).zip(interval.workers.values());
        let mut rows: Vec<_> = workers.filter_map(|(known, figures)| Some((known?.row, figures.counts?))).collect();
        self.worker_counts.add(slot, &mut rows, |counts, added| counts.merge(*added));
        self.worker_counts.fit(WORKER_COUNTS_BYTES_MAX, 1);
    }

    /// Opens the next segment of the statistics. What came before stays as a warm-up, or is dropped.
    pub fn reset(&mut self, segment: u32, keep_series: bool) {
        let windows = self.windows.take().map(|_| Windows::default());
        if keep_series {
            self.segment = segment;
        } else {
            *self = Self { workers: Arc::clone(&self.workers), ..Self::new(segment, segment) };
        }
        self.windows = windows;
    }

    /// Shrinks the histograms of an ended run to what its [`PERCENTILES`] need. Nothing may be added afterwards.
    pub fn finish(&mut self) {
        self.finish_with(windows::WINDOWS_MAX);
    }

    /// The same with windows that are fine enough to select a minute of an hour. They take cluster version 8.
    pub fn finish_with_fine_windows(&mut self) {
        self.finish_with(windows::FINE_WINDOWS_MAX);
    }

    fn finish_with(&mut self, windows_max: usize) {
        self.keep_latency_windows(windows_max);
        self.latencies.rewrite(Bands::keep_only_percentiles);
    }

    /// Whether the totals of the run leave a span out.
    #[must_use]
    pub fn is_warm_up(&self, span: Span) -> bool {
        span.segment != self.segment
    }

    /// The requests of each endpoint in the warm-up; `None` before it has ended.
    #[must_use]
    pub fn count_warm_up(&self) -> Option<BTreeMap<&EndpointKey, u64>> {
        let outputs = outputs_by_row(self.endpoints.values().copied().zip(0..));
        let totals = self.endpoint_counts.sum(self.segment.checked_sub(1)?, &outputs, self.endpoints.len());
        Some(self.endpoints.keys().zip(totals).map(|(key, counts)| (key, counts.requests)).collect())
    }

    /// Seconds that a point of an endpoint covers.
    #[must_use]
    pub fn endpoint_width_s(&self) -> u64 {
        self.endpoint_counts.width_s()
    }

    /// Seconds that the percentiles of an endpoint cover.
    #[must_use]
    pub fn percentile_width_s(&self) -> u64 {
        self.latencies.width_s()
    }

    /// Seconds that a point of a worker covers.
    #[must_use]
    pub fn worker_width_s(&self) -> u64 {
        self.worker_counts.width_s()
    }

    /// The series of each selected endpoint, by name. All have the same spans.
    pub fn endpoint_series(&self, is_selected: impl Fn(&EndpointKey) -> bool) -> Vec<(&EndpointKey, Vec<Point>)> {
        let selected: Vec<_> = self.endpoints.iter().filter(|(key, _)| is_selected(key)).collect();
        let outputs = outputs_by_row(selected.iter().map(|(_, row)| **row).zip(0..));
        let counts = self.endpoint_counts.read(&outputs, selected.len(), |counts| *counts);
        let windows = self.latencies.read(&outputs, selected.len(), Bands::percentiles_us);
        let mut series: Vec<_> = selected.iter().map(|(key, _)| (*key, Vec::with_capacity(counts.len()))).collect();
        for (span, counts) in counts {
            let contains = |window: &Span| window.segment == span.segment && window.from_us <= span.from_us;
            let window = windows.iter().rfind(|(window, _)| contains(window));
            for (output, ((_, points), counts)) in series.iter_mut().zip(counts).enumerate() {
                let percentiles_us = window.filter(|_| counts.timed > 0).and_then(|(_, all)| all[output]);
                points.push(Point { span, counts, percentiles_us });
            }
        }
        series
    }

    /// The series of each worker, by name. All have the same spans.
    #[must_use]
    pub fn worker_series(&self) -> Vec<(TaggedWorker<'_>, Vec<Point>)> {
        let outputs = outputs_by_row(self.workers().map(|(_, row)| row).zip(0..));
        let mut series: Vec<_> = self.workers().map(|(worker, _)| (worker, Vec::new())).collect();
        for (span, counts) in self.worker_counts.read(&outputs, series.len(), |counts| *counts) {
            for ((_, points), counts) in series.iter_mut().zip(counts) {
                points.push(Point { span, counts, percentiles_us: None });
            }
        }
        series
    }

    /// The series of the selected workers together; `None` if there is no such worker.
    pub fn combined_worker_series(&self, is_selected: impl Fn(TaggedWorker<'_>) -> bool) -> Option<Vec<Point>> {
        let outputs =
            outputs_by_row(self.workers().filter(|(worker, _)| is_selected(*worker)).map(|(_, row)| (row, 0)));
        let columns = (!outputs.is_empty()).then(|| self.worker_counts.read(&outputs, 1, |counts| *counts))?;
        Some(
            columns.into_iter().map(|(span, counts)| Point { span, counts: counts[0], percentiles_us: None }).collect(),
        )
    }

    /// For each point of that series, how many of the selected workers are between their first and their last request.
    pub fn count_active_workers(&self, is_selected: impl Fn(TaggedWorker<'_>) -> bool) -> Vec<u64> {
        let rows = Vec::from_iter(self.workers().filter(|(worker, _)| is_selected(*worker)).map(|(_, row)| row));
        let outputs = outputs_by_row(rows.iter().copied().zip(0..));
        let points = self.worker_counts.read(&outputs, rows.len(), |counts| counts.requests > 0);
        let mut active = vec![0; points.len()];
        for worker in 0..rows.len() {
            let has_requests = |(_, each): &(Span, Vec<bool>)| each[worker];
            if let Some((first, last)) = points.iter().position(has_requests).zip(points.iter().rposition(has_requests))
            {
                active[first..=last].iter_mut().for_each(|count| *count += 1);
            }
        }
        active
    }

    /// Each worker's share of the totals of the run, by name.
    #[must_use]
    pub fn worker_totals(&self) -> Vec<(TaggedWorker<'_>, Counts)> {
        let outputs = outputs_by_row(self.workers().map(|(_, row)| row).zip(0..));
        let totals = self.worker_counts.sum(self.segment, &outputs, self.workers.len());
        self.workers().map(|(worker, _)| worker).zip(totals).collect()
    }

    fn workers(&self) -> impl Iterator<Item = (TaggedWorker<'_>, u32)> {
        self.workers.iter().map(|(name, known)| (TaggedWorker { name, tags: &known.tags }, known.row))
    }
}

/// Pairs of a row and the output that it is read into, indexed by row.
fn outputs_by_row(pairs: impl Iterator<Item = (u32, usize)>) -> Vec<Option<usize>> {
    let mut outputs = Vec::new();
    for (row, output) in pairs {
        outputs.resize(outputs.len().max(row as usize + 1), None);
        outputs[row as usize] = Some(output);
    }
    outputs
}

/// The value of each key, which come in ascending order. A batch has most keys of the map, so one pass beats a search for each.
fn look_up<'a, K: Ord, V>(
    map: &'a BTreeMap<K, V>,
    keys: impl Iterator<Item = &'a K>,
) -> impl Iterator<Item = Option<&'a V>> {
    let mut entries = map.iter().peekable();
    keys.map(move |key| {
        loop {
            match entries.peek()?.0.cmp(key) {
                Ordering::Less => _ = entries.next(),
                Ordering::Equal => return entries.next().map(|(_, value)| value),
                Ordering::Greater => return None,
            }
        }
    })
}
