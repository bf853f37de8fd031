//! An exchange over HTTP/2 that ends with the head of the response, and leaves its body to be read.

use std::pin::pin;
use std::rc::{Rc, Weak};

use bytes::Bytes;
use h2::client::ResponseFuture;

use super::flow::{Body, Driver};
use super::{Http2Transport, Route, failure, headers_of, read_body, send};
use crate::error::HttpError;
use crate::events::{self, is_streamed};
use crate::http2_pool::Lease;
use crate::lean::content::Content;
use crate::meter::Meter;
use crate::request::BodyUse;
use crate::response::Response;
use crate::transport::Exchange;

/// A body that is still coming. Dropped, it resets its stream and retires the connection.
pub(crate) struct OpenBody {
    stream: Body,
    lease: Lease,
    meter: Rc<Meter>,
}

impl Http2Transport {
    /// As `exchange`, but a response that has events comes without its body.
    pub(crate) async fn open(
        &self,
        exchange: &Exchange<'_>,
    ) -> Result<(Response, Option<events::OpenBody>), HttpError> {
        if self.is_plain_http1(exchange.target) {
            return self.lean.open(exchange).await;
        }
        let mut lease = match self.route(exchange.target).await? {
            Route::Http1(connection) => return self.lean.open_on(connection, exchange).await,
            Route::Http2(lease) => lease,
        };
        let meter = &self.connector.meter;
        let (response, upload) = send(lease.requests(), exchange, meter).await?;
        let driver = Weak::clone(lease.driver());
        let (mut upload, mut download) =
            (pin!(upload), pin!(receive_head(response, &driver, exchange.body_use, meter)));
        let ((response, stream), is_uploaded) = tokio::select! {
            biased;
            () = &mut upload => (download.await?, true),
            early = &mut download => (early?, false),
        };
        let Some(stream) = stream else {
            if is_uploaded {
                lease.keep_connection();
            }
            return Ok((response, None));
        };
        if !is_uploaded {
            // A server may send the head of a stream before it reads the request.
            upload.await;
        }
        Ok((response, Some(events::OpenBody::Http2(OpenBody { stream, lease, meter: Rc::clone(meter) }))))
    }

    /// Keeps the connection of a stream, which need not have ended.
    pub(crate) fn release(&self, body: events::OpenBody) {
        match body {
            events::OpenBody::Http1(body) => self.lean.release(body),
            events::OpenBody::Http2(mut body) => body.lease.keep_connection(),
        }
    }
}

/// The head of a response with events, or all of another.
async fn receive_head(
    response: ResponseFuture,
    driver: &Weak<Driver>,
    body_use: BodyUse,
    meter: &Meter,
) -> Result<(Response, Option<Body>), HttpError> {
    let (head, stream) = response.await.map_err(|error| failure(&error, meter))?.into_parts();
    meter.on_read(1);
    let (status, headers, stream) = (head.status.as_u16(), headers_of(&head), Body::new(stream, driver));
    if is_streamed(status) {
        return Ok((Response::new(status, headers, Content::default(), 0), Some(stream)));
    }
    let mut content = Content::new(status, body_use, None);
    let content_bytes = read_body(stream, &mut content, meter).await?;
    meter.on_read(1);
    let mut response = Response::new(status, headers, content, content_bytes);
    response.decode_body();
    Ok((response, None))
}

impl OpenBody {
    /// The next piece of the body; `None` at its end.
    pub(crate) async fn read(&mut self) -> Result<Option<Bytes>, HttpError> {
        self.stream.next_piece().await.map_err(|error| failure(&error, &self.meter))
    }
}
