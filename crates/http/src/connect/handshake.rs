//! Counts the result of a TLS handshake for the address that it was made with.

use std::time::Instant;

use super::UserConnector;
use crate::error::HttpError;
use crate::routes::{Routes, TakenRoute};

/// A handshake with one of a name's addresses. Dropping it unfinished, as a timeout does, reports a stall.
pub(super) struct PendingHandshake<'a> {
    connector: &'a UserConnector,
    routes: &'a Routes,
    route: usize,
    /// `None` once it has finished.
    began: Option<Instant>,
}

impl<'a> PendingHandshake<'a> {
    pub(super) fn begin(connector: &'a UserConnector, taken: &'a TakenRoute) -> Self {
        Self { connector, routes: &taken.routes, route: taken.index as usize, began: Some(Instant::now()) }
    }

    /// A failure is not retried at another address: real clients do not either, so it is a result of the test.
    pub(super) fn finish<T>(mut self, result: Result<T, HttpError>) -> Result<T, HttpError> {
        self.began = None;
        match result {
            Ok(_) => self.routes.note_handshake(self.route),
            Err(error @ HttpError::Tls(_)) => {
                self.note_failure(&error);
                return Err(self.name_address(error));
            }
            // Not the server's fault.
            Err(_) => {}
        }
        result
    }

    fn note_failure(&self, error: &HttpError) {
        self.connector.network.note_failed_handshake(self.routes, self.route, error);
    }

    fn name_address(&self, error: HttpError) -> HttpError {
        self.routes.name_addresses(error, vec![self.routes.all[self.route].server.address])
    }
}

impl Drop for PendingHandshake<'_> {
    fn drop(&mut self) {
        let Some(began) = self.began else { return };
        self.connector.meter.on_connect_error(self.name_address(HttpError::ConnectionTimedOut));
        // One that has just begun, as when its user stops, shows nothing.
        if began.elapsed() >= self.routes.attempt_delay(self.route) {
            self.note_failure(&HttpError::stalled_handshake());
        }
    }
}
