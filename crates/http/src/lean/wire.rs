//! Writes a request and reads a response on a connection, and reports both to the [`Meter`].

pub(crate) mod streamed;

use std::cell::RefCell;
use std::fmt;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};

use bytes::{Buf as _, Bytes};
use tokio::io::{AsyncRead as _, AsyncReadExt as _, AsyncWrite as _, ReadBuf};

use super::known_heads::KnownHeads;
use super::reader::{Progress, Received, ResponseReader};
use super::request_bytes::write_head;
use crate::Method;
use crate::error::HttpError;
use crate::meter::Meter;
use crate::request::BodyUse;
use crate::request_body::RequestBody;
use crate::response::Response;
use crate::stream::Stream;
use crate::transport::Exchange;

/// The buffers that all connections of an arbiter use, never longer than for one poll, and what they have in common.
pub(crate) struct Scratch {
    input: RefCell<Box<[u8]>>,
    output: RefCell<Vec<u8>>,
    known_heads: RefCell<KnownHeads>,
}

/// More than a segment, so that a read is almost always a short one, after which the event loop is not asked in vain.
const INPUT_BYTES: usize = 64 * 1024;

/// A body up to this size is copied behind its head and goes out with it in one piece.
const COPIED_BODY_BYTES_MAX: usize = 4 * 1024;

/// Room that the output buffer keeps from one request to the next.
const OUTPUT_BYTES_KEPT: usize = 64 * 1024;

impl Default for Scratch {
    fn default() -> Self {
        let input = RefCell::new(vec![0; INPUT_BYTES].into());
        Self { input, output: RefCell::default(), known_heads: RefCell::default() }
    }
}

impl fmt::Debug for Scratch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scratch").finish_non_exhaustive()
    }
}

/// Whether an idle connection has received data or EOF. Costs a system call only if the event loop reports readiness.
pub(crate) fn has_input(stream: &mut Stream) -> bool {
    let mut byte = [0];
    if let Stream::Plain(tcp) = stream {
        return !matches!(tcp.try_read(&mut byte), Err(error) if error.kind() == io::ErrorKind::WouldBlock);
    }
    // The session may hold what came already.
    let mut cx = Context::from_waker(Waker::noop());
    Pin::new(stream).poll_read(&mut cx, &mut ReadBuf::new(&mut byte)).is_ready()
}

/// Writes a request and reads the response to it. What the server refuses to read of the request stays unsent.
pub(super) async fn converse(
    stream: &mut Stream,
    exchange: &Exchange<'_>,
    scratch: &Scratch,
    meter: &Meter,
) -> Result<Received, HttpError> {
    let (answers_head, body_use) = (*exchange.method == Method::HEAD, exchange.body_use);
    let mut reader = ResponseReader::new(&scratch.known_heads, answers_head, body_use);
    let mut writing = Writing::Begins;
    // One future for both: most requests are written in one piece, and it is waited only for the response.
    let reusable = poll_fn(|cx| match writing.poll(stream, cx, exchange, scratch, meter) {
        Poll::Ready(Ok(close)) => {
            poll_response(&mut reader, stream, cx, scratch, meter).map_ok(|surplus| !surplus && !close)
        }
        unwritten => poll_early(unwritten, &mut reader, stream, cx, scratch, meter),
    })
    .await
    .inspect_err(|_| meter.keep_closed_socket(stream))?;
    let received = reader.finish()?;
    Ok(Received { reusable: received.reusable && reusable, ..received })
}

/// Reads the rest of a response that starts with `begun`. Does not report to the meter.
///
/// # Errors
/// When it is no valid response, or ends early.
pub(crate) async fn read_rest(stream: &mut Stream, begun: &[u8]) -> Result<Response, HttpError> {
    let known_heads = RefCell::default();
    let mut reader = ResponseReader::new(&known_heads, false, BodyUse::Read);
    let mut progress = reader.feed(begun)?;
    let mut piece = vec![0; COPIED_BODY_BYTES_MAX];
    while progress == Progress::Partial {
        let read = stream.read(&mut piece).await.map_err(|error| HttpError::from_io(&error))?;
        if read == 0 {
            reader.end()?;
            break;
        }
        progress = reader.feed(&piece[..read])?;
    }
    Ok(reader.finish()?.response)
}

/// Reads what comes while a request is not written in full, or cannot be. A response that refuses the rest ends the
/// exchange, as does any if nothing more can be written; then the connection is not reusable. Others wait for the rest.
fn poll_early(
    unwritten: Poll<Result<bool, HttpError>>,
    reader: &mut ResponseReader<'_>,
    stream: &mut Stream,
    cx: &mut Context<'_>,
    scratch: &Scratch,
    meter: &Meter,
) -> Poll<Result<bool, HttpError>> {
    // What comes before a byte was written answers nothing, and a fault of this machine is none of the server's.
    if !meter.wrote() || matches!(&unwritten, Poll::Ready(Err(error)) if !error.is_hang_up()) {
        return unwritten;
    }
    match (ready!(poll_response(reader, stream, cx, scratch, meter)), unwritten) {
        (Ok(_), Poll::Pending) if !reader.refuses() => Poll::Pending,
        (Ok(_), _) => Poll::Ready(Ok(false)),
        (Err(error), Poll::Pending) => Poll::Ready(Err(error)),
        (Err(_), failed) => failed,
    }
}

/// How far a request is written.
enum Writing {
    /// Not at all.
    Begins,
    /// But for this rest, if there is one, and not flushed. Boxed, since it is rare.
    Waits { rest: Option<Box<Unsent>>, close: bool },
    /// In full. Whether it asks for the connection to be closed.
    Done { close: bool },
}

impl Writing {
    /// Writes what is left. Whether the request asks for the connection to be closed.
    fn poll(
        &mut self,
        stream: &mut Stream,
        cx: &mut Context<'_>,
        exchange: &Exchange<'_>,
        scratch: &Scratch,
        meter: &Meter,
    ) -> Poll<Result<bool, HttpError>> {
        if let Self::Begins = self {
            let (close, rest) = begin_request(stream, cx, exchange, scratch, meter)?;
            *self = Self::Waits { rest, close };
        }
        if let Self::Waits { rest, close } = self {
            let close = *close;
            if let Some(rest) = rest {
                ready!(rest.poll_write(stream, cx, meter))?;
            }
            ready!(Pin::new(stream).poll_flush(cx)).map_err(|error| HttpError::from_io(&error))?;
            meter.on_flushed();
            *self = Self::Done { close };
        }
        Poll::Ready(Ok(matches!(self, Self::Done { close: true })))
    }
}

/// Renders a request into the common buffer and writes as much of it as the kernel takes. What is left gets a buffer of
/// its own.
fn begin_request(
    stream: &mut Stream,
    cx: &mut Context<'_>,
    exchange: &Exchange<'_>,
    scratch: &Scratch,
    meter: &Meter,
) -> Result<(bool, Option<Box<Unsent>>), HttpError> {
    let mut output = scratch.output.borrow_mut();
    output.clear();
    let close = write_head(&mut output, exchange);
    let pieces = exchange.request.body.as_ref().filter(|_| exchange.with_body).map_or(&[][..], RequestBody::pieces);
    let (mut body, later) = (pieces.first(), pieces.get(1..).unwrap_or_default());
    if let Some(small) = body.take_if(|body| body.len() <= COPIED_BODY_BYTES_MAX) {
        output.extend_from_slice(small);
    }
    let written = match poll_write(stream, cx, [&output, body.map_or(&[], |body| body)], meter) {
        Poll::Ready(written) => written?,
        Poll::Pending => 0,
    };
    let all = output.len() + body.map_or(0, Bytes::len);
    let rest = (written < all || !later.is_empty()).then(|| {
        let mut rest = Box::new(Unsent {
            head: Bytes::copy_from_slice(&output),
            body: body.cloned().unwrap_or_default(),
            later: later.iter().rev().cloned().collect(),
        });
        rest.advance(written);
        rest
    });
    output.shrink_to(OUTPUT_BYTES_KEPT);
    Ok((close, rest))
}

/// What the kernel has not taken yet of a request.
struct Unsent {
    head: Bytes,
    body: Bytes,
    /// The pieces of the body after that one, the next one last.
    later: Vec<Bytes>,
}

impl Unsent {
    fn advance(&mut self, written: usize) {
        let of_head = written.min(self.head.len());
        self.head.advance(of_head);
        self.body.advance(written - of_head);
        while self.body.is_empty()
            && let Some(next) = self.later.pop()
        {
            self.body = next;
        }
    }

    fn poll_write(&mut self, stream: &mut Stream, cx: &mut Context<'_>, meter: &Meter) -> Poll<Result<(), HttpError>> {
        while !self.head.is_empty() || !self.body.is_empty() {
            let written = ready!(poll_write(stream, cx, [&self.head, &self.body], meter))?;
            self.advance(written);
        }
        Poll::Ready(Ok(()))
    }
}

/// Writes two parts, the first before the second, in one system call.
fn poll_write(
    stream: &mut Stream,
    cx: &mut Context<'_>,
    parts: [&[u8]; 2],
    meter: &Meter,
) -> Poll<Result<usize, HttpError>> {
    let stream = Pin::new(stream);
    let polled = match parts {
        [only, []] | [[], only] => stream.poll_write(cx, only),
        both => stream.poll_write_vectored(cx, &both.map(IoSlice::new)),
    };
    meter.on_write(if let Poll::Ready(Ok(written)) = polled { written } else { 0 });
    match ready!(polled) {
        Ok(0) => Poll::Ready(Err(HttpError::from_io(&io::ErrorKind::WriteZero.into()))),
        Ok(written) => Poll::Ready(Ok(written)),
        Err(error) => Poll::Ready(Err(HttpError::from_io(&error))),
    }
}

/// Reads until the response is complete, and no further. Whether more came than belongs to it.
fn poll_response(
    reader: &mut ResponseReader<'_>,
    stream: &mut Stream,
    cx: &mut Context<'_>,
    scratch: &Scratch,
    meter: &Meter,
) -> Poll<Result<bool, HttpError>> {
    if let Some(surplus) = reader.surplus() {
        return Poll::Ready(Ok(surplus));
    }
    loop {
        let mut input = scratch.input.borrow_mut();
        let mut input = ReadBuf::new(&mut input);
        let read = ready!(Pin::new(&mut *stream).poll_read(cx, &mut input));
        if let Some(outcome) = take(reader, read.map(|()| input.filled()), meter) {
            return Poll::Ready(outcome);
        }
    }
}

/// Takes the outcome of a read. When the response is complete: whether more came than belongs to it.
fn take(reader: &mut ResponseReader<'_>, read: io::Result<&[u8]>, meter: &Meter) -> Option<Result<bool, HttpError>> {
    match read {
        Ok([]) => {}
        Ok(bytes) => {
            meter.on_read(bytes.len());
            return match reader.feed(bytes) {
                Ok(Progress::Partial) => None,
                Ok(Progress::Complete { surplus }) => Some(Ok(surplus)),
                Err(error) => Some(Err(error)),
            };
        }
        // How rustls reports an end that was not announced.
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {}
        Err(error) => return Some(Err(HttpError::from_io(&error))),
    }
    meter.on_read(0);
    Some(if meter.first_byte().is_none() { Err(HttpError::ClosedBeforeResponse) } else { reader.end().map(|()| true) })
}
