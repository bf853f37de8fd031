//! Lists of steps.

use std::sync::Arc;

use akrida_document::node::{Entry, NodeValue};
use akrida_template::{Condition, Template};

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{STEPS, StepKeys};
use crate::limits::REPEAT_MAX;
use crate::model::Step;

impl<'n> Decoder<'n> {
    /// A list of steps that may be empty.
    pub(super) fn steps(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Step>> {
        let Some(items) = cursor.items() else {
            self.wrong_kind(cursor, "a list of steps");
            return None;
        };
        self.all(items, |decoder, item| decoder.step(&item))
    }

    /// A list of at least one step.
    pub(super) fn some_steps(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Step>> {
        let steps = self.steps(cursor)?;
        self.not_empty(cursor, steps)
    }

    fn not_empty<S>(&mut self, cursor: &Cursor<'n>, steps: Vec<S>) -> Option<Vec<S>> {
        if steps.is_empty() {
            self.problem(cursor, "found an empty list, expected at least one step");
            return None;
        }
        Some(steps)
    }

    /// A step of a task.
    pub(super) fn step(&mut self, cursor: &Cursor<'n>) -> Option<Step> {
        match &cursor.node.value {
            NodeValue::Text(text) if text == "interrupt" => self.interrupt(cursor),
            NodeValue::Text(text) if text == "clear_cookies" => Some(Step::ClearCookies),
            NodeValue::Text(text) if text == "stop_user" => Some(Step::StopUser),
            NodeValue::Text(_) => self.request_text(cursor).map(|request| Step::Request(Box::new(request))),
            NodeValue::Map(entries) => {
                let kind = self.step_kind(cursor, entries, &self.with_registered(STEPS))?;
                self.step_of_kind(cursor, kind)
            }
            _ => {
                self.wrong_kind(cursor, "a step: an object such as `{ get: / }` or a string such as `GET /`");
                None
            }
        }
    }

    /// The one key that determines which of the allowed kinds a step is.
    pub(super) fn step_kind(
        &mut self,
        cursor: &Cursor<'n>,
        entries: &'n [Entry],
        allowed: &StepKeys,
    ) -> Option<&'static str> {
        let kinds: Vec<&'static str> = allowed.iter().map(|(kind, _)| *kind).collect();
        let mut found =
            entries.iter().filter_map(|entry| kinds.iter().find(|kind| **kind == entry.key).map(|kind| (*kind, entry)));
        let Some((kind, _)) = found.next() else {
            let known = |key: &str| allowed.iter().any(|(_, keys)| keys.keys.contains(&key));
            let unknown: Vec<&Entry> = entries.iter().filter(|entry| !known(&entry.key)).collect();
            if unknown.is_empty() {
                self.problem(cursor, format!("the step does nothing, expected one of {}", kinds.join(", ")));
            }
            for entry in unknown {
                self.unknown_key(cursor, entry, &kinds);
            }
            return None;
        };
        if let Some((other, entry)) = found.next() {
            let message = format!("a step does one thing, found `{kind}` and `{other}`");
            self.problems.add(entry.at, &cursor.path, message);
            return None;
        }
        Some(kind)
    }

    /// A step of a task whose key is known.
    pub(super) fn step_of_kind(&mut self, cursor: &Cursor<'n>, kind: &'static str) -> Option<Step> {
        if let Some(registered) = self.step_kinds.iter().find(|registered| registered.keys()[0] == kind) {
            return self.registered_step(cursor, registered);
        }
        let (_, keys) = STEPS.iter().find(|(known, _)| *known == kind)?;
        match kind {
            "websocket" => return self.websocket_step(cursor).map(|socket| Step::WebSocket(Box::new(socket))),
            "submit" | "if" | "repeat" | "group" | "parallel" | "wait" | "log" | "set" | "record" | "fail"
            | "interrupt" | "clear_cookies" | "stop_user" => {}
            _ => return self.request_or_stream(cursor, kind),
        }
        let object = self.object(cursor, keys)?;
        let at = object.get(kind)?;
        match kind {
            "submit" => self.submit(&object, &at).map(|submit| Step::Submit(Box::new(submit))),
            "if" => {
                let (condition, then, otherwise) = self.branches(&object, Self::steps)?;
                Some(Step::If { condition, then, otherwise })
            }
            "repeat" => {
                let (times, until, steps) = self.repetition(&object, Self::steps)?;
                Some(Step::Repeat { times, until, steps })
            }
            "group" => self.transaction(&object, Self::steps).map(|(name, steps)| Step::Group { name, steps }),
            "parallel" => self.parallel(&object).map(Step::Parallel),
            "wait" => self.wait_step(&at),
            "log" => self.template(&at, "a text").map(Step::Log),
            "set" => self.variables(&at).map(Step::Set),
            "record" => self.recordings(&at).map(Step::Record),
            "fail" => self.template(&at, "an error message").map(Step::Fail),
            "clear_cookies" => self.confirmed(&at).map(|()| Step::ClearCookies),
            "interrupt" => {
                self.confirmed(&at)?;
                self.interrupt(cursor)
            }
            _ => self.confirmed(&at).map(|()| Step::StopUser),
        }
    }

    /// `true`, which is all that keys such as `interrupt` take.
    pub(super) fn confirmed(&mut self, cursor: &Cursor<'n>) -> Option<()> {
        if matches!(cursor.node.value, NodeValue::Bool(true)) {
            return Some(());
        }
        self.wrong_kind(cursor, "`true`");
        None
    }

    fn interrupt(&mut self, cursor: &Cursor<'n>) -> Option<Step> {
        if self.set_depth >= 2 {
            return Some(Step::Interrupt);
        }
        self.problem(cursor, "`interrupt` leaves a nested task set, and there is none around this step");
        None
    }

    /// Decodes `if`: the condition, and the steps for when it is true and false. `steps` decodes a list.
    pub(super) fn branches<S>(
        &mut self,
        object: &Object<'n>,
        steps: impl Fn(&mut Self, &Cursor<'n>) -> Option<Vec<S>>,
    ) -> Option<(Condition, Vec<S>, Vec<S>)> {
        let condition = object.get("if").and_then(|at| self.condition(&at));
        let then = self.required_steps(object, "then", &steps);
        let otherwise = self.optional(object, "else", &steps);
        Some((condition?, then?, otherwise?.unwrap_or_default()))
    }

    fn condition(&mut self, cursor: &Cursor<'n>) -> Option<Condition> {
        let text = self.text(cursor, "a condition such as `\"{{ status == 'paid' }}\"`")?;
        let compiled = self.templates.condition(text);
        self.compiled(cursor, compiled)
    }

    /// Decodes `repeat`: the count, the exit condition and the steps. `steps` decodes a list.
    pub(super) fn repetition<S>(
        &mut self,
        object: &Object<'n>,
        steps: impl Fn(&mut Self, &Cursor<'n>) -> Option<Vec<S>>,
    ) -> Option<(Template, Option<Condition>, Vec<S>)> {
        let times = object.get("repeat").and_then(|at| self.times(&at));
        let until = self.optional(object, "until", Self::condition);
        let steps = self.required_steps(object, "steps", steps);
        Some((times?, until?, steps?))
    }

    fn times(&mut self, cursor: &Cursor<'n>) -> Option<Template> {
        if let NodeValue::Text(text) = &cursor.node.value {
            let template = self.compile(cursor, text)?;
            let is_count = text.parse::<u64>().is_ok_and(|count| count <= REPEAT_MAX);
            if matches!(template, Template::Dynamic(_)) || is_count {
                return Some(template);
            }
        }
        let count = self.whole(cursor, 0, REPEAT_MAX)?;
        Some(Template::Literal(count.to_string().into()))
    }

    /// Decodes `group`: its name and the timed steps. `steps` decodes a list.
    pub(super) fn transaction<S>(
        &mut self,
        object: &Object<'n>,
        steps: impl Fn(&mut Self, &Cursor<'n>) -> Option<Vec<S>>,
    ) -> Option<(Arc<str>, Vec<S>)> {
        let name = object.get("group").and_then(|at| {
            let text = self.text(&at, "the name of the transaction")?;
            self.endpoint_name(&at, text, "a group")
        });
        let steps = self.required_steps(object, "steps", steps);
        Some((name?, steps?))
    }

    fn required_steps<S>(
        &mut self,
        object: &Object<'n>,
        key: &str,
        steps: impl Fn(&mut Self, &Cursor<'n>) -> Option<Vec<S>>,
    ) -> Option<Vec<S>> {
        let Some(at) = object.get(key) else {
            self.problem(&object.cursor, format!("expected the key `{key}`"));
            return None;
        };
        let steps = steps(self, &at)?;
        self.not_empty(&at, steps)
    }
}
