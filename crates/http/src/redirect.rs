//! Follows redirects: where they lead, and what is sent there.

use std::rc::Rc;

use cookie_store::Cookie;

use crate::authenticator::{Headers, HopRequest};
use crate::error::HttpError;
use crate::header_name::{
    AUTHORIZATION, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, COOKIE, HOST, ORIGIN, REFERER, TRANSFER_ENCODING,
};
use crate::request::Outgoing;
use crate::response::Response;
use crate::target::Target;
use crate::{HeaderName, HeaderValue, Method};

/// The next hop of a request.
#[derive(Clone, Debug)]
pub(super) struct Hop {
    pub(super) method: Method,
    /// Shared for its size alone.
    pub(super) target: Rc<Target>,
    /// Whether the body goes along.
    pub(super) with_body: bool,
    /// What the redirects so far have set in place of the request's own cookies.
    pub(super) cookies: Vec<Cookie<'static>>,
    /// The request with the credentials of this hop, if they differ.
    pub(super) request: Option<Outgoing>,
    /// The status of the response that led here.
    pub(super) status: u16,
    /// The hop that got this response, unless it was the request itself.
    pub(super) previous: Option<Rc<Hop>>,
}

impl Hop {
    /// Gives it credentials of its own within the request's origin, and none elsewhere.
    pub(super) fn authenticate(&mut self, request: &Outgoing) -> Result<(), HttpError> {
        let Some(authenticator) = &request.authenticator else { return Ok(()) };
        let with_secrets = request.target.may_share_secrets(&self.target);
        let is_sent = |(name, value): &&(HeaderName, HeaderValue)| {
            is_sent_on(name, value, self.with_body, with_secrets) && (with_secrets || !authenticator.is_private(name))
        };
        let mut headers: Headers = authenticator.plain_headers().iter().filter(is_sent).cloned().collect();
        if with_secrets {
            let body = request.body.as_ref().filter(|_| self.with_body);
            let hop = HopRequest { method: &self.method, target: &self.target, headers: &headers, body };
            headers = authenticator.authenticate(hop).map_err(|reason| HttpError::InvalidRequest(reason.into()))?;
        }
        self.request = Some(Outgoing { headers, ..request.clone() });
        Ok(())
    }

    /// Whether it goes to another origin, and so lacks a header of the request.
    pub(super) fn withholds_credentials(&self, request: &Outgoing) -> bool {
        !request.target.may_share_secrets(&self.target) && request.headers.iter().any(|(name, _)| is_private(name))
    }

    /// Whether it is to be sent again, as the answer to the challenge in its response.
    pub(super) fn is_challenged(&self, request: &Outgoing, response: &Response) -> bool {
        let authenticator = request.authenticator.as_ref().filter(|_| request.target.may_share_secrets(&self.target));
        authenticator.is_some_and(|authenticator| authenticator.accept_challenge(&self.target, response))
    }
}

/// Whether a header goes to where the request was redirected to.
pub(super) fn is_sent_on(name: &HeaderName, value: &HeaderValue, with_body: bool, with_secrets: bool) -> bool {
    // See `mark_as_derived`.
    if value.is_sensitive() && [ORIGIN, REFERER].contains(name) {
        return with_secrets && (with_body || *name == REFERER);
    }
    let describes_body = [CONTENT_TYPE, CONTENT_ENCODING, CONTENT_LENGTH, TRANSFER_ENCODING].contains(name);
    (with_body || !describes_body) && (with_secrets || !is_private(name))
}

/// Whether a header is meant for the request's own origin alone.
fn is_private(name: &HeaderName) -> bool {
    [AUTHORIZATION, COOKIE, HOST].contains(name)
}

/// Where a response sends the request; `None` when it is no redirect.
///
/// 301 turns POST into GET without a body, 302 and 303 every method but HEAD. Otherwise method and body stay (RFC 9110,
/// section 15.4, and what browsers and Python's `requests` do).
///
/// # Errors
/// When the response points to something that is no URL for HTTP.
pub(super) fn next_hop(response: &Response, method: &Method, target: &Target) -> Result<Option<Hop>, HttpError> {
    let keeps = match response.status {
        301 => *method != Method::POST,
        302 | 303 => *method == Method::HEAD,
        307 | 308 => true,
        _ => return Ok(None),
    };
    let Some(location) = response.headers.location() else { return Ok(None) };
    let next = target
        .url()
        .and_then(|url| url.join(&location).ok())
        .and_then(|url| Target::of_url(url).ok())
        .ok_or(HttpError::InvalidRedirect)?;
    Ok(Some(Hop {
        method: if keeps { method.clone() } else { Method::GET },
        target: Rc::new(next),
        with_body: keeps,
        cookies: Vec::new(),
        request: None,
        status: response.status,
        previous: None,
    }))
}

#[cfg(test)]
mod tests {
    use actix_http::header::{HeaderMap, LOCATION};
    use bytes::Bytes;

    use super::*;
    use crate::response::ResponseHeaders;

    fn hop(status: u16, location: Option<&'static str>, method: &Method) -> Result<Option<Hop>, HttpError> {
        let mut map = HeaderMap::new();
        if let Some(location) = location {
            map.insert(LOCATION, HeaderValue::from_static(location));
        }
        let headers = ResponseHeaders::new(map);
        let (body, body_cut, body_loss, content_bytes) = (Bytes::new(), false, None, 0);
        let response = Response { status, headers, body, body_cut, body_loss, content_bytes, unread: None };
        next_hop(&response, method, &Target::parse("http://a.test/x/y?q").expect("valid"))
    }

    #[test]
    fn method_and_body_follow_the_status() {
        for (status, method, expected, with_body) in [
            (301, Method::POST, Method::GET, false),
            (301, Method::PUT, Method::PUT, true),
            (301, Method::DELETE, Method::DELETE, true),
            (302, Method::PUT, Method::GET, false),
            (303, Method::DELETE, Method::GET, false),
            (303, Method::HEAD, Method::HEAD, true),
            (307, Method::POST, Method::POST, true),
            (308, Method::PATCH, Method::PATCH, true),
        ] {
            let hop = hop(status, Some("/z"), &method).expect("valid").expect("a redirect");
            assert_eq!((hop.method, hop.with_body), (expected, with_body), "{status} {method}");
        }
    }

    #[test]
    fn the_place_is_resolved_against_the_request() {
        for (location, expected) in
            [("z", "http://a.test/x/z"), ("//b.test/", "http://b.test/"), ("https://b.test/#f", "https://b.test/#f")]
        {
            let hop = hop(302, Some(location), &Method::GET).expect("valid").expect("a redirect");
            assert_eq!(hop.target.url().expect("valid").as_str(), expected);
        }
        assert_eq!(hop(302, Some("ftp://b.test/"), &Method::GET).expect_err("no HTTP"), HttpError::InvalidRedirect);
    }

    #[test]
    fn other_responses_are_no_redirects() {
        assert!(hop(302, None, &Method::GET).expect("valid").is_none());
        assert!(hop(304, Some("/z"), &Method::GET).expect("valid").is_none());
        assert!(hop(200, Some("/z"), &Method::GET).expect("valid").is_none());
    }
}
