//! The request and the response of any protocol, as far as samples and the log show them. Nothing here is masked yet.

use std::sync::Arc;

use akrida_model::samples::{
    Excerpt, ExcerptSource, Message, ReceivedResponse, RequestSample, SentRequest, TraceContext,
};

use crate::limits::{NAME_BYTES_MAX, UNMASKED_BYTES_MAX};

/// A request that is over. Its methods are called only if it is kept or logged.
pub trait Exchange {
    /// A copy that is cheap to make: the latest failure is replaced by every further one. It has so much of the body of
    /// its response.
    fn hold(&self, body_bytes_max: usize) -> HeldExchange;

    /// The most that a copy could have of that body.
    fn body_bytes_max(&self) -> usize;

    /// What the request log shows of it.
    fn outline(&self) -> ExchangeOutline;
}

/// Renders an exchange that turned out to be kept, as a sample without its times and its user.
pub type HeldExchange = Box<dyn FnOnce() -> RequestSample>;

/// What the request log shows of an exchange.
#[derive(Clone, Debug, Default)]
pub struct ExchangeOutline {
    /// The URL of the last hop.
    pub url: Option<String>,
    /// The status of the response.
    pub status: Option<u16>,
    /// Its `traceparent`.
    pub trace: Option<TraceContext>,
}

#[derive(Clone, Debug, Default)]
pub struct BodyStart {
    bytes: Vec<u8>,
    whole_bytes: u64,
    is_truncated: bool,
}

impl BodyStart {
    /// Copies the start of what is known of a body of `whole_bytes` on the wire. `is_truncated` if that is not all of it.
    #[must_use]
    pub fn new(known: &[u8], whole_bytes: u64, is_truncated: bool) -> Self {
        let bytes = known[..known.len().min(UNMASKED_BYTES_MAX)].to_vec();
        Self { is_truncated: is_truncated || bytes.len() < known.len(), bytes, whole_bytes }
    }

    /// Copies the start of a complete body.
    #[must_use]
    pub fn of_whole(body: &[u8]) -> Self {
        Self::new(body, body.len() as u64, false)
    }

    /// The text up to the first binary byte, as in a form with a file; nothing if most of that is no text either.
    fn to_message(&self, head: String) -> Message {
        let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
        let end = self.bytes.iter().position(is_binary).unwrap_or(self.bytes.len());
        let text = String::from_utf8_lossy(&self.bytes[..end]);
        let is_text = text.matches(char::REPLACEMENT_CHARACTER).count() * 8 <= end;
        // A cut may have split the last character.
        let text = if self.is_truncated { text.trim_end_matches(char::REPLACEMENT_CHARACTER) } else { &text };
        let body = if is_text { text.to_owned() } else { String::new() };
        let is_truncated = !body.is_empty() && (self.is_truncated || end < self.bytes.len());
        Message { head, body, body_bytes: self.whole_bytes, is_truncated }
    }
}

/// A request of a sample.
#[must_use]
pub fn sent_request(method: &str, url: &str, headers: &[(String, String)], body: &BodyStart) -> SentRequest {
    let traceparent = headers.iter().find(|(name, _)| name.eq_ignore_ascii_case(TraceContext::HEADER));
    SentRequest {
        method: cut(method, NAME_BYTES_MAX),
        url: cut(url, UNMASKED_BYTES_MAX),
        trace: traceparent.and_then(|(_, value)| TraceContext::parse(value)),
        message: body.to_message(head(headers)),
    }
}

/// A response of a sample.
#[must_use]
pub fn received_response(status: u16, headers: &[(String, String)], body: &BodyStart) -> ReceivedResponse {
    ReceivedResponse { status, message: body.to_message(head(headers)) }
}

/// The excerpt of a response, which masking will take from what is known of its body. `secrets` are the credentials that a
/// redirect has dropped from the request.
#[must_use]
pub fn defer_excerpt(headers: &[(String, String)], known: &[u8], is_truncated: bool, secrets: Vec<String>) -> Excerpt {
    let content_type = headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    let content_type = content_type.map(|(_, value)| value.clone());
    let source = ExcerptSource { body: known.to_vec(), is_truncated, content_type, secrets };
    Excerpt { text: String::new(), source: (!known.is_empty()).then(|| Arc::new(source)) }
}

/// The headers in the text of an HTTP/1 head, after its first line.
#[must_use]
pub fn parse_head(head: &[u8]) -> Vec<(String, String)> {
    let header = |line: &str| line.split_once(':').map(|(name, value)| (name.to_owned(), value.trim().to_owned()));
    String::from_utf8_lossy(head).lines().skip(1).take_while(|line| !line.is_empty()).filter_map(header).collect()
}

fn head(headers: &[(String, String)]) -> String {
    let mut head = String::new();
    for (name, value) in headers {
        if head.len() > 2 * UNMASKED_BYTES_MAX {
            break;
        }
        // A line break would take the rest of a secret value away from its name.
        head.push_str(&cut(&format!("{name}: {value}"), UNMASKED_BYTES_MAX).replace(['\r', '\n'], " "));
        head.push('\n');
    }
    head
}

/// At most so many bytes of a text, and an ellipsis if there are more.
#[must_use]
pub fn cut(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max {
        text.to_owned()
    } else {
        format!("{}…", &text[..text.floor_char_boundary(bytes_max)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_body_is_shown_as_far_as_it_is_text() {
        let shown = |body: &[u8]| {
            let message = BodyStart::of_whole(body).to_message(String::new());
            assert_eq!(message.body_bytes, body.len() as u64);
            (message.body, message.is_truncated)
        };
        assert_eq!(shown("é\r\n".as_bytes()), ("é\r\n".to_owned(), false));
        assert_eq!(shown(b"name=file\r\n\0\x01"), ("name=file\r\n".to_owned(), true));
        assert_eq!(shown(b"\x89PNG\r\n\x1a\n"), (String::new(), false));
        assert_eq!(shown("€".repeat(2_000).as_bytes()), ("€".repeat(UNMASKED_BYTES_MAX / 3), true));
    }
}
