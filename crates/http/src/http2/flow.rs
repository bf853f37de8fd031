//! How much a server may send on a connection of HTTP/2.
//!
//! A window below the path's bandwidth times its round trip would appear as the target's latency. So the window grows
//! for a user that reads a long body. What it has not read stays bounded: the window of a user that does not read
//! stays small, and a connection gives way to its readers after every few frames.

use std::cell::{Cell, RefCell};
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::rc::{Rc, Weak};
use std::task::{Context, Poll, Waker, ready};

use actix_rt::task::JoinHandle;
use bytes::Bytes;
use h2::RecvStream;
use h2::client::{Builder, Connection, SendRequest};

use super::turns::InTurns;
use crate::stream::Stream;

const FIRST_WINDOW_BYTES: u32 = 1024 * 1024;

/// More than the largest window that Linux gives TCP by default, which then is the limit.
const GROWN_WINDOW_BYTES: u32 = 32 * 1024 * 1024;

/// The window grows when so much of one body has been read.
const LONG_BODY_BYTES: u64 = 128 * 1024;

/// What h2 may charge for unread small frames, at 256 bytes each: a whole window of the smallest gRPC messages. With its
/// default, a burst of 2000 messages ends the connection.
const SMALL_FRAMES_BUDGET_BYTES: usize = GROWN_WINDOW_BYTES as usize / 5 * 256;

/// Carries the frames of a connection. Its task does so, and a reader whose body is waiting in the socket: what that one
/// takes at once is still in the processor's cache.
pub(crate) struct Driver {
    /// `None` once it has ended.
    connection: RefCell<Option<Connection<InTurns<Stream>, Bytes>>>,
    /// That of its task. The socket wakes this one, also after a reader's turn.
    waker: RefCell<Waker>,
    /// Whether the last turn has ended before the input.
    has_input: Rc<Cell<bool>>,
    has_grown: Cell<bool>,
}

impl Driver {
    /// Begins to speak HTTP/2. The connection is open until the task ends or is aborted.
    pub(super) async fn start(
        builder: &mut Builder,
        stream: Stream,
    ) -> Result<(SendRequest<Bytes>, JoinHandle<()>, Weak<Self>), h2::Error> {
        // Only the connection's window limits its streams.
        builder.initial_window_size(GROWN_WINDOW_BYTES).initial_connection_window_size(FIRST_WINDOW_BYTES);
        builder.data_frame_budget(SMALL_FRAMES_BUDGET_BYTES);
        let has_input = Rc::default();
        let stream = InTurns::new(stream, Rc::clone(&has_input));
        let (requests, connection) = builder.handshake(stream).await?;
        let (connection, waker) = (RefCell::new(Some(connection)), RefCell::new(Waker::noop().clone()));
        let driver = Rc::new(Self { connection, waker, has_input, has_grown: Cell::new(false) });
        let shared = Rc::downgrade(&driver);
        let task = actix_rt::spawn(poll_fn(move |cx| {
            driver.waker.borrow_mut().clone_from(cx.waker());
            driver.take_turn()
        }));
        Ok((requests, task, shared))
    }

    /// Ready once the connection has ended.
    fn take_turn(&self) -> Poll<()> {
        self.has_input.set(false);
        let (mut connection, waker) = (self.connection.borrow_mut(), self.waker.borrow());
        let Some(open) = &mut *connection else { return Poll::Ready(()) };
        if let Err(error) = ready!(Pin::new(open).poll(&mut Context::from_waker(&waker))) {
            tracing::debug!(%error, "a connection of HTTP/2 has ended");
        }
        *connection = None;
        waker.wake_by_ref();
        Poll::Ready(())
    }

    fn grow_window(&self) {
        if !self.has_grown.replace(true) {
            self.connection.borrow_mut().iter_mut().for_each(|open| open.set_target_window_size(GROWN_WINDOW_BYTES));
        }
    }
}

/// The body of a response. The server may send as much again as has been read of it.
pub(super) struct Body {
    pub(super) stream: RecvStream,
    driver: Weak<Driver>,
    pub(super) read_bytes: u64,
}

impl Body {
    pub(super) fn new(stream: RecvStream, driver: &Weak<Driver>) -> Self {
        Self { stream, driver: Weak::clone(driver), read_bytes: 0 }
    }

    /// The next piece; `None` at its end.
    pub(super) fn poll_piece(&mut self, cx: &mut Context<'_>) -> Poll<Result<Option<Bytes>, h2::Error>> {
        let mut polled = self.stream.poll_data(cx);
        if polled.is_pending()
            && let Some(driver) = self.driver.upgrade().filter(|driver| driver.has_input.get())
        {
            let _ = driver.take_turn();
            polled = self.stream.poll_data(cx);
        }
        let Some(piece) = ready!(polled).transpose()? else { return Poll::Ready(Ok(None)) };
        self.read_bytes += piece.len() as u64;
        if self.read_bytes >= LONG_BODY_BYTES
            && let Some(driver) = self.driver.upgrade()
        {
            driver.grow_window();
        }
        // This fails only if the stream has ended.
        let _ = self.stream.flow_control().release_capacity(piece.len());
        Poll::Ready(Ok(Some(piece)))
    }

    pub(super) fn next_piece(&mut self) -> impl Future<Output = Result<Option<Bytes>, h2::Error>> {
        poll_fn(|cx| self.poll_piece(cx))
    }
}
