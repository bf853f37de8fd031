//! One call, unary or streaming. Its owner queues messages and advances it until it has ended.

use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use akrida_http::error::{GeneratorFault, HttpError};
use akrida_http::http2::duplex::{DuplexClient, DuplexStream, ResponsePart};
use akrida_http::limits::RETRIES_MAX;
use akrida_http::observe::Event;
use akrida_model::http::coding::Coding;
use akrida_model::stats::recorder::Phases;
use akrida_text::excerpt::shown;
use bytes::Bytes;
use http::HeaderMap;
use http::header::CONTENT_TYPE;
use prost_reflect::MethodDescriptor;

use crate::framing::{Deframer, Frame, PREFIX_BYTES};
use crate::head::{Metadata, RequestHead};
use crate::limits::{MESSAGE_OVERHEAD_BYTES, REPLY_BYTES_MAX, RETRY_BUFFER_BYTES_MAX};
use crate::status::{Code, Status};
use crate::trace;

/// Replies that are taken before a message that waits to be sent has its turn.
const READS_IN_A_ROW_MAX: u32 = 64;

/// Why a call has no status.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The connection or the stream failed.
    #[error(transparent)]
    Transport(#[from] HttpError),
    /// The response breaks the protocol or a limit, or the caller gave up.
    #[error("{0}")]
    Other(String),
    /// Server reflection wants credentials.
    #[error("server reflection: {0}")]
    Unauthenticated(String),
}

impl CallError {
    /// What this machine ran out of, if that is the cause.
    #[must_use]
    pub fn generator_fault(&self) -> Option<GeneratorFault> {
        match self {
            Self::Transport(error) => error.generator_fault(),
            Self::Other(_) | Self::Unauthenticated(_) => None,
        }
    }

    fn invalid(reason: &str) -> Self {
        Self::Other(format!("invalid gRPC response: {reason}"))
    }
}

/// What the owner of a call expects of its replies.
#[derive(Clone, Copy, Debug)]
pub struct ReplyRules {
    /// Whether it reads them; if not, they are only counted.
    pub are_read: bool,
    /// Whether a call that succeeds has exactly one.
    pub is_single: bool,
}

/// What [`Call::advance`] waits for, beside a reply and the end of the call.
#[derive(Clone, Copy, Debug)]
pub struct Interest {
    /// Room for another message.
    pub writes: bool,
    /// This time.
    pub wake_at: Option<Instant>,
}

impl Interest {
    /// Nothing but a reply.
    pub const READ: Self = Self { writes: false, wake_at: None };
}

/// What has happened.
#[derive(Debug, PartialEq, Eq)]
pub enum Progress {
    /// A reply has come; empty if replies are not read.
    Reply(Bytes),
    /// Another message may be queued.
    Writable,
    /// The time has come.
    Woken,
    /// The call is over.
    Ended,
}

/// A call that is over.
#[derive(Debug)]
pub struct CallOutcome {
    /// Its status, or why it has none.
    pub result: Result<Status, CallError>,
    /// The headers and trailers of the response.
    pub metadata: Metadata,
    /// From its start to its end.
    pub latency: Duration,
    pub ended: Instant,
    /// Parts of the latency.
    pub phases: Phases,
    /// 1 if it reached the server; an attempt that the server refused unseen does not count.
    pub exchanges: u32,
    /// The size of all replies as they were sent.
    pub content_bytes: u64,
    /// How many replies came.
    pub replies: u64,
    /// Whether the client's deadline passed.
    pub is_timed_out: bool,
    /// Whether the client had ended its side.
    pub is_closed: bool,
    /// How it began.
    pub head: Rc<RequestHead>,
    /// The first message that was sent, with its prefix.
    pub first_message: Option<Bytes>,
}

impl CallOutcome {
    /// The text of the failure, unless it ended with an expected status; without any, that is `OK`.
    #[must_use]
    pub fn failure(&self, expected: &[Code]) -> Option<String> {
        self.result.as_ref().map_or_else(|error| Some(error.to_string()), |status| status.failure(expected))
    }
}

/// A call under way. Dropped, it closes its connection.
pub struct Call {
    client: Rc<DuplexClient>,
    head: Rc<RequestHead>,
    /// Only while the user is watched; without it messages are not shown.
    shown_method: Option<MethodDescriptor>,
    began: Instant,
    deadline: Instant,
    stream: Option<DuplexStream>,
    /// All messages so far, as long as the call may have to be sent (again).
    retry_buffer: Option<Vec<Bytes>>,
    retry_buffer_bytes: usize,
    first_message: Option<Bytes>,
    retries: u32,
    is_closed: bool,
    is_timed_out: bool,
    rules: ReplyRules,
    deframer: Deframer,
    metadata: Metadata,
    replies: u64,
    reads_in_a_row: u32,
    content_bytes: u64,
    end: Option<(Result<Status, CallError>, Instant)>,
}

impl Call {
    /// Starts the clock. Nothing is sent before the call is advanced.
    #[must_use]
    pub fn begin(
        client: Rc<DuplexClient>,
        head: Rc<RequestHead>,
        method: Option<&MethodDescriptor>,
        rules: ReplyRules,
    ) -> Self {
        let observer = client.observer().inspect(|observer| trace::show_head(*observer, &head));
        let is_watched = observer.is_some();
        let began = Instant::now();
        client.meter().begin_request(began);
        Self {
            shown_method: method.filter(|_| is_watched).cloned(),
            began,
            deadline: began + head.timeout,
            stream: None,
            retry_buffer: Some(Vec::new()),
            retry_buffer_bytes: 0,
            first_message: None,
            retries: 0,
            is_closed: false,
            is_timed_out: false,
            rules: ReplyRules { are_read: rules.are_read || is_watched, ..rules },
            deframer: Deframer::new(rules.are_read || is_watched),
            metadata: Metadata::default(),
            replies: 0,
            reads_in_a_row: 0,
            content_bytes: 0,
            end: None,
            client,
            head,
        }
    }

    #[must_use]
    pub fn began(&self) -> Instant {
        self.began
    }

    /// How many replies have come.
    #[must_use]
    pub fn replies(&self) -> u64 {
        self.replies
    }

    /// Whether the client has ended its side.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Whether it has ended, and with none of these codes; without any, not with `OK`.
    #[must_use]
    pub fn has_failed(&self, expected: &[Code]) -> bool {
        self.end.as_ref().is_some_and(|(result, _)| !matches!(result, Ok(status) if status.failure(expected).is_none()))
    }

    /// Queues a message with its prefix. All but the first wait for [`Progress::Writable`], which bounds the queue.
    pub fn send(&mut self, message: Bytes, is_last: bool) {
        if let (Some(method), Some(observer)) = (&self.shown_method, self.client.observer()) {
            observer.see(&Event::SendsMessage(&trace::readable(&method.input(), &message.slice(PREFIX_BYTES..))));
        }
        // The size of the latest one does not matter: it is queued anyway.
        if self.retry_buffer_bytes > RETRY_BUFFER_BYTES_MAX && self.stream.is_some() {
            self.retry_buffer = None;
        }
        if let Some(buffer) = &mut self.retry_buffer {
            self.retry_buffer_bytes += message.len() + MESSAGE_OVERHEAD_BYTES;
            buffer.push(message.clone());
        }
        self.first_message.get_or_insert_with(|| message.clone());
        self.is_closed = is_last;
        if let Some(stream) = &mut self.stream {
            stream.send(message, is_last);
        }
    }

    /// Ends the client's side: it sends no more messages.
    pub fn close(&mut self) {
        if let (false, Some(stream)) = (std::mem::replace(&mut self.is_closed, true), &mut self.stream) {
            stream.send(Bytes::new(), true);
        }
    }

    /// Cancels the call, which is a success: the client has what it wanted.
    pub fn cancel(&mut self) {
        self.end_with(Ok(Status::OK), Instant::now());
    }

    /// Cancels the call, which fails for this reason.
    pub fn abort(&mut self, reason: String) {
        self.end_with(Err(CallError::Other(reason)), Instant::now());
    }

    /// Waits for the next thing of interest, at the latest until the deadline.
    pub async fn advance(&mut self, interest: Interest) -> Progress {
        // A stream may have many messages at hand, and other users share the thread.
        tokio::task::coop::consume_budget().await;
        let client = Rc::clone(&self.client);
        while self.end.is_none() {
            let now = Instant::now();
            if now >= self.deadline {
                self.time_out();
            } else if self.stream.is_none() {
                self.open().await;
            } else if interest.wake_at.is_some_and(|at| now >= at) {
                return Progress::Woken;
            } else {
                let until = interest.wake_at.map_or(self.deadline, |at| at.min(self.deadline));
                let polled = client.until(until, pin!(poll_fn(|cx| self.poll(cx, interest)))).await;
                match polled {
                    Some(Ok(progress)) => return progress,
                    Some(Err(error)) => self.fail(error),
                    None => {}
                }
            }
        }
        Progress::Ended
    }

    /// Ends the call; one that is still under way is cancelled.
    #[must_use]
    pub fn finish(mut self) -> CallOutcome {
        let (result, ended) = self.end.take().unwrap_or_else(|| (Ok(Status::OK), Instant::now()));
        if let Some(stream) = self.stream.take() {
            stream.release();
        }
        let meter = self.client.meter();
        meter.end_exchange();
        let outcome = CallOutcome {
            result,
            metadata: self.metadata,
            latency: ended - self.began,
            ended,
            phases: self.client.meter().phases(self.began),
            exchanges: meter.exchanges_over(),
            content_bytes: self.content_bytes,
            replies: self.replies,
            is_timed_out: self.is_timed_out,
            is_closed: self.is_closed,
            head: self.head,
            first_message: self.first_message,
        };
        if let Some(observer) = self.client.observer() {
            trace::show_end(observer, &outcome);
        }
        outcome
    }

    async fn open(&mut self) {
        let opened = {
            let open = pin!(self.client.open(&self.head.target, self.head.request()));
            self.client.until(self.deadline, open).await
        };
        match opened {
            Some(Ok(mut stream)) => {
                let messages = self.retry_buffer.as_deref().unwrap_or_default();
                for (index, message) in messages.iter().enumerate() {
                    stream.send(message.clone(), self.is_closed && index + 1 == messages.len());
                }
                if self.is_closed && messages.is_empty() {
                    stream.send(Bytes::new(), true);
                }
                self.stream = Some(stream);
            }
            Some(Err(error)) => self.fail(error.into()),
            None => self.time_out(),
        }
    }

    fn poll(&mut self, cx: &mut Context<'_>, interest: Interest) -> Poll<Result<Progress, CallError>> {
        // Neither direction may starve the other, however fast the server is.
        if !interest.writes || self.reads_in_a_row < READS_IN_A_ROW_MAX {
            let polled = self.poll_reply(cx);
            if polled.is_ready() || !interest.writes {
                self.reads_in_a_row = self.reads_in_a_row.saturating_add(1);
                return polled;
            }
        }
        self.reads_in_a_row = 0;
        match self.stream.as_mut().map(|stream| stream.poll_writable(cx)) {
            Some(Poll::Ready(true)) => Poll::Ready(Ok(Progress::Writable)),
            // If sending is no longer possible, the response carries the reason.
            _ => self.poll_reply(cx),
        }
    }

    fn poll_reply(&mut self, cx: &mut Context<'_>) -> Poll<Result<Progress, CallError>> {
        while let Some(stream) = &mut self.stream {
            if let Some(frame) = self.deframer.next_frame().map_err(|reason| CallError::invalid(&reason))? {
                return Poll::Ready(self.take_reply(frame).map(Progress::Reply));
            }
            let status = match ready!(stream.poll_receive(cx))? {
                ResponsePart::Head(status, headers) => self.take_head(status, headers)?,
                ResponsePart::Data(piece) => {
                    self.content_bytes += piece.len() as u64;
                    self.deframer.feed(piece);
                    None
                }
                ResponsePart::End(trailers) => Some(self.take_trailers(trailers)?),
            };
            if let Some(status) = status {
                self.end_with(Ok(status), self.client.meter().latest());
                return Poll::Ready(Ok(Progress::Ended));
            }
        }
        Poll::Pending
    }

    /// The status of the call, if the response comes from something that does not speak gRPC.
    fn take_head(&mut self, status: u16, headers: HeaderMap) -> Result<Option<Status>, CallError> {
        self.retry_buffer = None;
        self.metadata.headers = headers;
        let headers = &self.metadata.headers;
        if status != 200 {
            let of_http = || Status { code: Code::of_http(status), message: format!("HTTP status {status}") };
            return Ok(Some(Status::parse(headers).filter(|status| status.code != Code::Ok).unwrap_or_else(of_http)));
        }
        let content_type = headers.get(CONTENT_TYPE).map_or(&[][..], |value| value.as_bytes());
        if !content_type.starts_with(b"application/grpc") && !headers.contains_key("grpc-status") {
            let found = shown(&String::from_utf8_lossy(content_type));
            return Err(CallError::invalid(&format!("content-type is {found:?}")));
        }
        Ok(None)
    }

    fn take_reply(&mut self, frame: Frame) -> Result<Bytes, CallError> {
        self.replies += 1;
        if self.rules.is_single && self.replies > 1 {
            return Err(CallError::invalid("more than one message, and the method has one reply"));
        }
        let reply = if frame.is_compressed { self.decompress(&frame.payload)? } else { frame.payload };
        if let (Some(method), Some(observer)) = (&self.shown_method, self.client.observer()) {
            observer.see(&Event::ReceivesMessage(&trace::readable(&method.output(), &reply)));
        }
        Ok(reply)
    }

    fn decompress(&self, payload: &[u8]) -> Result<Bytes, CallError> {
        if !self.rules.are_read {
            return Ok(Bytes::new());
        }
        let coding = match self.metadata.get("grpc-encoding").unwrap_or("identity") {
            "gzip" => Coding::Gzip,
            "deflate" => Coding::Deflate,
            "zstd" => Coding::Zstandard,
            other => {
                return Err(CallError::invalid(&format!("a compressed message with grpc-encoding {:?}", shown(other))));
            }
        };
        akrida_http::decompress_whole(coding, payload).map(Bytes::from).ok_or_else(|| {
            CallError::invalid(&format!("a compressed message is corrupt or exceeds {} MiB", REPLY_BYTES_MAX >> 20))
        })
    }

    fn take_trailers(&mut self, trailers: Option<HeaderMap>) -> Result<Status, CallError> {
        let is_trailers_only = trailers.is_none() && self.content_bytes == 0;
        self.metadata.trailers = trailers.unwrap_or_default();
        let fields = if is_trailers_only { &self.metadata.headers } else { &self.metadata.trailers };
        let status = Status::parse(fields).ok_or_else(|| CallError::invalid("it ended without grpc-status"))?;
        if status.code == Code::Ok && self.deframer.is_within_message() {
            return Err(CallError::invalid("it ended within a message"));
        }
        if status.code == Code::Ok && self.rules.is_single && self.replies == 0 {
            return Err(CallError::invalid("status OK without a reply"));
        }
        Ok(status)
    }

    /// Ends the call, or leaves it to be opened again if the server cannot have seen it.
    fn fail(&mut self, error: CallError) {
        if let CallError::Transport(error) = &error {
            // A stream that is reset leaves its connection alone.
            if !matches!(error, HttpError::Http2(_)) {
                self.stream = None;
            }
            if self.retry_buffer.is_some() && self.retries < RETRIES_MAX && self.client.may_retry(error) {
                self.retries += 1;
                return;
            }
        }
        self.end_with(Err(error), Instant::now());
    }

    /// Cancels the stream and keeps the connection: a slow server gains nothing from more handshakes.
    fn time_out(&mut self) {
        if let Some(stream) = self.stream.take() {
            stream.release();
        }
        self.end = Some((Ok(self.miss_deadline()), Instant::now()));
    }

    fn miss_deadline(&mut self) -> Status {
        self.is_timed_out = true;
        Status { code: Code::DeadlineExceeded, message: format!("timed out after {:?}", self.head.timeout) }
    }

    fn end_with(&mut self, result: Result<Status, CallError>, at: Instant) {
        if self.end.is_none() {
            // The server has the same deadline; which side notices it first must not change the result.
            let is_late = at >= self.deadline && !matches!(&result, Ok(status) if status.code == Code::Ok);
            self.end = Some((if is_late { Ok(self.miss_deadline()) } else { result }, at));
        }
    }
}
