//! Gives h2 its input in turns, each of which takes few system calls: h2 by itself reads frame by frame, without end.

use std::cell::Cell;
use std::io;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};

/// What a connection reads before its readers have their turn.
const TURN_BYTES: usize = 64 * 1024;

pub(super) struct InTurns<S> {
    stream: S,
    /// The rest of this turn. An idle connection holds no buffer.
    unread: BytesMut,
    next: Read,
    /// Set when a turn ends before the input may have.
    has_input: Rc<Cell<bool>>,
}

enum Read {
    /// Into h2's buffer, which holds a short response.
    Direct,
    Ahead,
    AfterYield,
}

impl<S> InTurns<S> {
    pub(super) fn new(stream: S, has_input: Rc<Cell<bool>>) -> Self {
        Self { stream, unread: BytesMut::new(), next: Read::Direct, has_input }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for InTurns<S> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.unread.is_empty() {
            match std::mem::replace(&mut this.next, Read::Direct) {
                Read::Direct => {
                    ready!(Pin::new(&mut this.stream).poll_read(cx, buf))?;
                    this.next = if buf.remaining() == 0 { Read::Ahead } else { Read::Direct };
                    return Poll::Ready(Ok(()));
                }
                Read::Ahead => {
                    let mut ahead = BytesMut::with_capacity(TURN_BYTES);
                    ready!(pin!(this.stream.read_buf(&mut ahead)).poll(cx))?;
                    (this.unread, this.next) = (ahead, Read::AfterYield);
                }
                Read::AfterYield => {
                    this.next = Read::Ahead;
                    this.has_input.set(true);
                    cx.waker().wake_by_ref();
                    return Poll::Pending;
                }
            }
        }
        let count = this.unread.len().min(buf.remaining());
        buf.put_slice(&this.unread[..count]);
        this.unread.advance(count);
        if this.unread.is_empty() {
            this.unread = BytesMut::new();
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for InTurns<S> {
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

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    #[test]
    fn small_reads_get_every_byte_in_turns_and_leave_no_buffer() {
        let sent = Vec::from_iter((0..200_000_u32).map(|at| (at % 251) as u8));
        let (mut reader, mut received, mut turn_ends) =
            (InTurns::new(&sent[..], Rc::default()), Vec::new(), Vec::new());
        loop {
            let mut piece = [0; 1_000];
            match pin!(reader.read(&mut piece)).poll(&mut Context::from_waker(Waker::noop())).map(Result::unwrap) {
                Poll::Ready(0) => break,
                Poll::Ready(count) => received.extend_from_slice(&piece[..count]),
                Poll::Pending => turn_ends.extend(reader.has_input.take().then_some(received.len())),
            }
        }
        assert_eq!(turn_ends, [1_000 + TURN_BYTES, 1_000 + 2 * TURN_BYTES, 1_000 + 3 * TURN_BYTES, 200_000]);
        assert_eq!((received == sent, reader.unread.capacity()), (true, 0));
    }
}
