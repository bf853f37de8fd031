//! Serves metrics and health checks on ports of their own.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;

use actix_web::dev::ServerHandle;
use actix_web::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use actix_web::http::{KeepAlive, StatusCode};
use actix_web::web::{self, Data, ServiceConfig};
use actix_web::{App, HttpResponse, HttpServer};
use akrida_config::limits::WEB_HEAD_WAIT;
use serde_json::json;
use tokio::time::timeout;

use super::exposition;
use super::metrics::NodeMetrics;
use crate::limits;

/// An answer that takes a moment.
pub type Answering<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A process that is watched. Whatever takes longer than [`limits::MONITORING_ANSWER_WAIT`] counts as no answer.
pub trait Watched: Send + Sync + 'static {
    /// What there is to see.
    fn figures(&self) -> Answering<'_, Option<NodeMetrics>>;

    /// Liveness: false if the process should be restarted.
    fn is_alive(&self) -> Answering<'_, bool>;

    /// Whether it can do its work.
    fn is_ready(&self) -> Answering<'_, bool>;
}

/// The metrics of a process in the Prometheus text format. Those that it does not report in time are omitted.
pub async fn metrics_text(watched: &dyn Watched) -> Vec<u8> {
    let figures = timeout(limits::MONITORING_ANSWER_WAIT, watched.figures()).await.ok().flatten();
    exposition::text(figures.as_ref())
}

/// What is served on a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// `/metrics`.
    Metrics,
    /// `/health` and `/ready`.
    Health,
}

/// An open port. It closes when this is dropped.
#[derive(Debug)]
pub struct MonitoringServer(ServerHandle);

impl Drop for MonitoringServer {
    fn drop(&mut self) {
        // The order to stop is sent by the call; the future only waits for its end.
        drop(self.0.stop(false));
    }
}

/// Opens the port of an endpoint on all addresses. It is served by a thread of its own; the calling thread's `System` is
/// needed to accept.
///
/// # Errors
/// When the port cannot be listened on. The message names it.
pub fn start(name: &str, endpoint: Endpoint, port: u16, watched: &Arc<dyn Watched>) -> io::Result<MonitoringServer> {
    let handle = listen(endpoint, port, &AppState { name: name.into(), watched: Arc::clone(watched) });
    let named = |problem: io::Error| io::Error::new(problem.kind(), format!("{endpoint:?} port {port}: {problem}"));
    handle.map(MonitoringServer).map_err(named)
}

fn listen(endpoint: Endpoint, port: u16, site: &AppState) -> io::Result<ServerHandle> {
    let site = site.clone();
    let app = move || App::new().app_data(Data::new(site.clone())).configure(|config| routes(endpoint, config));
    let server = HttpServer::new(app)
        .workers(1)
        .max_connections(limits::MONITORING_CONNECTIONS_MAX)
        // There is little room, and a probe that finds none has the process ended.
        .keep_alive(KeepAlive::Disabled)
        .client_request_timeout(WEB_HEAD_WAIT)
        .disable_signals();
    let server = server.bind(every_address(port)?)?.run();
    let handle = server.handle();
    actix_rt::spawn(async move {
        if let Err(problem) = server.await {
            tracing::error!(%problem, port, "a monitoring port is closed");
        }
    });
    Ok(handle)
}

/// All addresses of both families where there are both.
fn every_address(port: u16) -> io::Result<SocketAddr> {
    let all = SocketAddr::from((Ipv6Addr::UNSPECIFIED, port));
    match std::net::TcpListener::bind(all) {
        Ok(_) => Ok(all),
        Err(error) if error.kind() == io::ErrorKind::AddrInUse => Err(error),
        Err(_) => Ok(SocketAddr::from((Ipv4Addr::UNSPECIFIED, port))),
    }
}

fn routes(endpoint: Endpoint, config: &mut ServiceConfig) {
    match endpoint {
        Endpoint::Metrics => {
            config.service(web::resource("/metrics").route(web::get().to(metrics)).route(web::head().to(metrics)));
        }
        Endpoint::Health => {
            for path in ["/health", "/health/live"] {
                config.service(web::resource(path).route(web::get().to(alive)).route(web::head().to(alive)));
            }
            for path in ["/ready", "/health/ready"] {
                config.service(web::resource(path).route(web::get().to(ready)).route(web::head().to(ready)));
            }
        }
    }
}

/// What the handlers share.
#[derive(Clone)]
struct AppState {
    name: Arc<str>,
    watched: Arc<dyn Watched>,
}

async fn metrics(site: Data<AppState>) -> HttpResponse {
    HttpResponse::Ok()
        .insert_header((CONTENT_TYPE, exposition::CONTENT_TYPE))
        .insert_header((CACHE_CONTROL, "no-store"))
        .body(metrics_text(&*site.watched).await)
}

async fn alive(site: Data<AppState>) -> HttpResponse {
    let is_alive = timeout(limits::MONITORING_ANSWER_WAIT, site.watched.is_alive()).await;
    answer(&site, is_alive.unwrap_or(false))
}

async fn ready(site: Data<AppState>) -> HttpResponse {
    let is_ready = timeout(limits::MONITORING_ANSWER_WAIT, site.watched.is_ready()).await;
    answer(&site, is_ready.unwrap_or(false))
}

fn answer(site: &AppState, is_good: bool) -> HttpResponse {
    let status = if is_good { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    let body = json!({"node": &*site.name, "ok": is_good});
    HttpResponse::build(status).insert_header((CACHE_CONTROL, "no-store")).json(body)
}
