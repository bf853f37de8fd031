//! Passes a request on to the leader: one hop, never two.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use actix_web::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use akrida_api::limits::WEB_ANSWER_BYTES_MAX;
use akrida_api::{FORWARDED_BY, IDEMPOTENCY_KEY, NOT_LEADER};
use awc::error::SendRequestError;

use crate::app_state::AppState;
use crate::cluster_handle::WebAddress;
use crate::limits;
use crate::relayed::Relayed;
use crate::security::access_digest;

/// Why a leader has not answered. Whether the request was executed is not known then; its key makes it safe to send it
/// again.
#[derive(Debug)]
pub(super) enum Unanswered {
    /// It turned out not to lead.
    NotLeader,
    /// There was no answer, or only a part of one.
    Lost(String),
    /// There may still be one, but not in time.
    Late,
}

/// When it was last warned of a leader without an answer.
static WARNED: Mutex<Option<Instant>> = Mutex::new(None);

/// The leader's answer to a request.
pub(super) async fn send(app: &AppState, leader: &WebAddress, relayed: &Relayed) -> Result<HttpResponse, Unanswered> {
    let mut request = app.client.request(relayed.method.clone(), url(app, leader, relayed));
    request = request.insert_header((FORWARDED_BY, &*app.setup.name));
    request = request.insert_header((access_digest::HEADER, app.security.policy().digest.own.clone()));
    for header in relayed.caller.headers(relayed.path(), app.cluster().access().relay_key()) {
        request = request.insert_header(header);
    }
    if let Some(content_type) = &relayed.content_type {
        request = request.insert_header((CONTENT_TYPE, content_type.as_str()));
    }
    if let Some(key) = &relayed.key {
        request = request.insert_header((IDEMPOTENCY_KEY, &**key));
    }
    let sent = request.send_body(relayed.body.clone()).await;
    let mut answer = sent.map_err(|error| Unanswered::Lost(reason_of(&error)))?;
    if answer.headers().contains_key(NOT_LEADER) {
        return Err(Unanswered::NotLeader);
    }
    let body = answer.body().limit(WEB_ANSWER_BYTES_MAX).await;
    let body = body.map_err(|error| Unanswered::Lost(format!("the response was truncated: {error}")))?;
    let status = StatusCode::from_u16(answer.status().as_u16()).map_err(|error| Unanswered::Lost(error.to_string()))?;
    let mut passed_on = HttpResponse::build(status);
    for name in [CONTENT_TYPE, CONTENT_DISPOSITION, RETRY_AFTER, WWW_AUTHENTICATE] {
        if let Some(value) = answer.headers().get(&name) {
            passed_on.insert_header((name, value.clone()));
        }
    }
    Ok(passed_on.body(body))
}

/// The URL of a request at another master.
pub(super) fn url(app: &AppState, master: &WebAddress, relayed: &Relayed) -> String {
    let scheme = if app.is_https() { "https" } else { "http" };
    format!("{scheme}://{}{}", authority(master), relayed.path_and_query)
}

/// Why a request had no answer, and what may help.
fn reason_of(error: &SendRequestError) -> String {
    match error {
        SendRequestError::Connect(_) => format!("{error}; its web port must be open to all masters"),
        _ => error.to_string(),
    }
}

/// Warns that the leader does not respond; rate-limited, since each request would log it many times.
pub(super) fn warn_of(leader: &WebAddress, why: &str) {
    let mut warned = WARNED.lock().unwrap_or_else(PoisonError::into_inner);
    if warned.is_none_or(|at| at.elapsed() >= limits::WEB_LOST_LEADER_WARNED_EVERY) {
        *warned = Some(Instant::now());
        let address = authority(leader);
        tracing::warn!(leader = %leader.name, %address, "the web port of the leader does not answer: {why}");
    }
}

/// Host and port as they stand in a URL: an IPv6 address in brackets.
pub(super) fn authority(address: &WebAddress) -> String {
    match &*address.host {
        host if host.contains(':') && !host.starts_with('[') => format!("[{host}]:{}", address.port),
        host => format!("{host}:{}", address.port),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ipv6_address_is_put_in_brackets() {
        let at = |host: &str| authority(&WebAddress { name: "a".into(), host: host.into(), port: 1 });
        assert_eq!([at("::1"), at("[::1]"), at("m1")], ["[::1]:1", "[::1]:1", "m1:1"]);
    }
}
