//! Finds the end of a response in its bytes, and checks whether it is regular enough that all parsers agree on it.

use memchr::{memchr, memchr_iter};

use crate::lean::chunked::Chunked;
use crate::lean::head::{self, Framing, Head};

/// Python's `http.client` refuses longer lines. A longer head is left to the caller's parser.
const HEAD_BYTES_MAX: usize = 64 * 1024;

/// Python's `http.client` refuses more.
const HEADERS_MAX: usize = 99;

/// How far a response has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// More bytes belong to it.
    Partial,
    Complete,
    /// The response's end cannot be determined: the caller's parser has to decide.
    Unknown,
}

/// A complete response in the strict syntax, with nothing before or after it. Of a stream, only the head is complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Regular {
    /// Its status code.
    pub status: u16,
    /// The length of its head, with the empty line.
    pub head_bytes: usize,
    /// Whether its body came in chunks. They have been joined, except those of a stream.
    pub was_chunked: bool,
    /// Whether it has a `Content-Encoding`.
    pub is_encoded: bool,
    /// Whether it has a `Set-Cookie`.
    pub sets_cookies: bool,
    /// Whether the connection can serve another request.
    pub keep_alive: bool,
}

#[derive(Debug)]
enum State {
    Head,
    Length(u64),
    Chunked(Chunked),
    UntilClose,
    Unknown,
}

/// Follows one response.
#[derive(Debug)]
pub(super) struct Framer {
    answers_head: bool,
    state: State,
    /// The bytes of the current piece before this offset are accounted for.
    offset: usize,
    /// The head, if the current piece begins with it.
    head: Option<Head>,
}

impl Framer {
    pub(super) fn new(answers_head: bool) -> Self {
        Self { answers_head, state: State::Head, offset: 0, head: None }
    }

    /// Takes all bytes of the current piece, of which the last `added` are new: none if the server has closed.
    pub(super) fn advance(&mut self, piece: &[u8], added: usize) -> Progress {
        loop {
            let mut rest = &piece[self.offset..];
            let is_complete = match &mut self.state {
                State::Head => {
                    // A line end is no news in most reads of a head that trickles in.
                    let is_worth_parsing =
                        rest.len() <= added || memchr(b'\n', &piece[piece.len() - added..]).is_some();
                    match is_worth_parsing.then(|| head::parse(rest, self.answers_head)) {
                        Some(Ok(Some(head))) if head.bytes < HEAD_BYTES_MAX => self.take_head(head),
                        None | Some(Ok(None)) if rest.len() < HEAD_BYTES_MAX => return Progress::Partial,
                        _ => self.state = State::Unknown,
                    }
                    continue;
                }
                State::Length(left) => {
                    let taken = usize::try_from(*left).unwrap_or(usize::MAX).min(rest.len());
                    (*left, rest) = (*left - taken as u64, &rest[taken..]);
                    *left == 0
                }
                State::Chunked(chunked) => loop {
                    match chunked.next(&mut rest) {
                        Ok(Some(_)) => {}
                        Ok(None) => break chunked.is_done(),
                        Err(_) => {
                            self.state = State::Unknown;
                            return Progress::Unknown;
                        }
                    }
                },
                State::UntilClose => {
                    rest = &[];
                    added == 0
                }
                State::Unknown => return Progress::Unknown,
            };
            self.offset = piece.len() - rest.len();
            return if is_complete { Progress::Complete } else { Progress::Partial };
        }
    }

    fn take_head(&mut self, head: Head) {
        self.head = (self.offset == 0).then_some(head);
        self.offset += head.bytes;
        self.state = match (head.status, head.framing) {
            (101, _) => State::Unknown,
            (100..=199, _) => State::Head,
            (_, Framing::Length(length)) => State::Length(length),
            (_, Framing::Chunked) => State::Chunked(Chunked::new()),
            (_, Framing::UntilClose) => State::UntilClose,
        };
    }

    /// The caller has the bytes so far; further ones come in a new piece.
    pub(super) fn begin_piece(&mut self) {
        (self.offset, self.head) = (0, None);
        if matches!(self.state, State::Head) {
            self.state = State::Unknown;
        }
    }

    /// Whether the final head has come.
    pub(super) fn has_head(&self) -> bool {
        !matches!(self.state, State::Head)
    }

    /// Describes a complete response if it is regular, and then joins its chunks.
    pub(super) fn regular(&self, piece: &mut Vec<u8>) -> Option<Regular> {
        let regular = self.regular_head(piece).filter(|_| self.offset == piece.len())?;
        if regular.was_chunked {
            *piece = join_chunks(piece, regular.head_bytes)?;
        }
        Some(regular)
    }

    /// Describes the head that the piece begins with, if it is regular.
    pub(super) fn regular_head(&self, piece: &[u8]) -> Option<Regular> {
        let Head { status, bytes: head_bytes, framing, is_encoded, sets_cookies, keep_alive, .. } = self.head?;
        let was_chunked = framing == Framing::Chunked;
        // Parsers differ in when version 1.0 keeps a connection, and it has no chunks.
        let is_disputed = piece.starts_with(b"HTTP/1.0") && (keep_alive || was_chunked);
        (is_regular(&piece[..head_bytes], was_chunked) && !is_disputed && (status != 204 || keep_alive))
            .then_some(Regular { status, head_bytes, was_chunked, is_encoded, sets_cookies, keep_alive })
    }
}

/// Whether a valid head is in ASCII and the strict syntax, with at most one header about the length of its body.
fn is_regular(head: &[u8], is_chunked: bool) -> bool {
    let (mut start, mut lengths) = (0, 0);
    for (number, end) in memchr_iter(b'\n', head).enumerate() {
        let Some(line) = head[start..end].strip_suffix(b"\r") else { return false };
        start = end + 1;
        if number > HEADERS_MAX + 1 || !line.iter().fold(true, |all, byte| all & matches!(byte, b' '..=b'~')) {
            return false;
        }
        if number == 0 {
            if !matches!(line.strip_prefix(b"HTTP/1."), Some([b'0' | b'1', b' ', b'2'..=b'5', _, _, b' ', ..])) {
                return false;
            }
        } else if !line.is_empty() {
            let Some(colon) = memchr(b':', line) else { return false };
            let (name, value) = (&line[..colon], line[colon + 1..].trim_ascii_start());
            let is_valid = if name.eq_ignore_ascii_case(b"content-length") {
                lengths += 1;
                value.iter().all(u8::is_ascii_digit)
            } else if name.eq_ignore_ascii_case(b"transfer-encoding") {
                lengths += 1;
                is_chunked && value == b"chunked"
            } else if name.eq_ignore_ascii_case(b"proxy-connection") {
                // Some parsers take it for `Connection`.
                false
            } else {
                !name.is_empty() && name.iter().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(byte))
            };
            if !is_valid || value.ends_with(b" ") {
                return false;
            }
        }
    }
    lengths <= 1
}

/// The head and the data of all chunks; `None` if there are extensions, trailers or bare line feeds.
fn join_chunks(response: &[u8], head_bytes: usize) -> Option<Vec<u8>> {
    let (head, mut rest) = response.split_at(head_bytes);
    let (mut joined, mut chunked) = (Vec::with_capacity(response.len()), Chunked::new());
    joined.extend_from_slice(head);
    while !chunked.is_done() {
        let before = rest;
        let data = chunked.next(&mut rest).ok()?.unwrap_or_default();
        let framing = &before[..before.len() - rest.len() - data.len()];
        let is_last = |line: &[u8]| line.ends_with(b"0\r\n\r\n") && memchr_iter(b'\n', line).count() <= 3;
        let is_bare = framing.iter().all(|byte| byte.is_ascii_hexdigit() || matches!(byte, b'\r' | b'\n'));
        let has_crlf = memchr_iter(b'\n', framing).all(|at| framing[..at].ends_with(b"\r"));
        if !is_bare || !has_crlf || (data.is_empty() && !is_last(framing)) {
            return None;
        }
        joined.extend_from_slice(data);
    }
    Some(joined)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Feeds bytes in reads of this size until the framer has an answer. Also the body, if the response is regular.
    fn follow(bytes: &[u8], read_bytes: usize) -> (Progress, Option<String>) {
        let (mut framer, mut piece, mut progress) = (Framer::new(false), Vec::new(), Progress::Partial);
        for read in bytes.chunks(read_bytes) {
            piece.extend_from_slice(read);
            progress = framer.advance(&piece, read.len());
            if progress != Progress::Partial {
                break;
            }
        }
        let regular = (progress == Progress::Complete).then(|| framer.regular(&mut piece)).flatten();
        (progress, regular.map(|regular| String::from_utf8_lossy(&piece[regular.head_bytes..]).into_owned()))
    }

    #[test]
    fn regular_responses_have_their_bodies_in_any_reads() {
        for (text, body) in [
            ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\nX-Empty:\r\n\r\nhi", "hi"),
            ("HTTP/1.1 404 \r\nTransfer-Encoding: chunked\r\n\r\n1\r\nh\r\n1\r\ni\r\n0\r\n\r\n", "hi"),
            ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", ""),
            ("HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nhi", "hi"),
            ("HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n", ""),
        ] {
            for read_bytes in [1, 7, 1_000] {
                assert_eq!(follow(text.as_bytes(), read_bytes), (Progress::Complete, Some(body.into())), "{text:?}");
            }
        }
    }

    #[test]
    fn responses_that_parsers_may_read_differently_are_complete_but_not_regular() {
        let many = format!("HTTP/1.1 200 OK\r\n{}Content-Length: 0\r\n\r\n", "A: b\r\n".repeat(HEADERS_MAX));
        for text in [
            "HTTP/1.0 200 OK\r\nConnection: keep-alive\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\nContent-Length: 0\n\n",
            "HTTP/1.1 200 OK\r\nA: ä\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nA: b\r\n c: d\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nA: b\r\n c\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nA: b \r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nContent-Length: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nsurplus",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;a=b\r\nx\r\n0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nA: 0\r\n\r\n",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\nx\r\n0\r\n\r\n",
            "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n",
            &many,
        ] {
            assert_eq!(follow(text.as_bytes(), 10_000), (Progress::Complete, None), "{text:?}");
        }
    }

    #[test]
    fn the_end_of_a_broken_response_is_left_to_the_caller() {
        for text in ["SSH-2.0", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz", "HTTP/1.1 101 Up\r\n\r\n"] {
            assert_eq!(follow(text.as_bytes(), 1_000).0, Progress::Unknown, "{text:?}");
        }
        assert_eq!(follow(b"HTTP/1.1 200 OK\r\n\r\nuntil the end", 5).0, Progress::Partial);
    }

    #[test]
    fn a_close_completes_only_a_body_without_a_length() {
        for (header, progress) in [("A: b", Progress::Complete), ("Content-Length: 3", Progress::Partial)] {
            let (mut framer, piece) =
                (Framer::new(false), format!("HTTP/1.0 200 OK\r\n{header}\r\n\r\nhi").into_bytes());
            assert_eq!(framer.advance(&piece, piece.len()), Progress::Partial);
            assert_eq!(framer.regular_head(&piece).map(|head| head.status), Some(200));
            assert_eq!(framer.advance(&piece, 0), progress);
        }
    }

    #[test]
    fn a_body_goes_on_in_the_next_piece() {
        let (mut framer, first) = (Framer::new(false), b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\na");
        assert_eq!(framer.advance(first, first.len()), Progress::Partial);
        framer.begin_piece();
        assert_eq!(framer.advance(b"bc", 2), Progress::Complete);
        assert_eq!(framer.regular(&mut b"bc".to_vec()), None);
    }

    proptest! {
        #[test]
        fn a_regular_body_is_never_longer_than_its_response(
            text in "(HTTP/1.1 [12]0[04] ?\r\n)+(Transfer-Encoding: chunked\r\n|Content-Length: [0-3]\r\n){0,2}\r\n[012a;\r\n]{0,16}",
            read_bytes in 1_usize..80,
        ) {
            prop_assert!(follow(text.as_bytes(), read_bytes).1.is_none_or(|body| body.len() < text.len()));
        }
    }

    #[test]
    fn a_head_past_the_limit_is_unknown_however_it_is_split() {
        let response =
            format!("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nX: {}\r\n\r\n", "a".repeat(HEAD_BYTES_MAX + 5_000));
        for read_bytes in [1_000, response.len()] {
            assert_eq!(follow(response.as_bytes(), read_bytes).0, Progress::Unknown);
        }
    }
}
