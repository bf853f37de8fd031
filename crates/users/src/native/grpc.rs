//! gRPC calls of code: the client, the recording and the rules are those of the `grpc` step.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use akrida_grpc::call::{Call, CallOutcome, Interest, Progress, ReplyRules};
use akrida_grpc::head::{Metadata, RequestHead};
use akrida_grpc::limits::{MESSAGE_OVERHEAD_BYTES, REPLY_BYTES_MAX};
use akrida_grpc::protos::MethodName;
pub use akrida_grpc::protos::{ProtoError, Protos};
pub use akrida_grpc::status::Code as GrpcCode;
use akrida_grpc::step::METHOD;
use akrida_grpc::{MessageDescriptor, MethodDescriptor, encode, json};
use akrida_http::request::{BodyUse, Outgoing};
use akrida_http::{HeaderName, HeaderValue, Method};
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::limits;
use bytes::Bytes;
use minijinja::value::{Serde, Value};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::UserContext;
use super::error::{TaskError, TaskResult, at_limit};
use crate::protocols::completion::ExchangeResult;
use crate::protocols::exchanges::{CallExchange, add_traceparent};
use crate::protocols::in_flight::{InFlight, Start};
use crate::steps::request_headers::{completed, header_value};

impl UserContext {
    /// A gRPC call of `package.Service/Method` on the host, or of a URL that ends so. It is recorded by itself.
    pub fn grpc<'a>(&'a mut self, method: &'a str) -> GrpcRequest<'a> {
        let (timeout, metadata, expected) = (limits::REQUEST_TIMEOUT, Ok(Vec::new()), Vec::new());
        GrpcRequest { user: self, method, protos: None, name: None, metadata, timeout, expected, checks: Vec::new() }
    }
}

type Check<'a> = Box<dyn FnOnce(&GrpcReply) -> Result<(), String> + 'a>;

/// A call that is being put together.
#[must_use = "a call is made by `call` or `open`"]
pub struct GrpcRequest<'a> {
    user: &'a mut UserContext,
    method: &'a str,
    protos: Option<&'a Protos>,
    name: Option<Cow<'a, str>>,
    metadata: Result<Vec<(HeaderName, HeaderValue)>, String>,
    timeout: Duration,
    expected: Vec<GrpcCode>,
    checks: Vec<Check<'a>>,
}

impl<'a> GrpcRequest<'a> {
    /// Takes the method from these files, instead of asking the server by reflection.
    pub fn protos(mut self, protos: &'a Protos) -> Self {
        self.protos = Some(protos);
        self
    }

    /// The name in the statistics, instead of `package.Service/Method`.
    pub fn name(mut self, name: impl Into<Cow<'a, str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Adds metadata. The value of a key that ends in `-bin` is in Base64.
    pub fn metadata(mut self, key: &str, value: impl AsRef<str>) -> Self {
        self.metadata = self.metadata.and_then(|mut metadata| {
            let key = HeaderName::parse(key).ok_or_else(|| format!("invalid metadata key {key:?}"))?;
            metadata.push((key.clone(), header_value(&key, value.as_ref())?));
            Ok(metadata)
        });
        self
    }

    /// Sends a bearer token.
    pub fn bearer_auth(self, token: &str) -> Self {
        self.metadata("authorization", format!("Bearer {token}"))
    }

    /// The deadline of the whole call, instead of a minute.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// The call fails with any other status. Given several times, any of these will do. Without it, that is `OK`.
    pub fn expect_status(mut self, code: GrpcCode) -> Self {
        self.expected.push(code);
        self
    }

    /// The call fails, for the reason that comes back, unless its result is as it should be.
    pub fn check(mut self, check: impl FnOnce(&GrpcReply) -> Result<(), String> + 'a) -> Self {
        self.checks.push(Box::new(check));
        self
    }

    /// Sends one message in its JSON form, waits for the end of the call and records it.
    ///
    /// # Errors
    /// When the call failed, which is recorded by then; with `?` that ends the task. When this machine is at its limit,
    /// which is counted apart.
    pub async fn call<T: Serialize + ?Sized>(self, message: &T) -> TaskResult<GrpcReply> {
        self.begin(Some(Value::from(Serde(message)))).await?.finish().await
    }

    /// Opens a stream. It is one sample, which is recorded when it ends.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn open(self) -> TaskResult<GrpcStream<'a>> {
        let mut stream = self.begin(None).await?;
        stream.await_room().await?;
        Ok(stream)
    }

    async fn begin(mut self, only_message: Option<Value>) -> TaskResult<GrpcStream<'a>> {
        // Yield, or calls that fail immediately would starve other users.
        self.user.give_way().await;
        self.user.may_begin().await;
        let parsed = MethodName::parse(self.method);
        let default_name = parsed.as_ref().map_or("(invalid method)", |(name, _)| name.as_str());
        let endpoint = self.user.endpoint_named(METHOD, self.name.as_deref().unwrap_or(default_name));
        let head = parsed.and_then(|(name, url)| Ok((self.head(&name, &url)?, name)));
        let Self { user, protos, expected, checks, .. } = self;
        let not_sent = |user: &mut UserContext, reason: String| {
            user.record_not_sent(endpoint, &reason);
            TaskError::recorded(reason)
        };
        let (head, name) = head.map_err(|reason| not_sent(user, reason))?;
        let method = match protos {
            Some(protos) => protos.method(&name).map_err(|reason| not_sent(user, reason))?,
            None => match user.reflect(&head, &name).await {
                Ok(method) => method.map_err(|error| not_sent(user, error.to_string()))?,
                Err(flow) => return Err(at_limit(flow).await),
            },
        };
        let only_message = only_message.map(|message| encode::encode(&method.input(), &message)).transpose();
        let only_message = only_message.map_err(|error| not_sent(user, error.to_string()))?;
        user.may_begin().await;
        let rules = ReplyRules { are_read: true, is_single: !method.is_server_streaming() };
        let client = user.session.client.duplex();
        let mut in_flight = InFlight::begin(user, endpoint, Start::Metered(Rc::clone(client.meter())));
        let mut call = Call::begin(client, Rc::new(head), Some(&method), rules);
        // The code decides how long a stream lasts.
        if method.is_client_streaming() || method.is_server_streaming() {
            in_flight.mark_waiting();
        }
        if let Some(message) = only_message {
            call.send(message, true);
        }
        let (call, inbox) = (Some((call, in_flight)), VecDeque::new());
        Ok(GrpcStream { user, endpoint, method, expected, checks, call, inbox, inbox_bytes: 0 })
    }

    fn head(&mut self, name: &MethodName, url: &str) -> Result<RequestHead, String> {
        let target = self.user.target(url)?;
        let headers = completed(std::mem::replace(&mut self.metadata, Ok(Vec::new()))?, &target, None, &[]);
        let (method, timeout) = (Method::POST, self.timeout);
        let mut request = Outgoing {
            method,
            target,
            headers,
            body: None,
            timeout,
            redirects_max: 0,
            body_use: BodyUse::Read,
            authenticator: None,
        };
        if self.user.context.capture.trace_sampled_ppm().is_some() {
            add_traceparent(&mut request, &self.user.context.capture);
        }
        RequestHead::new(&request, name.path())
    }
}

/// A call under way. [`Self::finish`] or [`Self::cancel`] ends it; dropped, it is cancelled and recorded without its checks.
pub struct GrpcStream<'a> {
    user: &'a mut UserContext,
    endpoint: EndpointId,
    method: MethodDescriptor,
    expected: Vec<GrpcCode>,
    checks: Vec<Check<'a>>,
    /// Until it is recorded.
    call: Option<(Call, InFlight)>,
    /// Replies that came and were not asked for yet.
    inbox: VecDeque<Bytes>,
    inbox_bytes: usize,
}

impl GrpcStream<'_> {
    /// Sends a message in its JSON form, as soon as flow control allows. False if the call has ended or is closed.
    ///
    /// # Errors
    /// When the call failed or the message does not fit its type, which is recorded by then.
    pub async fn send<T: Serialize + ?Sized>(&mut self, message: &T) -> TaskResult<bool> {
        if !self.await_room().await? {
            return Ok(false);
        }
        self.user.may_begin().await;
        let Some((call, _)) = &mut self.call else { return Ok(false) };
        match encode::encode(&self.method.input(), &Value::from(Serde(message))) {
            Ok(message) => call.send(message, !self.method.is_client_streaming()),
            Err(error) => {
                call.abort(error.to_string());
                return self.conclude().await.map(|_| false);
            }
        }
        Ok(true)
    }

    /// Signals to the server that no more messages follow.
    pub fn close(&mut self) {
        self.call.iter_mut().for_each(|(call, _)| call.close());
    }

    /// The next reply; `None` once the call has ended. Then [`Self::finish`] has its status.
    ///
    /// # Errors
    /// When the call failed, which is recorded by then.
    pub async fn receive(&mut self) -> TaskResult<Option<GrpcMessage>> {
        if self.inbox.is_empty() {
            self.advance(Interest::READ).await?;
        }
        let bytes = self.inbox.pop_front().inspect(|bytes| self.inbox_bytes -= bytes.len() + MESSAGE_OVERHEAD_BYTES);
        Ok(bytes.map(|bytes| GrpcMessage { descriptor: self.method.output(), bytes }))
    }

    /// The user, for pauses and other requests while the stream is open.
    pub fn context(&mut self) -> &mut UserContext {
        self.user
    }

    /// Closes the stream, waits for its end and records it. The result has the replies that were not received yet.
    ///
    /// # Errors
    /// When the call failed, which is recorded by then.
    pub async fn finish(mut self) -> TaskResult<GrpcReply> {
        self.close();
        while self.advance(Interest::READ).await? != Progress::Ended {}
        self.conclude().await
    }

    /// Cancels the call and records it; that is no failure.
    ///
    /// # Errors
    /// When a check fails, or the call had failed before.
    pub async fn cancel(mut self) -> TaskResult<GrpcReply> {
        self.conclude().await
    }

    /// Whether a message may be sent.
    async fn await_room(&mut self) -> TaskResult<bool> {
        while self.call.as_ref().is_some_and(|(call, _)| !call.is_closed()) {
            match self.advance(Interest { writes: true, ..Interest::READ }).await? {
                Progress::Writable => return Ok(true),
                Progress::Ended => break,
                Progress::Reply(_) | Progress::Woken => {}
            }
        }
        Ok(false)
    }

    /// Puts a reply into the inbox, and records a call that has failed.
    async fn advance(&mut self, interest: Interest) -> TaskResult<Progress> {
        let Some((call, _)) = &mut self.call else { return Ok(Progress::Ended) };
        let progress = call.advance(interest).await;
        if let Progress::Reply(reply) = &progress {
            if self.inbox_bytes > REPLY_BYTES_MAX {
                call.abort(format!("more than {} MiB of replies wait to be received", REPLY_BYTES_MAX >> 20));
            }
            self.inbox_bytes += reply.len() + MESSAGE_OVERHEAD_BYTES;
            self.inbox.push_back(reply.clone());
        }
        if call.has_failed(&self.expected) {
            self.conclude().await?;
        }
        Ok(progress)
    }

    async fn conclude(&mut self) -> TaskResult<GrpcReply> {
        let (call, in_flight) = self.call.take().ok_or_else(|| TaskError::recorded("the call has failed"))?;
        let mut outcome = call.finish();
        if let Some(fault) = in_flight.end(&outcome) {
            return Err(at_limit(self.user.back_off(fault).await).await);
        }
        let reply = self.reply(&mut outcome);
        let failure =
            outcome.failure(&self.expected).or_else(|| self.checks.drain(..).find_map(|check| check(&reply).err()));
        let first_reply = reply.messages.first().map(GrpcMessage::bytes);
        let call = CallExchange { method: &self.method, outcome: &outcome, metadata: &reply.metadata, first_reply };
        self.user.record_exchange(self.endpoint, &outcome.completion(), failure.as_deref(), Some(&call));
        failure.map_or(Ok(reply), |failure| Err(TaskError::recorded(failure)))
    }

    fn reply(&mut self, outcome: &mut CallOutcome) -> GrpcReply {
        let status = outcome.result.clone().unwrap_or(akrida_grpc::status::Status::OK);
        let messages =
            self.inbox.drain(..).map(|bytes| GrpcMessage { descriptor: self.method.output(), bytes }).collect();
        let metadata = std::mem::take(&mut outcome.metadata);
        GrpcReply { code: status.code, status_message: status.message, metadata, messages, elapsed: outcome.latency }
    }
}

impl Drop for GrpcStream<'_> {
    fn drop(&mut self) {
        // That of a user who is cut off counts as interrupted.
        if let Some((call, in_flight)) = self.call.take().filter(|_| !self.user.is_cut() && !std::thread::panicking()) {
            let outcome = call.finish();
            in_flight.end(&outcome);
            let (method, metadata) = (&self.method, &outcome.metadata);
            let call = CallExchange { method, outcome: &outcome, metadata, first_reply: self.inbox.front() };
            let failure = outcome.failure(&self.expected);
            self.user.record_exchange(self.endpoint, &outcome.completion(), failure.as_deref(), Some(&call));
        }
    }
}

/// How a call ended.
#[derive(Debug)]
pub struct GrpcReply {
    code: GrpcCode,
    status_message: String,
    metadata: Metadata,
    messages: Vec<GrpcMessage>,
    elapsed: Duration,
}

impl GrpcReply {
    /// The status code.
    #[must_use]
    pub fn code(&self) -> GrpcCode {
        self.code
    }

    /// The server's explanation of the status; often empty.
    #[must_use]
    pub fn status_message(&self) -> &str {
        &self.status_message
    }

    /// The first value of a key in the headers, or else in the trailers; in Base64 if the key ends in `-bin`.
    #[must_use]
    pub fn metadata(&self, key: &str) -> Option<&str> {
        self.metadata.get(key)
    }

    /// The replies that [`GrpcStream::receive`] has not taken.
    #[must_use]
    pub fn messages(&self) -> &[GrpcMessage] {
        &self.messages
    }

    /// The JSON form of the first of them.
    ///
    /// # Errors
    /// When there is none, or it is not of this shape.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        self.messages
            .first()
            .ok_or_else(|| <serde_json::Error as serde::de::Error>::custom("the call has no reply"))?
            .json()
    }

    /// From the start of the call to its end.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.elapsed
    }
}

/// One reply. It is decoded when it is asked for.
#[derive(Clone, Debug)]
pub struct GrpcMessage {
    descriptor: MessageDescriptor,
    bytes: Bytes,
}

impl GrpcMessage {
    /// Its JSON form: names in lowerCamelCase, and 64-bit integers as strings.
    ///
    /// # Errors
    /// When it is invalid, or not of this shape.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        let json =
            json::of_message(&self.descriptor, &self.bytes).map_err(<serde_json::Error as serde::de::Error>::custom)?;
        serde_json::from_slice(&json)
    }

    /// Its encoded form, for generated types.
    #[must_use]
    pub fn bytes(&self) -> &Bytes {
        &self.bytes
    }
}

impl fmt::Debug for GrpcRequest<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GrpcRequest").field("method", &self.method).finish_non_exhaustive()
    }
}

impl fmt::Debug for GrpcStream<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GrpcStream").field("method", &self.method.full_name()).finish_non_exhaustive()
    }
}
