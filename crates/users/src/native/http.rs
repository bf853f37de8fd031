//! HTTP requests of code: the client, the recording and the rules are those of requests in scenario files.

pub mod stream;

use std::borrow::Cow;
use std::fmt;
use std::sync::atomic::Ordering;
use std::time::Duration;

use akrida_http::client::Outcome;
use akrida_http::header_name::AUTHORIZATION;
use akrida_http::request::{BodyUse, Outgoing, Passing};
use akrida_http::{HeaderName, HeaderValue, Method};
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::limits;
use akrida_text::url_credentials::url_without_login;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::Bytes;
use serde::Serialize;
use url::form_urlencoded;

use super::UserContext;
use super::error::{TaskError, TaskResult};
use super::response::Response;
use crate::native::error::at_limit;
use crate::protocols::completion::ExchangeResult;
use crate::protocols::exchanges::{HttpExchange, add_traceparent};
use crate::steps::request_headers::{completed, header_value};
use crate::steps::request_program::with_query;

/// A user's HTTP client: its connections and cookies are its own.
pub struct Http<'a> {
    user: &'a mut UserContext,
}

impl<'a> Http<'a> {
    pub(super) fn new(user: &'a mut UserContext) -> Self {
        Self { user }
    }

    /// A GET request to an absolute URL, or to a path on the host.
    pub fn get(self, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        self.request("GET", url)
    }

    /// A POST request.
    pub fn post(self, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        self.request("POST", url)
    }

    /// A PUT request.
    pub fn put(self, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        self.request("PUT", url)
    }

    /// A PATCH request.
    pub fn patch(self, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        self.request("PATCH", url)
    }

    /// A DELETE request.
    pub fn delete(self, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        self.request("DELETE", url)
    }

    /// A HEAD request.
    pub fn head(self, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        self.request("HEAD", url)
    }

    /// A request with any method.
    pub fn request(self, method: &'a str, url: impl Into<Cow<'a, str>>) -> HttpRequest<'a> {
        HttpRequest::of_user(self.user, method, url.into())
    }
}

impl fmt::Debug for Http<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Http").finish_non_exhaustive()
    }
}

/// What is checked in a response.
type Check<'a> = Box<dyn FnOnce(&Response) -> Result<(), String> + 'a>;

/// A request that is being put together. [`HttpRequest::send`] sends it. One from [`HttpRequest::new`] belongs to no user
/// yet (`U` is `()`), and [`UserContext::parallel`] sends it.
#[must_use = "a request is sent by `send`"]
pub struct HttpRequest<'a, U = &'a mut UserContext> {
    user: U,
    method: &'a str,
    url: Cow<'a, str>,
    name: Option<Cow<'a, str>>,
    query: String,
    headers: Vec<(HeaderName, HeaderValue)>,
    omitted_headers: Vec<HeaderName>,
    body: Option<Bytes>,
    content_type: Option<&'static str>,
    timeout: Duration,
    redirects_max: u32,
    keep_body: bool,
    statuses: Vec<u16>,
    checks: Vec<Check<'a>>,
    /// Why it cannot be sent.
    problem: Option<String>,
}

impl<'a> HttpRequest<'a, ()> {
    /// A request with any method, for [`UserContext::parallel`].
    pub fn new(method: &'a str, url: impl Into<Cow<'a, str>>) -> Self {
        Self::of_user((), method, url.into())
    }

    /// A GET request, for [`UserContext::parallel`].
    pub fn get(url: impl Into<Cow<'a, str>>) -> Self {
        Self::new("GET", url)
    }
}

impl<'a, U> HttpRequest<'a, U> {
    fn of_user(user: U, method: &'a str, url: Cow<'a, str>) -> Self {
        Self {
            user,
            method,
            url,
            name: None,
            query: String::new(),
            headers: Vec::new(),
            omitted_headers: Vec::new(),
            body: None,
            content_type: None,
            timeout: limits::REQUEST_TIMEOUT,
            redirects_max: limits::REDIRECTS_MAX,
            keep_body: true,
            statuses: Vec::new(),
            checks: Vec::new(),
            problem: None,
        }
    }

    pub(super) fn with_user<V>(self, user: V) -> HttpRequest<'a, V> {
        HttpRequest {
            user,
            method: self.method,
            url: self.url,
            name: self.name,
            query: self.query,
            headers: self.headers,
            omitted_headers: self.omitted_headers,
            body: self.body,
            content_type: self.content_type,
            timeout: self.timeout,
            redirects_max: self.redirects_max,
            keep_body: self.keep_body,
            statuses: self.statuses,
            checks: self.checks,
            problem: self.problem,
        }
    }

    /// The name in the statistics, instead of the URL as it is given. Give one to URLs that differ each time.
    pub fn name(mut self, name: impl Into<Cow<'a, str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Appends a parameter to the URL, encoded.
    pub fn query(mut self, name: &str, value: impl fmt::Display) -> Self {
        append_pair(&mut self.query, name, &value.to_string());
        self
    }

    /// Adds a header. Its name is sent as it is written, and may be repeated.
    pub fn header(mut self, name: &str, value: impl AsRef<str>) -> Self {
        let header = HeaderName::parse(name).ok_or_else(|| format!("invalid header name {name:?}"));
        match header.and_then(|name| Ok((name.clone(), header_value(&name, value.as_ref())?))) {
            Ok(header) => self.headers.push(header),
            Err(problem) => self.problem = Some(problem),
        }
        self
    }

    /// Leaves out a header that was added before or is sent by default, such as `Accept-Encoding`.
    pub fn without_header(mut self, name: &str) -> Self {
        match HeaderName::parse(name) {
            Some(name) => {
                self.headers.retain(|(added, _)| *added != name);
                self.omitted_headers.push(name);
            }
            None => self.problem = Some(format!("invalid header name {name:?}")),
        }
        self
    }

    /// Sends credentials by HTTP basic authentication.
    pub fn basic_auth(self, username: &str, password: &str) -> Self {
        let credentials = BASE64.encode(format!("{username}:{password}"));
        self.authorization(&format!("Basic {credentials}"))
    }

    /// Sends a bearer token.
    pub fn bearer_auth(self, token: &str) -> Self {
        self.authorization(&format!("Bearer {token}"))
    }

    fn authorization(mut self, value: &str) -> Self {
        self.headers.retain(|(name, _)| *name != AUTHORIZATION);
        self.header("Authorization", value)
    }

    /// Sends these bytes, without a `Content-Type` unless a header sets one.
    pub fn body(mut self, body: impl Into<Bytes>) -> Self {
        self.body = Some(body.into());
        self
    }

    /// Sends a value as JSON.
    pub fn json<T: Serialize + ?Sized>(mut self, value: &T) -> Self {
        match serde_json::to_vec(value) {
            Ok(json) => {
                self.body = Some(json.into());
                self.content_type = Some("application/json");
            }
            Err(error) => self.problem = Some(format!("json: {error}")),
        }
        self
    }

    /// Sends fields as a form.
    pub fn form<'f>(mut self, fields: impl IntoIterator<Item = (&'f str, &'f str)>) -> Self {
        let mut form = String::new();
        fields.into_iter().for_each(|(name, value)| append_pair(&mut form, name, value));
        self.body = Some(form.into());
        self.content_type = Some("application/x-www-form-urlencoded");
        self
    }

    /// Time allowed from the start to the last byte of the response, redirects included, instead of a minute.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Redirects to follow, instead of 30; with 0 a redirect is an ordinary response.
    pub fn redirects(mut self, max: u32) -> Self {
        self.redirects_max = max;
        self
    }

    /// Counts the bytes of the response's body and does not keep them. A check that reads the body fails.
    pub fn discard_body(mut self) -> Self {
        self.keep_body = false;
        self
    }

    /// The request fails with any other status. Given several times, any of these will do. Without it, a status of 400
    /// or more fails.
    pub fn expect_status(mut self, status: u16) -> Self {
        self.statuses.push(status);
        self
    }

    /// The request fails, for the reason that comes back, unless the response is as it should be.
    pub fn check(mut self, check: impl FnOnce(&Response) -> Result<(), String> + 'a) -> Self {
        self.checks.push(Box::new(check));
        self
    }
}

impl HttpRequest<'_, &mut UserContext> {
    /// Sends the request, follows redirects, checks the response and records what came of it.
    ///
    /// # Errors
    /// When the request failed, which is recorded by then; with `?` that ends the task. When this machine is at its
    /// limit, which is counted apart.
    pub async fn send(mut self) -> TaskResult<Response> {
        self.user.may_begin().await;
        let endpoint = self.endpoint();
        let outgoing = match self.outgoing() {
            Ok(outgoing) => outgoing,
            Err(reason) => {
                self.user.record_not_sent(endpoint, &reason);
                // Yield, or code that keeps retrying would starve other users and could not be stopped.
                self.user.give_way().await;
                return Err(TaskError::recorded(reason));
            }
        };
        let outcome = match self.user.exchange(endpoint, &outgoing).await {
            Ok(outcome) => outcome,
            Err(flow) => return Err(at_limit(flow).await),
        };
        if outcome.result.is_err() {
            // It may have failed at once, as to a host that is not allowed.
            self.user.give_way().await;
        }
        self.judge(endpoint, &outgoing, outcome)
    }

    /// The line of the statistics.
    pub(super) fn endpoint(&self) -> EndpointId {
        match &self.name {
            Some(name) => self.user.endpoint_named(self.method, name),
            // A URL may hold a value of the setup.
            None => self.user.endpoint_named(self.method, &self.user.context.mask(&url_without_login(&self.url))),
        }
    }

    /// What is sent.
    pub(super) fn outgoing(&mut self) -> Result<Outgoing, String> {
        if let Some(problem) = self.problem.take() {
            return Err(problem);
        }
        let method = Method::from_bytes(self.method.as_bytes()).map_err(|_| "invalid method".to_owned())?;
        let target = self.user.target(&with_query(&self.url, &self.query))?;
        let mut outgoing = Outgoing {
            method,
            headers: completed(std::mem::take(&mut self.headers), &target, self.content_type, &self.omitted_headers),
            target,
            body: self.body.take().map(Into::into),
            timeout: self.timeout,
            redirects_max: self.redirects_max,
            body_use: self.find_body_use(),
            authenticator: None,
        };
        if self.user.context.capture.trace_sampled_ppm().is_some() {
            add_traceparent(&mut outgoing, &self.user.context.capture);
        }
        Ok(outgoing)
    }

    fn find_body_use(&self) -> BodyUse {
        let passes = |status| self.checks.is_empty() && (self.statuses.is_empty() || self.statuses.contains(&status));
        if self.keep_body { BodyUse::Read } else { BodyUse::Sample { passing: Passing::from_fn(passes) } }
    }

    pub(super) fn judge(self, endpoint: EndpointId, request: &Outgoing, outcome: Outcome) -> TaskResult<Response> {
        let Self { user, statuses, checks, keep_body, .. } = self;
        let completion = outcome.completion();
        let Outcome { result, latency, last_hop, .. } = outcome;
        let judged = result.map_err(|error| error.to_string()).map(|received| {
            let response = Response { received, elapsed: latency, is_body_read: false.into() };
            let failure = failure_of(&response, &statuses, checks, !keep_body && response.received.content_bytes > 0);
            (response, failure)
        });
        let failure = judged.as_ref().map_or_else(|error| Some(error.as_str()), |(_, failure)| failure.as_deref());
        let response = judged.as_ref().ok().map(|(response, _)| &response.received);
        let exchange = HttpExchange { request, last_hop: &last_hop, response };
        user.record_http(endpoint, &completion, failure, &exchange);
        match judged {
            Ok((response, None)) => Ok(response),
            Ok((_, Some(failure))) | Err(failure) => Err(TaskError::recorded(failure)),
        }
    }
}

impl<U> fmt::Debug for HttpRequest<'_, U> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpRequest").field("method", &self.method).field("url", &self.url).finish_non_exhaustive()
    }
}

/// The first thing that is not as it should be.
fn failure_of(response: &Response, statuses: &[u16], checks: Vec<Check<'_>>, is_discarded: bool) -> Option<String> {
    let status = response.status();
    if statuses.is_empty() && status >= 400 {
        return Some(format!("status was {status}"));
    }
    if !statuses.is_empty() && !statuses.contains(&status) {
        let expected: Vec<String> = statuses.iter().map(u16::to_string).collect();
        return Some(format!("status was {status}, expected {}", expected.join(" or ")));
    }
    let failure = checks.into_iter().find_map(|check| check(response).err());
    // It saw nothing, so "no error in the body" would always hold.
    let is_blind = is_discarded && response.is_body_read.load(Ordering::Relaxed);
    failure.or_else(|| is_blind.then(|| "a check reads the body, which `discard_body` has discarded".to_owned()))
}

fn append_pair(encoded: &mut String, name: &str, value: &str) {
    let mut serializer = form_urlencoded::Serializer::new(std::mem::take(encoded));
    serializer.append_pair(name, value);
    *encoded = serializer.finish();
}
