//! Documents of the active or last run that Locust serves beside its statistics: CSV files, exceptions, ratios of
//! tasks, the report, and the logs of the leader and of the workers.

use std::collections::BTreeMap;
use std::sync::Arc;

use actix_web::http::StatusCode;
use actix_web::http::header::CONTENT_DISPOSITION;
use actix_web::web::{self, Data, Path, Query, ServiceConfig, resource as at};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::run_id;
use akrida_config::limits;
use akrida_results::view::RunView;
use serde::Deserialize;
use serde_json::json;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::relayed::Relayed;
use crate::serious_lines::is_serious;
use crate::setup::{Document, DocumentSource, RenderedDocument, Theme};
use crate::to_leader::LeaderFailure;
use crate::user_classes;

type Answer = Result<HttpResponse, Failure>;

/// The documents that take no options.
const DOCUMENTS: [(&str, Document); 6] = [
    ("/stats/requests/csv", Document::RequestsCsv),
    ("/stats/requests_full_history/csv", Document::HistoryCsv),
    ("/stats/failures/csv", Document::FailuresCsv),
    ("/exceptions/csv", Document::ExceptionsCsv),
    ("/exceptions", Document::Exceptions),
    ("/tasks", Document::Tasks),
];

/// Registers the paths.
pub(super) fn configure(config: &mut ServiceConfig) {
    for (path, document) in DOCUMENTS {
        let serve = move |request: HttpRequest, app: Data<AppState>| async move {
            app.document(&request, document, false).await
        };
        config.service(at(path).route(web::get().to(serve)));
    }
    config
        .service(at("/stats/report").route(web::get().to(report)))
        .service(at("/worker-count").route(web::get().to(worker_count)))
        .service(at("/logs").route(web::get().to(logs)))
        .service(at("/user").route(web::post().to(user_classes::change)));
}

/// The files of each run that is remembered, by name.
const FILES: [(&str, Document); 10] = [
    ("report.html", Document::Report(Theme::System)),
    ("stats.csv", Document::RequestsCsv),
    ("history.csv", Document::HistoryCsv),
    ("endpoint_series.csv", Document::EndpointSeriesCsv),
    ("worker_series.csv", Document::WorkerSeriesCsv),
    ("failures.csv", Document::FailuresCsv),
    ("exceptions.csv", Document::ExceptionsCsv),
    ("metrics.csv", Document::MetricsCsv),
    ("junit.xml", Document::Junit),
    ("report.md", Document::Markdown),
];

/// A file of a run, also of one of the past.
pub(super) async fn of_run(request: HttpRequest, path: Path<(String, String)>, app: Data<AppState>) -> Answer {
    let (id, name) = &*path;
    let run = run_id(id).ok_or_else(Failure::no_such_run)?;
    let known = FILES.iter().find(|(known, _)| known == name);
    let &(name, document) = known.ok_or_else(|| {
        let names = FILES.map(|(name, _)| name).join(", ");
        Failure::new(StatusCode::NOT_FOUND, "no_such_file", format!("a run has the files {names}"))
    })?;
    let relayed = Relayed::reading(&request);
    let local = async || {
        let view = app.cluster().run_view(run).await?.ok_or_else(Failure::no_such_run)?;
        let made = app.made(document, Some(view)).await?;
        Ok(served(document, made.text, Some(&format!("{run}_{name}"))))
    };
    app.at_leader(&relayed, limits::WEB_HOLD, local).await
}

/// The ratios of a run.
pub(super) async fn ratios(request: HttpRequest, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let local = async || {
        let made = app.made(Document::Ratios, app.view_of(Some(run)).await?).await?;
        Ok(served(Document::Ratios, made.text, None))
    };
    app.at_leader(&Relayed::reading(&request), limits::WEB_HOLD, local).await
}

/// How a report is wanted.
#[derive(Debug, Deserialize)]
struct ReportQuery {
    /// Whether to save it and not to show it: with any value but an empty one, as in Locust.
    #[serde(default)]
    download: String,
    #[serde(default)]
    theme: String,
}

async fn report(request: HttpRequest, wanted: Query<ReportQuery>, app: Data<AppState>) -> Answer {
    let theme = match &*wanted.theme {
        "dark" => Theme::Dark,
        "light" => Theme::Light,
        "" => Theme::System,
        other => return Err(Failure::bad_request(format!("there is no theme {other:?}; allowed: dark, light"))),
    };
    app.document(&request, Document::Report(theme), !wanted.download.is_empty()).await
}

async fn worker_count(request: HttpRequest, app: Data<AppState>) -> Answer {
    let relayed = Relayed::reading(&request);
    let local = async || {
        let status = app.cluster().status().await?;
        let present = status.workers.iter().filter(|worker| worker.is_present()).count();
        let count =
            present as u64 + crate::worker_processes::count_further(&app.cluster().count_worker_processes().await?);
        Ok(HttpResponse::Ok().json(json!({"worker_count": count})))
    };
    app.at_leader(&relayed, limits::WEB_HOLD, local).await
}

/// Which lines of logs are wanted.
#[derive(Debug, Deserialize)]
struct Lines {
    /// Warnings and errors alone.
    #[serde(default)]
    serious: bool,
}

/// The last lines of the logs of the leader and of the workers.
async fn logs(request: HttpRequest, wanted: Query<Lines>, app: Data<AppState>) -> Answer {
    let relayed = Relayed::reading(&request);
    let is_wanted = |line: &str| !wanted.serious || is_serious(line);
    let local = async || {
        let mut master = (app.setup.recent_log)();
        master.retain(|line| is_wanted(line));
        let told = app.cluster().worker_logs().await?;
        let of_worker = |lines: &[Arc<str>]| lines.iter().filter(|line| is_wanted(line)).cloned().collect::<Vec<_>>();
        let workers: BTreeMap<_, _> = told.iter().map(|(worker, lines)| (worker, of_worker(lines))).collect();
        Ok(HttpResponse::Ok().json(json!({"leader": app.setup.name, "master": master, "workers": workers})))
    };
    app.at_leader(&relayed, limits::WEB_HOLD, local).await
}

impl AppState {
    /// A document of the named or the default run, made by the leader, which knows the latest.
    async fn document(&self, request: &HttpRequest, document: Document, is_download: bool) -> Answer {
        let relayed = Relayed::reading(request);
        let local = async || {
            let view = self.view_of(relayed.named_run()?).await?;
            if view.is_none() && matches!(document, Document::Report(_)) {
                return Err(Failure::no_such_run().into());
            }
            let made = self.made(document, view).await?;
            let is_download = is_download || media_type(document) == "text/csv";
            Ok(served(document, made.text, is_download.then_some(&made.file_name)))
        };
        self.at_leader(&relayed, limits::WEB_HOLD, local).await
    }

    /// Makes a document. It may be large, hence another thread does it.
    async fn made(&self, document: Document, view: Option<Arc<RunView>>) -> Result<RenderedDocument, LeaderFailure> {
        let bundle = match &view {
            Some(view) => self.cluster().scenario_of(view.run.id).await?,
            None => self.cluster().scenario().await?,
        };
        // A scenario whose data files are lost is not known any more.
        let bundle = match bundle {
            Some(bundle) if self.cluster().gather_files(Arc::clone(&bundle)).await.is_err() => None,
            bundle => bundle,
        };
        let (make, shown) = (self.setup.make_document.clone(), DocumentSource { view, bundle });
        let made = self.made_apart(move || make(document, &shown)).await?;
        Ok(made.map_err(|reason| Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", reason))?)
    }
}

fn media_type(document: Document) -> &'static str {
    match document {
        Document::Exceptions | Document::Tasks | Document::Ratios => "application/json",
        Document::Report(_) => "text/html; charset=utf-8",
        Document::Markdown => "text/markdown; charset=utf-8",
        Document::Junit => "text/xml; charset=utf-8",
        Document::RequestsCsv
        | Document::HistoryCsv
        | Document::EndpointSeriesCsv
        | Document::WorkerSeriesCsv
        | Document::FailuresCsv
        | Document::ExceptionsCsv
        | Document::MetricsCsv => "text/csv",
    }
}

/// An answer with a document; it is saved if it has a name.
fn served(document: Document, text: String, file_name: Option<&String>) -> HttpResponse {
    let mut response = HttpResponse::Ok();
    response.content_type(media_type(document));
    if let Some(name) = file_name {
        response.insert_header((CONTENT_DISPOSITION, format!("attachment;filename={name}")));
    }
    response.body(text)
}
