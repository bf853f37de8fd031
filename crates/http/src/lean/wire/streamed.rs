//! An exchange over HTTP/1.1 that ends with the head of the response, and leaves its body to be read.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Poll, ready};
use std::time::Instant;

use bytes::Bytes;
use tokio::io::{AsyncRead as _, ReadBuf};

use super::{Writing, poll_early, take};
use crate::Method;
use crate::connect::UserConnector;
use crate::error::HttpError;
use crate::events::{self, is_streamed};
use crate::lean::reader::streamed::BodyReader;
use crate::lean::reader::{Progress, ResponseReader};
use crate::lean::{Connection, LeanTransport};
use crate::network::Network;
use crate::request::BodyUse;
use crate::response::Response;
use crate::transport::Exchange;

/// A body that is still coming.
pub(crate) struct OpenBody {
    connection: Box<Connection>,
    network: Rc<Network>,
    reader: BodyReader,
    is_complete: bool,
    /// Whether the connection can be used again once the body is complete.
    is_reusable: bool,
}

impl LeanTransport {
    /// As `exchange`, but a response that has events comes without its body.
    pub(crate) async fn open(
        &self,
        exchange: &Exchange<'_>,
    ) -> Result<(Response, Option<events::OpenBody>), HttpError> {
        let connection = match self.kept_connection(exchange.target) {
            Some(kept) => kept,
            None => Box::pin(self.new_connection(exchange.target)).await?,
        };
        self.open_on(connection, exchange).await
    }

    pub(crate) async fn open_on(
        &self,
        mut connection: Box<Connection>,
        exchange: &Exchange<'_>,
    ) -> Result<(Response, Option<events::OpenBody>), HttpError> {
        let UserConnector { network, meter, .. } = &self.connector;
        let (scratch, stream) = (&network.scratch, &mut connection.stream);
        let mut reader = ResponseReader::new(&scratch.known_heads, *exchange.method == Method::HEAD, BodyUse::Read);
        let mut writing = Writing::Begins;
        let (is_complete, is_reusable) = poll_fn(|cx| match writing.poll(stream, cx, exchange, scratch, meter) {
            Poll::Ready(Ok(close)) => loop {
                if reader.surplus().is_some() || reader.status().is_some_and(is_streamed) {
                    return Poll::Ready(Ok((reader.surplus().is_some(), !close && reader.surplus() != Some(true))));
                }
                let mut input = scratch.input.borrow_mut();
                let mut input = ReadBuf::new(&mut input);
                let read = ready!(Pin::new(&mut *stream).poll_read(cx, &mut input));
                if let Some(outcome) = take(&mut reader, read.map(|()| input.filled()), meter) {
                    return Poll::Ready(outcome.map(|surplus| (true, !close && !surplus)));
                }
            },
            unwritten => {
                poll_early(unwritten, &mut reader, stream, cx, scratch, meter).map_ok(|reusable| (true, reusable))
            }
        })
        .await
        .inspect_err(|_| meter.keep_closed_socket(stream))?;
        if !reader.status().is_some_and(is_streamed) {
            let received = reader.finish()?;
            self.keep(connection, is_reusable && received.reusable);
            return Ok((received.response, None));
        }
        let (response, keeps_alive, reader) = reader.split()?;
        let (network, is_reusable) = (Rc::clone(network), is_reusable && keeps_alive);
        Ok((
            response,
            Some(events::OpenBody::Http1(OpenBody { connection, network, reader, is_complete, is_reusable })),
        ))
    }

    /// Keeps the connection of a body that was read to its end, and closes any other.
    pub(crate) fn release(&self, body: OpenBody) {
        self.keep(body.connection, body.is_complete && body.is_reusable);
    }

    fn keep(&self, mut connection: Box<Connection>, is_reusable: bool) {
        if is_reusable && connection.rest(Instant::now(), &self.connector.rules) {
            let mut idle = self.idle.borrow_mut();
            // The user may have opened another one while the stream lasted, and keeps one for each server.
            idle.replace(connection, self.connector.network.idle_servers_max);
        }
    }
}

impl OpenBody {
    /// The next piece of the body; `None` at its end.
    pub(crate) async fn read(&mut self) -> Result<Option<Bytes>, HttpError> {
        poll_fn(|cx| {
            loop {
                let content = self.reader.take_content();
                if !content.is_empty() || self.is_complete {
                    return Poll::Ready(Ok((!content.is_empty()).then(|| content.into())));
                }
                let mut input = self.network.scratch.input.borrow_mut();
                let mut input = ReadBuf::new(&mut input);
                // rustls reports an end that was not announced as an error.
                if let Err(error) = ready!(Pin::new(&mut self.connection.stream).poll_read(cx, &mut input))
                    && error.kind() != io::ErrorKind::UnexpectedEof
                {
                    return Poll::Ready(Err(HttpError::from_io(&error)));
                }
                if let Progress::Complete { surplus } = self.reader.feed(input.filled())? {
                    (self.is_complete, self.is_reusable) = (true, self.is_reusable && !surplus);
                }
            }
        })
        .await
    }
}
