//! The metrics of a run in the trend of its scenario.

use akrida_state::run::Run;

use super::line::RunLine;
use super::progress;

/// One run of a trend.
#[derive(Clone, Debug, PartialEq)]
pub struct TrendPoint {
    pub line: RunLine,
    /// The length of its statistics, in seconds.
    pub elapsed_s: f64,
    /// The p50, p95 and p99 of all requests, in microseconds; `None` without response times.
    pub percentiles_us: [Option<u64>; 3],
}

impl TrendPoint {
    /// The values match the aggregate in the run's view.
    #[must_use]
    pub fn from_run(run: &Run) -> Self {
        let latency = run.stats().total.total().latency();
        let percentiles_us = [0.5, 0.95, 0.99].map(|quantile| latency.quantile_us(quantile));
        Self { line: RunLine::from_run(run), elapsed_s: progress::elapsed_s(run), percentiles_us }
    }
}
