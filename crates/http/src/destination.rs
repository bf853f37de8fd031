//! Sends single requests to an HTTP server. No error has the URL or a header in it.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use actix_rt::net::TcpStream;
use actix_service::fn_service;
use actix_tls::connect::{self, ConnectInfo, Connection};
use akrida_model::http::connection::Proxy;
use akrida_text::url_credentials::basic_authorization;
use akrida_tls::client::TlsOptions;
use akrida_tls::fault;
use awc::error::{ConnectError, PayloadError, SendRequestError};
use awc::http::header::{AUTHORIZATION, HttpDate, RETRY_AFTER, USER_AGENT};
use awc::http::{Method, StatusCode, Uri};
use bytes::Bytes;
use rustls::ClientConfig;
use tokio::time::{Instant, timeout_at};
use url::{Position, Url};

use crate::error::HttpError;
use crate::proxy;

/// A longer response body is not read.
const BODY_BYTES_MAX: usize = 64 * 1024;

/// A URL, and the TLS settings to reach it.
#[derive(Clone)]
pub struct Destination {
    url: Url,
    tls: Option<Arc<ClientConfig>>,
    proxy: Option<Proxy>,
    body_bytes_max: usize,
}

impl std::fmt::Debug for Destination {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Destination").finish_non_exhaustive()
    }
}

/// A server's response.
#[derive(Debug)]
pub struct Response {
    pub status: StatusCode,
    /// Its `Retry-After`.
    pub retry_after: Option<Duration>,
    /// Empty if it was too long or too late.
    pub body: Bytes,
    /// Whether the body is missing because it exceeds the limit.
    pub is_too_large: bool,
}

impl Destination {
    /// Reads the certificates, if the URL needs any.
    pub fn new(url: Url, tls: &TlsOptions) -> Result<Self, String> {
        let tls = (url.scheme() == "https")
            .then(|| akrida_tls::client::build(tls))
            .transpose()
            .map_err(|error| error.to_string())?;
        Ok(Self { url, tls, proxy: None, body_bytes_max: BODY_BYTES_MAX })
    }

    /// The same with another limit for the bodies of responses.
    #[must_use]
    pub fn with_body_limit(self, body_bytes_max: usize) -> Self {
        Self { body_bytes_max, ..self }
    }

    /// The same through a proxy. Only HTTPS goes there, which the proxy can neither read nor change.
    #[must_use]
    pub fn with_proxy(self, proxy: Option<Proxy>) -> Self {
        Self { proxy, ..self }
    }

    /// Another URL, with the same settings.
    #[must_use]
    pub fn at(&self, url: Url) -> Self {
        Self { url, ..self.clone() }
    }

    /// Posts on a new connection, and follows no redirect. A later header replaces an earlier one of its name.
    pub async fn post(&self, headers: &[(&str, &str)], body: Bytes, timeout: Duration) -> Result<Response, String> {
        self.send(Method::POST, headers, Some(body), timeout).await
    }

    /// The same with GET.
    pub async fn get(&self, headers: &[(&str, &str)], timeout: Duration) -> Result<Response, String> {
        self.send(Method::GET, headers, None, timeout).await
    }

    /// The same with PATCH.
    pub async fn patch(&self, headers: &[(&str, &str)], body: Bytes, timeout: Duration) -> Result<Response, String> {
        self.send(Method::PATCH, headers, Some(body), timeout).await
    }

    async fn send(
        &self,
        method: Method,
        headers: &[(&str, &str)],
        body: Option<Bytes>,
        timeout: Duration,
    ) -> Result<Response, String> {
        let deadline = Instant::now() + timeout;
        let mut connector = awc::Connector::new().timeout(timeout).handshake_timeout(timeout);
        if let Some(tls) = &self.tls {
            connector = connector.rustls_0_23(Arc::clone(tls));
        }
        let builder = awc::Client::builder().disable_redirects().disable_timeout();
        let client = match self.proxy.clone().filter(|_| self.url.scheme() == "https") {
            Some(proxy) => {
                builder.connector(connector.connector(fn_service(move |to| open_through(proxy.clone(), to)))).finish()
            }
            None => builder.connector(connector).finish(),
        };
        let url = format!("{}://{}", self.url.scheme(), &self.url[Position::BeforeHost..Position::AfterQuery]);
        let mut request = client.request(method, url).force_close().no_decompress();
        request = request.insert_header((USER_AGENT, concat!("akrida/", env!("CARGO_PKG_VERSION"))));
        if let Some(authorization) = basic_authorization(&self.url) {
            request = request.insert_header((AUTHORIZATION, authorization));
        }
        let request = headers.iter().fold(request, |request, header| request.insert_header(*header));
        let sending = match body {
            Some(body) => request.send_body(body),
            None => request.send(),
        };
        let sent = timeout_at(deadline, sending).await.unwrap_or(Err(SendRequestError::Timeout));
        let mut response = sent.map_err(|error| describe(&error))?;
        let retry_after = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        let retry_after = retry_after.and_then(|value| parse_retry_after(value, SystemTime::now()));
        let body = timeout_at(deadline, response.body().limit(self.body_bytes_max)).await;
        Ok(Response {
            status: response.status(),
            retry_after,
            is_too_large: matches!(body, Ok(Err(PayloadError::Overflow))),
            body: body.ok().and_then(Result::ok).unwrap_or_default(),
        })
    }
}

async fn open_through(proxy: Proxy, to: ConnectInfo<Uri>) -> Result<Connection<Uri, TcpStream>, connect::ConnectError> {
    let failed = |error: HttpError| connect::ConnectError::Io(std::io::Error::other(error.to_string()));
    let stream = TcpStream::connect((&*proxy.host, proxy.port)).await;
    let mut stream = stream.map_err(|error| failed(proxy::unreachable(HttpError::from_io(&error))))?;
    proxy::open_tunnel(&mut stream, &proxy, (to.hostname(), to.port()), false).await.map_err(failed)?;
    Ok(Connection::new(to.request().clone(), stream))
}

fn describe(error: &SendRequestError) -> String {
    match error {
        SendRequestError::Timeout | SendRequestError::Connect(ConnectError::Timeout) => "timeout".to_owned(),
        SendRequestError::Connect(ConnectError::Io(cause)) => match fault::of_stream(cause) {
            Some(tls) => format!("TLS: {}", fault::text(tls)),
            None => format!("connection failed: {cause}"),
        },
        SendRequestError::Connect(ConnectError::Resolver(_) | ConnectError::NoRecords) => {
            "DNS lookup failed".to_owned()
        }
        SendRequestError::Connect(ConnectError::Disconnected) => "connection closed without a response".to_owned(),
        other => other.to_string(),
    }
}

/// The wait that `Retry-After` asks for, in seconds or by a date.
#[must_use]
pub fn parse_retry_after(value: &str, now: SystemTime) -> Option<Duration> {
    let seconds = value.parse().ok().map(|seconds: u32| Duration::from_secs(seconds.into()));
    seconds.or_else(|| SystemTime::from(value.parse::<HttpDate>().ok()?).duration_since(now).ok())
}

/// The wait before a retry: the backoff and up to a fifth more, by `jitter` from 0 to 1, or what the server asks for if
/// that is longer.
pub fn retry_delay(backoff: Duration, jitter: f64, retry_after: Option<Duration>) -> Duration {
    backoff.mul_f64(1.0 + jitter / 5.0).max(retry_after.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        let seconds = |value| parse_retry_after(value, SystemTime::UNIX_EPOCH).map(|wait| wait.as_secs());
        assert_eq!(["7", "Thu, 01 Jan 1970 00:02:00 GMT"].map(seconds), [Some(7), Some(120)]);
        assert_eq!(["", "-1", "soon", "99999999999999999999"].map(seconds), [None; 4]);
    }
}
