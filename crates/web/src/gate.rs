//! The middleware that every request passes.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::StatusCode;
use actix_web::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, ETAG, HeaderMap, HeaderName, HeaderValue, REFERRER_POLICY,
    STRICT_TRANSPORT_SECURITY, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
};
use actix_web::middleware::Next;
use actix_web::web::Data;
use actix_web::{Error, HttpResponse, ResponseError as _};

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::security::{origin, rules};

/// Default response headers: no caching, no MIME type sniffing, and no embedding in another site's page.
const DEFAULT_HEADERS: [(HeaderName, &str); 5] = [
    (CACHE_CONTROL, "no-store"),
    (CONTENT_SECURITY_POLICY, "frame-ancestors 'none'"),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    (REFERRER_POLICY, "no-referrer"),
];

/// Keeps answers out of caches, and pages of other sites from acting through a visitor's browser.
pub(super) async fn pass(
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    // As the router sees it: decoded.
    let (method, path, headers) = (request.method(), request.match_info().as_str(), request.headers());
    let is_led = rules::changes_by_get(method, path) && (origin::is_unsaid(headers) || origin::is_led(headers));
    let mut response = if rules::changes(method, path) && origin::is_elsewhere(headers) || is_led {
        let reason = "links and pages of other sites may not change anything here";
        let refused = Failure::new(StatusCode::FORBIDDEN, "cross_site", reason);
        request.into_response(refused.error_response()).map_into_right_body()
    } else {
        let partition_switch =
            request.app_data::<Data<AppState>>().map(|app| app.cluster().partition_switch()).unwrap_or_default();
        partition_switch.plugged().await;
        let response = next.call(request).await?;
        partition_switch.plugged().await;
        response.map_into_left_body()
    };
    if response.request().app_data::<Data<AppState>>().is_some_and(|app| app.is_https()) {
        response.headers_mut().insert(STRICT_TRANSPORT_SECURITY, HeaderValue::from_static("max-age=31536000"));
    }
    add_default_headers(response.headers_mut());
    Ok(response)
}

/// Adds the default headers that a response does not set itself.
fn add_default_headers(headers: &mut HeaderMap) {
    // The file of another front end: a browser that has it need not load it again, but has to ask.
    if headers.contains_key(ETAG) && !headers.contains_key(CACHE_CONTROL) {
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    }
    for (name, value) in DEFAULT_HEADERS {
        if !headers.contains_key(&name) {
            headers.insert(name, HeaderValue::from_static(value));
        }
    }
}

/// For paths that are none.
pub(super) async fn not_found() -> Result<HttpResponse, Failure> {
    Err(Failure::new(StatusCode::NOT_FOUND, "not_found", "not found"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_has_a_tag_may_be_kept() {
        let kept = |said: Vec<(HeaderName, &'static str)>| {
            let mut headers = HeaderMap::new();
            for (name, value) in said {
                headers.insert(name, HeaderValue::from_static(value));
            }
            add_default_headers(&mut headers);
            headers.get(CACHE_CONTROL).and_then(|value| value.to_str().ok()).map(str::to_owned)
        };
        assert_eq!(kept(vec![]).as_deref(), Some("no-store"));
        assert_eq!(kept(vec![(ETAG, "\"1\"")]).as_deref(), Some("no-cache"));
        assert_eq!(kept(vec![(ETAG, "\"1\""), (CACHE_CONTROL, "immutable")]).as_deref(), Some("immutable"));
    }
}
