//! Connects to one of several addresses as in RFC 8305: an attempt that has no answer soon gets a rival.

use std::future::poll_fn;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::task::Poll;
use std::time::Instant;

use actix_rt::net::TcpStream;
use futures_util::future::LocalBoxFuture;
use tokio::time::timeout;

use crate::error::HttpError;
use crate::limits::ATTEMPTS_PENDING_MAX;
use crate::routes::{Routes, Server};

/// What makes the attempts of a race, and learns of their failures.
pub(crate) trait Dialer {
    /// The number by which routes are chosen.
    fn number(&self) -> u64;

    fn attempt(&self, address: SocketAddr, source: Option<IpAddr>) -> LocalBoxFuture<'_, Result<TcpStream, HttpError>>;

    fn note_failure(&self, server: &Rc<Server>, error: &HttpError);

    /// The race was dropped while it waited, as by a timeout. The error names the silent addresses.
    fn note_interruption(&self, _error: HttpError) {}
}

pub(crate) struct Race<'a> {
    dialer: &'a dyn Dialer,
    routes: &'a Routes,
    /// The oldest first.
    pending: Vec<Attempt<'a>>,
    tried: Vec<SocketAddr>,
    failed: Vec<(SocketAddr, HttpError)>,
}

struct Attempt<'a> {
    route: usize,
    began: Instant,
    connecting: LocalBoxFuture<'a, Result<TcpStream, HttpError>>,
}

impl<'a> Race<'a> {
    pub(crate) fn new(dialer: &'a dyn Dialer, routes: &'a Routes) -> Self {
        Self { dialer, routes, pending: Vec::new(), tried: Vec::new(), failed: Vec::new() }
    }

    /// The connection, and the position of its route.
    pub(crate) async fn run(mut self) -> Result<(TcpStream, usize), HttpError> {
        loop {
            self.begin_next();
            let Some(newest) = self.pending.last() else { return Err(self.describe_failures()) };
            let delay = self.routes.attempt_delay(newest.route);
            let has_untried = self.routes.all.iter().any(|route| !self.tried.contains(&route.server.address));
            let ended =
                if has_untried { timeout(delay, self.next_end()).await.ok() } else { Some(self.next_end().await) };
            let Some((at, result)) = ended else { continue };
            let attempt = self.pending.remove(at);
            match result {
                Ok(stream) => {
                    self.finish(at, &attempt);
                    return Ok((stream, attempt.route));
                }
                Err(fault) if fault.is_generator_fault() => {
                    self.pending.clear();
                    return Err(fault);
                }
                Err(error) => self.note_failure(attempt.route, error),
            }
        }
    }

    fn begin_next(&mut self) {
        let (dialer, began) = (self.dialer, Instant::now());
        let Some(route) = self.routes.choose(dialer.number(), &self.tried, began) else { return };
        let (address, source) = (self.routes.all[route].server.address, self.routes.all[route].source);
        self.tried.push(address);
        self.pending.push(Attempt { route, began, connecting: dialer.attempt(address, source) });
        if self.pending.len() > ATTEMPTS_PENDING_MAX {
            let oldest = self.pending.remove(0);
            self.note_failure(oldest.route, HttpError::ConnectionTimedOut);
        }
    }

    /// The position of an attempt that ends, and its result.
    async fn next_end(&mut self) -> (usize, Result<TcpStream, HttpError>) {
        poll_fn(|cx| {
            let mut polled = self.pending.iter_mut().map(|attempt| attempt.connecting.as_mut().poll(cx)).enumerate();
            polled.find(|(_, poll)| poll.is_ready()).map_or(Poll::Pending, |(at, poll)| poll.map(|result| (at, result)))
        })
        .await
    }

    /// The attempt that was at this position has won. Later ones have had less time, so they show nothing.
    fn finish(&mut self, at: usize, winner: &Attempt<'_>) {
        self.pending.truncate(at);
        self.give_up_pending();
        self.routes.note_success(winner.route, winner.began.elapsed());
    }

    fn give_up_pending(&mut self) {
        for attempt in std::mem::take(&mut self.pending) {
            if attempt.began.elapsed() >= self.routes.attempt_delay(attempt.route) {
                self.note_failure(attempt.route, HttpError::ConnectionTimedOut);
            }
        }
    }

    fn note_failure(&mut self, route: usize, error: HttpError) {
        let server = &self.routes.all[route].server;
        self.dialer.note_failure(server, &error);
        self.failed.push((server.address, error));
    }

    /// The error that tells most about the server, with the addresses that have it. It is the same for all users.
    fn describe_failures(&mut self) -> HttpError {
        let is_local = |error: &HttpError| matches!(error, HttpError::Unreachable | HttpError::NoSource);
        self.failed.sort_by_key(|(address, error)| (is_local(error), *address));
        let error = self.failed.first().map_or(HttpError::Unreachable, |(_, error)| error.clone());
        let addresses = self.failed.iter().filter(|(_, other)| *other == error).map(|(address, _)| *address);
        self.routes.name_addresses(error.clone(), addresses.collect())
    }
}

impl Drop for Race<'_> {
    fn drop(&mut self) {
        if self.pending.is_empty() {
            return;
        }
        let pending = self.pending.iter().map(|attempt| self.routes.all[attempt.route].server.address);
        let given_up = self.failed.iter().filter(|(_, error)| error.is_timeout()).map(|(address, _)| *address);
        self.dialer.note_interruption(
            self.routes.name_addresses(HttpError::ConnectionTimedOut, pending.chain(given_up).collect()),
        );
        self.give_up_pending();
    }
}
