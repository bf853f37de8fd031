//! HTTP/1.1 on the socket, for as few instructions and as little memory as a user can cost.
//!
//! - [`wire`]: writes a request and reads a response on a connection
//! - [`request_bytes`]: a request as bytes
//! - [`reader`]: bytes as a response, whatever pieces they come in; it has no socket and no clock. Its parts: [`head`]
//!   (status line, headers, and the body's framing), [`known_heads`], [`chunked`], [`content`] (what
//!   is kept of the body)
//! - [`header_block`]: headers that are looked up in the bytes they came in
//! - [`idle`]: connections that wait for the next request
//!
//! All users of an arbiter write from and read into the same two buffers (`wire::Scratch`). Between two polls a
//! connection has no bytes in user space but an unfinished head, a kept body and an unsent rest of a request.

pub mod chunked;
pub mod content;
pub mod head;
pub mod header_block;
pub mod idle;
pub mod known_heads;
pub mod reader;
pub mod request_bytes;
pub mod wire;

use std::cell::RefCell;
use std::time::Duration;

use crate::connect::UserConnector;
use crate::error::HttpError;
use crate::response::Response;
use crate::target::Target;
use crate::transport::{Exchange, Transport};
use idle::IdleConnections;
pub(super) use idle::{Connection, Usage};
pub(super) use wire::Scratch;

/// One user's connections.
pub(super) struct LeanTransport {
    connector: UserConnector,
    idle: RefCell<IdleConnections>,
}

impl LeanTransport {
    pub(super) fn new(connector: UserConnector) -> Self {
        Self { connector, idle: RefCell::default() }
    }

    /// An idle connection to the server, if a usable one exists. Notifies the meter that an exchange begins.
    pub(super) fn kept_connection(&self, target: &Target) -> Option<Box<Connection>> {
        let UserConnector { meter, rules, user, .. } = &self.connector;
        let kept = self.idle.borrow_mut().take(target, rules, user.task());
        let idle_for = kept.as_ref().map_or(Duration::ZERO, |kept| kept.idle_for(meter.latest()));
        meter.begin_exchange(target.https(), idle_for);
        let mut kept = kept?;
        let has_ended = wire::has_input(&mut kept.stream) || (meter.take_probe() && kept.stream.peer_has_ended());
        meter.on_route(kept.route.as_ref().filter(|_| !has_ended));
        (!has_ended).then_some(kept)
    }

    async fn new_connection(&self, target: &Target) -> Result<Box<Connection>, HttpError> {
        Ok(Connection::new(target, self.connector.connect(target.authority(), target.port(), false).await?))
    }
}

impl Transport for LeanTransport {
    async fn exchange(&self, exchange: &Exchange<'_>) -> Result<Response, HttpError> {
        // Owned by this future until the response is complete: dropped with it, the connection closes.
        let connection = match self.kept_connection(exchange.target) {
            Some(kept) => kept,
            // Boxed: DNS lookup and handshake need several times the memory of everything else, and only occasionally.
            None => Box::pin(self.new_connection(exchange.target)).await?,
        };
        self.exchange_on(connection, exchange).await
    }
}

impl LeanTransport {
    /// Does an exchange on a connection, and keeps it to be used again if it can be.
    pub(super) async fn exchange_on(
        &self,
        mut connection: Box<Connection>,
        exchange: &Exchange<'_>,
    ) -> Result<Response, HttpError> {
        let UserConnector { network, meter, rules, .. } = &self.connector;
        let received = wire::converse(&mut connection.stream, exchange, &network.scratch, meter).await?;
        if received.reusable && connection.rest(meter.latest(), rules) {
            self.idle.borrow_mut().put(connection, network.idle_servers_max);
        }
        Ok(received.response)
    }
}
