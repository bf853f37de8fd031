//! A compiled conversation over a WebSocket.

use std::time::Duration;

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::check::Check;
use akrida_scenario::extract::Extract;
use akrida_scenario::model::ValueTemplate;
use akrida_scenario::template::{Condition, Template};
use akrida_scenario::websocket::{Expectation, METHOD, WebSocket, WebSocketStep};

use super::program::{Action, Compiler, Times};
use super::request_program::{EndpointSource, RequestProgram};
use super::runner::Flow;

/// A compiled conversation.
#[derive(Debug)]
pub(super) struct WebSocketProgram {
    pub(super) opening: RequestProgram,
    pub(super) steps: Box<[SocketAction]>,
    /// Whether later steps may need variables that it sets.
    sets_variables: bool,
}

/// A compiled step of a conversation.
#[derive(Debug)]
pub(super) enum SocketAction {
    Send(OutgoingMessage),
    Expect(Box<ExpectProgram>),
    If { condition: Condition, then: Box<[SocketAction]>, otherwise: Box<[SocketAction]> },
    Repeat { times: Times, until: Option<Condition>, steps: Box<[SocketAction]> },
    Group { endpoint: EndpointId, steps: Box<[SocketAction]> },
    Other(Action),
}

/// A message that is sent.
#[derive(Debug)]
pub(super) enum OutgoingMessage {
    Text(Template),
    Json(ValueTemplate),
    /// In base64.
    Binary(Template),
}

/// A message that is waited for.
#[derive(Debug)]
pub(super) struct ExpectProgram {
    pub(super) endpoint: EndpointSource,
    pub(super) checks: Box<[Check]>,
    pub(super) extracts: Box<[Extract]>,
    pub(super) timeout: Option<Duration>,
}

impl WebSocketProgram {
    /// Compiles a conversation, as [`RequestProgram::compile`].
    pub(super) fn compile(compiler: &mut Compiler<'_>, conversation: &WebSocket) -> Self {
        Self {
            opening: RequestProgram::compile(compiler, &conversation.opening),
            steps: actions(compiler, &conversation.steps),
            sets_variables: conversation.sets_variables(),
        }
    }

    /// How the task goes on after a failure.
    pub(super) fn after_failure(&self) -> Flow {
        if self.sets_variables { Flow::EndTask } else { Flow::Continue }
    }
}

fn actions(compiler: &mut Compiler<'_>, steps: &[WebSocketStep]) -> Box<[SocketAction]> {
    steps.iter().map(|step| action(compiler, step)).collect()
}

fn action(compiler: &mut Compiler<'_>, step: &WebSocketStep) -> SocketAction {
    match step {
        WebSocketStep::Send(text) => SocketAction::Send(OutgoingMessage::Text(text.clone())),
        WebSocketStep::SendJson(value) => SocketAction::Send(OutgoingMessage::Json(value.clone())),
        WebSocketStep::SendBinary(text) => SocketAction::Send(OutgoingMessage::Binary(text.clone())),
        WebSocketStep::Expect(expected) => SocketAction::Expect(Box::new(ExpectProgram::compile(compiler, expected))),
        WebSocketStep::If { condition, then, otherwise } => SocketAction::If {
            condition: condition.clone(),
            then: actions(compiler, then),
            otherwise: actions(compiler, otherwise),
        },
        WebSocketStep::Repeat { times, until, steps } => {
            SocketAction::Repeat { times: compiler.times(times), until: until.clone(), steps: actions(compiler, steps) }
        }
        WebSocketStep::Group { name, steps } => SocketAction::Group {
            endpoint: compiler.recorder.endpoint(&EndpointKey::group(name)),
            steps: actions(compiler, steps),
        },
        WebSocketStep::Other(step) => SocketAction::Other(compiler.step(step)),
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
