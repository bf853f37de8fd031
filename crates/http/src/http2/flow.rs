//! How much a server may send on a connection of HTTP/2.
//!
//! A window below the path's bandwidth times its round trip would appear as the target's latency. So the window grows
//! for a user that reads a long body. What it has not read stays bounded: the window of a user that does not read
//! stays small, and a connection gives way to its readers after every few frames.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use h2::RecvStream;
use h2::client::{Builder, Connection};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::stream::Stream;

const FIRST_WINDOW_BYTES: u32 = 1024 * 1024;

/// More than the largest window that Linux gives TCP by default, which then is the limit.
const GROWN_WINDOW_BYTES: u32 = 32 * 1024 * 1024;

/// The window grows when so much of one body has been read.
const LONG_BODY_BYTES: u64 = 128 * 1024;

/// What a connection reads before its readers have their turn.
const TURN_BYTES: usize = 64 * 1024;

/// What h2 may charge for unread small frames, at 256 bytes each: a whole window of the smallest gRPC messages. With its
/// default, a burst of 2000 messages ends the connection.
const SMALL_FRAMES_BUDGET_BYTES: usize = GROWN_WINDOW_BYTES as usize / 5 * 256;

/// Only the connection's window limits its streams.
pub(super) fn configure(builder: &mut Builder) {
    builder.initial_window_size(GROWN_WINDOW_BYTES).initial_connection_window_size(FIRST_WINDOW_BYTES);
    builder.data_frame_budget(SMALL_FRAMES_BUDGET_BYTES);
}

/// Shared by the readers of a connection and its driver.
#[derive(Clone, Default)]
pub(crate) struct Window {
    is_to_grow: Rc<Cell<bool>>,
}

impl Window {
    /// Carries the frames of a connection to its end.
    pub(super) async fn drive(self, mut connection: Connection<InTurns, Bytes>) {
        let mut has_grown = false;
        let carrying = poll_fn(|cx| {
            if self.is_to_grow.get() && !std::mem::replace(&mut has_grown, true) {
                connection.set_target_window_size(GROWN_WINDOW_BYTES);
            }
            Pin::new(&mut connection).poll(cx)
        });
        if let Err(error) = carrying.await {
            tracing::debug!(%error, "a connection of HTTP/2 has ended");
        }
    }
}

/// The body of a response. The server may send as much again as has been read of it.
pub(super) struct Body {
    pub(super) stream: RecvStream,
    window: Window,
    pub(super) read_bytes: u64,
}

impl Body {
    pub(super) fn new(stream: RecvStream, window: &Window) -> Self {
        Self { stream, window: window.clone(), read_bytes: 0 }
    }

    /// The next piece; `None` at its end.
    pub(super) fn poll_piece(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<Bytes>, h2::Error>> {
        let Some(piece) = ready!(self.stream.poll_data(cx)).transpose()? else { return Poll::Ready(Ok(None)) };
        self.read_bytes += piece.len() as u64;
        if self.read_bytes >= LONG_BODY_BYTES {
            self.window.is_to_grow.set(true);
        }
        // This fails only if the stream has ended.
        let _ = self.stream.flow_control().release_capacity(piece.len());
        Poll::Ready(Ok(Some(piece)))
    }

    pub(super) fn next_piece(&mut self) -> impl Future<Output = Result<Option<Bytes>, h2::Error>> {
        poll_fn(|cx| self.poll_piece(cx))
    }
}

/// A stream whose reader gives way after every [`TURN_BYTES`].
pub(super) struct InTurns {
    stream: Stream,
    read_bytes: usize,
}

impl InTurns {
    pub(super) fn new(stream: Stream) -> Self {
        Self { stream, read_bytes: 0 }
    }
}

impl AsyncRead for InTurns {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.read_bytes >= TURN_BYTES {
            self.read_bytes = 0;
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        let before = buf.filled().len();
        let polled = Pin::new(&mut self.stream).poll_read(cx, buf);
        self.read_bytes = if polled.is_pending() { 0 } else { self.read_bytes + buf.filled().len() - before };
        polled
    }
}

impl AsyncWrite for InTurns {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
