//! HTTP/2 over TLS where the server chooses it in the handshake (ALPN); with others HTTP/1.1 is spoken. With the rule
//! `http2_only` there is no such fallback, and plain connections speak HTTP/2 with prior knowledge (h2c).
//!
//! A user has one connection to a server. Requests in parallel are streams on it.

pub mod duplex;
pub(crate) mod flow;
pub(crate) mod streamed;
mod turns;

use std::future::poll_fn;
use std::io;
use std::pin::pin;
use std::rc::{Rc, Weak};

use bytes::Bytes;
use h2::client::{Builder, ResponseFuture, SendRequest};
use h2::{Reason, SendStream};

use self::flow::{Body, Driver};
use crate::connect::{Connected, UserConnector};
use crate::error::{HttpError, ResponseDefect};
use crate::header_name::{CONTENT_LENGTH, COOKIE, HOST, TRANSFER_ENCODING};
use crate::http2_pool::{Connection, Lease, Pool};
use crate::lean::content::Content;
use crate::lean::header_block::HeaderBlock;
use crate::lean::{self, LeanTransport};
use crate::limits;
use crate::meter::Meter;
use crate::request::{BodyUse, expects_body};
use crate::request_body::RequestBody;
use crate::response::{Response, ResponseHeaders};
use crate::target::Target;
use crate::transport::{Exchange, Transport};

/// One user's connections.
pub(super) struct Http2Transport {
    connector: UserConnector,
    /// For servers that do not choose HTTP/2.
    lean: LeanTransport,
    pool: Rc<Pool>,
}

impl Http2Transport {
    pub(super) fn new(connector: UserConnector) -> Self {
        Self { lean: LeanTransport::new(connector.clone()), connector, pool: Rc::default() }
    }

    /// A transport for another client of the same user, on the same connections of HTTP/2.
    pub(super) fn sibling(&self, connector: UserConnector) -> Self {
        Self { lean: LeanTransport::new(connector.clone()), connector, pool: Rc::clone(&self.pool) }
    }

    /// Begins to speak HTTP/2 on a new connection.
    async fn begin(&self, Connected { stream, route }: Connected, target: &Target) -> Result<Connection, HttpError> {
        let mut builder = Builder::new();
        builder.enable_push(false).initial_max_send_streams(limits::STREAMS_ASSUMED_MAX);
        builder.max_header_list_size(limits::RESPONSE_HEAD_BYTES_MAX as u32);
        let started = Driver::start(&mut builder, stream).await;
        let (requests, task, driver) = started.map_err(|error| failure(&error, &self.connector.meter))?;
        Ok(Connection::new(target, requests, (task, driver), route, self.connector.meter.round_trip()))
    }

    fn is_plain_http1(&self, target: &Target) -> bool {
        !target.https() && !self.connector.rules.http2_only
    }

    /// A kept or new connection to a server that may speak HTTP/2.
    async fn route(&self, target: &Target) -> Result<Route, HttpError> {
        // None but a kept one: on a new connection the server may choose HTTP/2.
        if let Some(kept) = self.lean.kept_connection(target) {
            return Ok(Route::Http1(kept));
        }
        let _opening = match self.pool.lease(target, &self.connector).await {
            Ok(lease) => return Ok(Route::Http2(lease)),
            Err(opening) => opening,
        };
        let connected = self.connector.connect(target.authority(), target.port(), false).await?;
        if target.https() && !connected.stream.is_http2() {
            if self.connector.rules.http2_only {
                return Err(not_negotiated());
            }
            return Ok(Route::Http1(lean::Connection::new(target, connected)));
        }
        Ok(Route::Http2(self.pool.add(self.begin(connected, target).await?, &self.connector)))
    }
}

/// The connection that an exchange takes.
enum Route {
    Http1(Box<lean::Connection>),
    Http2(Lease),
}

impl Transport for Http2Transport {
    async fn exchange(&self, exchange: &Exchange<'_>) -> Result<Response, HttpError> {
        let (target, meter) = (exchange.target, &*self.connector.meter);
        if self.is_plain_http1(target) {
            return self.lean.exchange(exchange).await;
        }
        // Dropped with this future, as by a timeout, the lease retires the connection.
        let mut lease = match self.route(target).await? {
            Route::Http1(connection) => return self.lean.exchange_on(connection, exchange).await,
            Route::Http2(lease) => lease,
        };
        let result = converse(&lease, exchange, meter).await;
        // Streams that are reset leave their connection alone; whatever else is wrong is wrong with the connection.
        // An upload that was abandoned may have used up the connection's window for good.
        // The retry of a stream beyond the server's limit waits for room on the same connection.
        if matches!(result, Ok((_, Upload::Ended)) | Err(HttpError::Http2(_)))
            || matches!(result, Err(HttpError::RequestRefused(Reason::REFUSED_STREAM))) && lease.exceeds_stream_limit()
        {
            lease.keep_connection();
        }
        result.map(|(response, _)| response)
    }
}

/// What became of the body of a request.
enum Upload {
    /// It was sent in full, or the server reset the stream.
    Ended,
    /// The response was complete first.
    Abandoned,
}

/// Sends the head of a request. Returns its response, and the future that sends its body.
async fn send<'a>(
    requests: SendRequest<Bytes>,
    exchange: &'a Exchange<'a>,
    meter: &'a Meter,
) -> Result<(ResponseFuture, impl Future<Output = ()> + 'a), HttpError> {
    let failed = |error: h2::Error| failure(&error, meter);
    let body = exchange.request.body.as_ref().filter(|body| exchange.with_body && !body.is_empty());
    let head = head(exchange).map_err(|error| HttpError::InvalidRequest(error.to_string().into()))?;
    let mut requests = requests.ready().await.map_err(failed)?;
    let (response, stream) = requests.send_request(head, body.is_none()).map_err(failed)?;
    meter.on_write(1);
    let upload = async move {
        let is_sent = match body {
            Some(body) => send_body(stream, body).await,
            None => true,
        };
        if is_sent {
            meter.on_flushed();
        }
    };
    Ok((response, upload))
}

async fn converse(lease: &Lease, exchange: &Exchange<'_>, meter: &Meter) -> Result<(Response, Upload), HttpError> {
    let (response, upload) = send(lease.requests(), exchange, meter).await?;
    // A server may answer during the upload, and need not read the rest or reset the stream (RFC 9113, section 8.1).
    let mut download = pin!(receive(response, lease.driver(), exchange.body_use, meter));
    tokio::select! {
        biased;
        () = upload => Ok((download.await?, Upload::Ended)),
        response = &mut download => Ok((response?, Upload::Abandoned)),
    }
}

async fn receive(
    response: ResponseFuture,
    driver: &Weak<Driver>,
    body_use: BodyUse,
    meter: &Meter,
) -> Result<Response, HttpError> {
    let (head, body) = response.await.map_err(|error| failure(&error, meter))?.into_parts();
    meter.on_read(1);
    let mut content = Content::new(head.status.as_u16(), body_use, None);
    let content_bytes = read_body(Body::new(body, driver), &mut content, meter).await?;
    meter.on_read(1);
    let mut response = Response::new(head.status.as_u16(), headers_of(&head), content, content_bytes);
    response.decode_body();
    Ok(response)
}

/// Writes them as a head of HTTP/1.1, which takes no allocation for each. h2 has rejected line breaks in them.
fn headers_of(head: &http::response::Parts) -> ResponseHeaders {
    let mut block = Vec::with_capacity(512);
    block.extend_from_slice(b"HTTP/2");
    for (name, value) in &head.headers {
        for part in [b"\n", name.as_str().as_bytes(), b":", value.as_bytes()] {
            block.extend_from_slice(part);
        }
    }
    ResponseHeaders::of_block(HeaderBlock::new(&block, false), head.headers.contains_key(http::header::SET_COOKIE))
}

/// Request line and headers. What speaks of the connection has no place in HTTP/2 but for `TE: trailers`, nor has white space around
/// a value (RFC 9113, section 8.2).
fn head(exchange: &Exchange<'_>) -> Result<http::Request<()>, http::Error> {
    let path = exchange.target.uri().path_and_query().map_or("/", |path| path.as_str());
    let of_host = exchange.headers().find(|(name, _)| *name == HOST).map(|(_, value)| value);
    let authority = of_host.unwrap_or(exchange.target.host_header()).as_bytes();
    let scheme = if exchange.target.https() { "https" } else { "http" };
    let uri = http::Uri::builder().scheme(scheme).authority(authority).path_and_query(path).build()?;
    let mut request = http::Request::builder().method(exchange.method.as_str()).uri(uri);
    let no_place = ["connection", "keep-alive", "proxy-connection", "upgrade", "te"];
    let mut own_cookies = Vec::new();
    for (name, value) in exchange.headers() {
        let dropped = *name == HOST || *name == CONTENT_LENGTH || *name == TRANSFER_ENCODING;
        if *name == COOKIE {
            own_cookies.push(value.as_bytes());
        } else if name.as_str().eq_ignore_ascii_case("te")
            && value.as_bytes().trim_ascii().eq_ignore_ascii_case(b"trailers")
        {
            request = request.header("te", "trailers");
        } else if !dropped && !no_place.iter().any(|other| name.as_str().eq_ignore_ascii_case(other)) {
            request = request.header(name.as_str(), value.as_bytes().trim_ascii());
        }
    }
    let cookies = exchange.cookie.map_or_else(|| own_cookies.join(&b"; "[..]), |all| all.as_bytes().to_vec());
    if !cookies.is_empty() || (exchange.cookie.is_none() && !own_cookies.is_empty()) {
        request = request.header("cookie", cookies.trim_ascii());
    }
    let length = exchange.request.body.as_ref().filter(|_| exchange.with_body).map(RequestBody::len);
    if let Some(length) = length.or(expects_body(exchange.method).then_some(0)) {
        request = request.header("content-length", length);
    }
    request.version(http::Version::HTTP_2).body(())
}

/// Sends a body as the server takes it. Whether it took all: one that answers before may leave the rest.
async fn send_body(mut stream: SendStream<Bytes>, body: &RequestBody) -> bool {
    let mut left = body.len();
    for mut piece in body.pieces().iter().cloned() {
        while !piece.is_empty() {
            stream.reserve_capacity(left);
            // Only new capacity is announced, and the piece before may have left some.
            let room = match stream.capacity() {
                0 => match poll_fn(|cx| stream.poll_capacity(cx)).await {
                    Some(Ok(room)) => room,
                    _ => return false,
                },
                room => room,
            };
            let data = piece.split_to(room.min(piece.len()));
            left -= data.len();
            if stream.send_data(data, left == 0).is_err() {
                return false;
            }
        }
    }
    true
}

/// Reads a body to its end; its length as it was sent.
async fn read_body(mut body: Body, kept: &mut Content, meter: &Meter) -> Result<u64, HttpError> {
    while let Some(piece) = body.next_piece().await.map_err(|error| failure(&error, meter))? {
        kept.push(&piece);
    }
    Ok(body.read_bytes)
}

fn not_negotiated() -> HttpError {
    HttpError::Http2("the server does not offer it in the TLS handshake (ALPN)".into())
}

fn failure(error: &h2::Error, meter: &Meter) -> HttpError {
    let has_answered = meter.first_byte().is_some();
    let is_refusal = |reason: &Reason| error.is_remote() && (error.is_go_away() || *reason == Reason::REFUSED_STREAM);
    if let Some(reason) = error.reason().filter(is_refusal)
        && !has_answered
    {
        // The server reports that it did not process the request (RFC 9113, sections 6.8 and 8.7).
        meter.on_unprocessed();
        return HttpError::RequestRefused(reason);
    }
    if let Some(error) = error.get_io() {
        return match HttpError::from_io(error) {
            // How h2 reports an end within a frame.
            HttpError::Io(_) if error.to_string() == "bytes remaining on stream" => HttpError::EndedEarly,
            HttpError::EndedEarly | HttpError::ConnectionReset if has_answered => HttpError::EndedEarly,
            HttpError::EndedEarly => HttpError::ClosedBeforeResponse,
            // How h2 reports an end that was announced.
            HttpError::ConnectionReset if error.kind() == io::ErrorKind::BrokenPipe => HttpError::ClosedBeforeResponse,
            other => other,
        };
    }
    match error.reason() {
        Some(Reason::PROTOCOL_ERROR) if error.is_library() => ResponseDefect::Http2.into(),
        // The first bytes of another protocol read as the length of a huge frame.
        Some(Reason::FRAME_SIZE_ERROR) if error.is_library() && !has_answered => {
            HttpError::Http2("invalid frame; the server may speak only HTTP/1.1, or expect TLS".into())
        }
        Some(reason) if error.is_reset() => HttpError::Http2(format!("stream reset ({reason:?})").into()),
        Some(reason) => HttpError::Http2(format!("{reason:?}").into()),
        None => HttpError::Http2(error.to_string().into()),
    }
}
