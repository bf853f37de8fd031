//! The functions that the web port of a master needs from other parts: they make specifications of runs, and documents.

mod documents;
mod locust_page;
mod scenario_cache;
mod scenario_outline;

use std::sync::Arc;

use akrida_analysis::comparison::{Comparison, Rules};
use akrida_api::{ClusterStatus, RunHeadline};
use akrida_kind::bundle_file::{ReadLarge, no_large_files};
use akrida_report::{latencies, live_run, observed, stats_requests, summary};
use akrida_results::headline::Headline;
use akrida_results::view::RunView;
use akrida_run::own_file::OwnFile;
use akrida_run::run_spec;
use akrida_state::command::WorkerPolicy;
use akrida_telemetry::monitoring::{Watched, metrics_text};
use akrida_web::{BuildSpec, MakeDocument, OutlineScenario, ReadMetrics, Renderers};
use serde_json::{Value, json};

pub(crate) use self::documents::make_document_of;
pub(crate) use self::scenario_outline::outline_of;

/// Makes specifications of runs from what clients ask for; `defaults` is how the masters are configured to use workers.
#[must_use]
pub fn build_spec(defaults: WorkerPolicy) -> BuildSpec {
    build_spec_of(defaults, no_large_files(), OwnFile::default())
}

/// The same on a master that has large data files, or was given a locustfile.
pub(crate) fn build_spec_of(defaults: WorkerPolicy, read_large: ReadLarge, own_file: OwnFile) -> BuildSpec {
    Arc::new(move |start| {
        let spec = run_spec::from_request(start, &defaults, &read_large, &own_file);
        spec.map_err(|error| format!("{error:#}"))
    })
}

/// Makes the documents that Locust serves of a run.
#[must_use]
pub fn make_document() -> MakeDocument {
    make_document_of(no_large_files())
}

/// Returns a callback that reads the metrics of a process.
pub(crate) fn metrics_of(watched: &Arc<dyn Watched>) -> ReadMetrics {
    let watched = Arc::clone(watched);
    Arc::new(move || {
        let watched = Arc::clone(&watched);
        Box::pin(async move { metrics_text(&*watched).await })
    })
}

/// Makes outlines of scenarios.
#[must_use]
pub fn outline_scenario() -> OutlineScenario {
    outline_of(no_large_files())
}

/// Makes the documents of the web port.
#[must_use]
pub fn renderers() -> Renderers {
    Renderers {
        summary: summary::summary,
        stats_requests: locust_stats,
        live_run: live_run_with_verdict,
        series: summary::series,
        latencies: latencies::latencies,
        samples: akrida_report::samples::select_json,
        comparison: |base, new, tolerance| {
            json!(Comparison::between(&base.estimates(), &new.estimates(), &Rules::new(Some(tolerance))))
        },
        observed: |view| json!(observed::queries(view)),
        locust_page: locust_page::template_args,
    }
}

/// A run for the live feed. The web UI shows the verdict without having rules of its own.
fn live_run_with_verdict(view: &RunView) -> Value {
    let mut run = live_run::live_run(view);
    run["failure_reasons"] = view.verdict.reasons.clone().into();
    run["result"] = json!(RunHeadline::from(&Headline::conclude(view)));
    run
}

/// The answer of `/stats/requests`, with the workers that are not in another run.
fn locust_stats(view: Option<&RunView>, status: &ClusterStatus) -> Value {
    let mut stats = match view {
        Some(view) => stats_requests::stats_requests(view),
        None => stats_requests::stats_requests(&RunView::before_the_first()),
    };
    let id = view.map(|view| view.run.id.to_string());
    let own = || status.workers.iter().filter(|worker| worker.run.is_none() || worker.run == id);
    let workers = own().map(|worker| {
        json!({
            "id": worker.name,
            "state": worker.locust_state(),
            "user_count": worker.users,
            "cpu_usage": worker.cpu_percent.unwrap_or(0.0),
            "memory_usage": worker.memory_bytes.unwrap_or(0),
        })
    });
    let present = own().filter(|worker| worker.is_present()).count();
    if let Some(stats) = stats.as_object_mut() {
        stats.insert("workers".to_owned(), workers.collect());
        stats.insert("worker_count".to_owned(), present.into());
    }
    stats
}
