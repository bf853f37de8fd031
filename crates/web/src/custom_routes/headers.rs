//! Decides which headers reach a custom route, and which of its own reach the client.

use actix_web::http::header::{CONNECTION, COOKIE, HeaderMap, HeaderName, HeaderValue, SET_COOKIE};

use crate::security::is_session_cookie;

/// Headers of one connection, and those that the next hop writes itself.
const HOP_BY_HOP: [&str; 11] = [
    "connection",
    "keep-alive",
    "proxy-authenticate",
    "proxy-authorization",
    "proxy-connection",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "content-length",
    "expect",
];

/// The prefix of the headers that masters send to each other.
const INTERNAL_PREFIX: &str = "x-akrida-";

/// The headers of a request, without the caller's credentials. Other cookies stay.
pub(super) fn of_request(headers: &HeaderMap) -> Vec<(HeaderName, HeaderValue)> {
    let mut kept = end_to_end(headers);
    kept.retain(|(name, _)| name != "authorization" && name != COOKIE);
    let cookies = headers.get_all(COOKIE).filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(';'));
    let cookies: Vec<&str> = cookies.map(str::trim).filter(|cookie| !is_session_cookie(cookie)).collect();
    let cookies = HeaderValue::try_from(cookies.join("; ")).ok().filter(|value| !value.is_empty());
    kept.extend(cookies.map(|value| (COOKIE, value)));
    kept
}

/// The headers of a response. It cannot replace the cookie of a session.
pub(super) fn of_response(headers: &HeaderMap) -> Vec<(HeaderName, HeaderValue)> {
    let mut kept = end_to_end(headers);
    kept.retain(|(name, value)| name != SET_COOKIE || !is_session_cookie(&String::from_utf8_lossy(value.as_bytes())));
    kept
}

fn end_to_end(headers: &HeaderMap) -> Vec<(HeaderName, HeaderValue)> {
    let named = headers.get_all(CONNECTION).filter_map(|value| value.to_str().ok()).flat_map(|value| value.split(','));
    let dropped: Vec<&str> = named.map(str::trim).chain(HOP_BY_HOP).collect();
    let is_kept = |name: &str| {
        !name.starts_with(INTERNAL_PREFIX) && !dropped.iter().any(|dropped| dropped.eq_ignore_ascii_case(name))
    };
    headers
        .iter()
        .filter(|(name, _)| is_kept(name.as_str()))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}
