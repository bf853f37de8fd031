//! What a request had become when it ended: samples show the hop that was answered, as it was sent.

use std::rc::Rc;

use akrida_model::samples::Redirect;

use crate::lean::request_bytes;
use crate::redirect::Hop;
use crate::request::{BodyUse, Outgoing};
use crate::request_body::RequestBody;
use crate::target::Target;
use crate::transport::Exchange;
use crate::{HeaderName, HeaderValue, Method};

/// What the client added to a request. It owns what the client had made anyway, so a request copies nothing for it.
#[derive(Clone, Debug, Default)]
pub struct LastHop {
    pub(crate) redirect: Option<Rc<Hop>>,
    /// As in an exchange.
    pub(crate) cookie: Option<HeaderValue>,
}

impl LastHop {
    /// Whether the request itself was answered with a redirect.
    #[must_use]
    pub fn is_redirected(&self) -> bool {
        self.redirect.is_some()
    }

    #[must_use]
    pub fn method<'a>(&'a self, request: &'a Outgoing) -> &'a Method {
        self.exchange(request).method
    }

    /// Its URL, without credentials.
    #[must_use]
    pub fn url(&self, request: &Outgoing) -> String {
        format_url(self.exchange(request).target)
    }

    /// The hops before it, in order.
    #[must_use]
    pub fn list_redirects(&self, request: &Outgoing) -> Vec<Redirect> {
        let hops = std::iter::successors(self.redirect.as_deref(), |hop| hop.previous.as_deref());
        let mut redirects = Vec::from_iter(hops.map(|hop| {
            let before = hop.previous.as_ref();
            let (method, target) = before.map_or((&request.method, &request.target), |it| (&it.method, &it.target));
            Redirect { method: method.to_string(), url: format_url(target), status: hop.status }
        }));
        redirects.reverse();
        redirects
    }

    /// Its request line and headers, as HTTP/1.1 has them.
    #[must_use]
    pub fn head(&self, request: &Outgoing) -> Vec<u8> {
        let mut head = Vec::new();
        request_bytes::write_head(&mut head, &self.exchange(request));
        head
    }

    /// The first value of one of the request's own headers, unless a redirect has dropped it.
    #[must_use]
    pub fn header(&self, request: &Outgoing, name: &HeaderName) -> Option<HeaderValue> {
        self.exchange(request).headers().find(|(own, _)| own == name).map(|(_, value)| value.clone())
    }

    /// Its body, unless a redirect has dropped it.
    #[must_use]
    pub fn body<'a>(&self, request: &'a Outgoing) -> Option<&'a RequestBody> {
        request.body.as_ref().filter(|_| self.exchange(request).with_body)
    }

    pub(crate) fn exchange<'a>(&'a self, request: &'a Outgoing) -> Exchange<'a> {
        let (method, target, with_body, request) = match &self.redirect {
            None => (&request.method, &request.target, true, request),
            Some(hop) => (&hop.method, &hop.target, hop.with_body, hop.request.as_ref().unwrap_or(request)),
        };
        let with_secrets = request.target.may_share_secrets(target);
        Exchange {
            method,
            target,
            request,
            with_body,
            body_use: BodyUse::default(),
            with_secrets,
            proxy: None,
            cookie: self.cookie.as_ref(),
        }
    }
}

fn format_url(target: &Target) -> String {
    let scheme = if target.https() { "https://" } else { "http://" };
    let path = target.uri().path_and_query().map_or("/", |path| path.as_str());
    [scheme, &String::from_utf8_lossy(target.host_header().as_bytes()), path].concat()
}
