//! The measured time of a run in a few windows, with full histograms. They show how much a statistic varies over time.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::bands::Bands;
use super::timeline::{Cell, Slot, Timeline};
use super::{Breakdown, Counts, Span, outputs_by_row};
use crate::stats::endpoint::EndpointKey;
use crate::stats::histogram::Histogram;
use crate::stats::measurements::Measurements;
use crate::stats::metrics::Fixed;
use crate::stats::run::MergedInterval;
use crate::stats::varint;

/// The windows that comparisons read.
pub(super) const WINDOWS_MAX: usize = 24;

/// The windows that are stored for periods: 32 s wide in a run of an hour.
pub(super) const FINE_WINDOWS_MAX: usize = 128;

const LATENCIES_BYTES_MAX: usize = 2 * 1024 * 1024;
const TRENDS_BYTES_MAX: usize = 1024 * 1024;
pub(super) const BYTES_MAX: usize = LATENCIES_BYTES_MAX + TRENDS_BYTES_MAX;

/// The bands of a coarse histogram that are not empty, ascending, with their counts.
pub type BandCounts = Vec<(u32, u64)>;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Windows {
    /// Filled when the run ends.
    latencies: Timeline<Bands>,
    trend_rows: Arc<BTreeMap<Arc<str>, u32>>,
    trends: Timeline<TrendWindow>,
}

/// The values of a trend in one window.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrendWindow {
    /// Their number.
    pub count: u64,
    pub sum: Fixed,
    /// Those that are not negative.
    histogram: Histogram,
}

/// A value for each name and window.
#[derive(Debug)]
pub struct WindowTable<K, T> {
    /// The windows; none if they were not kept.
    pub spans: Vec<Span>,
    /// The values of each name, in that order.
    pub rows: BTreeMap<K, Vec<T>>,
}

impl Default for TrendWindow {
    fn default() -> Self {
        Self { count: 0, sum: Fixed(0), histogram: Histogram::new(1) }
    }
}

impl TrendWindow {
    /// Its histogram.
    #[must_use]
    pub fn bands(&self) -> BandCounts {
        self.histogram.buckets.to_vec()
    }

    fn add(&mut self, count: u64, sum: Fixed, histogram: &Histogram) {
        (self.count, self.sum.0) = (self.count.saturating_add(count), self.sum.0.saturating_add(sum.0));
        self.histogram.merge(histogram);
    }
}

impl Cell for TrendWindow {
    fn merge_packed(&mut self, mut bytes: &[u8]) {
        let [count, high, low] = std::array::from_fn(|_| varint::read(&mut bytes).unwrap_or(0));
        if let Ok(histogram) = Histogram::from_bytes(bytes) {
            self.add(count, (high.cast_signed(), low).into(), &histogram);
        }
    }

    fn pack(&self, bytes: &mut Vec<u8>) {
        let (high, low): (i64, u64) = self.sum.into();
        [self.count, high.cast_unsigned(), low].into_iter().for_each(|value| varint::write(bytes, value));
        bytes.extend(self.histogram.to_bytes());
    }
}

impl Breakdown {
    /// The same with windows, which take cluster version 6.
    #[must_use]
    pub fn with_windows(self) -> Self {
        Self { windows: Some(Windows::default()), ..self }
    }

    pub(super) fn add_trends(&mut self, slot: Slot, interval: &MergedInterval, total: &Measurements) {
        let Some(windows) = self.windows.as_mut().filter(|_| slot.span.segment == self.segment) else { return };
        let mut rows = Vec::new();
        for (name, values) in &interval.measurements.metrics.0 {
            if values.kind().is_trend() && total.metrics.0.contains_key(name) {
                let next = windows.trend_rows.len() as u32;
                rows.push((*Arc::make_mut(&mut windows.trend_rows).entry(Arc::clone(name)).or_insert(next), values));
            }
        }
        if !rows.is_empty() {
            windows.trends.add(slot, &mut rows, |cell, values| cell.add(values.count(), values.sum(), values.times()));
            windows.trends.fit_columns(WINDOWS_MAX, TRENDS_BYTES_MAX, 1);
        }
    }

    pub(super) fn keep_latency_windows(&mut self, windows_max: usize) {
        if let Some(windows) = &mut self.windows {
            windows.latencies = self.latencies.coarsen(self.segment, windows_max, LATENCIES_BYTES_MAX);
        }
    }

    /// The finest histograms that can be merged: those of the series, until the run ends and keeps only their percentiles.
    pub(super) fn find_whole_histograms(&self) -> Option<&Timeline<Bands>> {
        let kept = &self.windows.as_ref()?.latencies;
        Some(if kept.is_empty() { &self.latencies } else { kept })
    }

    /// The same with the latency windows so far, for a run that has not ended.
    #[must_use]
    pub fn with_latency_windows(&self) -> Self {
        let mut so_far = self.clone();
        so_far.keep_latency_windows(WINDOWS_MAX);
        so_far
    }

    /// The counts of each endpoint.
    #[must_use]
    pub fn count_windows(&self) -> WindowTable<EndpointKey, Counts> {
        let counts = self.endpoint_counts.coarsen(self.segment, WINDOWS_MAX, usize::MAX);
        read(&counts, &self.endpoints, |counts| *counts)
    }

    /// The latencies of each endpoint, once the run has ended.
    #[must_use]
    pub fn latency_windows(&self) -> WindowTable<EndpointKey, BandCounts> {
        let kept = self.windows.clone().unwrap_or_default().latencies;
        read(&kept.coarsen(self.segment, WINDOWS_MAX, LATENCIES_BYTES_MAX), &self.endpoints, Bands::to_sparse)
    }

    /// The values of each trend.
    #[must_use]
    pub fn trend_windows(&self) -> WindowTable<Arc<str>, TrendWindow> {
        let windows = self.windows.clone().unwrap_or_default();
        read(&windows.trends, &windows.trend_rows, TrendWindow::clone)
    }
}

fn read<C: Cell, K: Clone + Ord, T>(
    timeline: &Timeline<C>,
    rows: &BTreeMap<K, u32>,
    value: fn(&C) -> T,
) -> WindowTable<K, T> {
    let mut table = WindowTable { spans: Vec::new(), rows: rows.keys().map(|key| (key.clone(), Vec::new())).collect() };
    for (span, values) in timeline.read(&outputs_by_row(rows.values().copied().zip(0..)), rows.len(), value) {
        table.spans.push(span);
        table.rows.values_mut().zip(values).for_each(|(row, value)| row.push(value));
    }
    table
}
