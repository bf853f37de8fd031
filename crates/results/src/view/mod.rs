//! Views: the data that tables, files and pages show, derived from the replicated state.
//!
//! A view is complete: the code that renders it needs nothing else, neither the state nor a clock.

pub mod analysis;
mod before;
pub mod breakdown;
mod brief;
pub mod build;
mod circumstances;
mod failures;
mod history;
pub mod hooks;
pub mod inactive_users;
pub mod line;
pub mod loads;
pub mod master_side;
pub mod observed;
pub mod old_side;
pub mod origin;
pub(crate) mod progress;
pub(crate) mod raised;
mod request_errors;
pub mod samples;
pub mod search;
pub mod series_changes;
pub mod shortfall;
pub mod silence;
pub mod time_lost;
pub mod time_share;
pub mod trend;

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_criteria::threshold::result::ThresholdResult;
use akrida_model::ids::{RunId, WorkerId};
use akrida_model::plan::arrivals::{ArrivalRate, Distribution};
use akrida_model::script_rules::{self, ScriptRules};
use akrida_model::stats::client_paths::ClientPaths;
use akrida_model::stats::heat::HeatMap;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::load_report::UsersOutOfRows;
use akrida_model::stats::metrics::Metrics;
use akrida_model::stats::servers::Servers;
use akrida_model::stats::unanswered::Unanswered;
use akrida_model::stop_reason::StopReason;
use akrida_state::drill::DrillNote;
use akrida_state::gate::Gate;
use akrida_state::worker::LossReason;
use serde::{Deserialize, Serialize};

pub use self::failures::{ErrorView, FailureGroupView, ReasonView};
use self::hooks::HooksView;
use self::master_side::{LostHostView, MasterSideView};
use self::shortfall::{LoadTotals, Shortfall};
use crate::check::Evidence;
use crate::notices::ListedNotice;
use crate::validity::Validity;
use crate::verdict::{Defects, Verdict};

/// A run as users see it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RunView {
    /// Which run and how it was started.
    pub run: RunInfo,
    /// Where it stands.
    pub status: Status,
    /// Length of the current statistics segment so far, in seconds of plan time. After the end of the plan it grows only
    /// with requests that end.
    pub elapsed_s: f64,
    /// Users that exist.
    pub user_count: u64,
    /// Users that exist, per class in the order of the scenario.
    pub users_per_class: Vec<(Arc<str>, u64)>,
    /// Requests, sorted by name and method.
    pub endpoints: Vec<EndpointView>,
    /// Transactions, sorted by name; not part of the total.
    pub groups: Vec<EndpointView>,
    /// All requests together: method "" and name "Aggregated".
    pub total: EndpointView,
    /// Failures, sorted by name, method and text.
    pub errors: Vec<ErrorView>,
    /// The failures of requests by cause; none from masters before 0.5.0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failure_groups: Vec<FailureGroupView>,
    /// Exceptions, sorted by message.
    pub exceptions: Vec<ExceptionView>,
    /// What the generator itself could not do, by kind.
    pub generator_errors: Vec<(Arc<str>, u64)>,
    /// Requests that were written to the wire in full and are over, redirects included.
    pub http_exchanges: u64,
    /// Requests in flight that were cut off because the run stopped.
    pub interrupted: u64,
    /// How late the generator started what it had planned.
    pub schedule_lag: Option<Histogram>,
    /// What became of the arrivals of an open model; `None` in a closed model.
    pub arrivals: Option<ArrivalsView>,
    /// What came of the thresholds, in the order of the scenario.
    pub thresholds: Vec<ThresholdResult>,
    /// The time series, oldest first.
    pub history: Vec<HistoryPoint>,
    /// What happened to the cluster in mid-run.
    pub incidents: Incidents,
    /// Whether the generator spoiled the run.
    pub validity: Validity,
    /// How latencies were spread over the time of the series.
    #[serde(default)]
    pub heat: HeatMap,
    /// Requests whose latency was rounded before it came to us, to two digits and whole milliseconds.
    #[serde(default)]
    pub rounded_latencies: u64,
    /// Its master-side code; `None` unless the run is hosted.
    #[serde(default)]
    pub master_side: Option<MasterSideView>,
    /// Its setup, refreshes and teardown.
    #[serde(default, skip_serializing_if = "HooksView::is_empty")]
    pub hooks: HooksView,
    /// How the requests of a locustfile's `self.client` were sent.
    #[serde(default, skip_serializing_if = "ClientPaths::is_empty")]
    pub client_paths: ClientPaths,
    /// The loads of a run that has several, or counts iterations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loads: Vec<loads::LoadView>,
    /// Its capacity search; `None` if its load is given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub search: Option<search::SearchView>,
    /// The custom metrics: all that are declared, and those of streams that had events.
    #[serde(default, skip_serializing_if = "Metrics::is_empty")]
    pub metrics: Metrics,
    /// The time series of each endpoint and each worker.
    #[serde(default, skip_serializing_if = "breakdown::BreakdownView::is_omitted")]
    pub breakdown: breakdown::BreakdownView,
    /// Examples of failures and of slow requests.
    #[serde(default, skip_serializing_if = "samples::SamplesView::is_empty")]
    pub samples: samples::SamplesView,
    /// The interrupted requests by name.
    #[serde(default)]
    pub unanswered: Unanswered,
    /// The built-in metrics that have values. Clients of 0.2.0 read theirs from the fields above.
    #[serde(default)]
    pub builtins: Metrics,
    /// For each custom metric of a run with several loads: the seconds in which its loads ran.
    #[serde(default)]
    pub metric_spans_s: BTreeMap<Arc<str>, f64>,
    /// The seed of its random values; `None` before cluster version 6.
    #[serde(default)]
    pub seed: Option<u64>,
    /// How it is judged; `None` before cluster version 6.
    #[serde(default)]
    pub gate: Option<Gate>,
    /// The checks of its evidence; `None` from masters before 0.4.0.
    #[serde(default)]
    pub evidence: Option<Evidence>,
    /// The notices that are not among those checks. [`Self::notices`] lists all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub raised_notices: Vec<ListedNotice>,
    /// The checks for clients of 0.3.0; `None` from masters before that.
    #[serde(default)]
    pub defects: Option<Defects>,
    /// Its estimates, findings and comparison, once it is over; `None` from masters before 0.3.0.
    #[serde(default)]
    pub analysis: Option<Arc<analysis::Analysis>>,
    /// The queries that observe its target.
    #[serde(default)]
    pub observed: Vec<observed::QueryView>,
    /// Present if a script drives the load; its verdict then follows [`Self::script_rules`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<akrida_model::stats::script::ScriptReport>,
    /// The load so far, of the run and of each of its loads. Empty for a script, and from masters before 0.4.0.
    #[serde(default)]
    pub load_totals: Vec<LoadTotals>,
    /// The addresses of names that have several.
    #[serde(default, skip_serializing_if = "Servers::is_empty")]
    pub servers: Servers,
    /// The access log that it replays.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<akrida_model::replay::Replay>,
    /// Present in a paired run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub old_side: Option<old_side::OldSideView>,
    /// Whether it has passed.
    #[serde(default)]
    pub verdict: Verdict,
}

impl RunView {
    /// The rules of its kind, if a script drives the load.
    #[must_use]
    pub fn script_rules(&self) -> Option<&'static ScriptRules> {
        self.script.as_ref().map(|_| script_rules::STORED)
    }
}

/// What happened in mid-run to the cluster that generated the load.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Incidents {
    /// Workers that were lost while there was load.
    pub lost_workers: Vec<LostWorkerView>,
    /// Workers that could not take part, and why.
    pub excluded_workers: Vec<(WorkerId, Arc<str>)>,
    /// When a master became leader while there was load, or went on after it had stalled, in seconds of plan time.
    pub leader_changes_s: Vec<f64>,
    /// The most users of the plan that no worker was to run at a time.
    pub idle_users_max: u64,
    /// Rows of `unique` feeders that may or may not have been used, because their worker was lost.
    pub burnt_rows: u64,
    /// Drills that were done in mid-run.
    #[serde(default)]
    pub drills: Vec<DrillNote>,
    /// Whether the workers' own counters match the merged statistics.
    #[serde(default)]
    pub audit: Audit,
    /// Hosts of the master-side code that were lost while there was load.
    #[serde(default)]
    pub lost_hosts: Vec<LostHostView>,
    /// Planned load that was not delivered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortfall: Option<Shortfall>,
    /// Users that ended because a data feeder had no row for them.
    #[serde(default, skip_serializing_if = "UsersOutOfRows::is_empty")]
    pub users_out_of_rows: UsersOutOfRows,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inactive_users: Vec<inactive_users::InactiveUsers>,
    /// When people changed the load, in seconds of plan time, and to which users and rate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<(f64, u64, f64)>,
}

/// The requests of a run, counted in two ways: by the workers themselves, and where their deltas are merged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Audit {
    /// What the workers had counted up to their last deltas that are merged.
    pub by_workers: u64,
    /// What all merged deltas hold.
    pub merged: u64,
}

impl Audit {
    /// Requests that workers had sent and that are not in the result.
    #[must_use]
    pub fn lost(&self) -> u64 {
        self.by_workers.saturating_sub(self.merged)
    }

    /// Requests that are in the result more often than workers had sent them.
    #[must_use]
    pub fn doubled(&self) -> u64 {
        self.merged.saturating_sub(self.by_workers)
    }
}

/// A worker that was lost in mid-run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LostWorkerView {
    pub worker: WorkerId,
    /// Up to where the statistics of the run were when it was given up, in seconds of plan time.
    pub at_s: f64,
    /// The plan time, in seconds, up to which the statistics include its measurements.
    pub reported_until_s: f64,
    /// Why it was given up.
    pub reason: LossReason,
    /// Whether it has returned, and sent all of its statistics.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_complete_statistics: bool,
}

/// How a run was started.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunInfo {
    pub id: RunId,
    /// The name of the scenario file.
    pub scenario: Arc<str>,
    /// The host that was loaded, as far as it is one.
    pub host: Option<Arc<str>>,
    /// The label given with `--profile`.
    pub profile: Option<Arc<str>>,
    /// What people wrote about it.
    #[serde(default)]
    pub notes: Arc<str>,
    /// Start, milliseconds since the Unix epoch.
    pub started_unix_ms: u64,
    /// End, once it has ended.
    pub ended_unix_ms: Option<u64>,
    /// Start of the statistics segment, milliseconds since the Unix epoch: the start, or the last reset.
    pub statistics_since_unix_ms: u64,
    /// Users asked for in the current stage of the load; in an open model the most that serve arrivals.
    pub target_users: u64,
    /// The most users that any stage of the load asks for; in an open model as `target_users`.
    pub users_max: u64,
    /// Stages of users that the load has, changes by hand included; 1 for a plain run.
    pub stages: usize,
    /// Spawn rate of the current stage; in an open model the current rate of arrivals.
    pub spawn_rate_per_s: f64,
    /// How long the warm-up was that does not count, in seconds; 0 without one.
    pub warm_up_s: f64,
    /// Why the run stops or stopped; `None` while it goes on.
    pub stop_reason: Option<StopReason>,
    /// When it stops or stopped, in seconds of plan time. Its users may go on for their stop timeout. `None` from masters
    /// before 0.4.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stop_at_s: Option<f64>,
    /// Run time asked for, in seconds.
    pub run_time_s: Option<f64>,
    /// The user classes, in the order of the scenario.
    pub classes: Vec<Arc<str>>,
    /// Stages of the load that are still to begin: a change by hand cuts them off.
    #[serde(default)]
    pub stages_ahead: usize,
    /// Whether the statistics are still those of the warm-up.
    #[serde(default)]
    pub is_warming_up: bool,
    /// Who started it, and which version it ran.
    #[serde(default, skip_serializing_if = "origin::RunOrigin::is_unknown")]
    pub origin: origin::RunOrigin,
}

/// What became of the arrivals of an open model since the start of the statistics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArrivalsView {
    /// The highest rate that was planned.
    pub peak: ArrivalRate,
    /// How they lie around the rate.
    pub distribution: Distribution,
    /// Those that were due; of a Poisson process those that were to be expected, as chance decides about each.
    pub due: u64,
    /// Those that a user took up.
    pub started: u64,
    /// Those for which no user was free when they were due.
    pub late: u64,
    /// Those that were given up.
    pub dropped: u64,
    /// Those that were neither started nor dropped; for a Poisson process, only those that chance cannot account for.
    pub missed: u64,
}

/// Where a run stands; the names are Locust's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// Nothing was started.
    Ready,
    /// Users are being started or stopped to reach the target.
    Spawning,
    /// The target is reached.
    Running,
    /// Users are stopping.
    Stopping,
    /// The run has ended.
    Stopped,
}

impl Status {
    /// Locust's word for it.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::Spawning => "spawning",
            Self::Running => "running",
            Self::Stopping => "stopping",
            Self::Stopped => "stopped",
        }
    }
}

/// A line of the statistics.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EndpointView {
    /// The method; "" for the total, "GROUP" for transactions.
    pub method: Arc<str>,
    /// The name; "Aggregated" for the total.
    pub name: Arc<str>,
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// Requests per second over the current window.
    pub current_rps: f64,
    /// Failures per second over the current window.
    pub current_failures_per_s: f64,
    /// Requests per second over the whole segment, as far as the loads ran that send them.
    pub total_rps: f64,
    /// Failures per second over the whole segment.
    pub total_failures_per_s: f64,
    /// Bytes of response bodies.
    pub content_bytes: u64,
    /// Latencies of all requests, failed ones included; in an open model from when they were due.
    pub latency: Histogram,
    /// In an open model: latencies from when requests were sent. `None` in a closed model, where they are the same.
    pub service_latency: Option<Histogram>,
    /// Latencies of the requests that passed, always from when they were sent.
    pub ok_latency: Histogram,
    /// Latencies of all requests in the current window.
    pub current_latency: Histogram,
    /// Time to connect, of requests that did.
    pub connect: Histogram,
    /// Time of the TLS handshake, of requests that did one.
    pub tls: Histogram,
    /// Time to the first byte.
    pub first_byte: Histogram,
}

impl EndpointView {
    /// Failures per request; 0 without requests.
    #[must_use]
    pub fn fail_ratio(&self) -> f64 {
        if self.requests == 0 { 0.0 } else { self.failures as f64 / self.requests as f64 }
    }

    /// Requests that have no response time.
    #[must_use]
    pub fn untimed(&self) -> u64 {
        self.requests.saturating_sub(self.service_latency.as_ref().unwrap_or(&self.latency).count())
    }

    /// Mean size of a response body in bytes; 0 without requests.
    #[must_use]
    pub fn mean_content_bytes(&self) -> f64 {
        if self.requests == 0 { 0.0 } else { self.content_bytes as f64 / self.requests as f64 }
    }
}

/// A kind of exception.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExceptionView {
    /// How often.
    pub count: u64,
    /// What happened.
    pub message: Arc<str>,
    pub traceback: Arc<str>,
    /// On which workers.
    pub nodes: Vec<Arc<str>>,
}

/// A point of the time series.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct HistoryPoint {
    /// The second of plan time in which it begins.
    pub second: u64,
    /// Its start, milliseconds since the Unix epoch.
    pub unix_ms: u64,
    /// Its width in seconds, more than 0: about 1 when new, more in the older half of a long run.
    pub width_s: f64,
    /// Users at its end; the most of its seconds when it has several.
    pub users: u64,
    /// Requests that ended in it.
    pub requests: u64,
    /// Failures among them.
    pub failures: u64,
    /// Requests per second over its width.
    pub rps: f64,
    /// Failures per second over its width.
    pub failures_per_s: f64,
    /// Mean latency in microseconds; `None` without requests.
    pub mean_us: Option<f64>,
    /// Median latency; `None` without requests.
    pub p50_us: Option<u64>,
    /// 95th percentile; `None` without requests.
    pub p95_us: Option<u64>,
    /// 99th percentile; `None` without requests.
    pub p99_us: Option<u64>,
    /// Requests among them that have no response time. A point with no others has no latencies.
    #[serde(default)]
    pub untimed: u64,
}

impl HistoryPoint {
    /// The requests that its latencies are of.
    #[must_use]
    pub fn timed(&self) -> u64 {
        self.requests.saturating_sub(self.untimed)
    }
}
