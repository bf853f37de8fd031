//! The interface of an HTTP implementation: one request out, one response back.

use akrida_model::http::connection::{HttpClient, Proxy};

use crate::awc_client::AwcTransport;
use crate::connect::UserConnector;
use crate::error::HttpError;
use crate::http2::Http2Transport;
use crate::lean::LeanTransport;
use crate::redirect::is_sent_on;
use crate::request::{BodyUse, Outgoing};
use crate::response::Response;
use crate::target::Target;
use crate::{HeaderName, HeaderValue, Method};

/// One exchange: a request, or a hop of one that is being redirected.
#[derive(Debug)]
pub(crate) struct Exchange<'a> {
    pub(crate) method: &'a Method,
    pub(crate) target: &'a Target,
    /// The request whose body, headers and settings it has.
    pub(crate) request: &'a Outgoing,
    /// Whether the body and the headers that describe it are sent.
    pub(crate) with_body: bool,
    /// Whether the body of the response is kept: for the request, or for an observer.
    pub(crate) body_use: BodyUse,
    /// Whether headers that are meant for the first server alone are sent.
    pub(crate) with_secrets: bool,
    /// The proxy that the request is sent to, which then needs to know the server.
    pub(crate) proxy: Option<&'a Proxy>,
    /// The value of `Cookie` with the user's jar, in place of the request's own. An empty one is not sent.
    pub(crate) cookie: Option<&'a HeaderValue>,
}

/// A user's connections. A transport does not follow redirects, keep cookies, retry or time out. It reports wire events
/// to its [`Meter`], and keeps at most one idle connection per route.
pub(super) trait Transport {
    /// Sends a request and reads the response to its end. May be dropped at any time; then its connection is closed.
    async fn exchange(&self, exchange: &Exchange<'_>) -> Result<Response, HttpError>;
}

/// The implementation that the rules of the user ask for.
pub(super) enum AnyTransport {
    Lean(LeanTransport),
    Awc(Box<AwcTransport>),
    Http2(Box<Http2Transport>),
}

impl AnyTransport {
    pub(super) fn new(connector: UserConnector) -> Self {
        match connector.rules.client {
            _ if connector.rules.http2 => Self::Http2(Box::new(Http2Transport::new(connector))),
            // awc cannot name the server in the request line, as a proxy wants it.
            HttpClient::Awc if connector.rules.proxy.is_none() => Self::Awc(Box::new(AwcTransport::new(connector))),
            HttpClient::Builtin | HttpClient::Awc => Self::Lean(LeanTransport::new(connector)),
        }
    }

    /// One for another client of the same user. Only connections of HTTP/2 can be shared.
    pub(super) fn sibling(&self, connector: UserConnector) -> Self {
        match self {
            Self::Http2(http2) => Self::Http2(Box::new(http2.sibling(connector))),
            Self::Lean(_) | Self::Awc(_) => Self::new(connector),
        }
    }
}

impl Transport for AnyTransport {
    async fn exchange(&self, exchange: &Exchange<'_>) -> Result<Response, HttpError> {
        match self {
            Self::Lean(lean) => lean.exchange(exchange).await,
            // Boxed: its future is large, and a user would carry its size for the other one as well.
            Self::Awc(awc) => Box::pin(awc.exchange(exchange)).await,
            Self::Http2(http2) => Box::pin(http2.exchange(exchange)).await,
        }
    }
}

impl Exchange<'_> {
    /// The headers to send, except for `Host`, `Content-Length` and `Cookie`.
    pub(super) fn headers(&self) -> impl Iterator<Item = &(HeaderName, HeaderValue)> {
        let sends_all = self.with_body && self.with_secrets;
        self.request
            .headers
            .iter()
            .filter(move |(name, value)| sends_all || is_sent_on(name, value, self.with_body, self.with_secrets))
    }
}
