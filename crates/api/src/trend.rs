//! The trend of a scenario over HTTP.

use akrida_results::validity;
use akrida_results::view::Status;
use akrida_results::view::trend::TrendPoint;
use akrida_state::trends::TrendRecord;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{RunHeadline, RunListed, RunVerdict};

/// The ended runs of one scenario.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Trend {
    /// The name of the scenario or its file.
    pub scenario: String,
    /// The id of its baseline.
    pub baseline: Option<String>,
    /// Its runs, the oldest first.
    pub runs: Vec<TrendRun>,
    /// Further runs of a named scenario, of which only these figures are left; the oldest first.
    #[serde(default)]
    pub evicted: Vec<TrendRun>,
}

/// A run with its main figures, in the list of runs and in a trend.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct TrendRun {
    /// What identifies it, and its verdict.
    #[serde(flatten)]
    #[schema(inline)]
    pub listed: RunListed,
    /// The peak number of users in its plan.
    pub users_max: u64,
    /// The length of its statistics, in seconds.
    pub elapsed_s: f64,
    /// Requests per second.
    pub rps: f64,
    /// Failures per request.
    pub fail_ratio: f64,
    /// The median of all requests, in microseconds; `None` without requests.
    pub p50_us: Option<u64>,
    /// The 95th percentile of all latencies, in microseconds.
    pub p95_us: Option<u64>,
    /// The 99th percentile of all latencies, in microseconds.
    pub p99_us: Option<u64>,
    /// Its result, or how it stands while it is active; absent for an evicted run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<RunHeadline>,
}

impl Trend {
    /// The trend of these runs, the oldest first, and of the records of others.
    #[must_use]
    pub fn new<'a>(
        scenario: String,
        points: &[TrendPoint],
        records: impl IntoIterator<Item = &'a TrendRecord>,
    ) -> Self {
        let evicted = records.into_iter().filter(|record| points.iter().all(|point| point.line.run.id != record.run));
        let mut evicted: Vec<_> = evicted.map(|record| TrendRun::from_record(&scenario, record)).collect();
        evicted.sort_by_key(|run| run.listed.started_unix_ms);
        let runs: Vec<_> = points.iter().map(TrendRun::from_point).collect();
        let baseline = runs.iter().find(|run| run.listed.is_baseline).map(|run| run.listed.id.clone());
        Self { scenario, baseline, runs, evicted }
    }
}

impl TrendRun {
    #[must_use]
    pub fn from_point(TrendPoint { line, elapsed_s, percentiles_us }: &TrendPoint) -> Self {
        let [p50_us, p95_us, p99_us] = *percentiles_us;
        Self {
            listed: RunListed::from_line(line),
            users_max: line.run.users_max,
            elapsed_s: *elapsed_s,
            rps: ratio(line.requests, *elapsed_s),
            fail_ratio: ratio(line.failures, line.requests as f64),
            p50_us,
            p95_us,
            p99_us,
            result: Some(RunHeadline::from(&line.result)),
        }
    }

    fn from_record(scenario: &str, record: &TrendRecord) -> Self {
        let TrendRecord { requests, failures, exit_code, .. } = *record;
        let (elapsed_s, reasons) =
            (record.elapsed_us as f64 / 1e6, Vec::from_iter(record.reason.clone().map(String::from)));
        let [p50_us, p95_us, p99_us] = record.percentiles_us.map_or([None; 3], |values| values.map(Some));
        let listed = RunListed {
            id: record.run.to_string(),
            scenario: scenario.to_owned(),
            profile: record.label.clone().map(String::from),
            notes: String::new(),
            status: Status::Stopped.as_str().to_owned(),
            started_unix_ms: record.started_unix_ms,
            ended_unix_ms: Some(record.ended_unix_ms),
            users: 0,
            requests,
            failures,
            thresholds_missed: record.thresholds_missed.into(),
            validity: validity::Verdict::from_position(record.validity).as_str().to_owned(),
            owner: record.owner.clone().map(String::from),
            version: record.version.map(|version| version.to_string()),
            is_named: true,
            is_baseline: false,
            verdict: Some(RunVerdict { passed: exit_code == 0, exit_code, reasons, warnings: Vec::new() }),
            headline: None,
        };
        let (rps, fail_ratio) = (ratio(requests, elapsed_s), ratio(failures, requests as f64));
        Self { listed, users_max: record.users_max, elapsed_s, rps, fail_ratio, p50_us, p95_us, p99_us, result: None }
    }
}

fn ratio(count: u64, whole: f64) -> f64 {
    if whole > 0.0 { count as f64 / whole } else { 0.0 }
}
