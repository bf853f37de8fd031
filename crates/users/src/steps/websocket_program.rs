//! A compiled conversation over a WebSocket.

use std::time::Duration;

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::check::Check;
use akrida_scenario::extract::Extract;
use akrida_scenario::model::ValueTemplate;
use akrida_scenario::websocket::{Expectation, METHOD, WebSocket, WebSocketStep};
use akrida_template::{Condition, Template};

use super::compiler::Compiler;
use super::program::{Action, Times};
use super::request_program::{EndpointSource, RequestProgram};
use crate::flow::Flow;

/// A compiled conversation.
#[derive(Debug)]
pub(crate) struct WebSocketProgram {
    pub(crate) opening: RequestProgram,
    pub(crate) steps: Box<[SocketAction]>,
    pub(crate) ping_interval: Option<Duration>,
    pub(crate) is_pipelined: bool,
    /// Whether later steps may need variables that it sets.
    sets_variables: bool,
}

/// A compiled step of a conversation.
#[derive(Debug)]
pub(crate) enum SocketAction {
    Send(OutgoingMessage),
    Expect(Box<ExpectProgram>),
    If { condition: Condition, then: Box<[SocketAction]>, otherwise: Box<[SocketAction]> },
    Repeat { times: Times, until: Option<Condition>, steps: Box<[SocketAction]> },
    Group { endpoint: EndpointId, steps: Box<[SocketAction]> },
    Other { action: Action, keeps_messages: bool },
}

/// A message that is sent.
#[derive(Debug)]
pub(crate) enum OutgoingMessage {
    Text(Template),
    Json(ValueTemplate),
    /// In base64.
    Binary(Template),
}

/// A message that is waited for.
#[derive(Debug)]
pub(crate) struct ExpectProgram {
    pub(crate) endpoint: EndpointSource,
    pub(crate) checks: Box<[Check]>,
    pub(crate) extracts: Box<[Extract]>,
    pub(crate) timeout: Option<Duration>,
}

impl WebSocketProgram {
    /// Compiles a conversation, as [`RequestProgram::compile`].
    pub(crate) fn compile(compiler: &mut Compiler<'_>, conversation: &WebSocket) -> Self {
        Self {
            opening: RequestProgram::compile(compiler, &conversation.opening),
            steps: actions(compiler, &conversation.steps, false),
            ping_interval: conversation.ping_interval,
            is_pipelined: conversation.is_pipelined,
            sets_variables: conversation.sets_variables(),
        }
    }

    /// How the task goes on after a failure.
    pub(crate) fn after_failure(&self) -> Flow {
        if self.sets_variables { Flow::EndTask } else { Flow::Continue }
    }
}

/// `expects_later` is whether an `expect` may run after these steps.
fn actions(compiler: &mut Compiler<'_>, steps: &[WebSocketStep], expects_later: bool) -> Box<[SocketAction]> {
    let last_expect = steps.iter().rposition(has_expect).unwrap_or(0);
    steps.iter().enumerate().map(|(at, step)| action(compiler, step, expects_later || at < last_expect)).collect()
}

fn has_expect(step: &WebSocketStep) -> bool {
    match step {
        WebSocketStep::Expect(_) => true,
        WebSocketStep::If { then, otherwise, .. } => then.iter().chain(otherwise).any(has_expect),
        WebSocketStep::Repeat { steps, .. } | WebSocketStep::Group { steps, .. } => steps.iter().any(has_expect),
        WebSocketStep::Send(_)
        | WebSocketStep::SendJson(_)
        | WebSocketStep::SendBinary(_)
        | WebSocketStep::Other(_) => false,
    }
}

fn action(compiler: &mut Compiler<'_>, step: &WebSocketStep, expects_later: bool) -> SocketAction {
    match step {
        WebSocketStep::Send(text) => SocketAction::Send(OutgoingMessage::Text(text.clone())),
        WebSocketStep::SendJson(value) => SocketAction::Send(OutgoingMessage::Json(value.clone())),
        WebSocketStep::SendBinary(text) => SocketAction::Send(OutgoingMessage::Binary(text.clone())),
        WebSocketStep::Expect(expected) => SocketAction::Expect(Box::new(ExpectProgram::compile(compiler, expected))),
        WebSocketStep::If { condition, then, otherwise } => SocketAction::If {
            condition: condition.clone(),
            then: actions(compiler, then, expects_later),
            otherwise: actions(compiler, otherwise, expects_later),
        },
        WebSocketStep::Repeat { times, until, steps } => SocketAction::Repeat {
            times: compiler.times(times),
            until: until.clone(),
            steps: actions(compiler, steps, expects_later || has_expect(step)),
        },
        WebSocketStep::Group { name, steps } => SocketAction::Group {
            endpoint: compiler.recorder.endpoint(&EndpointKey::group(name)),
            steps: actions(compiler, steps, expects_later),
        },
        WebSocketStep::Other(step) => {
            SocketAction::Other { action: compiler.step(step), keeps_messages: expects_later }
        }
    }
}

impl ExpectProgram {
    fn compile(compiler: &mut Compiler<'_>, expected: &Expectation) -> Self {
        Self {
            endpoint: EndpointSource::compile(compiler, METHOD, &expected.name),
            checks: expected.checks.clone().into(),
            extracts: expected.extracts.clone().into(),
            timeout: expected.timeout,
        }
    }
}
