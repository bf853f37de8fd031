//! Opens a response to be read as events. Up to its head it is a request like any other, with redirects, cookies and retries.

use std::cell::Cell;
use std::pin::pin;

use akrida_model::http::StreamFormat;

use super::{Began, Client, Outcome, Session};
use crate::connect::UserConnector;
use crate::error::HttpError;
use crate::events::{EventReader, OpenBody};
use crate::last_hop::LastHop;
use crate::lean::LeanTransport;
use crate::request::Outgoing;
use crate::response::Response;
use crate::transport::{AnyTransport, Exchange, Transport};

/// A transport that stops at the head of a response with events, and sets its body aside.
struct Opening<'a> {
    transport: &'a AnyTransport,
    connector: &'a UserConnector,
    body: Cell<Option<OpenBody>>,
}

impl Transport for Opening<'_> {
    async fn exchange(&self, exchange: &Exchange<'_>) -> Result<Response, HttpError> {
        let (response, body) = match self.transport {
            AnyTransport::Lean(lean) => lean.open(exchange).await,
            AnyTransport::Http2(http2) => Box::pin(http2.open(exchange)).await,
            // On a connection of its own, as a WebSocket is.
            AnyTransport::Awc(_) => LeanTransport::new(self.connector.clone()).open(exchange).await,
        }?;
        self.body.set(body);
        Ok(response)
    }
}

impl Client {
    /// Sends a request, and reads the head of its response within the timeout. With a status of 2xx there is a reader of its
    /// events; any other response is read to its end.
    pub async fn open_stream(&mut self, request: &Outgoing, format: StreamFormat) -> (Outcome, Option<EventReader>) {
        let Self { session: Session { transport, connector, cookies }, watchdog, .. } = self;
        let opening = Opening { transport, connector, body: Cell::new(None) };
        let mut session = Session { transport: opening, connector: connector.clone(), cookies: cookies.share() };
        let (began, mut last_hop) = (Began::now(&connector.meter, request), LastHop::default());
        let result = {
            let follow = pin!(session.follow(request, &mut last_hop));
            watchdog.watch(began.deadline(), follow).await
        };
        let outcome = began.ended(result, last_hop);
        let (Ok(response), Some(body)) = (&outcome.result, session.transport.body.take()) else {
            return (outcome, None);
        };
        match EventReader::new(body, &response.headers, format, outcome.ended) {
            Ok(reader) => (outcome, Some(reader)),
            Err(error) => (Outcome { result: Err(error), ..outcome }, None),
        }
    }

    /// Ends a stream, and keeps its connection for the next request if that is possible.
    pub fn release_stream(&self, reader: EventReader) {
        match (&self.session.transport, reader.body) {
            (AnyTransport::Lean(lean), OpenBody::Http1(body)) => lean.release(body),
            (AnyTransport::Http2(http2), body) => http2.release(body),
            _ => {}
        }
    }
}
