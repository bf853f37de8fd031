//! HTTP requests and gRPC calls as samples and the request log see them, and their trace context.

use std::rc::Rc;

use akrida_grpc::framing::PREFIX_BYTES;
use akrida_grpc::head::Metadata;
use akrida_grpc::{MessageDescriptor, MethodDescriptor, call, json};
use akrida_http::client::Outcome;
use akrida_http::last_hop::LastHop;
use akrida_http::request::Outgoing;
use akrida_http::request_body::RequestBody;
use akrida_http::response::Response;
use akrida_http::{HeaderName, HeaderValue};
use akrida_model::samples::{RequestSample, TraceContext};
use akrida_samples::capture::RunCapture;
use akrida_samples::exchange::{
    BodyStart, Exchange, ExchangeOutline, HeldExchange, defer_excerpt, parse_head, received_response, sent_request,
};
use akrida_samples::limits::UNMASKED_BYTES_MAX;
use akrida_samples::mask::find_in_message;
use bytes::Bytes;

/// Larger messages of gRPC are not shown: all of one would have to be held and decoded.
const MESSAGE_BYTES_MAX: usize = 16 * 1024;

/// Starts a trace with this request, unless it has a `traceparent` of its own.
pub(crate) fn add_traceparent(request: &mut Outgoing, capture: &RunCapture) {
    if traceparent(request).is_none()
        && let Ok(value) = HeaderValue::try_from(capture.new_traceparent())
    {
        let header = (HeaderName::from_static(TraceContext::HEADER), value);
        request.headers = request.headers.iter().cloned().chain([header]).collect();
    }
}

fn traceparent(request: &Outgoing) -> Option<&HeaderValue> {
    let mut headers = request.headers.iter();
    headers.find(|(name, _)| name.as_str().eq_ignore_ascii_case(TraceContext::HEADER)).map(|(_, value)| value)
}

/// An HTTP request that is over.
pub(crate) struct HttpExchange<'a> {
    pub(crate) request: &'a Outgoing,
    pub(crate) last_hop: &'a LastHop,
    pub(crate) response: Option<&'a Response>,
}

impl<'a> HttpExchange<'a> {
    pub(crate) fn new(request: &'a Outgoing, outcome: &'a Outcome) -> Self {
        Self { request, last_hop: &outcome.last_hop, response: outcome.result.as_ref().ok() }
    }

    /// A copy with no more than so many bytes of the response's body.
    pub(crate) fn abridge(&self, body_bytes_max: usize) -> OwnedHttpExchange {
        let response = self.response.map(|response| response.abridge(body_bytes_max));
        OwnedHttpExchange { request: self.request.clone(), last_hop: self.last_hop.clone(), response }
    }
}

/// The same, for a stream, which is recorded long after its head has come.
pub(crate) struct OwnedHttpExchange {
    request: Outgoing,
    last_hop: LastHop,
    response: Option<Response>,
}

impl OwnedHttpExchange {
    pub(crate) fn as_exchange(&self) -> HttpExchange<'_> {
        HttpExchange { request: &self.request, last_hop: &self.last_hop, response: self.response.as_ref() }
    }
}

/// Those of a request as it was first sent.
fn find_credentials(request: &Outgoing) -> Vec<String> {
    let body = request.body.as_ref().map(|body| body.start(UNMASKED_BYTES_MAX)).unwrap_or_default();
    find_in_message(&parse_head(&LastHop::default().head(request)), &body)
}

impl Exchange for HttpExchange<'_> {
    fn hold(&self, body_bytes_max: usize) -> HeldExchange {
        let OwnedHttpExchange { request, last_hop, response } = self.abridge(body_bytes_max);
        Box::new(move || {
            let body = last_hop.body(&request).map(copy_start).unwrap_or_default();
            let (url, headers) = (last_hop.url(&request), parse_head(&last_hop.head(&request)));
            let received = response.map(|response| {
                let (known, is_truncated) = response.known_body();
                let (headers, start) = (response.headers.all(), &known[..known.len().min(body_bytes_max)]);
                let body = BodyStart::new(&known, response.content_bytes, is_truncated);
                let secrets = if last_hop.is_redirected() { find_credentials(&request) } else { Vec::new() };
                let excerpt = defer_excerpt(&headers, start, is_truncated || start.len() < known.len(), secrets);
                (received_response(response.status, &headers, &body), excerpt)
            });
            let (response, excerpt) = received.unzip();
            RequestSample {
                request: Some(sent_request(last_hop.method(&request).as_str(), &url, &headers, &body)),
                response,
                redirects: last_hop.list_redirects(&request),
                excerpt: excerpt.unwrap_or_default(),
                ..RequestSample::default()
            }
        })
    }

    fn body_bytes_max(&self) -> usize {
        self.response.map_or(Some(0), Response::known_bytes).unwrap_or(usize::MAX)
    }

    fn outline(&self) -> ExchangeOutline {
        ExchangeOutline {
            url: Some(self.last_hop.url(self.request)),
            status: self.response.map(|response| response.status),
            trace: traceparent(self.request).and_then(|value| TraceContext::parse(value.to_str().ok()?)),
        }
    }
}

fn copy_start(body: &RequestBody) -> BodyStart {
    let start = body.start(UNMASKED_BYTES_MAX);
    BodyStart::new(&start, body.len() as u64, start.len() < body.len())
}

/// A gRPC call that is over. Its bodies are the first message of each direction, as JSON.
pub(crate) struct CallExchange<'a> {
    pub(crate) method: &'a MethodDescriptor,
    pub(crate) outcome: &'a call::CallOutcome,
    pub(crate) metadata: &'a Metadata,
    /// `None` also if nothing reads the replies.
    pub(crate) first_reply: Option<&'a Bytes>,
}

impl CallExchange<'_> {
    fn code(&self) -> Option<u16> {
        self.outcome.result.as_ref().ok().map(|status| status.code as u16)
    }
}

impl Exchange for CallExchange<'_> {
    fn hold(&self, _: usize) -> HeldExchange {
        let (head, metadata, method) = (Rc::clone(&self.outcome.head), self.metadata.clone(), self.method.clone());
        let message = self.outcome.first_message.as_ref().map(|framed| framed.slice(PREFIX_BYTES..));
        let (sent_bytes, received_bytes) = (message.as_ref().map_or(0, Bytes::len) as u64, self.outcome.content_bytes);
        let is_small = |message: &Bytes| message.len() <= MESSAGE_BYTES_MAX;
        let (message, reply, code) =
            (message.filter(is_small), self.first_reply.cloned().filter(is_small), self.code());
        Box::new(move || {
            let to_json = |descriptor: MessageDescriptor, message: Option<Bytes>| {
                message.and_then(|message| json::of_message(&descriptor, &message).ok()).unwrap_or_default()
            };
            let (sent, received) = (to_json(method.input(), message), to_json(method.output(), reply));
            let body = BodyStart::new(&received, received_bytes, false);
            RequestSample {
                request: Some(sent_request(
                    "POST",
                    &head.url(),
                    &head.fields(),
                    &BodyStart::new(&sent, sent_bytes, false),
                )),
                response: code.map(|code| received_response(code, &metadata.fields(), &body)),
                excerpt: defer_excerpt(&[], &received, false, Vec::new()),
                ..RequestSample::default()
            }
        })
    }

    fn body_bytes_max(&self) -> usize {
        self.first_reply.map_or(0, |reply| reply.len().min(MESSAGE_BYTES_MAX))
    }

    fn outline(&self) -> ExchangeOutline {
        let head = &self.outcome.head;
        let trace = head.get(TraceContext::HEADER).and_then(TraceContext::parse);
        ExchangeOutline { url: Some(head.url()), status: self.code(), trace }
    }
}
