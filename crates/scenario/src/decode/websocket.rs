//! WebSocket steps.

use akrida_document::node::NodeValue;
use akrida_template::Template;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{WEBSOCKET_MATCH, WEBSOCKET_ONLY_STEPS, WEBSOCKET_STEP, websocket_steps};
use super::request::{as_written, empty_request};
use crate::check::Check;
use crate::model::{Method, Request};
use crate::websocket::{Expectation, METHOD, WebSocket, WebSocketStep, bytes_of};

impl<'n> Decoder<'n> {
    /// A step that talks over a WebSocket.
    pub(super) fn websocket_step(&mut self, cursor: &Cursor<'n>) -> Option<WebSocket> {
        let object = self.object(cursor, &WEBSOCKET_STEP)?;
        let url_at = object.get("websocket")?;
        let url = self.text(&url_at, "a path or a URL").and_then(|text| self.websocket_url(&url_at, text));
        let name = self.optional(&object, "name", Self::request_name);
        let opening = self.opening(&object);
        let ping_interval = self.optional(&object, "ping_interval", Self::positive_duration);
        let is_pipelined = self.optional(&object, "pipelined", Self::switch);
        let url = url?;
        let name = name?.unwrap_or_else(|| as_written(&url));
        let steps = match object.get("steps") {
            Some(at) => self.websocket_steps(&at, &name),
            None => Some(Vec::new()),
        };
        // In the statistics the opening is a line beside that of the messages.
        let opening_name = format!("connect {}", name.source());
        let opening_name = match name {
            Template::Literal(_) => Template::Literal(opening_name.into()),
            Template::Dynamic(_) => self.compile(cursor, &opening_name)?,
        };
        Some(WebSocket {
            opening: Request { url, name: opening_name, ..opening? },
            steps: steps?,
            ping_interval: ping_interval?,
            is_pipelined: is_pipelined?.unwrap_or(false),
        })
    }

    fn opening(&mut self, object: &Object<'n>) -> Option<Request> {
        let headers = self.optional(object, "headers", Self::headers);
        let query = self.optional(object, "query", |decoder, at| decoder.fields(at, "an object of query parameters"));
        let auth = self.optional(object, "auth", Self::auth);
        let timeout = self.optional(object, "timeout", Self::timeout);
        let headers = headers?.unwrap_or_default();
        Some(Request {
            method: Method(METHOD.into()),
            headers: headers.lines(),
            omitted_headers: headers.omitted(),
            query: query?.unwrap_or_default(),
            auth: auth?,
            timeout: timeout?,
            ..empty_request()
        })
    }

    /// The steps of a conversation, whose messages have this name unless they are given another one.
    fn websocket_steps(&mut self, cursor: &Cursor<'n>, name: &Template) -> Option<Vec<WebSocketStep>> {
        let Some(items) = cursor.items() else {
            self.wrong_kind(cursor, "a list of steps such as `{ send: hello }`");
            return None;
        };
        self.all(items, |decoder, item| decoder.websocket_action(&item, name))
    }

    fn websocket_action(&mut self, cursor: &Cursor<'n>, name: &Template) -> Option<WebSocketStep> {
        let entries = match &cursor.node.value {
            NodeValue::Map(entries) => entries,
            NodeValue::Text(text) if may_be_step(text) => return self.step(cursor).map(WebSocketStep::Other),
            _ => {
                self.wrong_kind(cursor, "a step: an object such as `{ send: hello }` or a string such as `GET /`");
                return None;
            }
        };
        let kind = self.step_kind(cursor, entries, &self.with_registered(&websocket_steps()))?;
        let Some((_, keys)) = WEBSOCKET_ONLY_STEPS.iter().find(|(own, _)| *own == kind) else {
            return self.step_of_kind(cursor, kind).map(WebSocketStep::Other);
        };
        let object = self.object(cursor, keys)?;
        let at = object.get(kind)?;
        let steps = |decoder: &mut Self, at: &Cursor<'n>| decoder.websocket_steps(at, name);
        match kind {
            "send" => match at.node.value {
                NodeValue::Map(_) | NodeValue::List(_) => self.value(&at).map(WebSocketStep::SendJson),
                _ => self.template(&at, "a string, or an object or a list to be sent as JSON").map(WebSocketStep::Send),
            },
            "send_binary" => self.binary(&at).map(WebSocketStep::SendBinary),
            "if" => {
                let (condition, then, otherwise) = self.branches(&object, steps)?;
                Some(WebSocketStep::If { condition, then, otherwise })
            }
            "repeat" => {
                let (times, until, steps) = self.repetition(&object, steps)?;
                Some(WebSocketStep::Repeat { times, until, steps })
            }
            "group" => self.transaction(&object, steps).map(|(name, steps)| WebSocketStep::Group { name, steps }),
            _ => self.expectation(&object, &at, name).map(|expected| WebSocketStep::Expect(Box::new(expected))),
        }
    }

    /// Bytes in base64, which are checked here unless they are rendered.
    fn binary(&mut self, cursor: &Cursor<'n>) -> Option<Template> {
        let template = self.template(cursor, "bytes in base64")?;
        if let Template::Literal(text) = &template
            && let Err(reason) = bytes_of(text)
        {
            self.problem(cursor, reason);
            return None;
        }
        Some(template)
    }

    fn expectation(&mut self, object: &Object<'n>, at: &Cursor<'n>, name: &Template) -> Option<Expectation> {
        let checks = self.message_checks(at);
        let own_name = self.optional(object, "name", Self::request_name);
        let timeout = self.optional(object, "timeout", Self::timeout);
        let extracts = self.optional(object, "extract", Self::extracts);
        let extracts = extracts?.unwrap_or_default();
        if !extracts.iter().all(|extract| extract.from.reads_body()) {
            self.problem(&object.cursor, "a message has no status, headers and cookies");
            return None;
        }
        let name = own_name?.unwrap_or_else(|| name.clone());
        Some(Expectation { name, checks: checks?, extracts, timeout: timeout? })
    }

    /// What is expected of a message: texts that it contains, or an object. An empty text is in every message.
    fn message_checks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Check>> {
        match &cursor.node.value {
            NodeValue::Text(text) if text.is_empty() => return Some(Vec::new()),
            NodeValue::Map(_) => {}
            _ => return self.body_texts(cursor, Check::BodyContains),
        }
        let object = self.object(cursor, &WEBSOCKET_MATCH)?;
        let checks = self.all(object.given(WEBSOCKET_MATCH.keys), |decoder, (kind, at)| match kind {
            "contains" => decoder.body_texts(&at, Check::BodyContains),
            "regex" => decoder.body_patterns(&at),
            _ => decoder.json_checks(&at),
        })?;
        Some(checks.into_iter().flatten().collect())
    }
}

/// Whether a text is meant as a step of a task. Any other one was meant to be sent.
fn may_be_step(text: &str) -> bool {
    matches!(text, "clear_cookies" | "interrupt" | "stop_user") || text.contains('/') || text.contains("{{")
}
