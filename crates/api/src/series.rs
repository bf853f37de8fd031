//! Time series by endpoint and by worker, and the ranking of workers.

use akrida_model::stats::breakdown::{Counts, Point, TaggedWorker};
use akrida_results::view::RunView;
use akrida_results::view::breakdown::{self, WorkerOrder};
use serde::Serialize;
use utoipa::ToSchema;

/// The time series of an endpoint, or of one or more workers.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct TimeSeries {
    /// Why the run has no series; null if it has.
    pub unavailable: Option<String>,
    /// Seconds that a point covers, except at the start and end of the run and of its warm-up.
    pub width_s: u64,
    /// Seconds that percentiles cover: the points in one such window share them. Null for workers.
    pub percentile_width_s: Option<u64>,
    /// The points, oldest first.
    pub points: Vec<TimeSeriesPoint>,
}

/// The requests that ended in a span of time. Latencies are null without any; percentiles are within 3.2 %, and null for
/// workers.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct TimeSeriesPoint {
    /// Its start, milliseconds since the Unix epoch.
    pub unix_ms: u64,
    /// Its width in seconds.
    pub width_s: f64,
    /// Whether it belongs to a warm-up that has ended, which the totals leave out.
    pub warm_up: bool,
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// Requests per second.
    pub rps: f64,
    /// Failures per second.
    pub failures_per_s: f64,
    /// Their latencies.
    #[serde(flatten)]
    #[schema(inline)]
    pub latencies: LatencyFigures,
    /// In a series of workers: how many of them are between their first and their last request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workers: Option<u64>,
}

/// The latencies of some requests.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, ToSchema)]
pub struct LatencyFigures {
    /// Mean latency.
    pub mean_us: Option<f64>,
    /// Longest latency.
    pub max_us: Option<u64>,
    /// Median latency.
    pub p50_us: Option<u64>,
    /// 90th percentile.
    pub p90_us: Option<u64>,
    /// 95th percentile.
    pub p95_us: Option<u64>,
    /// 99th percentile.
    pub p99_us: Option<u64>,
}

/// The workers of a run and their tags, the worst first.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct WorkerRanking {
    /// Why the run has no per-worker statistics; null if it has them.
    pub unavailable: Option<String>,
    /// The number of workers, including those beyond the limit.
    pub worker_count: u64,
    /// All of them together.
    pub total: WorkerTotals,
    /// The workers, up to the limit.
    pub workers: Vec<RankedWorker>,
    /// Their tags, up to the limit.
    pub tags: Vec<RankedTag>,
}

/// A worker in a ranking.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct RankedWorker {
    /// The worker's id, as given with `--node-id` or generated.
    pub name: String,
    /// The tags by which runs select the worker.
    pub tags: Vec<String>,
    /// The worker's share of the run's totals.
    #[serde(flatten)]
    #[schema(inline)]
    pub totals: WorkerTotals,
}

/// The workers with a tag.
#[derive(Clone, Debug, PartialEq, Serialize, ToSchema)]
pub struct RankedTag {
    /// The tag that these workers share.
    pub name: String,
    /// How many workers have it.
    pub worker_count: u64,
    /// Their share of the run's totals.
    #[serde(flatten)]
    #[schema(inline)]
    pub totals: WorkerTotals,
}

/// The share of one or more workers in the totals of a run.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, ToSchema)]
pub struct WorkerTotals {
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// Requests per second over the whole run.
    pub rps: f64,
    /// Failures per request.
    pub fail_ratio: f64,
    /// Mean latency.
    pub mean_us: Option<f64>,
    /// Longest latency.
    pub max_us: Option<u64>,
}

impl TimeSeries {
    /// That of an endpoint; `None` if the run has series, and no such endpoint.
    #[must_use]
    pub fn of_endpoint(view: &RunView, method: &str, name: &str) -> Option<Self> {
        let breakdown = view.breakdown.get();
        let found = breakdown.endpoint_series(|key| (&*key.method, &*key.name) == (method, name)).into_iter().next();
        let series = Self::from_points(view, found.map(|(_, points)| points), breakdown.endpoint_width_s())?;
        Some(Self { percentile_width_s: Some(breakdown.percentile_width_s()), ..series })
    }

    /// That of all workers with this name and tag together; `None` if the run has series, and no such worker.
    #[must_use]
    pub fn of_workers(view: &RunView, name: Option<&str>, tag: Option<&str>) -> Option<Self> {
        let breakdown = view.breakdown.get();
        let is_selected = |worker: TaggedWorker<'_>| {
            name.is_none_or(|name| &*worker.name.0 == name)
                && tag.is_none_or(|tag| worker.tags.iter().any(|own| &**own == tag))
        };
        let found = breakdown.combined_worker_series(is_selected);
        let mut series = Self::from_points(view, found, breakdown.worker_width_s())?;
        for (point, workers) in series.points.iter_mut().zip(breakdown.count_active_workers(is_selected)) {
            point.workers = Some(workers);
        }
        Some(series)
    }

    fn from_points(view: &RunView, points: Option<Vec<Point>>, width_s: u64) -> Option<Self> {
        let points = points.or_else(|| (!view.breakdown.is_recorded()).then(Vec::new))?;
        Some(Self {
            unavailable: view.series_unavailable().map(str::to_owned),
            width_s,
            percentile_width_s: None,
            points: view.series_points(&points).iter().map(TimeSeriesPoint::from_point).collect(),
        })
    }
}

impl LatencyFigures {
    pub(crate) fn new(counts: &Counts, percentiles_us: Option<[u64; 4]>) -> Self {
        let [p50_us, p90_us, p95_us, p99_us] = percentiles_us.map_or([None; 4], |all| all.map(Some));
        Self { mean_us: counts.mean_us(), max_us: counts.longest_us(), p50_us, p90_us, p95_us, p99_us }
    }
}

impl TimeSeriesPoint {
    fn from_point(point: &breakdown::SeriesPoint) -> Self {
        Self {
            unix_ms: point.unix_ms,
            width_s: point.width_s,
            warm_up: point.is_warm_up,
            requests: point.counts.requests,
            failures: point.counts.failures,
            rps: point.rps(),
            failures_per_s: point.failures_per_s(),
            latencies: LatencyFigures::new(&point.counts, point.percentiles_us),
            workers: None,
        }
    }
}

impl WorkerRanking {
    /// Ranks the workers of a run, or those with a tag.
    #[must_use]
    pub fn rank(view: &RunView, order: WorkerOrder, tag: Option<&str>, limit: usize) -> Self {
        let breakdown::WorkerRanking { workers, tags } = view.rank_workers(order, tag);
        let totals = |counts: &Counts| WorkerTotals {
            requests: counts.requests,
            failures: counts.failures,
            rps: view.rps_of(counts),
            fail_ratio: counts.fail_ratio(),
            mean_us: counts.mean_us(),
            max_us: counts.longest_us(),
        };
        let ranked_workers = workers.iter().take(limit).map(|(worker, counts)| RankedWorker {
            name: worker.name.to_string(),
            tags: worker.tags.iter().map(ToString::to_string).collect(),
            totals: totals(counts),
        });
        let ranked_tags = tags.into_iter().take(limit).map(|(name, worker_count, counts)| RankedTag {
            name: name.to_owned(),
            worker_count,
            totals: totals(&counts),
        });
        Self {
            unavailable: view.series_unavailable().map(str::to_owned),
            worker_count: workers.len() as u64,
            total: totals(&workers.iter().map(|(_, counts)| *counts).sum()),
            workers: ranked_workers.collect(),
            tags: ranked_tags.collect(),
        }
    }
}
