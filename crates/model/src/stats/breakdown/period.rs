//! The statistics of a part of a run. Histograms are merged, so the part consists of whole windows.

use std::ops::Range;

use super::bands::Bands;
use super::{Breakdown, Counts, PERCENTILES, Span, outputs_by_row};
use crate::stats::endpoint::EndpointKey;

/// The requests that ended in some windows of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Period<'a> {
    /// From the start of its first window to the end of its last.
    pub span: Span,
    /// The width of a window.
    pub window_s: u64,
    /// All requests, without transactions.
    pub total: PeriodFigures,
    /// The endpoints and transactions that have any.
    pub rows: Vec<(&'a EndpointKey, PeriodFigures)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeriodFigures {
    pub counts: Counts,
    /// The [`PERCENTILES`]; `None` without latencies, and for a run that kept no histograms.
    pub percentiles_us: Option<[u64; PERCENTILES.len()]>,
}

impl Breakdown {
    /// The windows nearest to a range of plan time; `None` if it has none. A warm-up is part of no period.
    #[must_use]
    pub fn select_period(&self, range_us: &Range<u64>) -> Option<Period<'_>> {
        let histograms = self.find_whole_histograms();
        let ((span, seconds), window_s) = match histograms {
            Some(windows) => (windows.snap(self.segment, range_us)?, windows.width_s()),
            None => (self.endpoint_counts.snap(self.segment, range_us)?, self.endpoint_counts.width_s()),
        };
        let sum = |outputs: &[Option<usize>], count: usize| -> Vec<PeriodFigures> {
            let counts = self.endpoint_counts.sum_seconds(self.segment, &seconds, outputs, count);
            let bands = histograms.map(|windows| windows.sum_seconds(self.segment, &seconds, outputs, count));
            let figures = |(at, counts)| {
                let own: Option<&Bands> = bands.as_ref().map(|bands| &bands[at]);
                PeriodFigures { counts, percentiles_us: own.and_then(Bands::percentiles_us) }
            };
            counts.into_iter().enumerate().map(figures).collect()
        };
        let requests = self.endpoints.iter().filter(|(key, _)| !key.is_transaction());
        let total = sum(&outputs_by_row(requests.map(|(_, row)| (*row, 0))), 1)[0];
        let each = sum(&outputs_by_row(self.endpoints.values().copied().zip(0..)), self.endpoints.len());
        let rows = self.endpoints.keys().zip(each).filter(|(_, figures)| figures.counts.requests > 0).collect();
        Some(Period { span, window_s, total, rows })
    }
}
