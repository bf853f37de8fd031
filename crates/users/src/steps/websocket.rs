//! The WebSocket step: opens a connection, runs the conversation's steps, and closes it.

use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_http::error::HttpError;
use akrida_http::observe::Event;
use akrida_http::websocket::replies::PendingReplies;
use akrida_http::websocket::{Message, MessageKind, WebSocket};
use akrida_model::http::headers::Headers;
use akrida_model::stats::metrics::builtin::OVERLAPPING_REPLIES;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::body::ParsedBody;
use akrida_scenario::limits::REQUEST_TIMEOUT;
use akrida_scenario::render::Renderer;
use akrida_scenario::response::ResponseView;
use akrida_scenario::websocket::bytes_of;
use akrida_template::Condition;
use minijinja::Value;

use super::LOOP_INDEX;
use super::program::Action;
use super::websocket_program::{ExpectProgram, OutgoingMessage, SocketAction, WebSocketProgram};
use crate::flow::Flow;
use crate::protocols::completion::{Completion, ExchangeResult};
use crate::protocols::exchanges::HttpExchange;
use crate::protocols::in_flight::{InFlight, Start};
use crate::runner::Runner;

/// The close code of a connection that has served its purpose (RFC 6455, section 7.4.1).
const NORMAL_CLOSURE: u16 = 1000;

/// A conversation under way.
struct Conversation {
    socket: WebSocket,
    /// Where a message that cannot be sent, and a lost connection, are counted.
    opening: EndpointId,
    /// Default timeout for a message; a step may override it.
    timeout: Duration,
    pending: PendingReplies,
}

/// Why a conversation ended before its last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EarlyEnd {
    /// A message did not come, could not be sent, or lacked what was wanted of it.
    Failed,
    /// The task does not go on as usual.
    By(Flow),
}

impl From<Flow> for EarlyEnd {
    fn from(flow: Flow) -> Self {
        Self::By(flow)
    }
}

impl Runner {
    /// Holds a conversation. Its opening and each message that is waited for are samples.
    pub(crate) async fn websocket(&mut self, program: &WebSocketProgram) -> Flow {
        let (endpoint, outgoing, outcome) = match Box::pin(self.send_with_retries(program)).await {
            Ok(opened) => opened,
            Err(flow) => return flow,
        };
        let failure = outcome.result.as_ref().err().map(ToString::to_string);
        let exchange = HttpExchange { request: &outgoing, last_hop: &outcome.last_hop, response: None };
        self.record_exchange(endpoint, &outcome.completion(), failure.as_deref(), Some(&exchange));
        let Ok(mut socket) = outcome.result else { return program.after_failure() };
        if let Some(interval) = program.ping_interval {
            socket.ping_every(interval, outgoing.timeout);
        }
        let pending = PendingReplies::new(program.is_pipelined);
        let mut conversation = Conversation { socket, opening: endpoint, timeout: outgoing.timeout, pending };
        let conversed = self.converse(&mut conversation, &program.steps).await;
        let flow = match conversed.and_then(|()| self.check_connection(&conversation)) {
            Ok(()) => Flow::Continue,
            Err(EarlyEnd::Failed) => program.after_failure(),
            Err(EarlyEnd::By(flow)) => flow,
        };
        if flow != Flow::Cut {
            conversation.socket.close().await;
        }
        flow
    }

    async fn converse(&mut self, conversation: &mut Conversation, steps: &[SocketAction]) -> Result<(), EarlyEnd> {
        for step in steps {
            if self.is_cut() {
                return Err(EarlyEnd::By(Flow::Cut));
            }
            match step {
                SocketAction::Send(outgoing) => self.send_message(conversation, outgoing).await?,
                SocketAction::Expect(expected) => self.expect(conversation, expected).await?,
                SocketAction::If { condition, then, otherwise } => {
                    let steps = if self.holds(condition)? { then } else { otherwise };
                    Box::pin(self.converse(conversation, steps)).await?;
                }
                SocketAction::Repeat { times, until, steps } => {
                    let times = self.times(times)?;
                    Box::pin(self.repeat_conversing(conversation, times, until.as_ref(), steps)).await?;
                }
                SocketAction::Group { endpoint, steps } => {
                    Box::pin(self.group_conversing(conversation, *endpoint, steps)).await?;
                }
                SocketAction::Other { action, keeps_messages } => {
                    self.act_beside(conversation, action, *keeps_messages).await?
                }
            }
        }
        Ok(())
    }

    async fn repeat_conversing(
        &mut self,
        conversation: &mut Conversation,
        times: u64,
        until: Option<&Condition>,
        steps: &[SocketAction],
    ) -> Result<(), EarlyEnd> {
        let name: Arc<str> = LOOP_INDEX.into();
        let outer = self.session.get(&name);
        let done = self.rounds_conversing(conversation, &name, times, until, steps).await;
        self.session.restore(&name, outer);
        done
    }

    async fn rounds_conversing(
        &mut self,
        conversation: &mut Conversation,
        name: &Arc<str>,
        times: u64,
        until: Option<&Condition>,
        steps: &[SocketAction],
    ) -> Result<(), EarlyEnd> {
        for index in 0..times {
            self.session.set(name, Value::from(index));
            self.converse(conversation, steps).await?;
            if self.was_last_round(index, until).await? {
                break;
            }
        }
        Ok(())
    }

    /// Times steps as one transaction, as outside of a conversation.
    async fn group_conversing(
        &mut self,
        conversation: &mut Conversation,
        endpoint: EndpointId,
        steps: &[SocketAction],
    ) -> Result<(), EarlyEnd> {
        let group = self.begin_group(endpoint);
        let done = self.converse(conversation, steps).await;
        if done != Err(EarlyEnd::By(Flow::Cut)) {
            self.record_group(group, done == Err(EarlyEnd::By(Flow::EndTask)));
        }
        done
    }

    /// Does what a task does as well. Meanwhile pings are answered, and messages are kept if a later step expects any.
    async fn act_beside(
        &mut self,
        conversation: &mut Conversation,
        action: &Action,
        keeps_messages: bool,
    ) -> Result<(), EarlyEnd> {
        if matches!(
            action,
            Action::Request(_) | Action::Visit(_) | Action::Submit(_) | Action::Stream(_) | Action::Parallel(_)
        ) {
            // Messages that the request triggers may arrive on the socket before its response.
            conversation.pending.on_request(Instant::now());
        }
        let socket = &mut conversation.socket;
        let reading = async {
            let error = if keeps_messages { socket.keep_reading().await } else { socket.keep_discarding().await };
            // A wait ends with the connection, since it may outlast the run. Other steps finish; what follows them fails.
            if matches!(action, Action::Wait(_) | Action::TemplatedWait(_)) {
                error
            } else {
                std::future::pending().await
            }
        };
        let result = tokio::select! {
            biased;
            flow = Box::pin(self.run_steps(std::slice::from_ref(action))) => Ok(flow),
            error = reading => Err(error),
        };
        match result {
            Ok(Flow::Continue) => Ok(()),
            Ok(flow) => Err(EarlyEnd::By(flow)),
            Err(error) => Err(self.fail_connection(conversation, &error)),
        }
    }

    /// Fails if the connection broke during the last steps. A normal close is no failure there: a logout causes one.
    fn check_connection(&mut self, conversation: &Conversation) -> Result<(), EarlyEnd> {
        match conversation.socket.end() {
            None | Some(HttpError::WebSocketClosed(Some(NORMAL_CLOSURE))) => Ok(()),
            Some(error) => Err(self.fail_connection(conversation, error)),
        }
    }

    /// Records the end of the connection where no message was awaited, as a failure of the opening.
    fn fail_connection(&mut self, conversation: &Conversation, error: &HttpError) -> EarlyEnd {
        self.record_error(conversation.opening, Instant::now(), error);
        EarlyEnd::Failed
    }

    /// Sends a message. One that cannot be sent is a failure of the opening, for it is no sample of its own.
    async fn send_message(
        &mut self,
        conversation: &mut Conversation,
        outgoing: &OutgoingMessage,
    ) -> Result<(), EarlyEnd> {
        let rendered = self.session.render(&self.program.templates, |renderer| message(outgoing, renderer));
        let (kind, content) = rendered.map_err(|reason| self.exception(&reason))?;
        self.permitted().await?;
        self.context.show(&Event::SendsMessage(&content));
        let (began, timeout) = (Instant::now(), conversation.timeout);
        conversation.pending.on_send(began).map_err(|error| self.exception(&error.to_string()))?;
        let sent = tokio::time::timeout(timeout, conversation.socket.send(kind, &content)).await;
        let Err(error) = sent.unwrap_or(Err(HttpError::TimedOut(timeout))) else { return Ok(()) };
        self.record_error(conversation.opening, began, &error);
        Err(EarlyEnd::Failed)
    }

    /// Waits for a message and takes what is asked of it.
    async fn expect(&mut self, conversation: &mut Conversation, expected: &ExpectProgram) -> Result<(), EarlyEnd> {
        let endpoint = self.endpoint_of(&expected.endpoint).map_err(|reason| self.exception(&reason))?;
        let began = Instant::now();
        let asked = conversation.pending.latency_start(began);
        let since = asked.unwrap_or(began);
        let timeout = expected.timeout.unwrap_or(conversation.timeout);
        let wait = async |user: &mut Self, in_flight: &mut InFlight| {
            if asked.is_none() {
                in_flight.mark_waiting();
            } else if expected.timeout.is_some() || timeout > REQUEST_TIMEOUT {
                in_flight.mark_within_timeout();
            }
            let matching = pin!(user.matching(&mut conversation.socket, expected, since));
            let found = tokio::time::timeout(timeout, matching).await;
            let waited = Completion::between(since, Instant::now());
            Ok(match found {
                Ok(Ok(message)) => (waited, Ok(message)),
                Ok(Err(error)) => (waited.with_error(Some(&error)), Err(error.to_string())),
                Err(_) => (waited.timed_out(), Err(format!("no expected message within {timeout:?}"))),
            })
        };
        let message = match self.measure_exchange(endpoint, Start::At(since), wait).await? {
            (_, Ok(message)) => message,
            (waited, Err(failure)) => {
                self.record_exchange(endpoint, &waited, Some(&failure), None);
                return Err(EarlyEnd::Failed);
            }
        };
        let since = conversation.pending.latency_start(message.at).unwrap_or(began);
        let too_low = conversation.pending.on_reply(message.at);
        self.context.recorder.borrow_mut().add(&OVERLAPPING_REPLIES, too_low);
        let latency = message.at.saturating_duration_since(since);
        let view = view_of(&message, latency);
        let failure = self.extract_all(&expected.extracts, &view, &ParsedBody::new(&view));
        let replied =
            Completion { content_bytes: message.content.len() as u64, ..Completion::new(latency, since + latency) };
        self.record_exchange(endpoint, &replied, failure.as_deref(), None);
        if failure.is_none() { Ok(()) } else { Err(EarlyEnd::Failed) }
    }

    fn record_error(&mut self, endpoint: EndpointId, since: Instant, error: &HttpError) {
        let completion = Completion::between(since, Instant::now()).with_error(Some(error));
        self.record_exchange(endpoint, &completion, Some(&error.to_string()), None);
    }

    /// The next message of which all that is expected holds.
    async fn matching(
        &mut self,
        socket: &mut WebSocket,
        expected: &ExpectProgram,
        since: Instant,
    ) -> Result<Message, HttpError> {
        loop {
            let message = socket.receive().await?;
            self.context.show(&Event::ReceivesMessage(&message.content));
            let view = view_of(&message, message.at.saturating_duration_since(since));
            let body = ParsedBody::new(&view);
            let holds = |renderer: &Renderer<'_>| {
                expected.checks.iter().all(|check| check.evaluate(&view, &body, renderer).is_ok())
            };
            if self.session.render(&self.program.templates, holds) {
                return Ok(message);
            }
        }
    }
}

/// What is sent, from the variables of a user.
fn message(outgoing: &OutgoingMessage, renderer: &Renderer<'_>) -> Result<(MessageKind, Vec<u8>), String> {
    let text = |template| renderer.text(template).map_err(|error| error.to_string());
    Ok(match outgoing {
        OutgoingMessage::Text(template) => (MessageKind::Text, text(template)?.into_owned().into_bytes()),
        OutgoingMessage::Json(value) => {
            (MessageKind::Text, renderer.json(value).map_err(|error| error.to_string())?.into_bytes())
        }
        OutgoingMessage::Binary(template) => (MessageKind::Binary, bytes_of(&text(template)?)?),
    })
}

/// A message as checks and extractions see a response.
fn view_of(message: &Message, elapsed: Duration) -> ResponseView<'_> {
    ResponseView { status: 101, headers: &NoHeaders, body: &message.content, body_cut: false, elapsed, url: None }
}

/// Messages have no headers.
struct NoHeaders;

impl Headers for NoHeaders {
    fn header(&self, _: &str) -> Option<&str> {
        None
    }

    fn set_cookie(&self, _: &str) -> Option<String> {
        None
    }
}
