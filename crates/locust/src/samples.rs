//! The samples and log lines of a Locust process. `samples.py` selects them; they are masked like those of any user.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use akrida_model::samples::{PPM, Redirect, RequestSample, Samples, TraceContext};
use akrida_model::stats::errors::ErrorKey;
use akrida_samples::capture::RunCapture;
use akrida_samples::exchange::{
    BodyStart, ExchangeOutline, defer_excerpt, parse_head, received_response, sent_request,
};
use akrida_samples::mask::find_in_message;
use akrida_samples::request_log::{LogEntry, LogSelection};
use akrida_text::failure_pattern::collapse;
use serde::Deserialize;
use serde_bytes::ByteBuf;
use serde_json::{Value, json};

use crate::report::{key, unwrapped, us};

/// What a process is to capture.
pub(crate) fn settings(capture: &RunCapture) -> Value {
    let share = |ppm: u32| f64::from(ppm) / f64::from(PPM);
    let selection = capture.log_selection();
    json!({
        "keeps_samples": capture.keeps_samples(),
        "logs_failures": selection == Some(LogSelection::Failures),
        "log_share": if let Some(LogSelection::Share(ppm)) = selection { share(ppm) } else { 0.0 },
        "trace_share": capture.trace_sampled_ppm().map(share),
        "is_paired": capture.is_paired,
    })
}

/// The message `akrida_samples`. It is not masked, so it is never relayed to the master side.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct Captured {
    /// The first failure with each text. They are no samples, and only show which credentials that text quotes.
    quoting: Vec<(Request, Option<Exchange>)>,
    failures: Vec<(Request, Option<Exchange>)>,
    slowest: Vec<(Request, Option<Exchange>)>,
    lines: Vec<Line>,
    dropped_lines: u64,
}

/// With URL, status and `traceparent`.
type Line = (Request, Option<String>, Option<u16>, Option<String>);

/// `Request` of `samples.py`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
struct Request {
    method: String,
    name: String,
    ended_unix_s: f64,
    latency_ms: Option<f64>,
    content_bytes: u64,
    error: Option<String>,
    user: Option<u64>,
    user_class: Option<String>,
}

/// What `Snapshot.render` of `snapshots.py` returns. A body is its start and its size.
#[derive(Clone, Debug, PartialEq, Deserialize)]
struct Exchange {
    method: String,
    url: String,
    sent_head: ByteBuf,
    sent_body: (ByteBuf, u64),
    /// 0 without a response.
    status: u16,
    received_head: ByteBuf,
    received_body: (ByteBuf, u64),
    /// 0 where there was no such phase.
    phases_us: [u64; 3],
    /// Method, URL, status and request body of the hops before the last.
    redirects: Vec<(String, String, u16, ByteBuf)>,
}

impl Captured {
    /// Queues the lines for the request log, and returns the samples. The plan time is that of now.
    pub(crate) fn log_and_convert(self, capture: &RunCapture, plan_us: u64) -> Samples {
        // Read once: the time that this takes must not reorder the samples.
        let now = (plan_us, SystemTime::now());
        capture.count_dropped_lines(self.dropped_lines);
        for (request, url, status, traceparent) in self.lines {
            capture.log(LogEntry {
                ended: request.ended(),
                secrets: Vec::new(),
                endpoint: key(&request.method, &request.name),
                latency_us: request.latency_ms.map(us),
                content_bytes: request.content_bytes,
                error: request.error.is_some().then(|| request.error_key().text),
                user: request.user,
                user_class: request.user_class.map(Arc::from),
                exchange: ExchangeOutline { url, status, trace: traceparent.as_deref().and_then(TraceContext::parse) },
            });
        }
        for (request, exchange) in &self.quoting {
            capture.learn_from(&request.to_sample(exchange.as_ref(), now));
        }
        let mut samples = Samples::default();
        for (request, exchange) in &self.failures {
            let sample = request.to_sample(exchange.as_ref(), now);
            capture.learn_from(&sample);
            let ErrorKey { endpoint, text } = request.error_key();
            samples.add_failure(ErrorKey { endpoint, text: collapse(&text).into() }, sample);
        }
        for (request, exchange) in &self.slowest {
            samples.add_slow(key(&request.method, &request.name), request.to_sample(exchange.as_ref(), now));
        }
        samples
    }
}

impl Request {
    fn ended(&self) -> SystemTime {
        let since_epoch = Duration::try_from_secs_f64(self.ended_unix_s).ok();
        since_epoch.and_then(|since| SystemTime::UNIX_EPOCH.checked_add(since)).unwrap_or_else(SystemTime::now)
    }

    fn error_key(&self) -> ErrorKey {
        ErrorKey::bounded(key(&self.method, &self.name), unwrapped(self.error.as_deref().unwrap_or_default()))
    }

    fn to_sample(&self, exchange: Option<&Exchange>, (plan_us, now): (u64, SystemTime)) -> Arc<RequestSample> {
        let body = |(start, bytes): &(ByteBuf, u64)| BodyStart::new(start, *bytes, (start.len() as u64) < *bytes);
        let answered = exchange.filter(|exchange| exchange.status > 0);
        let excerpt = answered.map(|Exchange { received_head, received_body: (start, bytes), redirects, .. }| {
            let secrets = redirects.first().map(|(.., sent)| find_in_message(&[], sent)).unwrap_or_default();
            defer_excerpt(&parse_head(received_head), start, (start.len() as u64) < *bytes, secrets)
        });
        let redirects = exchange.iter().flat_map(|exchange| exchange.redirects.iter().cloned());
        Arc::new(RequestSample {
            redirects: redirects.map(|(method, url, status, _)| Redirect { method, url, status }).collect(),
            excerpt: excerpt.unwrap_or_default(),
            ended_us: plan_us.saturating_sub(now.duration_since(self.ended()).unwrap_or_default().as_micros() as u64),
            latency_us: self.latency_ms.map_or(0, us),
            phases_us: exchange.map_or([0; 3], |exchange| exchange.phases_us).map(|us| (us > 0).then_some(us)),
            worker: Arc::default(),
            user: self.user,
            user_class: self.user_class.as_deref().map(Arc::from),
            error: self.error.is_some().then(|| self.error_key().text),
            request: exchange
                .map(|it| sent_request(&it.method, &it.url, &parse_head(&it.sent_head), &body(&it.sent_body))),
            response: answered
                .map(|it| received_response(it.status, &parse_head(&it.received_head), &body(&it.received_body))),
        })
    }
}
