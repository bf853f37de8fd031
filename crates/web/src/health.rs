//! Health checks, for balancers and operators.
//!
//! Health depends only on this process and its local knowledge: no other node is queried, so the response is immediate.

use std::time::Duration;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use actix_web::http::header::CONTENT_TYPE;
use actix_web::web::Data;
use serde_json::json;

use crate::app_state::AppState;
use crate::cluster_handle::{Health, Leadership, Role};

/// The liveness check.
pub(super) async fn alive(app: Data<AppState>) -> HttpResponse {
    answer(&app, app.cluster().health().is_alive)
}

/// Whether this master can carry requests out or pass them on. One that has lost its leader lately still can: it holds
/// requests, and a balancer that took every master out during an election would do harm. One that has not known any
/// leader since its start cannot: it may wait to be let into its cluster.
pub(super) async fn ready(app: Data<AppState>) -> HttpResponse {
    answer(&app, is_ready(app.cluster().health(), &app.cluster().leadership(), app.setup.ready_grace))
}

/// Whether a master can carry requests out or pass them on, if it is still ready for `grace` without a leader.
#[must_use]
pub fn is_ready(health: Health, leadership: &Leadership, grace: Duration) -> bool {
    let knows_a_leader = match &leadership.role {
        Role::Leading { is_ready } => *is_ready,
        Role::Following { leader } => leader.is_some(),
    };
    let can_serve = knows_a_leader || leadership.without_leader_ms < grace.as_millis() as u64;
    health.is_alive && !health.is_draining && can_serve
}

/// Whether this master leads and can act.
pub(super) async fn leader(app: Data<AppState>) -> HttpResponse {
    let leads = matches!(app.cluster().leadership().role, Role::Leading { is_ready: true });
    answer(&app, leads && app.cluster().health().is_alive)
}

fn answer(app: &AppState, is_good: bool) -> HttpResponse {
    let leadership = app.cluster().leadership();
    let (role, leader) = match leadership.role {
        Role::Leading { .. } => ("leader", Some(app.setup.name.to_string())),
        Role::Following { leader } => ("follower", leader.map(|leader| leader.name.to_string())),
    };
    let status = if is_good { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    let mut response = HttpResponse::build(status);
    if let Some(leader) = &leader {
        response.insert_header(("x-leader", leader.as_str()));
    }
    response.json(json!({"node": &*app.setup.name, "role": role, "term": leadership.term, "leader": leader}))
}

/// The metrics of this master, as on its port for them.
pub(super) async fn metrics(app: Data<AppState>) -> HttpResponse {
    let text = (app.setup.metrics)().await;
    HttpResponse::Ok().insert_header((CONTENT_TYPE, prometheus::TEXT_FORMAT)).body(text)
}
