//! A request that is ready to be sent.

use std::rc::Rc;
use std::time::Duration;

use crate::authenticator::Authenticator;
use crate::request_body::RequestBody;
use crate::target::Target;
use crate::{HeaderName, HeaderValue, Method};

/// A request with everything rendered. One without templates is built once and shared by all users of an arbiter.
#[derive(Clone, Debug)]
pub struct Outgoing {
    pub method: Method,
    /// Where it goes.
    pub target: Rc<Target>,
    /// All headers but `Host`, `Content-Length` and the cookies of the user.
    pub headers: Rc<[(HeaderName, HeaderValue)]>,
    /// The body, if there is one.
    pub body: Option<RequestBody>,
    /// Time allowed from the start to the last byte of the last response.
    pub timeout: Duration,
    /// Redirects to follow; with 0 a redirect is an ordinary response.
    pub redirects_max: u32,
    /// Whether the body of the response is kept, up to `limits::BODY_KEPT_BYTES_MAX`, or only counted.
    pub keep_body: bool,
    /// Without one, the hops of a redirect repeat `Authorization` within the origin.
    pub authenticator: Option<Rc<dyn Authenticator>>,
}

/// Marks an `Origin` or a `Referer` that comes from a page, not from the scenario. A redirect takes it to no other origin,
/// and takes `Origin` along only with the body.
#[must_use]
pub fn mark_as_derived(mut value: HeaderValue) -> HeaderValue {
    value.set_sensitive(true);
    value
}

/// Whether a method may be sent again without asking (RFC 9110, section 9.2.2).
#[must_use]
pub fn is_idempotent(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD | Method::PUT | Method::DELETE | Method::OPTIONS | Method::TRACE)
}

/// Whether a request of this method sends `Content-Length: 0` when it has no body (RFC 9110, section 8.6).
#[must_use]
pub fn expects_body(method: &Method) -> bool {
    matches!(*method, Method::POST | Method::PUT | Method::PATCH)
}
