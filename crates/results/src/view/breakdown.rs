//! The time series of endpoints and workers as they are shown, and the ranking of workers.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use akrida_model::stats::breakdown::{Breakdown, Counts, Point, TaggedWorker};
use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

use super::RunView;

/// The breakdown of a run, shared with the state. Clients fetch a view every second, so it is serialized only once the run
/// is over, or on request.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BreakdownView {
    recorded: Option<Arc<Breakdown>>,
    #[serde(skip)]
    is_serialized: bool,
}

impl BreakdownView {
    pub(crate) fn from_run(run: &Run) -> Self {
        Self { recorded: run.breakdown().cloned(), is_serialized: run.is_over() }
    }

    pub(crate) fn is_omitted(&self) -> bool {
        self.recorded.is_none() || !self.is_serialized
    }

    /// Whether the run has a breakdown.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        self.recorded.is_some()
    }

    /// The breakdown; an empty one if the run has none.
    #[must_use]
    pub fn get(&self) -> &Breakdown {
        static EMPTY: LazyLock<Breakdown> = LazyLock::new(Breakdown::default);
        self.recorded.as_deref().unwrap_or(&EMPTY)
    }
}

impl From<Breakdown> for BreakdownView {
    fn from(breakdown: Breakdown) -> Self {
        Self { recorded: Some(Arc::new(breakdown)), is_serialized: true }
    }
}

/// A point of the series of an endpoint or a worker.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SeriesPoint {
    /// Its start, milliseconds since the Unix epoch.
    pub unix_ms: u64,
    /// Its width in seconds, more than 0.
    pub width_s: f64,
    /// Whether the totals leave it out.
    pub is_warm_up: bool,
    /// The requests that ended in it.
    pub counts: Counts,
    /// p50, p90, p95 and p99; `None` for workers, and without latencies.
    pub percentiles_us: Option<[u64; 4]>,
}

impl SeriesPoint {
    /// Requests per second.
    #[must_use]
    pub fn rps(&self) -> f64 {
        self.counts.requests as f64 / self.width_s
    }

    /// Failures per second.
    #[must_use]
    pub fn failures_per_s(&self) -> f64 {
        self.counts.failures as f64 / self.width_s
    }
}

/// Which workers come first in a ranking.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WorkerOrder {
    /// The highest mean latency.
    #[default]
    Latency,
    /// The highest share of failures.
    Failures,
    /// The fewest requests.
    Requests,
    /// Alphabetical.
    Name,
}

impl WorkerOrder {
    fn compare(self, one: &Counts, other: &Counts) -> Ordering {
        let mean_us = |counts: &Counts| counts.mean_us().unwrap_or(-1.0);
        match self {
            Self::Latency => mean_us(other).total_cmp(&mean_us(one)),
            Self::Failures => other.fail_ratio().total_cmp(&one.fail_ratio()),
            Self::Requests => one.requests.cmp(&other.requests),
            Self::Name => Ordering::Equal,
        }
    }
}

/// The workers of a run and their tags, each with its share of the totals. Equal ones are in the order of their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerRanking<'a> {
    pub workers: Vec<(TaggedWorker<'a>, Counts)>,
    /// Each tag, the number of its workers, and their sum.
    pub tags: Vec<(&'a str, u64, Counts)>,
}

impl RunView {
    /// The same view, with a breakdown that is serialized although the run is active.
    #[must_use]
    pub fn with_serialized_breakdown(mut self) -> Self {
        self.breakdown.is_serialized = true;
        self
    }

    /// Why a run that has statistics has no series by endpoint and worker.
    #[must_use]
    pub fn series_unavailable(&self) -> Option<&'static str> {
        (!self.breakdown.is_recorded() && !self.history.is_empty())
            .then_some("This run has no time series by endpoint or worker: it began before all masters were upgraded.")
    }

    /// Points of the breakdown, on the wall clock.
    #[must_use]
    pub fn series_points(&self, points: &[Point]) -> Vec<SeriesPoint> {
        let convert = |&Point { span, counts, percentiles_us }| SeriesPoint {
            unix_ms: self.run.started_unix_ms.saturating_add(span.from_us / 1_000),
            width_s: span.width_us().max(1) as f64 / 1e6,
            is_warm_up: self.breakdown.get().is_warm_up(span),
            counts,
            percentiles_us,
        };
        points.iter().map(convert).collect()
    }

    /// Requests per second of a share of the totals, over the same time as the rate of the whole run.
    #[must_use]
    pub fn rps_of(&self, counts: &Counts) -> f64 {
        if self.elapsed_s > 0.0 { counts.requests as f64 / self.elapsed_s } else { 0.0 }
    }

    /// Ranks the workers, or those with a tag.
    #[must_use]
    pub fn rank_workers(&self, order: WorkerOrder, tag: Option<&str>) -> WorkerRanking<'_> {
        let mut workers = self.breakdown.get().worker_totals();
        workers.retain(|(worker, _)| tag.is_none_or(|tag| worker.tags.iter().any(|own| &**own == tag)));
        workers.sort_by(|one, other| order.compare(&one.1, &other.1));
        let mut sums: BTreeMap<&str, (u64, Counts)> = BTreeMap::new();
        for &(worker, counts) in &workers {
            for tag in worker.tags.iter().collect::<BTreeSet<_>>() {
                let (members, sum) = sums.entry(tag).or_default();
                *members += 1;
                sum.merge(counts);
            }
        }
        let mut tags: Vec<_> = sums.into_iter().map(|(tag, (members, sum))| (tag, members, sum)).collect();
        tags.sort_by(|one, other| order.compare(&one.2, &other.2));
        WorkerRanking { workers, tags }
    }
}
