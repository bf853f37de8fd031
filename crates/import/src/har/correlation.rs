//! Correlation: a value that a response had and a later request sends back is no constant. A variable stands for it,
//! which is extracted from that response.

#![allow(clippy::disallowed_types, reason = "only looked up, so their order never shows")]

use std::collections::{BTreeSet, HashMap, HashSet};

use akrida_document::problem::Position;
use akrida_draft::draft::{Action, Step, unique_identifier};
use akrida_draft::note::Notes;
use akrida_draft::text::{literal, on_one_line};
use serde_json::{Value, json};

use super::entry::Recorded;
use super::tokens::{self, ValueLocation, is_csrf_name, is_id_name, words};
use super::value_path;

/// A scenario has not many more patterns.
const EXTRACTIONS_MAX: usize = 200;

/// The places of one value that are kept.
const SOURCES_MAX: usize = 6;

/// What got a response.
#[derive(Clone, Copy)]
pub(super) enum Producer {
    /// The step at this index.
    Step(usize),
    /// The entry at this index, whose redirect is followed: no step sees its response.
    Redirect(usize),
    LeftOut,
}

/// The place of a value in a request.
#[derive(Clone, Copy)]
pub(super) struct Usage<'a> {
    pub(super) at: Position,
    /// Of its field or header.
    pub(super) name: &'a str,
    /// What encodes a value for this place, such as ` | urlencode`.
    pub(super) filter: &'a str,
}

struct Response {
    producer: Producer,
    /// Its request, for notes.
    label: String,
    body: String,
}

struct Extraction {
    step: usize,
    variable: String,
    /// As `extract` has it.
    from: Value,
    /// For a cookie: the filters that decode it.
    cookie_filters: Option<String>,
}

/// A value that is extracted.
#[derive(Clone)]
struct Variable {
    name: String,
    is_id: bool,
    is_number: bool,
}

/// The values of the responses so far.
#[derive(Default)]
pub(super) struct Correlation {
    responses: Vec<Response>,
    /// The responses that had a value, and where.
    sources: HashMap<String, Vec<(usize, ValueLocation)>>,
    /// Values that were sent as they are. A response that repeats one is not its source.
    constants: HashSet<String>,
    variables: HashMap<String, Variable>,
    extractions: Vec<Extraction>,
    needed_redirects: BTreeSet<usize>,
    listed: BTreeSet<String>,
}

impl Correlation {
    /// Remembers the values of a response.
    pub(super) fn learn(&mut self, entry: &Recorded<'_>, producer: Producer) {
        let body = entry.response_text().unwrap_or_default();
        for (value, place) in tokens::find(entry, &body) {
            // A short id is often sent before for another reason, such as a page's number.
            if !self.constants.contains(&value) || value.len() < tokens::ID_BYTES_MIN {
                let sources = self.sources.entry(value).or_default();
                sources.retain(|(known, _)| !matches!(self.responses.get(*known), Some(one) if one.is_left_out()));
                if sources.len() < SOURCES_MAX {
                    sources.push((self.responses.len(), place));
                }
            }
        }
        self.responses.push(Response { producer, label: entry.label(), body });
    }

    /// The values that notes have named as sent as recorded, since the last call.
    pub(super) fn take_listed(&mut self) -> BTreeSet<String> {
        std::mem::take(&mut self.listed)
    }

    /// The variable that a value is extracted into.
    pub(super) fn find_variable(&self, value: &str) -> Option<&str> {
        Some(&self.variables.get(value)?.name)
    }

    /// The expression for a value, if a response had all of it.
    pub(super) fn whole(&mut self, usage: Usage<'_>, value: &str, notes: &mut Notes) -> Option<String> {
        Some(format!("{{{{ {}{} }}}}", self.variable(usage, value, notes)?.name, usage.filter))
    }

    /// The expression for a string or number in JSON, of the same type, if a response had it.
    pub(super) fn json(&mut self, usage: Usage<'_>, value: &Value, notes: &mut Notes) -> Option<String> {
        let text = value.as_str().map(str::to_owned).or(value.as_u64().map(|number| number.to_string()))?;
        let variable = self.variable(usage, &text, notes)?;
        let filter = match (variable.is_number, value.is_number()) {
            (true, false) => " | string",
            (false, true) => " | int",
            _ => "",
        };
        Some(format!("{{{{ {}{filter} }}}}", variable.name))
    }

    /// A text as a template, with variables for the values in it that responses had.
    pub(super) fn template(&mut self, usage: Usage<'_>, text: &str, notes: &mut Notes) -> String {
        self.whole(usage, text, notes)
            .unwrap_or_else(|| replace_words(text, |word| self.whole(Usage { filter: "", ..usage }, word, notes)))
    }

    /// The same without further extractions, for a text that only repeats what was sent.
    pub(super) fn template_of_known(&self, text: &str) -> String {
        replace_words(text, |word| Some(format!("{{{{ {} }}}}", self.variables.get(word)?.name)))
    }

    fn variable(&mut self, usage: Usage<'_>, value: &str, notes: &mut Notes) -> Option<Variable> {
        let takes_id = is_id_name(usage.name);
        if let Some(variable) = self.variables.get(value) {
            return Some(variable.clone()).filter(|variable| takes_id || !variable.is_id);
        }
        let name = on_one_line(usage.name);
        let sources = self.sources.get(value).into_iter().flatten();
        let sources: Vec<_> = sources.filter(|(_, place)| place.is_source_for(usage.name)).collect();
        let Some((first, _)) = sources.first() else {
            let is_new = self.constants.insert(value.to_owned());
            if is_new && is_csrf_name(usage.name) && value.len() >= 8 && !value.contains(' ') {
                notes.add(usage.at, format!("`{name}` looks like a token that no recorded response has: `extract` it"));
            }
            return None;
        };
        let found =
            sources.iter().filter(|_| self.extractions.len() < EXTRACTIONS_MAX).find_map(|(response, place)| {
                let response = &self.responses[*response];
                let Producer::Step(step) = response.producer else { return None };
                Some((step, locate(value, place, &response.body)?, place))
            });
        let Some((step, from, place)) = found else {
            for (response, _) in &sources {
                if let Producer::Redirect(entry) = self.responses[*response].producer {
                    self.needed_redirects.insert(entry);
                }
            }
            let response = &self.responses[*first];
            let advice = if response.is_left_out() { "that request is left out" } else { "`extract` it there" };
            let label = &response.label;
            notes.add(usage.at, format!("`{name}` is sent as recorded, but came in the response to {label}: {advice}"));
            self.listed.insert(value.to_owned());
            // Looking for it again would go through all of a response for each request that has it.
            self.sources.remove(value);
            self.constants.insert(value.to_owned());
            return None;
        };
        let is_taken = |name: &str| self.extractions.iter().any(|known| known.variable == name);
        let variable = Variable {
            name: unique_identifier(&usage.name.to_lowercase(), is_taken),
            is_id: matches!(place, ValueLocation::Id(..)),
            is_number: matches!(place, ValueLocation::Id(_, true)),
        };
        let cookie_filters = if let ValueLocation::Cookie(_, filters) = place { Some(filters.clone()) } else { None };
        self.extractions.push(Extraction { step, variable: variable.name.clone(), from, cookie_filters });
        self.variables.insert(value.to_owned(), variable.clone());
        Some(variable)
    }

    /// The steps with their extractions, and the entries whose redirects had values that were needed.
    pub(super) fn finish(mut self, mut steps: Vec<Step>) -> (Vec<Step>, BTreeSet<usize>) {
        self.extractions.sort_by_key(|extraction| std::cmp::Reverse(extraction.step));
        for Extraction { step, mut variable, from, cookie_filters } in self.extractions {
            // A server sets a cookie once: in the next iteration, the variable has to keep its value.
            if let Some(filters) = cookie_filters {
                let fresh = format!("{variable}_from_cookie");
                let set = Action::Set(variable, format!("{{{{ {fresh}{filters} }}}}").into());
                steps.insert(step + 1, Step::new(Action::If(fresh.clone(), vec![Step::new(set)], Vec::new())));
                variable = fresh;
            }
            if let Action::Request(request) = &mut steps[step].action {
                request.extract.push((variable, from));
            }
        }
        (steps, self.needed_redirects)
    }
}

impl Response {
    fn is_left_out(&self) -> bool {
        matches!(self.producer, Producer::LeftOut)
    }
}

/// The location of a value in `extract` syntax, if it is unambiguous.
fn locate(value: &str, place: &ValueLocation, body: &str) -> Option<Value> {
    match place {
        ValueLocation::Body(fallback) => value_path::locate(value, body).or(fallback.clone()),
        ValueLocation::InHeader(name, text) => {
            Some(json!({ "header": name, "regex": value_path::pattern(value, text)? }))
        }
        ValueLocation::Exact(from) | ValueLocation::Id(from, _) => Some(from.clone()),
        ValueLocation::Cookie(name, _) => Some(json!({ "cookie": name, "default": "" })),
        ValueLocation::Field(_) => None,
    }
}

/// A template of a text, with the expressions that there are for its tokens.
fn replace_words(text: &str, mut expression: impl FnMut(&str) -> Option<String>) -> String {
    let (mut template, mut done) = (String::new(), 0);
    for word in words(text) {
        let start = word.as_ptr().addr() - text.as_ptr().addr();
        if let Some(expression) = (start >= done).then(|| expression(word)).flatten() {
            template.extend([literal(&text[done..start]), expression]);
            done = start + word.len();
        }
    }
    template + &literal(&text[done..])
}
