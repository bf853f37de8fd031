//! The data that all handlers share.

use std::fmt;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use actix_web::web;
use akrida_api::limits::CLIENT_CONNECT_WAIT;
use akrida_api::{ClusterStatus, RunParams, StartRun};
use akrida_config::credentials::WebUser;
use akrida_config::network::TrustedProxy;
use akrida_model::bundle::Bundle;
use akrida_results::view::{HistoryPoint, RunView};
use akrida_state::command::RunSpec;
use serde_json::Value;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::cluster_handle::{ClusterHandle, ControlError};
use crate::custom_routes::{Admission, CustomRoutes};
use crate::failure::Failure;
use crate::feed::Broadcaster;
use crate::https::Https;
use crate::limits;
use crate::preparations::Preparations;
use crate::security::Security;
use crate::statistics::Statistics;

/// Makes a run's specification from what a client asked for, or says what is wrong with it. It may take long.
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
    /// Thresholds and verdict as JUnit test cases.
    Junit,
    /// Verdict, findings and main figures, for a comment.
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
pub struct Shown {
    /// The active or last run; `None` before the first.
    pub view: Option<Arc<RunView>>,
    /// Its scenario, as far as it is still known.
    pub bundle: Option<Arc<Bundle>>,
}

/// A document and the name under which it is saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Made {
    /// The document.
    pub text: String,
    /// A name that needs no quotes in a header.
    pub file_name: String,
}

/// Makes a document, or says why there is none. It may take long.
pub type MakeDocument = Arc<dyn Fn(Document, &Shown) -> Result<Made, String> + Send + Sync>;

/// Tells the metrics of this master in the text format of Prometheus.
pub type ReadMetrics = Arc<dyn Fn() -> Pin<Box<dyn Future<Output = Vec<u8>> + Send>> + Send + Sync>;
/// Says what a scenario is, or what is wrong with it. It may take long.
pub type OutlineScenario = Arc<dyn Fn(&Bundle) -> Value + Send + Sync>;

/// What Locust's own page is told when it is loaded.
#[derive(Clone, Copy, Debug)]
pub struct LocustPage<'a> {
    /// The active or last run; `None` before the first.
    pub view: Option<&'a RunView>,
    /// The cluster.
    pub status: &'a ClusterStatus,
    /// The outline of the masters' scenario, with the load that is offered; null without one.
    pub scenario: &'a Value,
    /// Whether user classes can be chosen.
    pub has_class_picker: bool,
}

/// What makes documents of views; they belong to another part of the program.
#[derive(Clone, Copy, Debug)]
pub struct Renderers {
    /// The summary of a run.
    pub summary: fn(&RunView) -> Value,
    /// The answer of `/stats/requests`, also before the first run.
    pub stats_requests: fn(Option<&RunView>, &ClusterStatus) -> Value,
    /// What the live feed tells of a run, but for its time series.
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
    /// What Locust's own page is told.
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
    /// The folder of another front end, which is served in place of the web pages.
    pub front_end: Option<PathBuf>,
    /// Answers requests that no route of ours matches.
    pub custom_routes: Option<CustomRoutes>,
    /// The last lines of this master's log, oldest first.
    pub recent_log: fn() -> Vec<String>,
    /// Tells the metrics of this master.
    pub metrics: ReadMetrics,
    /// Who may sign in; if nobody is named, nobody has to.
    pub users: Vec<WebUser>,
    /// Whose word about a client is believed.
    pub trusted_proxies: Vec<TrustedProxy>,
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
    /// How long a master of a group with this election time-out is ready without a leader: longer than any election that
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

/// What may still be done at once, by all threads.
#[derive(Clone)]
pub(super) struct ConcurrencyLimits {
    /// Starts of runs that may be taken in.
    pub(super) starts: Arc<Semaphore>,
    /// Chunks of files that may be taken in.
    pub(super) chunks: Arc<Semaphore>,
    /// WebSockets of hosts that may be opened.
    pub(super) hosts: Arc<Semaphore>,
    pub(super) custom_routes: Arc<Admission>,
    /// Documents that may be made.
    documents: Arc<Semaphore>,
    /// Changes of the masters' scenario: one, because each begins with what the one before has left.
    scenario: Arc<Semaphore>,
}

impl ConcurrencyLimits {
    pub(super) fn new() -> Self {
        let starts = Arc::new(Semaphore::new(limits::WEB_STARTS_AT_ONCE_MAX));
        let chunks = Arc::new(Semaphore::new(limits::WEB_CHUNKS_AT_ONCE_MAX));
        let documents = Arc::new(Semaphore::new(limits::WEB_DOCUMENTS_AT_ONCE_MAX));
        let (hosts, custom_routes) = (Arc::new(Semaphore::new(limits::WEB_HOSTS_MAX)), Arc::new(Admission::new()));
        Self { starts, chunks, hosts, custom_routes, documents, scenario: Arc::new(Semaphore::new(1)) }
    }

    /// Has another thread make a document once it is its turn, for which it waits so long. The turn lasts as long as the
    /// work, also when whoever asked has given up: impatient ones who ask again would fill the memory.
    async fn document<T: Send + 'static>(
        &self,
        wait: Duration,
        make: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let turn = turn(&self.documents, wait).await?;
        let made = web::block(move || {
            let _turn = turn;
            make()
        });
        Ok(made.await.map_err(|_| ControlError::Unavailable)?)
    }
}

/// Waits so long for one of these turns.
async fn turn(turns: &Arc<Semaphore>, wait: Duration) -> Result<OwnedSemaphorePermit, Failure> {
    match timeout(wait, Arc::clone(turns).acquire_owned()).await {
        Ok(Ok(turn)) => Ok(turn),
        Ok(Err(_)) | Err(_) => Err(Failure::busy("this master is busy with other documents and scenarios")),
    }
}

/// What the handlers of one thread share.
pub(super) struct AppState {
    pub(super) setup: WebSetup,
    pub(super) turns: ConcurrencyLimits,
    /// What runs are, as their starts ask for them.
    pub(super) specs: Arc<Preparations<RunSpec>>,
    /// What live feeds tell.
    pub(super) broadcaster: Arc<Broadcaster>,
    pub(super) security: Arc<Security>,
    /// Locust's statistics as they were told last.
    pub(super) statistics: Arc<Statistics>,
    /// For requests to the leader; it cannot leave its thread.
    pub(super) client: awc::Client,
}

impl AppState {
    pub(super) fn new(
        setup: WebSetup,
        turns: ConcurrencyLimits,
        specs: Arc<Preparations<RunSpec>>,
        broadcaster: Arc<Broadcaster>,
        security: Arc<Security>,
        statistics: Arc<Statistics>,
    ) -> Self {
        let mut connector = awc::Connector::new().timeout(CLIENT_CONNECT_WAIT);
        if let Some(https) = &setup.https {
            connector = connector.rustls_0_23(Arc::clone(&https.to_masters));
        }
        // Each request has a deadline of its own.
        let client = awc::Client::builder().connector(connector).disable_timeout().disable_redirects().finish();
        Self { setup, turns, specs, broadcaster, security, statistics, client }
    }

    /// Whether this master and the others speak HTTPS.
    pub(super) fn is_https(&self) -> bool {
        self.setup.https.is_some()
    }

    pub(super) fn cluster(&self) -> &ClusterHandle {
        &self.setup.cluster
    }

    /// Has another thread make a document, which takes memory, too, once it is its turn.
    ///
    /// # Errors
    /// When too many others are being made for too long.
    pub(super) async fn made_apart<T: Send + 'static>(
        &self,
        make: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Failure> {
        self.turns.document(self.setup.hold, make).await
    }

    /// The same for what the master itself makes: until the answer is dropped it is one of the documents.
    ///
    /// # Errors
    /// As [`Self::made_apart`].
    pub(super) async fn document_turn(&self) -> Result<OwnedSemaphorePermit, Failure> {
        turn(&self.turns.documents, self.setup.hold).await
    }

    /// Waits until the masters' scenario may be changed. Take the turn before the scenario is read, and drop it once the
    /// change is applied.
    ///
    /// # Errors
    /// When other changes take too long.
    pub(super) async fn scenario_turn(&self) -> Result<OwnedSemaphorePermit, Failure> {
        turn(&self.turns.scenario, self.setup.hold).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use actix_web::ResponseError as _;
    use futures_util::future::FutureExt;

    use super::*;

    #[actix_rt::test]
    async fn a_document_that_nobody_waits_for_any_more_keeps_its_turn() {
        let (turns, long) = (ConcurrencyLimits::new(), Duration::from_secs(60));
        let begin = |_| {
            let (finish, finished) = mpsc::channel::<()>();
            let made = turns.document(long, move || finished.recv().is_ok());
            assert!(made.now_or_never().is_none(), "it was begun, and given up");
            finish
        };
        let begun: Vec<_> = (0..limits::WEB_DOCUMENTS_AT_ONCE_MAX).map(begin).collect();
        let refused = turns.document(Duration::ZERO, || ()).await.expect_err("too many");
        assert_eq!(refused.status_code(), 503);
        assert!(refused.to_string().contains("busy"), "{refused}");
        drop(begun);
        assert_eq!(turns.document(long, || 1).await, Ok(1));
    }
}
