//! What the web port is started with: the functions and values that other crates supply.

use std::fmt;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::{ClusterStatus, RunParams, StartRun};
use akrida_model::bundle::Bundle;
use akrida_model::http::route::{RouteRequest, RouteResponse};
use akrida_results::view::{HistoryPoint, RunView};
use akrida_state::command::RunSpec;
use futures_util::future::BoxFuture;
use serde_json::Value;

use crate::cluster_handle::ClusterHandle;
use crate::https::Https;
use crate::limits;
use crate::security::policy::AccessControl;

/// Builds a run's specification from a client's request, or returns what is wrong with it. It may take long.
pub type BuildSpec = Arc<dyn Fn(&StartRun) -> Result<RunSpec, String> + Send + Sync>;

/// What Locust serves of the active or last run, beside its statistics as JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Document {
    /// The statistics, a row for each endpoint.
    RequestsCsv,
    /// The time series of the aggregate.
    HistoryCsv,
    /// The time series of each endpoint.
    EndpointSeriesCsv,
    /// The time series of each worker.
    WorkerSeriesCsv,
    /// The kinds of failures.
    FailuresCsv,
    /// The kinds of exceptions.
    ExceptionsCsv,
    /// The custom metrics as CSV.
    MetricsCsv,
    /// The same as JSON.
    Exceptions,
    /// The ratios of classes and tasks as JSON.
    Tasks,
    /// The same as in the report: by weight, if there are no users.
    Ratios,
    /// Thresholds and verdict as JUnit test cases.
    Junit,
    /// Verdict, findings and main statistics, for a comment.
    Markdown,
    /// The HTML report.
    Report(Theme),
}

/// The colours of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Theme {
    /// What the reader's system prefers.
    System,
    /// Dark on light.
    Light,
    /// Light on dark.
    Dark,
}

/// What a document is made of.
#[derive(Clone, Debug)]
pub struct DocumentSource {
    /// The active or last run; `None` before the first.
    pub view: Option<Arc<RunView>>,
    /// Its scenario, as far as it is still known.
    pub bundle: Option<Arc<Bundle>>,
}

/// A document and the name under which it is saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenderedDocument {
    pub text: String,
    /// A name that needs no quotes in a header.
    pub file_name: String,
}

/// Renders a document, or returns why there is none. It may take long.
pub type MakeDocument = Arc<dyn Fn(Document, &DocumentSource) -> Result<RenderedDocument, String> + Send + Sync>;

/// Returns this master's metrics in the Prometheus text format.
pub type ReadMetrics = Arc<dyn Fn() -> Pin<Box<dyn Future<Output = Vec<u8>> + Send>> + Send + Sync>;

/// Returns the outline of a scenario, or what is wrong with it. It may take long.
pub type OutlineScenario = Arc<dyn Fn(&Bundle) -> Value + Send + Sync>;

/// The data that Locust's web UI receives when it is loaded.
#[derive(Clone, Copy, Debug)]
pub struct LocustPage<'a> {
    /// The active or last run; `None` before the first.
    pub view: Option<&'a RunView>,
    pub status: &'a ClusterStatus,
    /// The outline of the masters' scenario, with the load that is offered; null without one.
    pub scenario: &'a Value,
    /// Whether user classes can be chosen.
    pub has_class_picker: bool,
}

/// What makes documents of views; they belong to another part of the program.
#[derive(Clone, Copy, Debug)]
pub struct Renderers {
    pub summary: fn(&RunView) -> Value,
    /// The answer of `/stats/requests`, also before the first run.
    pub stats_requests: fn(Option<&RunView>, &ClusterStatus) -> Value,
    /// Renders a run for the live feed, without its time series.
    pub live_run: fn(&RunView) -> Value,
    /// Points of a time series.
    pub series: fn(&[HistoryPoint]) -> Value,
    /// How the latencies of a run were spread, and those of an endpoint, named by method and name.
    pub latencies: fn(&RunView, Option<(&str, &str)>) -> Value,
    /// The samples of a run; only those of a method, a name and a failure, as far as these are given.
    pub samples: fn(&RunView, [Option<&str>; 3]) -> Value,
    /// What has become worse in the second run since the first, beyond a tolerance.
    pub comparison: fn(&RunView, &RunView, f64) -> Value,
    /// The series of the observed queries.
    pub observed: fn(&RunView) -> Value,
    /// Renders the template arguments of Locust's web UI.
    pub locust_page: fn(&LocustPage<'_>) -> Value,
}

/// What a web port is started with.
#[derive(Clone)]
pub struct WebSetup {
    /// The name of the master.
    pub name: Arc<str>,
    /// The master.
    pub cluster: ClusterHandle,
    /// Makes specifications of runs.
    pub build_spec: BuildSpec,
    /// Makes documents.
    pub renderers: Renderers,
    /// Makes what Locust serves beside them.
    pub make_document: MakeDocument,
    /// Makes outlines of scenarios.
    pub outline_scenario: OutlineScenario,
    /// The load that pages offer for runs.
    pub load: RunParams,
    /// Whether `/swarm` and `/user` choose and change user classes.
    pub has_class_picker: bool,
    /// The directory of another front end, which is served in place of the web pages.
    pub front_end: Option<PathBuf>,
    /// Answers requests that no route of ours matches.
    pub custom_routes: Option<CustomRoutes>,
    /// The last lines of this master's log, oldest first.
    pub recent_log: fn() -> Vec<String>,
    /// Returns this master's metrics.
    pub metrics: ReadMetrics,
    /// Whom it admits.
    pub access: AccessControl,
    /// What it speaks HTTPS with, as all masters do then; HTTP without.
    pub https: Option<Https>,
    /// What stands before every path in addresses for people, such as `/locust`; "" for nothing.
    pub base_path: Arc<str>,
    /// How long a request is held while there is no leader.
    pub hold: Duration,
    /// How long `/stop` waits for the end of the run.
    pub end_wait: Duration,
    /// How long this master is still ready without a leader.
    pub ready_grace: Duration,
}

impl WebSetup {
    /// How long a master of a group with this election timeout is ready without a leader: longer than any election that
    /// ends, or balancers would take all masters out at once.
    #[must_use]
    pub fn ready_grace_for(election_timeout: Duration) -> Duration {
        limits::WEB_READY_GRACE_MIN.max(election_timeout * 5 / 2)
    }
}

impl fmt::Debug for WebSetup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WebSetup").field("name", &self.name).finish_non_exhaustive()
    }
}

/// Answers a request; `None` if it has no such route. The future is dropped when it takes too long.
pub type CustomRoutes = Arc<dyn Fn(RouteRequest) -> BoxFuture<'static, Option<RouteResponse>> + Send + Sync>;
