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
    pub body_use: BodyUse,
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

/// What needs the body of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BodyUse {
    /// The caller reads it. It is kept up to `limits::BODY_KEPT_BYTES_MAX`.
    Read,
    /// Only the sample of a failure. It is counted, and its start is kept unless its status is sure to pass.
    Sample { passing: Passing },
}

impl Default for BodyUse {
    fn default() -> Self {
        Self::Sample { passing: Passing::ALL }
    }
}

/// The statuses from 200 to 207 that pass, a bit for each. Redirects count as passing: their bodies say nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Passing(u8);

impl Passing {
    const ALL: Self = Self(u8::MAX);

    #[must_use]
    pub fn from_fn(passes: impl Fn(u16) -> bool) -> Self {
        Self((0..8).filter(|bit| passes(200 + bit)).fold(0, |bits, bit| bits | 1 << bit))
    }

    #[inline]
    pub(crate) fn contains(self, status: u16) -> bool {
        match status {
            200..=207 => self.0 >> (status - 200) & 1 == 1,
            other => other < 400,
        }
    }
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
