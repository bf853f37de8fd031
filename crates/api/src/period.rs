//! The statistics of a period of a run.

use akrida_model::stats::breakdown::PeriodFigures;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_results::view::RunView;
use serde::Serialize;
use utoipa::ToSchema;

use crate::series::LatencyFigures;

/// The requests that ended in a period, which consists of whole stored windows.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct PeriodStatistics {
    /// The start of its first window, in seconds since the start of the run.
    pub from_s: f64,
    /// The end of its last window.
    pub to_s: f64,
    /// The width of a window, in seconds.
    pub window_s: u64,
    /// All requests together.
    pub totals: PeriodLine,
    /// The endpoints that have requests in it.
    pub endpoints: Vec<PeriodLine>,
    /// The same for transactions.
    pub groups: Vec<PeriodLine>,
}

/// A row of the statistics in a period. Percentiles are within 3.2 %, and null for runs from before 0.3.0.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct PeriodLine {
    /// As in the statistics.
    pub method: String,
    /// As in the statistics.
    pub name: String,
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// Requests that have a latency.
    pub timed: u64,
    /// Their latencies.
    #[serde(flatten)]
    #[schema(inline)]
    pub latencies: LatencyFigures,
}

impl PeriodStatistics {
    /// Those of the windows nearest to these seconds; `None` if the run has no window there.
    #[must_use]
    pub fn select(view: &RunView, from_s: f64, to_s: f64) -> Option<Self> {
        let period = view.breakdown.get().select_period(&((from_s * 1e6) as u64..(to_s * 1e6) as u64))?;
        let list = |is_transaction: bool| {
            let rows = period.rows.iter().filter(|(key, _)| key.is_transaction() == is_transaction);
            rows.map(|(key, figures)| PeriodLine::new(key, figures)).collect()
        };
        Some(Self {
            from_s: period.span.from_us as f64 / 1e6,
            to_s: period.span.to_us as f64 / 1e6,
            window_s: period.window_s,
            totals: PeriodLine::new(&EndpointKey::request("", "Aggregated"), &period.total),
            endpoints: list(false),
            groups: list(true),
        })
    }
}

impl PeriodLine {
    fn new(key: &EndpointKey, PeriodFigures { counts, percentiles_us }: &PeriodFigures) -> Self {
        Self {
            method: key.method.to_string(),
            name: key.name.to_string(),
            requests: counts.requests,
            failures: counts.failures,
            timed: counts.timed,
            latencies: LatencyFigures::new(counts, *percentiles_us),
        }
    }
}
