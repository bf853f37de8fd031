//! Redirects browsers to the login page and back.

use actix_web::http::Method;
use actix_web::http::header::{ACCEPT, LOCATION};
use actix_web::{HttpRequest, HttpResponse};

/// Redirects a user who opens a page to the login form, with the requested page as `next`. Both URLs are relative,
/// because a proxy may have added a path prefix.
pub(super) fn way_from(request: &HttpRequest) -> Option<HttpResponse> {
    let accept = request.headers().get(ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    let path = request.path();
    if request.method() != Method::GET || !accept.contains("text/html") || path.starts_with("/api/") {
        return None;
    }
    let up = "../".repeat(path.matches('/').count().saturating_sub(1));
    let wanted = request.uri().path_and_query().map_or("", |path| path.as_str().trim_start_matches('/'));
    let wanted: String = url::form_urlencoded::byte_serialize(wanted.as_bytes()).collect();
    let form = if wanted.is_empty() { format!("{up}login") } else { format!("{up}login?next={wanted}") };
    Some(HttpResponse::Found().insert_header((LOCATION, form)).finish())
}
