//! Measures the request under way. A user's client and its connections share it.

use std::cell::{Cell, RefCell};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use akrida_model::stats::recorder::Phases;
use akrida_model::stats::servers::ServerId;

use crate::error::HttpError;
use crate::limits::ROUND_TRIP_MAX;
use crate::routes::TakenRoute;
use crate::stream::Stream;

/// Counts and times of one user's current exchange, and of the request that it is part of.
///
/// Single-threaded; one exchange at a time. What it holds stays valid when the exchange's future is dropped, which is
/// how a timeout still knows what had happened.
#[derive(Debug, Default)]
pub struct Meter {
    /// Exchanges of this request that are over.
    exchanges_over: Cell<u32>,
    connect: Cell<Option<Duration>>,
    tls: Cell<Option<Duration>>,
    first_byte: Cell<Option<Instant>>,
    began: Cell<Option<Instant>>,
    /// When the request began, or when the peer last sent something.
    latest: Cell<Option<Instant>>,
    /// Whether the exchange is to be encrypted; read by the connector.
    https: Cell<bool>,
    /// Whether a pooled connection is to be asked for a pending end of stream before it is used.
    probe: Cell<bool>,
    opened: Cell<bool>,
    wrote: Cell<bool>,
    /// Whether the exchange counts as it stands: the request was written in full, or the server has begun to answer.
    counts: Cell<bool>,
    ended: Cell<bool>,
    connect_error: RefCell<Option<HttpError>>,
    server: Cell<Option<ServerId>>,
    idle: Cell<Duration>,
    round_trip: Cell<Duration>,
    /// The socket that the server closed without a response, until the retry is decided.
    closed_socket: RefCell<Option<TcpStream>>,
    /// When the server dropped the request; that is known only later.
    dropped_at: Cell<Option<Instant>>,
}

/// An idle time below which a connection is used again without a probe: no more than one turn of the event loop.
pub(super) const PROBE_AFTER: Duration = Duration::from_millis(1);

impl Meter {
    /// A new request begins now.
    pub fn begin_request(&self, now: Instant) {
        self.began.set(Some(now));
        self.latest.set(Some(now));
        self.exchanges_over.set(0);
        self.connect.set(None);
        self.tls.set(None);
        self.begin_exchange(false, Duration::ZERO);
    }

    /// When the request began; now, before the first one.
    #[must_use]
    pub fn began(&self) -> Instant {
        self.began.get().unwrap_or_else(Instant::now)
    }

    /// A new exchange of the request begins, on a connection that may have been idle for this long.
    pub fn begin_exchange(&self, https: bool, idle: Duration) {
        self.first_byte.set(None);
        self.server.set(None);
        self.https.set(https);
        self.probe.set(idle > PROBE_AFTER);
        self.idle.set(idle);
        self.opened.set(false);
        self.wrote.set(false);
        self.counts.set(false);
        self.ended.set(false);
        *self.connect_error.borrow_mut() = None;
    }

    /// The exchange is over, whatever came of it. It counts if its request was written in full or answered before.
    pub fn end_exchange(&self) {
        if self.counts.replace(false) {
            self.exchanges_over.set(self.exchanges_over.get() + 1);
        }
    }

    /// Exchanges of the current request that are over.
    #[must_use]
    pub fn exchanges_over(&self) -> u32 {
        self.exchanges_over.get()
    }

    /// Time spent establishing connections in this request, including DNS lookups.
    #[must_use]
    pub fn connect(&self) -> Option<Duration> {
        self.connect.get()
    }

    /// Time spent on TLS handshakes in this request.
    #[must_use]
    pub fn tls(&self) -> Option<Duration> {
        self.tls.get()
    }

    /// The phases of the request that began at this time.
    #[must_use]
    #[inline]
    pub fn phases(&self, began: Instant) -> Phases {
        let to_us = |took: Duration| took.as_micros() as u64;
        Phases {
            connect_us: self.connect().map(to_us),
            tls_us: self.tls().map(to_us),
            first_byte_us: self.first_byte().map(|at| to_us(at.saturating_duration_since(began))),
            server: self.server.get(),
        }
    }

    /// When the first byte of the current response came.
    #[must_use]
    pub fn first_byte(&self) -> Option<Instant> {
        self.first_byte.get()
    }

    /// When part of a response, or its end, last arrived; before that, when the request began. Saves a clock read for
    /// callers that run right afterwards.
    #[must_use]
    #[inline]
    pub fn latest(&self) -> Instant {
        self.latest.get().unwrap_or_else(Instant::now)
    }

    /// Whether the exchange uses a connection that an earlier one had opened.
    #[must_use]
    pub fn reused(&self) -> bool {
        !self.opened.get()
    }

    /// Whether a byte of the request was written.
    #[must_use]
    pub fn wrote(&self) -> bool {
        self.wrote.get()
    }

    /// Whether the peer ended its side of the connection during the exchange.
    #[must_use]
    pub fn ended(&self) -> bool {
        self.ended.get()
    }

    pub(super) fn https(&self) -> bool {
        self.https.get()
    }

    pub(super) fn take_probe(&self) -> bool {
        self.probe.take()
    }

    /// How long the connection was unused before the exchange.
    pub(super) fn idle(&self) -> Duration {
        self.idle.get()
    }

    /// An upper estimate: the slowest connect of this client so far.
    pub(super) fn round_trip(&self) -> Duration {
        self.round_trip.get()
    }

    /// The exchange takes a connection that the user's clients share.
    pub(super) fn on_shared_connection(&self, idle: Duration, round_trip: Duration) {
        self.idle.set(idle);
        self.round_trip.set(self.round_trip().max(round_trip));
    }

    /// Keeps the socket if the server has closed it without a response.
    #[cold]
    pub(super) fn keep_closed_socket(&self, stream: &Stream) {
        if self.ended() && self.reused() && self.first_byte().is_none() {
            self.closed_socket.replace(stream.duplicate_socket());
        }
    }

    pub(super) fn take_closed_socket(&self) -> Option<TcpStream> {
        self.closed_socket.take()
    }

    pub(super) fn on_dropped(&self, at: Instant) {
        self.dropped_at.set(Some(at));
    }

    pub(super) fn take_dropped_at(&self) -> Option<Instant> {
        self.dropped_at.take()
    }

    pub(super) fn on_connected(&self, took: Duration) {
        self.round_trip.set(self.round_trip().max(took).min(ROUND_TRIP_MAX));
        self.connect.set(Some(self.connect.get().unwrap_or_default() + took));
    }

    /// The exchange takes a connection with this route.
    #[inline]
    pub(super) fn on_route(&self, route: Option<&TakenRoute>) {
        self.server.set(route.and_then(TakenRoute::server));
    }

    /// The error of a request whose timeout has passed, with the addresses that it was still waiting for.
    #[cold]
    pub(super) fn explain_timeout(&self, timeout: Duration) -> HttpError {
        match self.take_connect_error() {
            Some(HttpError::AtAddresses(named)) => {
                HttpError::AtAddresses(Box::new((HttpError::TimedOut(timeout), named.1)))
            }
            _ => HttpError::TimedOut(timeout),
        }
    }

    pub(super) fn on_handshake(&self, took: Duration) {
        self.tls.set(Some(self.tls.get().unwrap_or_default() + took));
    }

    /// A new connection is begun: the exchange reuses none, whether or not this one comes about.
    pub(super) fn on_opening(&self) {
        self.probe.set(false);
        self.opened.set(true);
    }

    pub(super) fn on_connect_error(&self, error: HttpError) {
        *self.connect_error.borrow_mut() = Some(error);
    }

    pub(super) fn take_connect_error(&self) -> Option<HttpError> {
        self.connect_error.borrow_mut().take()
    }

    /// A write is attempted: what was flushed before was not all.
    pub(super) fn on_write(&self, written: usize) {
        self.counts.set(self.first_byte.get().is_some());
        if written > 0 {
            self.wrote.set(true);
        }
    }

    /// Everything that was to be written is.
    pub(super) fn on_flushed(&self) {
        if self.wrote.get() {
            self.counts.set(true);
        }
    }

    /// The peer reported that it did not process the request, which therefore counts as never sent.
    pub(super) fn on_unprocessed(&self) {
        self.wrote.set(false);
        self.counts.set(false);
    }

    pub(super) fn on_read(&self, bytes: usize) {
        // Bytes that arrive before the request is written are not a response but leftovers, which the pool checks for.
        if !self.wrote.get() {
            return;
        }
        let now = Some(Instant::now());
        if bytes > 0 || self.first_byte.get().is_some() {
            self.latest.set(now);
        }
        if bytes == 0 {
            self.ended.set(true);
        } else if self.first_byte.get().is_none() {
            self.first_byte.set(now);
            self.counts.set(true);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn under_way() -> Meter {
        let meter = Meter::default();
        meter.begin_request(Instant::now());
        meter.begin_exchange(false, Duration::ZERO);
        meter
    }

    #[test]
    fn a_request_counts_once_it_was_written_in_full() {
        let meter = under_way();
        meter.end_exchange();
        assert_eq!(meter.exchanges_over(), 0, "nothing was written");
        meter.on_write(10);
        meter.end_exchange();
        assert_eq!(meter.exchanges_over(), 0, "written, not flushed");
        meter.on_write(10);
        meter.on_flushed();
        meter.on_write(0);
        meter.end_exchange();
        assert_eq!(meter.exchanges_over(), 0, "a further write failed after the first part");
        meter.on_write(10);
        meter.on_flushed();
        meter.end_exchange();
        meter.end_exchange();
        assert_eq!(meter.exchanges_over(), 1, "an exchange ends once");
    }

    #[test]
    fn a_request_counts_that_is_answered_before_it_was_written_in_full() {
        let meter = under_way();
        meter.on_write(10);
        meter.on_read(3);
        meter.on_write(10);
        meter.end_exchange();
        meter.end_exchange();
        assert_eq!(meter.exchanges_over(), 1);
    }

    #[test]
    fn bytes_from_before_the_request_are_no_response() {
        let meter = under_way();
        meter.on_read(3);
        meter.on_read(0);
        assert!(meter.first_byte().is_none() && !meter.ended());
        meter.on_write(1);
        meter.on_read(3);
        meter.on_read(0);
        assert!(meter.first_byte().is_some() && meter.ended());
    }
}
