//! HTTP/2 streams that carry data both ways and end with trailers, for protocols such as gRPC.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use akrida_model::http::connection::ConnectionRules;
use bytes::Bytes;
use h2::SendStream;
use h2::client::ResponseFuture;

use super::flow::Body;
use super::{Http2Transport, failure, not_negotiated};
use crate::connect::UserConnector;
use crate::error::HttpError;
use crate::http2_pool::Lease;
use crate::meter::Meter;
use crate::observe::Observer;
use crate::target::Target;
use crate::watchdog::Watchdog;

/// One user's connections for such streams, one stream at a time. They always speak HTTP/2, and follow the user's other
/// connection rules.
pub struct DuplexClient {
    transport: Http2Transport,
    watchdog: Cell<Watchdog>,
}

/// An open stream. Dropped, it closes its connection; [`Self::release`] keeps that.
pub struct DuplexStream {
    sender: SendStream<Bytes>,
    response: ResponseFuture,
    /// Once the head of the response has come.
    body: Option<Body>,
    lease: Lease,
    meter: Rc<Meter>,
}

/// A part of a response, in the order in which they come.
#[derive(Debug)]
pub enum ResponsePart {
    /// The status and the headers.
    Head(u16, http::HeaderMap),
    /// A piece of the body.
    Data(Bytes),
    /// The end, with the trailers if there are any.
    End(Option<http::HeaderMap>),
}

impl DuplexClient {
    pub(crate) fn new(user: &UserConnector) -> Self {
        let rules = Rc::new(ConnectionRules { http2: true, http2_only: true, ..(*user.rules).clone() });
        let connector = UserConnector { meter: Rc::default(), rules, ..user.clone() };
        Self { transport: Http2Transport::new(connector), watchdog: Cell::default() }
    }

    /// What is known of the stream under way.
    #[must_use]
    pub fn meter(&self) -> &Rc<Meter> {
        &self.transport.connector.meter
    }

    /// Who watches the user.
    #[must_use]
    pub fn observer(&self) -> Option<&dyn Observer> {
        self.transport.connector.network.observer.as_deref()
    }

    /// Runs a future until it ends; `None` if the deadline passes before.
    pub async fn until<F: Future>(&self, deadline: Instant, future: Pin<&mut F>) -> Option<F::Output> {
        let mut watchdog = self.watchdog.take();
        let output = watchdog.watch(deadline.into(), future).await;
        self.watchdog.set(watchdog);
        output.ok()
    }

    /// Sends the head of a request, which is an exchange from then on.
    ///
    /// # Errors
    /// When the host is not allowed, there is no connection, or the server takes no more streams on it.
    pub async fn open(&self, target: &Target, head: http::Request<()>) -> Result<DuplexStream, HttpError> {
        let meter = self.meter();
        meter.begin_exchange(target.https(), Duration::ZERO);
        let lease = match self.transport.pool.lease(target, &self.transport.connector).await {
            Ok(lease) => lease,
            // Boxed: it is large, and rare.
            Err(_opening) => Box::pin(self.connect(target)).await?,
        };
        let failed = |error: h2::Error| failure(&error, meter);
        let mut requests = lease.requests();
        poll_fn(|cx| requests.poll_ready(cx)).await.map_err(failed)?;
        let (response, sender) = requests.send_request(head, false).map_err(failed)?;
        meter.on_write(1);
        meter.on_flushed();
        Ok(DuplexStream { sender, response, body: None, lease, meter: Rc::clone(meter) })
    }

    async fn connect(&self, target: &Target) -> Result<Lease, HttpError> {
        let connected = self.transport.connector.connect(target.authority(), target.port(), false).await?;
        if target.https() && !connected.stream.is_http2() {
            return Err(not_negotiated());
        }
        Ok(self.transport.pool.add(self.transport.begin(connected, target).await?, &self.transport.connector))
    }

    /// Whether the server cannot have processed the request that failed so, and another connection may do better.
    #[must_use]
    pub fn may_retry(&self, error: &HttpError) -> bool {
        let meter = self.meter();
        matches!(error, HttpError::RequestRefused(_)) || (error.is_hang_up() && meter.reused() && !meter.wrote())
    }
}

impl DuplexStream {
    /// Keeps the connection for the next stream. This one is cancelled unless it has ended.
    pub fn release(mut self) {
        self.lease.keep_connection();
    }

    /// Queues data, however much is queued already. If the stream is closed, [`Self::poll_receive`] reports why.
    pub fn send(&mut self, data: Bytes, is_last: bool) {
        let _ = self.sender.send_data(data, is_last);
    }

    /// Ready once flow control has room beyond what is queued; false if nothing can be sent any more.
    pub fn poll_writable(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        self.sender.reserve_capacity(1);
        if self.sender.capacity() > 0 {
            return Poll::Ready(true);
        }
        self.sender.poll_capacity(cx).map(|room| matches!(room, Some(Ok(_))))
    }

    /// The next part of the response.
    pub fn poll_receive(&mut self, cx: &mut Context<'_>) -> Poll<Result<ResponsePart, HttpError>> {
        let part = ready!(self.poll_part(cx)).map_err(|error| failure(&error, &self.meter))?;
        self.meter.on_read(1);
        Poll::Ready(Ok(part))
    }

    fn poll_part(&mut self, cx: &mut Context<'_>) -> Poll<Result<ResponsePart, h2::Error>> {
        let Some(body) = &mut self.body else {
            let (head, body) = ready!(Pin::new(&mut self.response).poll(cx))?.into_parts();
            self.body = Some(Body::new(body, self.lease.driver()));
            return Poll::Ready(Ok(ResponsePart::Head(head.status.as_u16(), head.headers)));
        };
        match ready!(body.poll_piece(cx))? {
            Some(data) => Poll::Ready(Ok(ResponsePart::Data(data))),
            None => body.stream.poll_trailers(cx).map_ok(ResponsePart::End),
        }
    }
}
