//! Method handling for all paths: HEAD is served as GET without the body, and a request with an unsupported method gets
//! the list of allowed ones.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::header::{ALLOW, HeaderValue};
use actix_web::http::{Method, StatusCode};
use actix_web::middleware::Next;
use actix_web::{Error, HttpResponse, ResponseError as _};

use crate::failure::Failure;
use crate::security::rules;

/// Routes HEAD to the GET handler, except for paths where GET changes state: HEAD must have no side effects. The server
/// itself omits the body and reports its length.
pub(super) async fn answer(
    mut request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    let has_head = !rules::changes_by_get(&Method::HEAD, request.match_info().as_str());
    if has_head && request.method() == Method::HEAD {
        request.head_mut().method = Method::GET;
    }
    let response = next.call(request).await?;
    if response.status() != StatusCode::METHOD_NOT_ALLOWED {
        return Ok(response.map_into_left_body());
    }
    let refused = not_allowed(response.headers().get(ALLOW), has_head);
    Ok(response.into_response(refused).map_into_right_body())
}

/// The answer to a method that a path does not have, with those that have a route.
fn not_allowed(routed: Option<&HeaderValue>, has_head: bool) -> HttpResponse {
    let failure = Failure::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", "method not allowed");
    let mut response = failure.error_response();
    if let Some(routed) = routed {
        let with_head = routed.to_str().ok().filter(|routed| has_head && routed.split(", ").any(|name| name == "GET"));
        let with_head = with_head.and_then(|routed| HeaderValue::try_from(format!("{routed}, HEAD")).ok());
        response.headers_mut().insert(ALLOW, with_head.unwrap_or_else(|| routed.clone()));
    }
    response
}
