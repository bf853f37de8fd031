//! Formats the events of a locustfile's user like those of any other.

use std::time::Duration;

use akrida_http::observe::{Event, Sent};
use akrida_kind::debug::{DebugEvent, Exchange, RequestOutcome, Times};
use akrida_model::http::headers::Headers;
use akrida_samples::exchange::parse_head;
use akrida_samples::mask::find_in_message;
use akrida_scenario::response::ResponseView;

use super::brief::Part;
use super::text::{self, DisplayOptions};

/// What is written for an event.
pub(super) fn output(event: DebugEvent, shown: DisplayOptions) -> Vec<u8> {
    let of = |event| text::format_event(&event, shown);
    let lines = match event {
        DebugEvent::Print(bytes) => return bytes,
        DebugEvent::Begin(ref name) => of(Event::Begins(name)),
        DebugEvent::Exchange(exchange) => lines_of(*exchange, shown),
        DebugEvent::Call(name) => format!("\n> {name}\n"),
        DebugEvent::Sample { latency_us: Some(us), ref failure } => {
            of(Event::Samples { latency: Duration::from_micros(us), failure: failure.as_deref() })
        }
        DebugEvent::Sample { latency_us: None, failure: None } => "  passed\n".to_owned(),
        DebugEvent::Sample { failure: Some(ref text), .. } | DebugEvent::Exception(ref text) => of(Event::Raises(text)),
        DebugEvent::WaitUs(us) => of(Event::Waits(Duration::from_micros(us))),
        DebugEvent::StopUser => of(Event::StopsUser),
        DebugEvent::Interrupt => "  interrupt\n".to_owned(),
    };
    lines.into_bytes()
}

pub(super) fn list_parts(event: &DebugEvent) -> Vec<Part> {
    match event {
        DebugEvent::Exchange(exchange) => match exchange.outcome {
            RequestOutcome::Response { status, .. } => {
                vec![Part::from_head(&exchange.request.head), Part::Status(status)]
            }
            RequestOutcome::Error(_) => vec![Part::from_head(&exchange.request.head)],
        },
        DebugEvent::Call(name) => vec![Part::Request(name.to_string())],
        DebugEvent::Sample { failure: None, .. } => vec![Part::Passed],
        DebugEvent::Sample { .. } | DebugEvent::Exception(_) => vec![Part::Failed],
        _ => vec![Part::Other],
    }
}

fn lines_of(Exchange { request, outcome, times }: Exchange, shown: DisplayOptions) -> String {
    let body = request.body.map(|body| body.start);
    let sent = Sent { url: request.url.into(), head: request.head, body: body.as_deref() };
    let received = match outcome {
        RequestOutcome::Error(error) => format!("< no response: {error}\n"),
        RequestOutcome::Response { status, headers, body } => {
            let (headers, body) = (HeaderList(headers), body.unwrap_or_default());
            let (body, body_cut) = (&body.start, body.is_truncated);
            let view = ResponseView { status, headers: &headers, body, body_cut, elapsed: Duration::ZERO, url: None };
            text::response(&view, headers.0.iter().map(|(name, value)| (name, value)), shown)
        }
    };
    let Times { connect_us, tls_us, first_byte_us, total_us } = times;
    let phases = [connect_us, tls_us, first_byte_us, total_us].map(|us| us.map(Duration::from_micros));
    text::format_event(&Event::Sends(&sent), shown) + &text::escape_controls(&received) + &text::phases(phases)
}

#[derive(Debug)]
struct HeaderList(Vec<(String, String)>);

impl Headers for HeaderList {
    fn header(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
    }

    /// Only the charset is looked up here.
    fn set_cookie(&self, _: &str) -> Option<String> {
        None
    }
}

/// The credentials in an exchange.
pub(super) fn find_secrets(event: &DebugEvent) -> Vec<String> {
    let DebugEvent::Exchange(exchange) = event else { return Vec::new() };
    let request = &exchange.request;
    let mut found = find_in_message(&[], request.url.as_bytes());
    found.extend(find_in_message(
        &parse_head(request.head.as_bytes()),
        request.body.as_ref().map_or(&[], |body| &body.start),
    ));
    if let RequestOutcome::Response { headers, body, .. } = &exchange.outcome {
        found.extend(find_in_message(headers, body.as_ref().map_or(&[], |body| &body.start)));
    }
    found
}
