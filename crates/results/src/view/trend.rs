//! The metrics of a run in the trend of its scenario.

use akrida_state::limits::TREND_REASON_BYTES_MAX;
use akrida_state::run::Run;
use akrida_state::trends::TrendRecord;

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

    /// What is kept of it after its run is evicted; `None` until its verdict is final.
    #[must_use]
    pub fn to_record(&self) -> Option<TrendRecord> {
        let Self { line, elapsed_s, percentiles_us: [p50_us, p95_us, p99_us] } = self;
        Some(TrendRecord {
            run: line.run.id,
            started_unix_ms: line.run.started_unix_ms,
            ended_unix_ms: line.run.ended_unix_ms?,
            label: line.run.profile.as_deref().map(Box::from),
            owner: line.run.origin.owner.as_deref().map(Box::from),
            version: line.run.origin.version.as_deref().and_then(|version| version.parse().ok()),
            users_max: line.run.users_max,
            elapsed_us: (elapsed_s * 1e6).round() as u64,
            requests: line.requests,
            failures: line.failures,
            percentiles_us: p50_us.zip(*p95_us).zip(*p99_us).map(|((p50, p95), p99)| [p50, p95, p99]),
            thresholds_missed: line.thresholds_missed.try_into().unwrap_or(u32::MAX),
            validity: line.validity as u8,
            exit_code: line.verdict.exit_code?,
            reason: (!line.verdict.reasons.is_empty()).then(|| shorten(&line.verdict.reasons.join("; "))),
        })
    }
}

fn shorten(text: &str) -> Box<str> {
    if text.len() <= TREND_REASON_BYTES_MAX {
        return text.into();
    }
    format!("{}…", &text[..text.floor_char_boundary(TREND_REASON_BYTES_MAX - '…'.len_utf8())]).into()
}
