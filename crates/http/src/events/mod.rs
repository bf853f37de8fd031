//! Responses that are read event by event: a body from the connection, a `decoder` for its coding, a `parser`.

mod decoder;
pub(crate) mod parser;

use std::fmt;
use std::time::Instant;

use akrida_model::http::StreamFormat;
use akrida_model::http::headers::Headers;
use bytes::{Buf as _, Bytes};

use self::decoder::Decoder;
use self::parser::Parser;
pub use self::parser::StreamEvent;
use crate::error::HttpError;
use crate::{http2, lean};

/// The body of a response, with its connection. Dropped, it closes the connection.
pub(crate) enum OpenBody {
    Http1(lean::wire::streamed::OpenBody),
    Http2(http2::streamed::OpenBody),
}

/// Reads the events of a response. It holds no buffer while it waits between two, unless the body is compressed.
pub struct EventReader {
    pub(crate) body: OpenBody,
    decoder: Option<Box<Decoder>>,
    parser: Parser,
    unparsed: Bytes,
    received_at: Instant,
    content_bytes: u64,
}

impl EventReader {
    /// A reader of a body whose head came at this instant.
    pub(crate) fn new(
        body: OpenBody,
        headers: &dyn Headers,
        format: StreamFormat,
        received_at: Instant,
    ) -> Result<Self, HttpError> {
        let (decoder, parser) = (Decoder::for_response(headers)?, Parser::new(format));
        Ok(Self { body, decoder, parser, unparsed: Bytes::new(), received_at, content_bytes: 0 })
    }

    /// The next event; `None` at the end of the body. Nothing is lost if its future is dropped.
    ///
    /// # Errors
    /// When the connection breaks, the body is cut off or cannot be decoded, or an event is too long.
    pub async fn next(&mut self) -> Result<Option<StreamEvent>, HttpError> {
        loop {
            // A server that never pauses must hold up neither other users nor the timeout.
            tokio::task::coop::consume_budget().await;
            let mut rest = &self.unparsed[..];
            if let Some(event) = self.parser.next(&mut rest)? {
                self.unparsed.advance(self.unparsed.len() - rest.len());
                return Ok(Some(event));
            }
            self.unparsed = Bytes::new();
            if let Some(decoded) = self.decoder.as_mut().map(|decoder| decoder.next()).transpose()?.flatten() {
                self.unparsed = decoded.into();
                continue;
            }
            let piece = match &mut self.body {
                OpenBody::Http1(body) => body.read().await,
                OpenBody::Http2(body) => body.read().await,
            };
            let Some(piece) = piece? else { return self.finish() };
            self.received_at = Instant::now();
            self.content_bytes += piece.len() as u64;
            match &mut self.decoder {
                Some(decoder) => decoder.push(&piece),
                None => self.unparsed = piece,
            }
        }
    }

    /// The body has ended. A proxy may frame it correctly although its upstream broke off, so the content is checked too.
    fn finish(&mut self) -> Result<Option<StreamEvent>, HttpError> {
        let is_within_coding =
            self.content_bytes > 0 && self.decoder.as_ref().is_some_and(|decoder| !decoder.is_complete());
        if is_within_coding || self.parser.is_within_field() {
            return Err(HttpError::EndedEarly);
        }
        Ok(self.parser.finish())
    }

    /// When the bytes were read that completed the last event.
    #[must_use]
    pub fn received_at(&self) -> Instant {
        self.received_at
    }

    /// Bytes of the body so far, as they were sent.
    #[must_use]
    pub fn content_bytes(&self) -> u64 {
        self.content_bytes
    }
}

impl fmt::Debug for EventReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EventReader").field("content_bytes", &self.content_bytes).finish_non_exhaustive()
    }
}

/// Whether a response of this status has events. Any other is read to its end, as a redirect or an error is.
pub(crate) fn is_streamed(status: u16) -> bool {
    (200..300).contains(&status)
}
