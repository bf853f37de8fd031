//! Credentials that depend on the method and the URL, so that each hop of a redirect needs its own.

use std::fmt::Debug;
use std::rc::Rc;

use crate::request_body::RequestBody;
use crate::response::Response;
use crate::target::Target;
use crate::{HeaderName, HeaderValue, Method};

/// The headers of a request.
pub type Headers = Rc<[(HeaderName, HeaderValue)]>;

/// A request as it is sent to one URL.
#[derive(Clone, Copy, Debug)]
pub struct HopRequest<'a> {
    pub method: &'a Method,
    pub target: &'a Target,
    /// Its headers, without credentials.
    pub headers: &'a [(HeaderName, HeaderValue)],
    pub body: Option<&'a RequestBody>,
}

/// Authenticates the hops that follow a request's first one.
pub trait Authenticator: Debug {
    /// The headers of the request before it was authenticated.
    fn plain_headers(&self) -> &Headers;

    /// The headers of a hop to the request's own origin.
    ///
    /// # Errors
    /// Why the credentials cannot be sent.
    fn authenticate(&self, hop: HopRequest<'_>) -> Result<Headers, String>;

    /// Whether a plain header belongs to the credentials, so that it goes to no other origin.
    fn is_private(&self, name: &HeaderName) -> bool;

    /// Takes the challenge in a hop's response. Returns whether the hop is to be sent again.
    fn accept_challenge(&self, target: &Target, response: &Response) -> bool;
}
