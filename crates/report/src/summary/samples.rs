//! The samples in a summary.

use std::sync::Arc;

use akrida_model::samples;
use akrida_results::view::RunView;
use schemars::JsonSchema;
use serde::Serialize;

use crate::samples::{Entry, failures, slowest};
use crate::utc;

/// Examples of failed and of slow requests.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Samples {
    /// False with --no-samples.
    enabled: bool,
    /// Lines that workers could not write to their --request-log.
    dropped_log_lines: u64,
    /// By the rows of errors.
    failures: Vec<FailureSamples>,
    /// By the rows of endpoints.
    slowest: Vec<SlowSamples>,
}

impl Samples {
    pub(crate) fn new(view: &RunView, [method, name, error]: [Option<&str>; 3]) -> Self {
        let is = |wanted: Option<&str>, text: &str| wanted.is_none_or(|wanted| wanted == text);
        let list = |entries: Vec<Entry<'_>>| entries.into_iter().map(|entry| RequestSample::new(entry, view)).collect();
        let failures = failures(view).into_iter().map(|(row, entries)| (&view.errors[row], entries));
        let failures =
            failures.filter(|(row, _)| is(method, &row.method) && is(name, &row.name) && is(error, &row.error));
        let failures = failures.map(|(row, entries)| FailureSamples {
            method: row.method.clone(),
            name: row.name.clone(),
            error: row.error.clone(),
            samples: list(entries),
        });
        let slowest = slowest(view).into_iter().map(|(row, entries)| (&view.endpoints[row], entries));
        let slowest = slowest.filter(|(row, _)| is(method, &row.method) && is(name, &row.name) && error.is_none());
        let slowest = slowest.map(|(row, entries)| SlowSamples {
            method: row.method.clone(),
            name: row.name.clone(),
            samples: list(entries),
        });
        Self {
            enabled: !view.samples.settings.no_samples,
            dropped_log_lines: view.samples.kept.dropped_log_lines,
            failures: failures.collect(),
            slowest: slowest.collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct FailureSamples {
    method: Arc<str>,
    name: Arc<str>,
    error: Arc<str>,
    /// The first three and the latest, oldest first.
    samples: Vec<RequestSample>,
}

#[derive(Serialize, JsonSchema)]
struct SlowSamples {
    method: Arc<str>,
    name: Arc<str>,
    /// The three slowest, slowest first.
    samples: Vec<RequestSample>,
}

/// One request. Credentials are masked.
#[derive(Serialize, JsonSchema)]
struct RequestSample {
    method: Arc<str>,
    name: Arc<str>,
    error: Option<Arc<str>>,
    /// When it ended.
    time: String,
    unix_ms: u64,
    /// From when it was sent.
    latency_us: u64,
    connect_us: Option<u64>,
    tls_us: Option<u64>,
    first_byte_us: Option<u64>,
    worker: Arc<str>,
    user: Option<u64>,
    user_class: Option<Arc<str>>,
    /// From the traceparent header of the request.
    trace: Option<Trace>,
    /// The last hop of the request.
    request: Option<Request>,
    response: Option<Response>,
    /// Of a failure: the hops before the last; absent without any.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    redirects: Vec<Redirect>,
    /// Of a failure: the alerts, title and text of a page, JSON with its error fields first, or the start of another text;
    /// absent without a body.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    excerpt: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct Redirect {
    method: String,
    url: String,
    status: u16,
}

impl RequestSample {
    fn new((endpoint, sample): Entry<'_>, view: &RunView) -> Self {
        let unix_ms = view.run.started_unix_ms.saturating_add(sample.ended_us / 1_000);
        let [connect_us, tls_us, first_byte_us] = sample.phases_us;
        let (request, response) = (sample.request.as_ref(), sample.response.as_ref());
        let redirects = sample.redirects.iter().cloned();
        Self {
            method: endpoint.method.clone(),
            name: endpoint.name.clone(),
            error: sample.error.clone(),
            time: utc::to_seconds(unix_ms),
            unix_ms,
            latency_us: sample.latency_us,
            connect_us,
            tls_us,
            first_byte_us,
            worker: sample.worker.clone(),
            user: sample.user,
            user_class: sample.user_class.clone(),
            trace: request.and_then(|request| request.trace).map(|trace| Trace {
                id: trace.id(),
                sampled: trace.is_sampled,
                url: view.samples.settings.trace_link(trace),
            }),
            request: request.map(|sent| Request {
                method: sent.method.clone(),
                url: sent.url.clone(),
                message: Message::new(&sent.message),
            }),
            response: response.map(|got| Response { status: got.status, message: Message::new(&got.message) }),
            redirects: Vec::from_iter(redirects.map(|samples::Redirect { method, url, status }| Redirect {
                method,
                url,
                status,
            })),
            excerpt: Some(sample.excerpt.text.clone()).filter(|text| !text.is_empty()),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Trace {
    #[schemars(extend("pattern" = "^[0-9a-f]{32}$"))]
    id: String,
    sampled: bool,
    /// The link to the trace, made from --trace-url.
    url: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct Request {
    method: String,
    url: String,
    #[serde(flatten)]
    message: Message,
}

#[derive(Serialize, JsonSchema)]
struct Response {
    /// The HTTP status, or the code of a gRPC call.
    status: u16,
    #[serde(flatten)]
    message: Message,
}

#[derive(Serialize, JsonSchema)]
struct Message {
    /// Pairs of name and value, in order.
    headers: Vec<[String; 2]>,
    /// The start of the body; null if it is empty, binary or was not kept.
    body: Option<String>,
    /// The size of the whole body.
    body_bytes: u64,
    body_truncated: bool,
}

impl Message {
    fn new(message: &samples::Message) -> Self {
        Self {
            headers: message.headers().map(|(name, value)| [name.to_owned(), value.to_owned()]).collect(),
            body: Some(message.body.clone()).filter(|body| !body.is_empty()),
            body_bytes: message.body_bytes,
            body_truncated: message.is_truncated,
        }
    }
}
