//! Reads the body of a response piece by piece, after its head was handed on.

use std::cell::RefCell;

use super::{Body, Progress, ResponseReader};
use crate::error::HttpError;
use crate::lean::content::Content;
use crate::request::BodyUse;
use crate::response::{Response, ResponseHeaders};

/// Removes the framing of a body.
pub(in crate::lean) struct BodyReader(Option<Body>);

impl ResponseReader<'_> {
    /// The status, once the head has come.
    pub(in crate::lean) fn status(&self) -> Option<u16> {
        self.body.as_ref().map(|body| body.head.status)
    }

    /// The response without its body, whether the server keeps the connection open, and the reader of the body.
    pub(in crate::lean) fn split(self) -> Result<(Response, bool, BodyReader), HttpError> {
        let body = self.body.ok_or(HttpError::EndedEarly)?;
        if body.content.cut {
            return Err(HttpError::Unsupported("so long a stream before the end of its request"));
        }
        let headers = ResponseHeaders::of_block(body.block.clone(), body.head.sets_cookies);
        let response = Response::new(body.head.status, headers, Content::default(), 0);
        Ok((response, body.head.keep_alive, BodyReader(Some(body))))
    }
}

impl BodyReader {
    /// Takes the next bytes of the connection; none mean that it has ended.
    pub(in crate::lean) fn feed(&mut self, bytes: &[u8]) -> Result<Progress, HttpError> {
        let no_heads = RefCell::default();
        let mut reader = ResponseReader { body: self.0.take(), ..ResponseReader::new(&no_heads, false, BodyUse::Read) };
        let progress = match bytes {
            [] => reader.end().map(|()| Progress::Complete { surplus: true }),
            bytes => reader.feed(bytes),
        };
        self.0 = reader.body;
        progress
    }

    /// Takes out the content that has come since the last call.
    pub(in crate::lean) fn take_content(&mut self) -> Vec<u8> {
        self.0.as_mut().map(|body| std::mem::take(&mut body.content.bytes)).unwrap_or_default()
    }
}
