//! The WebSocket step: opens one, does what the conversation says, and closes it.

use std::borrow::Cow;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_http::Method;
use akrida_http::client::Outcome;
use akrida_http::error::HttpError;
use akrida_http::observe::Event;
use akrida_http::request::Outgoing;
use akrida_http::websocket::replies::PendingReplies;
use akrida_http::websocket::{Message, MessageKind, WebSocket};
use akrida_model::http::headers::Headers;
use akrida_model::stats::recorder::{EndpointId, Phases};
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
use crate::protocols::exchanges::HttpExchange;
use crate::protocols::in_flight::{InFlight, Start};
use crate::protocols::recording::Exchanged;
use crate::runner::Runner;
use crate::steps::request_program::RequestProgram;

/// The close code of a connection that has served its purpose (RFC 6455, section 7.4.1).
const NORMAL_CLOSURE: u16 = 1000;

/// A conversation under way.
struct Conversation {
    socket: WebSocket,
    /// Where a message that cannot be sent, and a lost connection, are counted.
    opening: EndpointId,
    /// How long to wait for a message unless its step says otherwise.
    timeout: Duration,
    pending: PendingReplies,
}

/// Why a conversation ended before its last step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Ended {
    /// A message did not come, could not be sent, or lacked what was wanted of it.
    Failed,
    /// The task does not go on as usual.
    By(Flow),
}

impl From<Flow> for Ended {
    fn from(flow: Flow) -> Self {
        Self::By(flow)
    }
}

impl Runner {
    /// Holds a conversation. Its opening and each message that is waited for are samples.
    pub(crate) async fn websocket(&mut self, program: &WebSocketProgram) -> Flow {
        let (endpoint, outgoing, outcome) = match Box::pin(self.send_handshake(&program.opening)).await {
            Ok(opened) => opened,
            Err(flow) => return flow,
        };
        let failure = outcome.result.as_ref().err().map(ToString::to_string);
        let (latency, ended, phases) = (outcome.latency, outcome.ended, outcome.phases);
        let opened = Exchanged { latency, ended, phases, failure: failure.as_deref(), content_bytes: 0 };
        let exchange = HttpExchange { request: &outgoing, last_hop: &outcome.last_hop, response: None };
        self.record_exchange(endpoint, &opened, Some(&exchange));
        let Ok(mut socket) = outcome.result else { return program.after_failure() };
        if let Some(interval) = program.ping_interval {
            socket.ping_every(interval, outgoing.timeout);
        }
        let pending = PendingReplies::new(program.is_pipelined);
        let mut conversation = Conversation { socket, opening: endpoint, timeout: outgoing.timeout, pending };
        let conversed = self.converse(&mut conversation, &program.steps).await;
        let flow = match conversed.and_then(|()| self.check_connection(&conversation)) {
            Ok(()) => Flow::Continue,
            Err(Ended::Failed) => program.after_failure(),
            Err(Ended::By(flow)) => flow,
        };
        if flow != Flow::Cut {
            conversation.socket.close().await;
        }
        flow
    }

    async fn send_handshake<'r>(
        &mut self,
        request: &'r RequestProgram,
    ) -> Result<(EndpointId, Cow<'r, Outgoing>, Outcome<WebSocket>), Flow> {
        self.acquire_token(request).await?;
        let (endpoint, mut outgoing) = self.ready(request)?;
        let mut outcome = self.open_websocket(endpoint, &outgoing).await?;
        if request.uses_digest() && matches!(outcome.result, Err(HttpError::NoWebSocket(401))) {
            // A failed handshake keeps no headers.
            let plain = Outgoing { method: Method::GET, ..(*outgoing).clone() };
            let refused = self.exchange(endpoint, &plain).await?;
            if self.accept_challenge(request, &plain, &refused) {
                outgoing = self.ready(request)?.1;
                outcome = self.open_websocket(endpoint, &outgoing).await?;
            }
        }
        Ok((endpoint, outgoing, outcome))
    }

    async fn converse(&mut self, conversation: &mut Conversation, steps: &[SocketAction]) -> Result<(), Ended> {
        for step in steps {
            if self.is_cut() {
                return Err(Ended::By(Flow::Cut));
            }
            match step {
                SocketAction::Send(said) => self.say(conversation, said).await?,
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
    ) -> Result<(), Ended> {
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
    ) -> Result<(), Ended> {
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
    ) -> Result<(), Ended> {
        let begun = self.begin_group(endpoint);
        let done = self.converse(conversation, steps).await;
        if done != Err(Ended::By(Flow::Cut)) {
            self.record_group(begun, done == Err(Ended::By(Flow::EndTask)));
        }
        done
    }

    /// Does what a task does as well. Meanwhile pings are answered, and messages are kept if a later step expects any.
    async fn act_beside(
        &mut self,
        conversation: &mut Conversation,
        action: &Action,
        keeps_messages: bool,
    ) -> Result<(), Ended> {
        if matches!(action, Action::Request(_) | Action::Stream(_) | Action::Parallel(_)) {
            // What it brings about may be told here before it is answered itself.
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
            Ok(flow) => Err(Ended::By(flow)),
            Err(error) => Err(self.fail_connection(conversation, &error)),
        }
    }

    /// Fails if the connection broke during the last steps. A normal close is no failure there: a logout causes one.
    fn check_connection(&mut self, conversation: &Conversation) -> Result<(), Ended> {
        match conversation.socket.end() {
            None | Some(HttpError::WebSocketClosed(Some(NORMAL_CLOSURE))) => Ok(()),
            Some(error) => Err(self.fail_connection(conversation, error)),
        }
    }

    /// Records the end of the connection where no message was awaited, as a failure of the opening.
    fn fail_connection(&mut self, conversation: &Conversation, error: &HttpError) -> Ended {
        self.record_failed(conversation.opening, Instant::now(), &error.to_string());
        Ended::Failed
    }

    /// Sends a message. One that cannot be sent is a failure of the opening, for it is no sample of its own.
    async fn say(&mut self, conversation: &mut Conversation, said: &OutgoingMessage) -> Result<(), Ended> {
        let rendered = self.session.render(&self.program.templates, |renderer| message(said, renderer));
        let (kind, content) = rendered.map_err(|reason| self.exception(&reason))?;
        self.permitted().await?;
        self.context.show(&Event::SendsMessage(&content));
        let (began, timeout) = (Instant::now(), conversation.timeout);
        conversation.pending.on_send(began).map_err(|error| self.exception(&error.to_string()))?;
        let sent = tokio::time::timeout(timeout, conversation.socket.send(kind, &content)).await;
        let Err(error) = sent.unwrap_or(Err(HttpError::TimedOut(timeout))) else { return Ok(()) };
        self.record_failed(conversation.opening, began, &error.to_string());
        Err(Ended::Failed)
    }

    /// Waits for a message and takes what is asked of it.
    async fn expect(&mut self, conversation: &mut Conversation, expected: &ExpectProgram) -> Result<(), Ended> {
        let endpoint = self.endpoint_of(&expected.endpoint).map_err(|reason| self.exception(&reason))?;
        let began = Instant::now();
        let asked = conversation.pending.latency_start(began);
        let since = asked.unwrap_or(began);
        let timeout = expected.timeout.unwrap_or(conversation.timeout);
        let found = {
            let mut in_flight = InFlight::new(self, endpoint, Start::At(since));
            if asked.is_none() {
                in_flight.mark_waiting();
            } else if expected.timeout.is_some() || timeout > REQUEST_TIMEOUT {
                in_flight.mark_within_timeout();
            }
            let matching = pin!(self.matching(&mut conversation.socket, expected, since));
            let found = tokio::time::timeout(timeout, matching).await;
            in_flight.landed();
            found
        };
        let message = match found {
            Ok(Ok(message)) => message,
            Ok(Err(error)) => {
                self.record_failed(endpoint, since, &error.to_string());
                return Err(Ended::Failed);
            }
            Err(_) => {
                self.record_failed(endpoint, since, &format!("no expected message within {timeout:?}"));
                return Err(Ended::Failed);
            }
        };
        let since = conversation.pending.latency_start(message.at).unwrap_or(began);
        conversation.pending.on_reply();
        let latency = message.at.saturating_duration_since(since);
        let view = view_of(&message, latency);
        let failure = self.extract_all(&expected.extracts, &view, &ParsedBody::new(&view));
        self.record_exchanged(
            endpoint,
            &Exchanged {
                latency,
                ended: since + latency,
                phases: Phases::default(),
                failure: failure.as_deref(),
                content_bytes: message.content.len() as u64,
            },
        );
        if failure.is_none() { Ok(()) } else { Err(Ended::Failed) }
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

    fn record_failed(&mut self, endpoint: EndpointId, since: Instant, failure: &str) {
        let ended = Instant::now();
        let (latency, phases) = (ended.saturating_duration_since(since), Phases::default());
        let failed = Exchanged { latency, ended, phases, failure: Some(failure), content_bytes: 0 };
        self.record_exchanged(endpoint, &failed);
    }
}

/// What is sent, from the variables of a user.
fn message(said: &OutgoingMessage, renderer: &Renderer<'_>) -> Result<(MessageKind, Vec<u8>), String> {
    let text = |template| renderer.text(template).map_err(|error| error.to_string());
    Ok(match said {
        OutgoingMessage::Text(template) => (MessageKind::Text, text(template)?.into_owned().into_bytes()),
        OutgoingMessage::Json(value) => {
            (MessageKind::Text, renderer.json(value).map_err(|error| error.to_string())?.into_bytes())
        }
        OutgoingMessage::Binary(template) => (MessageKind::Binary, bytes_of(&text(template)?)?),
    })
}

/// A message as checks and extractions see a response.
fn view_of(message: &Message, elapsed: Duration) -> ResponseView<'_> {
    ResponseView { status: 101, headers: &NoHeaders, body: &message.content, body_cut: false, elapsed }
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
