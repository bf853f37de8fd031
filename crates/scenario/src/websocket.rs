//! The step of a scenario that holds a conversation over a WebSocket.

use std::sync::Arc;
use std::time::Duration;

use akrida_template::{Condition, Template};
use akrida_text::excerpt::shown;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use crate::check::Check;
use crate::extract::Extract;
use crate::model::{Request, Step, ValueTemplate};

/// The method of WebSockets in the statistics.
pub const METHOD: &str = "WS";

/// A WebSocket: opened, used, closed.
#[derive(Clone, Debug)]
pub struct WebSocket {
    /// The request that opens it. Its name is that of the sample.
    pub opening: Request,
    /// What is done while it is open, in order.
    pub steps: Vec<WebSocketStep>,
    /// Time from one ping to the next; none are sent without it.
    pub ping_interval: Option<Duration>,
    /// Whether each message that is sent has one reply, in the same order.
    pub is_pipelined: bool,
}

/// One step of a conversation.
#[derive(Clone, Debug)]
pub enum WebSocketStep {
    /// Sends a text message.
    Send(Template),
    /// Sends JSON as a text message.
    SendJson(ValueTemplate),
    /// Sends a binary message, which is written in base64: see [`bytes_of`].
    SendBinary(Template),
    /// Waits for a message, which is a sample.
    Expect(Box<Expectation>),
    /// Takes one of two branches, as [`Step::If`].
    If {
        condition: Condition,
        /// Run when it holds.
        then: Vec<WebSocketStep>,
        /// Run when it does not.
        otherwise: Vec<WebSocketStep>,
    },
    /// Runs steps several times, as [`Step::Repeat`].
    Repeat {
        /// How often.
        times: Template,
        /// After a round in which it holds there is no other.
        until: Option<Condition>,
        /// What is repeated.
        steps: Vec<WebSocketStep>,
    },
    /// Times steps as one transaction, as [`Step::Group`].
    Group {
        /// The name in the statistics.
        name: Arc<str>,
        /// What is timed.
        steps: Vec<WebSocketStep>,
    },
    /// Does what is done without a WebSocket as well. Messages that come meanwhile are kept.
    Other(Step),
}

/// The message that is waited for.
#[derive(Clone, Debug)]
pub struct Expectation {
    /// The name of the sample.
    pub name: Template,
    /// What holds of the message; one of which something does not is passed over.
    pub checks: Vec<Check>,
    /// Variables taken from it.
    pub extracts: Vec<Extract>,
    /// How long to wait, if it differs from the WebSocket's timeout.
    pub timeout: Option<Duration>,
}

impl WebSocket {
    /// Whether it sets variables, which later steps of its task may need.
    #[must_use]
    pub fn sets_variables(&self) -> bool {
        self.steps.iter().any(WebSocketStep::sets_variables)
    }
}

impl WebSocketStep {
    fn sets_variables(&self) -> bool {
        match self {
            Self::Send(_) | Self::SendJson(_) | Self::SendBinary(_) => false,
            Self::Expect(expected) => !expected.extracts.is_empty(),
            Self::If { then, otherwise, .. } => then.iter().chain(otherwise).any(Self::sets_variables),
            Self::Repeat { steps, .. } | Self::Group { steps, .. } => steps.iter().any(Self::sets_variables),
            Self::Other(Step::Request(request)) => !request.extracts.is_empty(),
            Self::Other(Step::Submit(submit)) => !submit.request.extracts.is_empty(),
            Self::Other(Step::Parallel(parallel)) => parallel.requests.iter().any(|one| !one.extracts.is_empty()),
            Self::Other(Step::Stream(stream)) => {
                !stream.request.extracts.is_empty() || !stream.rules.extracts.is_empty()
            }
            Self::Other(Step::WebSocket(inner)) => inner.sets_variables(),
            Self::Other(Step::Registered(step)) => !step.variables.is_empty(),
            Self::Other(step) => matches!(step, Step::Set(_)),
        }
    }
}

/// The bytes of a binary message that is written in base64. Blanks and line breaks in it do not count.
///
/// # Errors
/// What is wrong with the text.
pub fn bytes_of(text: &str) -> Result<Vec<u8>, String> {
    let mut digits = text.as_bytes().to_vec();
    digits.retain(|digit| !digit.is_ascii_whitespace());
    let expected = "letters, digits, `+` and `/`, filled up with `=` to a multiple of four, such as `aGVsbG8=`";
    BASE64.decode(digits).map_err(|_| format!("{:?} is no base64, expected {expected}", shown(text)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_written_in_base64_with_blanks_anywhere() {
        assert_eq!(bytes_of("/+8="), Ok(vec![0xff, 0xef]));
        for (text, content) in [("", ""), ("aGVsbG8=", "hello"), ("aGVs\n  bG8=\n", "hello")] {
            assert_eq!(bytes_of(text), Ok(content.as_bytes().to_vec()), "{text:?}");
        }
        for text in ["hello", "aGVsbG8", "a-_=", "{}"] {
            assert!(bytes_of(text).is_err_and(|reason| reason.contains("is no base64")), "{text:?}");
        }
    }
}
