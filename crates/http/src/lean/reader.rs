//! Reads a response from bytes, whatever pieces they come in.

pub(super) mod streamed;

use std::cell::RefCell;

use super::chunked::Chunked;
use super::content::Content;
use super::head::{self, Framing, Head};
use super::header_block::HeaderBlock;
use super::known_heads::KnownHeads;
use crate::error::{HttpError, ResponseDefect};
use crate::limits;
use crate::request::BodyUse;
use crate::response::{Response, ResponseHeaders};

/// Reads the response to one request.
pub(super) struct ResponseReader<'k> {
    known_heads: &'k RefCell<KnownHeads>,
    answers_head: bool,
    body_use: BodyUse,
    /// Bytes of a head that is not complete, at most `limits::RESPONSE_HEAD_BYTES_MAX` and one read.
    unfinished: Vec<u8>,
    /// The length that the incomplete head must reach before it is parsed again. A head that arrives byte by byte is
    /// thus parsed a few times, not once per byte.
    parse_again_at: usize,
    interim: u32,
    /// Once the response is complete: whether unsolicited bytes followed it.
    surplus: Option<bool>,
    body: Option<Body>,
}

struct Body {
    head: Head,
    block: HeaderBlock,
    end: End,
    content: Content,
    /// Its length so far, as it was sent.
    bytes: u64,
}

enum End {
    After(u64),
    Chunked(Chunked),
    WithConnection,
}

/// A response that is complete.
pub(super) struct Received {
    pub(super) response: Response,
    /// Whether the connection can be used for another exchange.
    pub(super) reusable: bool,
}

/// How far a response came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// More bytes are needed.
    Partial,
    Complete {
        /// Whether unsolicited bytes followed the response.
        surplus: bool,
    },
}

impl<'k> ResponseReader<'k> {
    /// A reader of the response to a request, which may be one for the head alone.
    pub(super) fn new(known_heads: &'k RefCell<KnownHeads>, answers_head: bool, body_use: BodyUse) -> Self {
        Self {
            known_heads,
            answers_head,
            body_use,
            unfinished: Vec::new(),
            parse_again_at: 0,
            interim: 0,
            surplus: None,
            body: None,
        }
    }

    /// Takes the next bytes. Not to be called after the response is complete.
    ///
    /// # Errors
    /// When this is no valid response.
    pub(super) fn feed(&mut self, bytes: &[u8]) -> Result<Progress, HttpError> {
        if self.body.is_some() {
            return self.read_body(bytes);
        }
        if self.unfinished.is_empty() {
            return self.read_heads(bytes);
        }
        let known = self.unfinished.len();
        self.unfinished.extend_from_slice(bytes);
        if !self.may_have_end(known) {
            return Ok(Progress::Partial);
        }
        let all = std::mem::take(&mut self.unfinished);
        self.read_heads(&all)
    }

    /// The connection has ended. Over TLS the end need not have been announced: there are servers that never do it, and
    /// browsers, curl and Python take their bodies for complete.
    ///
    /// # Errors
    /// When the response is not complete.
    pub(super) fn end(&mut self) -> Result<(), HttpError> {
        match &self.body {
            Some(body) if matches!(body.end, End::WithConnection) => Ok(()),
            Some(_) => Err(HttpError::EndedEarly),
            // Something else than HTTP rather than too little of it.
            None => head::parse(&self.unfinished, self.answers_head).and(Err(HttpError::EndedEarly)),
        }
    }

    /// Once the response is complete: whether unsolicited bytes followed it.
    pub(super) fn surplus(&self) -> Option<bool> {
        self.surplus
    }

    /// Whether the server wants no more of the request: what came of the response is an error, or ends the connection.
    pub(super) fn refuses(&self) -> bool {
        self.body.as_ref().is_some_and(|Body { head, .. }| head.status >= 400 || !head.keep_alive)
    }

    /// The response, once it is complete.
    ///
    /// # Errors
    /// When it is not.
    pub(super) fn finish(self) -> Result<Received, HttpError> {
        let Body { head, block, content, bytes, .. } = self.body.ok_or(HttpError::EndedEarly)?;
        let headers = ResponseHeaders::of_block(block, head.sets_cookies);
        let mut response = Response::new(head.status, headers, content, bytes);
        if head.is_encoded {
            response.decode_body();
        }
        Ok(Received { response, reusable: head.keep_alive })
    }

    /// Reads heads up to that of the final response, and what follows it.
    fn read_heads(&mut self, mut bytes: &[u8]) -> Result<Progress, HttpError> {
        loop {
            let Some((head, block)) = self.known_heads.borrow_mut().read(bytes, self.answers_head)? else {
                self.unfinished = bytes.to_vec();
                self.parse_again_at = bytes.len() * 2;
                return Ok(Progress::Partial);
            };
            let rest = &bytes[head.bytes..];
            match head.status {
                // The client did not request a protocol upgrade.
                101 => return Err(ResponseDefect::UnrequestedUpgrade.into()),
                100..=199 => {
                    self.interim += 1;
                    if self.interim > limits::INTERIM_RESPONSES_MAX {
                        return Err(ResponseDefect::TooManyInterim.into());
                    }
                    bytes = rest;
                }
                _ => {
                    self.body = Some(Body::new(head, block, self.body_use));
                    return self.read_body(rest);
                }
            }
        }
    }

    /// Whether the unfinished head, of which `known` bytes were there before, may be complete or is much longer now.
    fn may_have_end(&self, known: usize) -> bool {
        let length = self.unfinished.len();
        let ends = || {
            let new = &self.unfinished[known.saturating_sub(3)..];
            new.windows(2).any(|pair| pair == b"\n\n") || new.windows(3).any(|three| three == b"\n\r\n")
        };
        length >= self.parse_again_at || length >= limits::RESPONSE_HEAD_BYTES_MAX || ends()
    }

    fn read_body(&mut self, mut bytes: &[u8]) -> Result<Progress, HttpError> {
        let Some(body) = &mut self.body else { return Ok(Progress::Partial) };
        let Body { end, content, bytes: received, .. } = body;
        let mut push = |piece: &[u8]| {
            *received += piece.len() as u64;
            content.push(piece);
        };
        let done = match end {
            End::After(left) => {
                let length = usize::try_from(*left).unwrap_or(usize::MAX).min(bytes.len());
                let (piece, rest) = bytes.split_at(length);
                *left -= length as u64;
                let done = *left == 0;
                bytes = rest;
                push(piece);
                done
            }
            End::Chunked(chunked) => {
                while let Some(piece) = chunked.next(&mut bytes)? {
                    push(piece);
                }
                chunked.is_done()
            }
            End::WithConnection => {
                push(bytes);
                false
            }
        };
        self.surplus = done.then_some(!bytes.is_empty());
        Ok(self.surplus.map_or(Progress::Partial, |surplus| Progress::Complete { surplus }))
    }
}

impl Body {
    fn new(head: Head, block: HeaderBlock, body_use: BodyUse) -> Self {
        let (end, expected) = match head.framing {
            Framing::Length(length) => (End::After(length), Some(length)),
            Framing::Chunked => (End::Chunked(Chunked::new()), None),
            Framing::UntilClose => (End::WithConnection, None),
        };
        Self { head, block, end, content: Content::new(head.status, body_use, expected), bytes: 0 }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Status, body and length of what a server sends in pieces before it closes.
    fn read(pieces: &[&[u8]]) -> Result<(u16, Vec<u8>, u64), HttpError> {
        let known_heads = RefCell::default();
        let mut reader = ResponseReader::new(&known_heads, false, BodyUse::Read);
        let mut complete = false;
        for piece in pieces.iter().filter(|piece| !piece.is_empty()) {
            complete = reader.feed(piece)? != Progress::Partial;
            assert!(reader.unfinished.len() < limits::RESPONSE_HEAD_BYTES_MAX, "an unfinished head is bounded");
            if complete {
                break;
            }
        }
        if !complete {
            reader.end()?;
        }
        let response = reader.finish()?.response;
        Ok((response.status, response.body.to_vec(), response.content_bytes))
    }

    #[test]
    fn interim_responses_and_endless_heads_are_bounded() {
        let interim = b"HTTP/1.1 103 Hints\r\n\r\n".repeat(limits::INTERIM_RESPONSES_MAX as usize);
        let last = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
        assert_eq!(read(&[&interim, last]), Ok((200, Vec::new(), 0)));
        assert_eq!(read(&[&interim, &interim[..22], last]), Err(ResponseDefect::TooManyInterim.into()));
        let line = b"A: bcdefg\r\n".repeat(100);
        let mut endless: Vec<&[u8]> = vec![b"HTTP/1.1 200 OK\r\n"];
        endless.resize(1_000, &line);
        assert_eq!(read(&endless), Err(ResponseDefect::HeadTooLong.into()));
    }

    fn like_a_response() -> impl Strategy<Value = Vec<u8>> {
        let parts: [&[u8]; 12] = [
            b"HTTP/1.1 200 OK\r\n",
            b"HTTP/1.1 204 None\r\n",
            b"HTTP/1.1 100 Continue\r\n\r\n",
            b"Content-Length: 3\r\n",
            b"Transfer-Encoding: chunked\r\n",
            b"Content-Encoding:\r\n deflate\r\n",
            b"\r\n",
            b"\n\n",
            b"3\r\nabc\r\n",
            b"0\r\n\r\n",
            b"0\r\nA: b\r\n\r\n",
            b"fffffffffffffffff\r\n",
        ];
        let known = proptest::sample::select(parts.map(<[u8]>::to_vec).to_vec());
        let part = prop_oneof![4 => known, 1 => proptest::collection::vec(any::<u8>(), 0..80)];
        proptest::collection::vec(part, 0..8).prop_map(|parts| parts.concat())
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn any_bytes_mean_the_same_in_whatever_pieces_they_come(
            bytes in like_a_response(),
            sizes in proptest::collection::vec(1_usize..9, 1..6),
        ) {
            let mut pieces: Vec<&[u8]> = Vec::new();
            let mut rest = &bytes[..];
            for size in sizes.iter().cycle() {
                if rest.is_empty() {
                    break;
                }
                let (piece, after) = rest.split_at((*size).min(rest.len()));
                pieces.push(piece);
                rest = after;
            }
            prop_assert_eq!(read(&pieces), read(&[&bytes]));
        }
    }
}
