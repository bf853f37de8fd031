//! Adds to a failure what its response says, as the sample of a run would.

use akrida_http::observe::Event;
use akrida_kind::debug::{DebugEvent, RequestOutcome};
use akrida_model::http::headers::Headers as _;
use akrida_model::samples::BODY_BYTES_MAX;
use akrida_samples::excerpt;

/// The response that the next sample is about, if there is one.
#[derive(Debug, Default)]
pub(super) struct LastResponse {
    body: Vec<u8>,
    is_truncated: bool,
    content_type: Option<String>,
}

type Mask<'a> = &'a dyn Fn(&str) -> String;

impl LastResponse {
    /// The lines that follow those of this event.
    pub(super) fn follow(&mut self, event: &Event<'_>, mask: Mask<'_>) -> String {
        match event {
            Event::Sends(_) => *self = Self::default(),
            Event::Receives(it, _) => *self = Self::new(&it.body, it.body_cut, it.headers.header("content-type")),
            Event::Samples { failure, .. } => return self.end(failure.is_some(), mask),
            _ => {}
        }
        String::new()
    }

    /// The same for the user of a locustfile.
    pub(super) fn follow_locust(&mut self, event: &DebugEvent, mask: Mask<'_>) -> String {
        match event {
            DebugEvent::Exchange(exchange) => {
                *self = Self::default();
                if let RequestOutcome::Response { headers, body: Some(body), .. } = &exchange.outcome {
                    let content_type = headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
                    *self = Self::new(&body.start, body.is_truncated, content_type.map(|(_, value)| &**value));
                }
            }
            DebugEvent::Sample { failure, .. } => return self.end(failure.is_some(), mask),
            _ => {}
        }
        String::new()
    }

    fn new(body: &[u8], is_truncated: bool, content_type: Option<&str>) -> Self {
        Self {
            body: body[..body.len().min(BODY_BYTES_MAX)].to_vec(),
            is_truncated: is_truncated || body.len() > BODY_BYTES_MAX,
            content_type: content_type.map(str::to_owned),
        }
    }

    fn end(&mut self, has_failed: bool, mask: Mask<'_>) -> String {
        let Self { body, is_truncated, content_type } = std::mem::take(self);
        if !has_failed {
            return String::new();
        }
        let text = excerpt::extract(&body, is_truncated, content_type.as_deref(), mask);
        let label = |at: usize| if at == 0 { "response" } else { "" };
        text.lines().enumerate().map(|(at, line)| format!("  {:<8} {line}\n", label(at))).collect()
    }
}
