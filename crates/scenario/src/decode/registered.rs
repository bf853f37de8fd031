//! Steps of registered kinds, and the part of the decoder that their code may use.

use std::any::Any;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_template::Template;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{Keys, StepKeys};
use super::request::{as_written, empty_request};
use crate::check::Check;
use crate::extract::Extract;
use crate::model::{Method, Request, Step, ValueTemplate};
use crate::problem::{Position, Problems};
use crate::step_kind::{Opening, StepRegistration};

impl<'n> Decoder<'n> {
    /// These kinds of steps and the registered ones.
    pub(super) fn with_registered(&self, built_in: &StepKeys) -> Vec<(&'static str, &'static Keys)> {
        let registered = self.step_kinds.iter().map(|kind| (kind.keys()[0], &kind.keys));
        built_in.iter().copied().chain(registered).collect()
    }

    pub(super) fn registered_step(&mut self, cursor: &Cursor<'n>, kind: &StepRegistration) -> Option<Step> {
        let object = self.object(cursor, &kind.keys)?;
        let step = (kind.decode)(&mut StepReader { decoder: self, variables: Vec::new(), opening: None }, &object)?;
        Some(Step::Registered(Box::new(step)))
    }
}

/// Decodes the values of one step. A function that returns `None` has reported a problem with its position.
///
/// It notes the variables that templates read and that the step sets, so that misspelt names are found.
pub struct StepReader<'a, 'n> {
    decoder: &'a mut Decoder<'n>,
    variables: Vec<Arc<str>>,
    opening: Option<Opening>,
}

impl<'n> StepReader<'_, 'n> {
    /// Reports a problem of a node.
    pub fn problem(&mut self, cursor: &Cursor<'_>, message: impl Into<String>) {
        self.decoder.problem(cursor, message);
    }

    /// Reports a problem in a file that the step names.
    pub fn problem_in_file(&mut self, file: &str, at: Position, message: impl Into<String>) {
        let mut problems = Problems::new(file);
        problems.add(at, "", message);
        self.decoder.problems.append(problems);
    }

    /// Reads a file that the step names; it then travels with the scenario.
    ///
    /// # Errors
    /// Those of [`crate::ReadFile`].
    pub fn read_file(&self, name: &str) -> io::Result<Vec<u8>> {
        (self.decoder.read_file)(name)
    }

    /// What the steps of a scenario share while it is decoded.
    #[must_use]
    pub fn shared<T: Any + Default>(&self) -> Rc<T> {
        self.decoder.shared.get()
    }

    /// Decodes the value of a key if it is given: `Some(None)` when it is not.
    pub fn optional<T>(
        &mut self,
        object: &Object<'n>,
        key: &str,
        decode: impl FnOnce(&mut Self, &Cursor<'n>) -> Option<T>,
    ) -> Option<Option<T>> {
        object.get(key).map_or(Some(None), |cursor| decode(self, &cursor).map(Some))
    }

    pub fn object(&mut self, cursor: &Cursor<'n>, keys: &[&str]) -> Option<Object<'n>> {
        self.decoder.problems.object(cursor, keys)
    }

    /// The text of a scalar; `what` describes the expected value.
    pub fn text(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<&'n str> {
        self.decoder.text(cursor, what)
    }

    /// One text or a list of texts.
    pub fn texts(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<Vec<(Cursor<'n>, &'n str)>> {
        self.decoder.texts(cursor, what)
    }

    /// A whole number within bounds.
    pub fn whole(&mut self, cursor: &Cursor<'n>, low: u64, high: u64) -> Option<u64> {
        self.decoder.whole(cursor, low, high)
    }

    /// A duration, at most `longest`.
    pub fn duration(&mut self, cursor: &Cursor<'n>, longest: Duration) -> Option<Duration> {
        self.decoder.duration(cursor, "a duration such as `30s` or `500ms`", longest)
    }

    /// Text with templates.
    pub fn template(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<Template> {
        self.decoder.template(cursor, what)
    }

    /// A JSON value with templates in its texts.
    pub fn value(&mut self, cursor: &Cursor<'n>) -> Option<ValueTemplate> {
        self.decoder.value(cursor)
    }

    /// Checks as a request has them, by their keys under `check`.
    pub fn checks(&mut self, given: Vec<(&'static str, Cursor<'n>)>) -> Option<Vec<Check>> {
        self.decoder.given_checks(given)
    }

    /// The value of `extract`.
    pub fn extracts(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Extract>> {
        let extracts = self.decoder.extracts(cursor)?;
        self.variables.extend(extracts.iter().map(|extract| Arc::clone(&extract.variable)));
        Some(extracts)
    }

    /// The name of a variable that the step sets in another way.
    pub fn variable(&mut self, cursor: &Cursor<'n>) -> Option<Arc<str>> {
        let text = self.text(cursor, "the name of a variable")?;
        self.decoder.names.note_set(text);
        let name = self.decoder.variable(cursor, text)?;
        self.variables.push(Arc::clone(&name));
        Some(name)
    }

    /// The variables that the step sets, as far as it is decoded.
    #[must_use]
    pub fn variables(&self) -> &[Arc<str>] {
        &self.variables
    }

    /// What [`Self::request`] has decoded.
    pub fn take_opening(&mut self) -> Option<Opening> {
        self.opening.take()
    }

    /// The request with which a protocol on top of HTTP begins, from the step's keys `name`, `auth` and `timeout` and the
    /// one that has its headers. `reserved` are the headers that the protocol keeps for itself, in lower case.
    pub fn request(
        &mut self,
        step: &Object<'n>,
        method: &str,
        url: (&Cursor<'n>, &str),
        (headers, reserved): (&str, &'static [&'static str]),
    ) -> Option<Request> {
        let decoder = &mut *self.decoder;
        let url = decoder.url(url.0, url.1);
        let name = decoder.optional(step, "name", Decoder::request_name);
        let headers = decoder.optional(step, headers, Decoder::headers);
        let auth = decoder.optional(step, "auth", Decoder::auth);
        let timeout = decoder.optional(step, "timeout", Decoder::timeout);
        let (url, headers) = (url?, headers?.unwrap_or_default());
        let request = Request {
            method: Method(method.into()),
            name: name?.unwrap_or_else(|| as_written(&url)),
            url,
            headers: headers.lines(),
            omitted_headers: headers.omitted(),
            auth: auth?,
            timeout: timeout?,
            ..empty_request()
        };
        self.opening = Some((request.clone(), reserved));
        Some(request)
    }
}
