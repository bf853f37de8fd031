//! The routes of the web port.

use std::path::Path;

use actix_web::http::Method;
use actix_web::web::{self, QueryConfig, ServiceConfig, resource as at};
use actix_web::{HttpResponse, Resource, Route};
use akrida_api::{openapi, paths};

use crate::failure::Failure;
use crate::schedules;
use crate::security::{device_login, login, people, sso, tokens};
#[cfg(feature = "ui")]
use crate::ui;
use crate::{
    audit, chunks, cluster, custom_routes, documents, drills, feed, front_end, health, host_socket, latencies, library,
    locust, past_runs, queue, runs, scenario,
};

/// Registers every path. With a front end of its own the web pages are not served.
pub(super) fn configure(config: &mut ServiceConfig, front_end: Option<&Path>) {
    let query = QueryConfig::default().error_handler(|error, _| Failure::bad_request(error.to_string()).into());
    config.app_data(query);
    of_balancers(config);
    of_runs(config);
    crate::series::configure(config);
    crate::editing::configure(config);
    of_queue(config);
    of_people(config);
    of_library(config);
    config
        .service(at(paths::OPENAPI).route(web::get().to(described)))
        .service(at(paths::FEED).route(web::get().to(feed::open)))
        .service(at(paths::SCENARIO).route(web::get().to(scenario::of_masters)).route(web::post().to(scenario::keep)))
        .service(at(paths::SCENARIO_CHECK).route(web::post().to(scenario::check)));
    if let Some(directory) = front_end {
        // What is registered first is found first.
        front_end::configure(config, directory);
    }
    #[cfg(feature = "ui")]
    config
        .service(looked_at("/", |route| route.to(ui::page)))
        .service(looked_at("/login", |route| route.to(ui::login)))
        .service(looked_at("/icon.svg", |route| route.to(ui::icon)))
        .service(looked_at("/assets/{name}", |route| route.to(ui::asset)));
    of_cluster(config);
    crate::cluster_setup::configure(config);
    config.configure(documents::configure);
    // Scripts for older versions of Locust stop and reset with GET.
    config
        .service(at("/stats/requests").route(web::get().to(locust::stats_requests)))
        .service(at("/swarm").route(web::post().to(locust::swarm)))
        .service(at("/stop").route(web::get().to(locust::stop)).route(web::post().to(locust::stop)))
        .service(at("/stats/reset").route(web::get().to(locust::reset)).route(web::post().to(locust::reset)))
        .default_service(web::to(custom_routes::or_not_found));
}

/// What balancers and monitoring ask.
fn of_balancers(config: &mut ServiceConfig) {
    for path in ["/health", "/health/live"] {
        config.service(looked_at(path, |route| route.to(health::alive)));
    }
    for path in ["/ready", "/health/ready"] {
        config.service(looked_at(path, |route| route.to(health::ready)));
    }
    for path in ["/leader", "/health/leader"] {
        config.service(looked_at(path, |route| route.to(health::leader)));
    }
    config.service(looked_at("/metrics", |route| route.to(health::metrics)));
}

/// Runs, with their drills and their data files.
fn of_runs(config: &mut ServiceConfig) {
    config
        .service(at(paths::RUNS).route(web::post().to(runs::start)).route(web::get().to(runs::list)))
        // Must precede the route with an id, whose pattern also matches this path.
        .service(at(paths::CURRENT_VIEW).route(web::get().to(runs::current_view)))
        .service(at(paths::RUN).route(web::get().to(runs::summary)))
        .service(at(paths::RUN_VIEW).route(web::get().to(runs::view)))
        .service(at(paths::RUN_STOP).route(web::post().to(runs::stop)))
        .service(at(paths::RUN_EDIT).route(web::post().to(runs::edit)))
        .service(at(paths::RUN_RESET).route(web::post().to(runs::reset)))
        .service(at(paths::RUN_HOST).route(web::get().to(host_socket::open)))
        .service(at(paths::RUN_DRILLS).route(web::post().to(drills::note)))
        .service(at(paths::RUN_DRILLS_CHECKPOINT).route(web::get().to(drills::checkpoint)))
        .service(at(paths::RUN_DRILLS_JUDGE).route(web::post().to(drills::judge)))
        .service(at(paths::FAULTS).route(web::post().to(drills::suffer)))
        .service(at(paths::RUN_DESCRIBE).route(web::post().to(runs::describe)))
        .service(at(paths::RUN_OBSERVED).route(web::get().to(crate::series::observed)))
        .service(at(paths::RUN_LATENCIES).route(web::get().to(latencies::of_run)))
        .service(at(paths::RUN_SAMPLES).route(web::get().to(crate::samples::of_run)))
        .service(at(paths::RUN_COMPARE).route(web::get().to(runs::compare)))
        .service(at(paths::RUN_RATIOS).route(web::get().to(documents::ratios)))
        .service(at(paths::RUN_FILE).route(web::get().to(documents::of_run)));
    config
        .service(at(paths::CHUNKS_LACKING).route(web::post().to(chunks::lacking)))
        .service(at(paths::CHUNK).route(web::put().to(chunks::keep)).route(web::get().to(chunks::read)));
}

/// Named scenarios, and what is done with their past runs.
fn of_library(config: &mut ServiceConfig) {
    config
        .service(at(paths::SCENARIOS).route(web::get().to(library::list)).route(web::post().to(library::save)))
        .service(at(paths::SCENARIOS_SHOW).route(web::get().to(library::show)))
        .service(at(paths::SCENARIOS_START).route(web::post().to(library::start)))
        .service(at(paths::SCENARIOS_DELETE).route(web::post().to(library::delete)))
        .service(at(paths::RUN_AGAIN).route(web::post().to(past_runs::again)))
        .service(at(paths::RUN_PIN).route(web::post().to(past_runs::pin)))
        .service(at(paths::RUN_UNPIN).route(web::post().to(past_runs::unpin)))
        .service(at(paths::RUN_DELETE).route(web::post().to(past_runs::delete)))
        .service(at(paths::SCHEDULES).route(web::get().to(schedules::list)).route(web::post().to(schedules::add)))
        .service(at(paths::SCHEDULES_PAUSE).route(web::post().to(schedules::pause)))
        .service(at(paths::SCHEDULES_RESUME).route(web::post().to(schedules::resume)))
        .service(at(paths::SCHEDULES_DELETE).route(web::post().to(schedules::delete)))
        .service(at(paths::TREND).route(web::get().to(past_runs::trend)));
}

/// Runs that wait for workers.
fn of_queue(config: &mut ServiceConfig) {
    config
        .service(at(paths::QUEUE).route(web::get().to(queue::list)))
        .service(at(paths::QUEUED_RUN).route(web::get().to(queue::status)))
        .service(at(paths::QUEUE_RENEW).route(web::post().to(queue::renew)))
        .service(at(paths::QUEUE_CANCEL).route(web::post().to(queue::cancel)));
}

/// Who may do what, and who has done what.
fn of_people(config: &mut ServiceConfig) {
    config
        .service(at(paths::SESSION).route(web::get().to(login::identity)))
        .service(at(paths::LOGIN).route(web::post().to(login::login)))
        .service(at(paths::LOGIN_METHODS).route(web::get().to(sso::methods)))
        .service(at(paths::SSO_BEGIN).route(web::post().to(sso::begin)))
        .service(at(paths::SSO_FINISH).route(web::post().to(sso::finish)))
        .service(at(paths::DEVICE_LOGIN).route(web::post().to(device_login::poll)))
        .service(at(paths::DEVICE_SHOW).route(web::post().to(device_login::show)))
        .service(at(paths::DEVICE_CONFIRM).route(web::post().to(device_login::confirm)))
        .service(at(paths::PEOPLE).route(web::get().to(people::list)))
        .service(at(paths::PEOPLE_SUSPEND).route(web::post().to(people::suspend)))
        .service(at(paths::PEOPLE_RESUME).route(web::post().to(people::resume)))
        .service(at(paths::ACCESS_CHECK).route(web::post().to(people::check)))
        .service(at(paths::LOGOUT).route(web::post().to(login::logout)))
        .service(at(paths::TOKENS).route(web::get().to(tokens::list)).route(web::post().to(tokens::make)))
        .service(at(paths::TOKENS_REVOKE).route(web::post().to(tokens::revoke)))
        .service(at(paths::SESSIONS).route(web::get().to(tokens::sessions)))
        .service(at(paths::SESSIONS_END).route(web::post().to(tokens::end_sessions)))
        .service(at(paths::AUDIT).route(web::get().to(audit::list)));
}

/// The cluster, its masters and its workers.
fn of_cluster(config: &mut ServiceConfig) {
    config
        .service(at(paths::CLUSTER).route(web::get().to(cluster::status)))
        .service(at(paths::CLUSTER_TRANSFER).route(web::post().to(cluster::transfer)))
        .service(at(paths::CLUSTER_ADD).route(web::post().to(cluster::add)))
        .service(at(paths::CLUSTER_REMOVE).route(web::post().to(cluster::remove)))
        .service(at(paths::CLUSTER_REPLACE).route(web::post().to(cluster::replace)))
        .service(at(paths::WORKERS_READMIT).route(web::post().to(cluster::readmit_worker)))
        .service(at(paths::CLUSTER_DIGEST).route(web::get().to(cluster::digest)))
        .service(at(paths::CLUSTER_SNAPSHOT).route(web::get().to(cluster::snapshot)));
}

/// What `/api/v1` is.
async fn described() -> HttpResponse {
    HttpResponse::Ok().json(openapi::document())
}

/// A read-only path, with the methods that balancers use. HEAD is answered wherever GET is.
pub(super) fn looked_at(path: &str, to: impl Fn(Route) -> Route) -> Resource {
    at(path).route(to(web::get())).route(to(web::method(Method::OPTIONS)))
}
