//! A WebSocket (RFC 6455): its handshake and its messages. No type of the library behind it leaves this module.

pub(crate) mod frames;
mod ping;
pub mod replies;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use actix_http::ws::{CloseCode, OpCode, Parser, hash_key};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::{Bytes, BytesMut};
use futures_util::FutureExt as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::time::{sleep_until, timeout, timeout_at};

use self::ping::PingSchedule;
use crate::connect::UserConnector;
use crate::error::HttpError;
use crate::lean::header_block::HeaderBlock;
use crate::lean::{head, request_bytes, wire};
use crate::limits;
use crate::observe::{Event, Sent, Took};
use crate::request::Outgoing;
use crate::response::ResponseHeaders;
use crate::stream::Stream;
use crate::transport::Exchange;

/// An open WebSocket. Dropped, it sends a Close frame without waiting.
pub struct WebSocket {
    stream: Stream,
    input: BytesMut,
    /// Frames that are not written yet; a future that was dropped may leave the rest of one.
    output: BytesMut,
    assembler: frames::Assembler,
    inbox: VecDeque<Message>,
    inbox_bytes: usize,
    /// Why nothing more will come.
    ended: Option<HttpError>,
    pings: Option<PingSchedule>,
    is_closing: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// When it was read.
    pub at: Instant,
    /// Its content, be it text or not.
    pub content: Bytes,
}

/// What a message that is sent is made of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageKind {
    /// Text in UTF-8.
    Text,
    /// Any bytes.
    Binary,
}

/// Appends the request that opens a WebSocket, for this key.
fn write_opening(out: &mut Vec<u8>, exchange: &Exchange<'_>, key: &str) {
    // A server refuses a handshake that has one of its headers twice.
    let of_handshake = ["connection", "upgrade", "sec-websocket-version", "sec-websocket-key"];
    let others = exchange
        .request
        .headers
        .iter()
        .filter(|(name, _)| !of_handshake.iter().any(|own| name.as_str().eq_ignore_ascii_case(own)));
    let request = &Outgoing { headers: others.cloned().collect(), body: None, ..exchange.request.clone() };
    request_bytes::write_head(out, &Exchange { request, with_body: true, ..*exchange });
    // In front of the empty line.
    out.truncate(out.len() - 2);
    let upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ";
    for part in [upgrade, key, "\r\n\r\n"] {
        out.extend_from_slice(part.as_bytes());
    }
}

/// Opens a WebSocket on a connection of its own. With it come the headers of the answer.
pub(super) async fn open(
    connector: &UserConnector,
    exchange: &Exchange<'_>,
) -> Result<(WebSocket, ResponseHeaders), HttpError> {
    let (meter, target, began) = (&connector.meter, exchange.target, Instant::now());
    meter.begin_exchange(target.https(), Duration::ZERO);
    let mut stream = connector.connect(target.authority(), target.port(), true).await?.stream;
    let key = BASE64.encode(fastrand::u128(..).to_ne_bytes());
    let mut opening = Vec::new();
    write_opening(&mut opening, exchange, &key);
    if let Some(observer) = &connector.network.observer {
        let head = String::from_utf8_lossy(&opening).into_owned();
        let url = target.url().map_or_else(|| target.uri().to_string(), ToString::to_string);
        observer.see(&Event::Sends(&Sent { url: url.into(), head, body: None }));
    }
    meter.on_write(0);
    let failed = |error: std::io::Error| HttpError::from_io(&error);
    stream.write_all(&opening).await.map_err(failed)?;
    meter.on_write(opening.len());
    stream.flush().await.map_err(failed)?;
    meter.on_flushed();
    let mut input = BytesMut::new();
    let head = loop {
        if let Some(head) = head::parse(&input, false)? {
            break head;
        }
        let read = read_more(&mut stream, &mut input).await?;
        meter.on_read(read);
        if read == 0 {
            return Err(if input.is_empty() { HttpError::ClosedBeforeResponse } else { HttpError::EndedEarly });
        }
    };
    if head.status != 101 {
        if let Some(observer) = &connector.network.observer
            && let Ok(response) = wire::read_rest(&mut stream, &input).await
        {
            // The response may explain the rejection. Its body is awaited only if there is an observer.
            let first_byte = meter.first_byte().map(|at| at.saturating_duration_since(began));
            let took = Took { connect: meter.connect(), tls: meter.tls(), first_byte, total: began.elapsed() };
            observer.see(&Event::Receives(&response, took));
        }
        return Err(HttpError::NoWebSocket(head.status));
    }
    let answer = HeaderBlock::new(&input.split_to(head.bytes), head.is_folded);
    if answer.values("sec-websocket-accept").next() != Some(&hash_key(key.as_bytes())) {
        return Err(HttpError::InvalidWebSocket);
    }
    let (output, assembler, inbox) = (BytesMut::new(), frames::Assembler::default(), VecDeque::new());
    let socket = WebSocket {
        stream,
        input,
        output,
        assembler,
        inbox,
        inbox_bytes: 0,
        ended: None,
        pings: None,
        is_closing: false,
    };
    Ok((socket, ResponseHeaders::of_block(answer, true)))
}

impl WebSocket {
    /// Sends pings while it is read. Reading fails if nothing comes within `timeout` of one.
    pub fn ping_every(&mut self, interval: Duration, timeout: Duration) {
        self.pings = Some(PingSchedule::new(interval, timeout, Instant::now()));
    }

    /// Sends a message. It is written when this returns.
    ///
    /// # Errors
    /// When the connection is gone, or the server has closed the WebSocket.
    pub async fn send(&mut self, kind: MessageKind, content: &[u8]) -> Result<(), HttpError> {
        if let Some(error) = &self.ended {
            return Err(error.clone());
        }
        let code = match kind {
            MessageKind::Text => OpCode::Text,
            MessageKind::Binary => OpCode::Binary,
        };
        Parser::write_message(&mut self.output, content, code, true, true);
        self.flush().await
    }

    /// The next message. May be dropped at any time; nothing is lost then.
    ///
    /// # Errors
    /// When the connection has ended, or what comes is no message.
    pub async fn receive(&mut self) -> Result<Message, HttpError> {
        if let Some(message) = self.inbox.pop_front() {
            self.inbox_bytes -= message.content.len();
            return Ok(message);
        }
        self.read().await
    }

    /// Reads and keeps messages for as long as it is polled, within bounds, and answers pings.
    ///
    /// # Errors
    /// Never returns but with an error, as [`Self::receive`].
    pub async fn keep_reading(&mut self) -> HttpError {
        loop {
            let full = self.inbox.len() >= limits::WEBSOCKET_MESSAGES_KEPT_MAX
                || self.inbox_bytes >= limits::BODY_KEPT_BYTES_MAX;
            if full {
                return self.keep_pinging().await;
            }
            match self.read().await {
                Ok(message) => {
                    self.inbox_bytes += message.content.len();
                    self.inbox.push_back(message);
                }
                Err(error) => return error,
            }
        }
    }

    /// The same when no later step reads a message. No backlog can hide the end of the connection then.
    pub async fn keep_discarding(&mut self) -> HttpError {
        loop {
            if let Err(error) = self.read().await {
                return error;
            }
        }
    }

    /// Why nothing more will come, if that is known.
    #[must_use]
    pub fn end(&self) -> Option<&HttpError> {
        self.ended.as_ref()
    }

    /// Sends a Close frame, and waits a moment for that of the peer.
    pub async fn close(mut self) {
        let _ = timeout(limits::WEBSOCKET_CLOSE_WAIT, self.exchange_close_frames()).await;
    }

    async fn exchange_close_frames(&mut self) {
        self.pings = None;
        self.is_closing = true;
        Parser::write_close(&mut self.output, Some(CloseCode::Normal.into()), true);
        if self.flush().await.is_err() {
            return;
        }
        while self.read().await.is_ok() {}
        // The peer has gone or is about to: nothing more is to be learnt.
        let _ = self.stream.shutdown().await;
    }

    async fn flush(&mut self) -> Result<(), HttpError> {
        let failed = |error: std::io::Error| HttpError::from_io(&error);
        self.stream.write_all_buf(&mut self.output).await.map_err(failed)?;
        self.stream.flush().await.map_err(failed)
    }

    /// The next message from the wire; once it has failed, the same failure again.
    async fn read(&mut self) -> Result<Message, HttpError> {
        if let Some(error) = &self.ended {
            return Err(error.clone());
        }
        let read = self.read_message().await;
        self.ended = read.as_ref().err().cloned();
        read
    }

    async fn read_message(&mut self) -> Result<Message, HttpError> {
        loop {
            if let Some(content) = self.assembler.next(&mut self.input, &mut self.output)? {
                return Ok(Message { at: Instant::now(), content });
            }
            self.write_control_frames().await?;
            self.await_input().await?;
        }
    }

    /// Writes pongs, and a ping if one is due.
    async fn write_control_frames(&mut self) -> Result<(), HttpError> {
        if self.pings.as_mut().is_some_and(|pings| pings.take_due(Instant::now())) {
            Parser::write_message(&mut self.output, b"", OpCode::Ping, true, true);
        }
        if self.output.is_empty() { Ok(()) } else { self.flush().await }
    }

    /// Reads more bytes, unless a ping is due first.
    async fn await_input(&mut self) -> Result<(), HttpError> {
        let reading = read_more(&mut self.stream, &mut self.input);
        let read = match &mut self.pings {
            None => reading.await,
            Some(pings) => {
                let Ok(read) = timeout_at(pings.wake_at().into(), reading).await else {
                    return pings.check_deadline(Instant::now());
                };
                pings.on_input();
                read
            }
        };
        if read? == 0 { Err(HttpError::WebSocketClosed(None)) } else { Ok(()) }
    }

    /// Keeps the connection alive while nothing is read.
    async fn keep_pinging(&mut self) -> HttpError {
        while let Some(pings) = &self.pings {
            sleep_until(pings.next_ping.into()).await;
            if let Err(error) = self.write_control_frames().await {
                return error;
            }
        }
        std::future::pending().await
    }
}

impl Drop for WebSocket {
    fn drop(&mut self) {
        if self.is_closing {
            return;
        }
        Parser::write_close(&mut self.output, Some(CloseCode::Away.into()), true);
        if let Some(Ok(())) = tokio::task::unconstrained(self.flush()).now_or_never()
            && let Ok(runtime) = Handle::try_current()
            && let Some(socket) = self.stream.duplicate_socket()
        {
            runtime.spawn(discard_input(socket));
        }
    }
}

/// Reads until the peer closes. Unread input would reset the connection, perhaps before the Close frame is read.
async fn discard_input(socket: std::net::TcpStream) {
    if let Ok(mut socket) = TcpStream::from_std(socket) {
        let _ = timeout(limits::WEBSOCKET_CLOSE_WAIT, tokio::io::copy(&mut socket, &mut tokio::io::sink())).await;
    }
}

/// Reads what comes next; nothing once the connection has ended. Over TLS, an end that was not announced is an error.
async fn read_more(stream: &mut Stream, input: &mut BytesMut) -> Result<usize, HttpError> {
    match stream.read_buf(input).await {
        Err(error) if error.kind() == std::io::ErrorKind::UnexpectedEof => Ok(0),
        read => read.map_err(|error| HttpError::from_io(&error)),
    }
}
