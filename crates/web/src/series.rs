//! Serves the time series of endpoints and workers, the statistics of periods, and the ranking of workers.
//!
//! Each master answers from what it has applied: pages poll these routes, and keep working while there is no leader.

use std::sync::Arc;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use actix_web::web::{self, Data, Path, Query, ServiceConfig, resource as at};
use akrida_api::period::PeriodStatistics;
use akrida_api::series::{TimeSeries, WorkerRanking};
use akrida_api::{paths, run_id};
use akrida_results::view::RunView;
use akrida_results::view::breakdown::WorkerOrder;
use serde::Deserialize;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;

/// Workers and tags in a ranking whose request sets no limit.
const RANKING_LIMIT: u32 = 100;

type Answer = Result<HttpResponse, Failure>;

/// Registers the paths.
pub(super) fn configure(config: &mut ServiceConfig) {
    config
        .service(at(paths::RUN_ENDPOINT_SERIES).route(web::get().to(endpoint_series)))
        .service(at(paths::RUN_WORKER_SERIES).route(web::get().to(worker_series)))
        .service(at(paths::RUN_PERIOD).route(web::get().to(period)))
        .service(at(paths::RUN_WORKERS).route(web::get().to(ranking)));
}

#[derive(Debug, Deserialize)]
struct EndpointQuery {
    #[serde(default)]
    method: String,
    #[serde(default)]
    name: String,
}

async fn endpoint_series(id: Path<String>, query: Query<EndpointQuery>, app: Data<AppState>) -> Answer {
    let (view, EndpointQuery { method, name }) = (view_of(&id, &app).await?, query.into_inner());
    let missing = format!("the run has no endpoint with method {method:?} and name {name:?}");
    respond(off_thread(move || TimeSeries::of_endpoint(&view, &method, &name)).await?, missing)
}

#[derive(Debug, Deserialize)]
struct WorkerQuery {
    name: Option<String>,
    tag: Option<String>,
}

async fn worker_series(id: Path<String>, query: Query<WorkerQuery>, app: Data<AppState>) -> Answer {
    let (view, WorkerQuery { name, tag }) = (view_of(&id, &app).await?, query.into_inner());
    let named = name.as_ref().map(|name| format!(" named {name:?}")).unwrap_or_default();
    let tagged = tag.as_ref().map(|tag| format!(" with tag {tag:?}")).unwrap_or_default();
    let series = off_thread(move || TimeSeries::of_workers(&view, name.as_deref(), tag.as_deref())).await?;
    respond(series, format!("the run has no worker{named}{tagged}"))
}

#[derive(Debug, Deserialize)]
struct PeriodQuery {
    from_s: Option<f64>,
    to_s: Option<f64>,
}

async fn period(id: Path<String>, query: Query<PeriodQuery>, app: Data<AppState>) -> Answer {
    let (view, from_s, to_s) = (view_of(&id, &app).await?, query.from_s.unwrap_or(0.0), query.to_s.unwrap_or(f64::MAX));
    if !(0.0..to_s).contains(&from_s) {
        return Err(Failure::bad_request("a period needs 0 <= from_s < to_s"));
    }
    let reason = view
        .series_unavailable()
        .unwrap_or("the run has no statistics in this period; a warm-up and the time before a reset have none");
    let period = off_thread(move || PeriodStatistics::select(&view, from_s, to_s)).await?;
    Ok(HttpResponse::Ok().json(period.ok_or_else(|| Failure::new(StatusCode::NOT_FOUND, "no_such_period", reason))?))
}

#[derive(Debug, Deserialize)]
struct RankingQuery {
    #[serde(default)]
    sort: WorkerOrder,
    tag: Option<String>,
    limit: Option<u32>,
}

async fn ranking(id: Path<String>, query: Query<RankingQuery>, app: Data<AppState>) -> Answer {
    let (view, RankingQuery { sort, tag, limit }) = (view_of(&id, &app).await?, query.into_inner());
    let limit = limit.unwrap_or(RANKING_LIMIT) as usize;
    Ok(HttpResponse::Ok().json(off_thread(move || WorkerRanking::rank(&view, sort, tag.as_deref(), limit)).await?))
}

pub(super) async fn view_of(id: &str, app: &AppState) -> Result<Arc<RunView>, Failure> {
    let run = run_id(id).ok_or_else(Failure::no_such_run)?;
    app.cluster().latest_view(run).await?.ok_or_else(Failure::no_such_run)
}

/// Reading a series scans megabytes, which must not hold up the other requests of this thread.
async fn off_thread<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    Ok(web::block(read).await.map_err(|_| ControlError::Unavailable)?)
}

fn respond(series: Option<TimeSeries>, missing: String) -> Answer {
    let series = series.ok_or_else(|| Failure::new(StatusCode::NOT_FOUND, "no_such_series", missing))?;
    Ok(HttpResponse::Ok().json(series))
}

/// The series of the observed queries, as this master has them.
pub(super) async fn observed(id: Path<String>, app: Data<AppState>) -> Result<HttpResponse, Failure> {
    let view = view_of(&id, &app).await?;
    Ok(HttpResponse::Ok().json((app.setup.renderers.observed)(&view)))
}
