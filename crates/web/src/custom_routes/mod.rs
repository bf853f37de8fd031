//! Serves the routes that a locustfile adds to `web_ui.app`: every request that none of ours matches.
//!
//! They run on the master that hosts the current run, else on the leader. A request makes at most one hop.

pub(crate) mod admission;
mod headers;

use actix_web::http::StatusCode;
use actix_web::http::header::{COOKIE, HeaderMap, HeaderName, HeaderValue, REFERRER_POLICY};
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::FORWARDED_BY;
use akrida_api::limits::WEB_ANSWER_BYTES_MAX;
use akrida_model::http::route::{RouteRequest, RouteResponse};
use akrida_state::master_side::HostKind;
use awc::error::SendRequestError;
use bytes::Bytes;
use tokio::time::timeout;

use crate::app_state::AppState;
use crate::cluster_handle::{Role, WebAddress};
use crate::failure::Failure;
use crate::relayed::Relayed;
use crate::security::{Caller, rules};
use crate::{forward, gate, limits};

/// The handler of paths that are not ours.
pub(super) async fn or_not_found(
    request: HttpRequest,
    payload: Payload,
    app: Data<AppState>,
) -> Result<HttpResponse, Failure> {
    match answer(&request, payload, &app).await? {
        Some(response) => Ok(response),
        None => gate::not_found().await,
    }
}

/// The response of a custom route; `None` if there is no such route.
pub(super) async fn answer(
    request: &HttpRequest,
    payload: Payload,
    app: &AppState,
) -> Result<Option<HttpResponse>, Failure> {
    let elsewhere = other_master(app).filter(|_| !request.headers().contains_key(FORWARDED_BY));
    if elsewhere.is_none() && app.setup.custom_routes.is_none() || is_ambiguous(request.path()) {
        return Ok(None);
    }
    let caller = if rules::is_open(request.method(), request.match_info().as_str()) {
        // Only our own files are open to all.
        let Ok(caller) = app.viewer(request).await else { return Ok(None) };
        caller
    } else {
        Caller::from_request(request)
    };
    let permit = app.turns.custom_routes.permits.try_acquire();
    let _permit = permit.map_err(|_| Failure::busy("this master is busy with other requests to custom routes"))?;
    let relayed = Relayed { caller, ..Relayed::changing(request, payload, limits::WEB_CUSTOM_BODY_BYTES_MAX).await? };
    let headers = headers::of_request(request.headers());
    let answering = async {
        if let Some(master) = elsewhere
            && let Some(response) = pass_on(app, &master, &relayed, &headers).await?
        {
            return Ok(Some(response));
        }
        call(app, &relayed, &headers).await
    };
    timeout(limits::WEB_CUSTOM_TIMEOUT, answering).await.unwrap_or_else(|_| {
        let reason = format!("the custom route did not answer within {} s", limits::WEB_CUSTOM_TIMEOUT.as_secs());
        Err(Failure::new(StatusCode::GATEWAY_TIMEOUT, "timed_out", reason))
    })
}

/// Flask would take `//stop` and `/stats%2Freset` for Locust's own routes, which our access rules guard by their paths.
fn is_ambiguous(path: &str) -> bool {
    path.starts_with("//") || path.to_ascii_lowercase().contains("%2f")
}

/// The master that runs the routes, if that is known to be another one.
fn other_master(app: &AppState) -> Option<WebAddress> {
    let view = app.cluster().views().borrow().clone();
    let of_default_run = view.and_then(|view| view.master_side.as_ref()?.owner.clone());
    let owner = app.cluster().current_runs().hosting_master.or(of_default_run);
    match (owner.filter(|owner| owner.kind == HostKind::Master), app.cluster().leadership().role) {
        (Some(owner), _) if owner.name == app.setup.name => None,
        (Some(owner), _) => app.cluster().web_address_of(&owner.name),
        // A cluster without Python answers unknown paths at once.
        (None, Role::Following { leader }) => leader.filter(|_| app.setup.custom_routes.is_some()),
        (None, Role::Leading { .. }) => None,
    }
}

async fn call(
    app: &AppState,
    relayed: &Relayed,
    headers: &[(HeaderName, HeaderValue)],
) -> Result<Option<HttpResponse>, Failure> {
    let Some(routes) = &app.setup.custom_routes else { return Ok(None) };
    if !app.turns.custom_routes.is_first(relayed) {
        let reason = "a request with this idempotency key has reached the custom route before, and is not repeated";
        return Err(Failure::new(StatusCode::CONFLICT, "not_repeated", reason));
    }
    let (path, query) = relayed.path_and_query.split_once('?').unwrap_or((&relayed.path_and_query, ""));
    let text = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
    let request = RouteRequest {
        method: relayed.method.to_string(),
        path: path.to_owned(),
        query: query.to_owned(),
        headers: headers.iter().map(|(name, value)| (name.to_string(), text(value))).collect(),
        body: relayed.body.to_vec(),
    };
    let Some(RouteResponse { status, headers, body }) = routes(request).await else { return Ok(None) };
    let valid = StatusCode::from_u16(status).ok().filter(|status| !status.is_informational());
    let status = valid.ok_or_else(|| bad_gateway(format!("the custom route answered with status {status}")))?;
    let mut parsed = HeaderMap::new();
    for (name, value) in headers {
        if let (Ok(name), Ok(value)) = (HeaderName::try_from(name), HeaderValue::try_from(value)) {
            parsed.append(name, value);
        }
    }
    Ok(Some(response(status, &parsed, body.into())))
}

/// The response of another master; `None` if it cannot be connected to, so that nothing was sent.
async fn pass_on(
    app: &AppState,
    master: &WebAddress,
    relayed: &Relayed,
    headers: &[(HeaderName, HeaderValue)],
) -> Result<Option<HttpResponse>, Failure> {
    let mut request = app.client.request(relayed.method.clone(), forward::url(app, master, relayed)).no_decompress();
    let own = relayed.caller.headers(relayed.path(), app.cluster().access().relay_key());
    let (session, own): (Vec<_>, Vec<_>) = own.into_iter().partition(|(name, _)| name == COOKIE);
    // The other master may trust this one as a proxy, and would then accept an address that the client forged.
    for header in headers.iter().filter(|(name, _)| name != "x-forwarded-for" && name != "x-real-ip") {
        request = request.append_header(header.clone());
    }
    for header in session {
        request = request.append_header(header);
    }
    for header in own {
        request = request.insert_header(header);
    }
    let lost = |error: &dyn std::fmt::Display| bad_gateway(format!("master {} did not answer: {error}", master.name));
    let sent = request.insert_header((FORWARDED_BY, &*app.setup.name)).send_body(relayed.body.clone()).await;
    let mut answer = match sent {
        Ok(answer) => answer,
        Err(SendRequestError::Connect(_)) => return Ok(None),
        Err(error) => return Err(lost(&error)),
    };
    let body = answer.body().limit(WEB_ANSWER_BYTES_MAX).await.map_err(|error| lost(&error))?;
    Ok(Some(response(answer.status(), answer.headers(), body)))
}

fn response(status: StatusCode, headers: &HeaderMap, body: Bytes) -> HttpResponse {
    let mut response = HttpResponse::build(status);
    for header in headers::of_response(headers) {
        response.append_header(header);
    }
    if !headers.contains_key(REFERRER_POLICY) {
        // Under `no-referrer` a form of the page would be sent with the origin `null`, and be refused.
        response.insert_header((REFERRER_POLICY, "same-origin"));
    }
    response.body(body)
}

fn bad_gateway(reason: String) -> Failure {
    Failure::new(StatusCode::BAD_GATEWAY, "custom_route", reason)
}
