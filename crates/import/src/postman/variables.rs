//! The variables of Postman in their scopes, and `{{name}}` as templates.
//!
//! Requests are translated in the order in which they run, so this knows at each use what scripts have set before.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use akrida_document::problem::Position;
use akrida_draft::draft::{Variable, unique_identifier};
use akrida_draft::note::Notes;
use akrida_draft::text::{literal, on_one_line};

use super::dynamic;
use crate::node::Node;

/// The references that are followed for one text. Values may refer to each other in a circle.
const EXPANSIONS_MAX: usize = 100;

/// A narrower scope, which comes later here, hides the wider ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    #[default]
    Globals,
    Collection,
    Environment,
    Local,
}

/// What is known about the type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ValueType {
    Text,
    Integer,
    Float,
    /// A string or a number.
    Scalar,
    Any,
}

impl ValueType {
    /// The type of a value that has either.
    pub(super) fn merge(self, other: Self) -> Self {
        match (self, other) {
            _ if self == other => self,
            (Self::Any, _) | (_, Self::Any) => Self::Any,
            (Self::Float, _) | (_, Self::Float) => Self::Float,
            _ => Self::Scalar,
        }
    }

    /// Code that is rendered as JavaScript writes the value: `true` and `5`, where a template gives `True` and `5.0`.
    pub(super) fn as_text(self, code: &str) -> String {
        match self {
            Self::Any => format!(
                "({code} if {code} is string else {code} | join(',') if {code} is sequence else {code} | tojson)"
            ),
            Self::Float => format!("({code} | int if {code} is number and {code} == {code} // 1 else {code})"),
            _ => code.to_owned(),
        }
    }
}

/// Where a text is sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RequestPart {
    Text,
    /// Postman does not encode `&`, `+` and `?` in the values that it inserts.
    Url,
    /// A string under `json`, where an expression alone would keep its type.
    JsonString,
}

#[derive(Clone, Copy, Debug)]
enum DeclaredType {
    Integer,
    Boolean,
}

#[derive(Debug, Default)]
struct Definition {
    /// Its name in the scenario.
    identifier: String,
    /// The value at the start, in Postman's syntax.
    text: Option<String>,
    /// The type of that value for scripts, if it is no string.
    declared_type: Option<DeclaredType>,
    scope: Scope,
    /// Whether a wider scope has a value of this name too.
    hides_value: bool,
    is_secret: bool,
    at: Option<Position>,
    file: Option<String>,
    /// The type of what scripts have assigned so far.
    assigned: Option<ValueType>,
    /// A text with references that a script has assigned: they are resolved at each use.
    alias: Option<String>,
    untranslated_setter: Option<Position>,
    /// Where credentials were left out because it was empty.
    empty_credentials: Option<Position>,
    uses: usize,
    first_use: Option<Position>,
    /// Whether it is empty without a value. Otherwise it is sent as `{{name}}`, as Postman does.
    is_empty_if_undefined: bool,
}

impl Definition {
    fn move_to(&mut self, scope: Scope) {
        let has_value = self.assigned.is_some() || self.text.as_deref().is_some_and(|text| !text.is_empty());
        self.hides_value |= has_value && scope > self.scope;
        self.scope = scope;
    }

    /// The text that it stands for at this point of the run, if that is known.
    fn known_text(&self) -> Option<&str> {
        let is_unchanged = self.assigned.is_none() && self.untranslated_setter.is_none();
        self.alias.as_deref().or(self.text.as_deref().filter(|_| is_unchanged))
    }

    fn value_type(&self) -> ValueType {
        match self.assigned {
            Some(assigned) if self.text.as_deref().is_some_and(|text| !text.is_empty()) => {
                assigned.merge(ValueType::Text)
            }
            assigned => assigned.unwrap_or(ValueType::Text),
        }
    }
}

/// The variables of a collection and its environments.
#[derive(Debug, Default)]
pub(super) struct Variables {
    definitions: BTreeMap<String, Definition>,
    /// The variables that scripts need for themselves, by a key for what they hold.
    temporaries: BTreeMap<String, String>,
    /// All names in the scenario, in upper case: secrets get variables of the environment that are named so.
    identifiers: BTreeSet<String>,
}

impl Variables {
    /// Defines the enabled variables of a list. The last of a name in the narrowest scope counts.
    pub(super) fn define(&mut self, list: &[Node], scope: Scope, file: Option<&str>) {
        for node in super::enabled(list) {
            let Some(name) = node.field("key").or_else(|| node.field("id")).and_then(Node::written) else { continue };
            let text = node.peek("value").and_then(Node::written).unwrap_or_default();
            let is_secret = node.str_of("type") == Some("secret");
            let definition = self.definition(&name);
            definition.is_secret |= is_secret;
            if definition.scope <= scope {
                definition.move_to(scope);
                (definition.declared_type, definition.text) = (declared_type(node, &text), Some(text));
                (definition.at, definition.file) = (Some(node.at), file.map(str::to_owned));
            }
        }
    }

    fn definition(&mut self, name: &str) -> &mut Definition {
        let identifiers = &mut self.identifiers;
        let new = || Definition { identifier: take_identifier(identifiers, name), ..Definition::default() };
        self.definitions.entry(name.to_owned()).or_insert_with(new)
    }

    /// The name of a variable that is none of Postman's. The same key gives the same one.
    pub(super) fn temporary(&mut self, key: &str, name: &str) -> String {
        self.temporaries.entry(key.to_owned()).or_insert_with(|| take_identifier(&mut self.identifiers, name)).clone()
    }

    pub(super) fn is_shadowed(&self, name: &str, scope: Scope) -> bool {
        self.definitions.get(name).is_some_and(|definition| definition.scope > scope)
    }

    /// Whether unsetting a variable in a scope would show the value of a wider one.
    pub(super) fn has_wider_value(&mut self, name: &str, scope: Scope) -> bool {
        let definition = self.definition(name);
        definition.move_to(scope.max(definition.scope));
        definition.hides_value
    }

    /// Records that a script sets a variable, and returns its name in the scenario.
    pub(super) fn assign(&mut self, name: &str, scope: Scope, value_type: ValueType) -> String {
        let definition = self.definition(name);
        definition.move_to(scope);
        definition.alias = None;
        definition.is_empty_if_undefined |= definition.uses == 0;
        definition.assigned = Some(definition.assigned.map_or(value_type, |known| known.merge(value_type)));
        definition.identifier.clone()
    }

    /// Records that a script sets a variable to a text with references.
    pub(super) fn alias(&mut self, name: &str, scope: Scope, text: &str) {
        let definition = self.definition(name);
        definition.move_to(scope);
        definition.alias = Some(text.to_owned());
    }

    pub(super) fn set_by_untranslated_script(&mut self, name: &str, at: Position) {
        self.definition(name).untranslated_setter.get_or_insert(at);
    }

    /// The code for a variable that a script reads in a scope; `None` if the scenario has no such value.
    pub(super) fn read(&mut self, name: &str, scope: Scope, at: Position) -> Option<(String, ValueType)> {
        if name.starts_with('$') || self.is_shadowed(name, scope) || self.definition(name).alias.is_some() {
            return None;
        }
        self.leave_empty(name);
        let (variable, value_type) = self.record_use(name, at);
        let definition = self.definition(name);
        Some(match (definition.declared_type, definition.assigned) {
            (Some(DeclaredType::Integer), None | Some(ValueType::Integer)) => {
                (format!("({variable} | int)"), ValueType::Integer)
            }
            (Some(DeclaredType::Boolean), _) => (format!("({variable} in ['true', true])"), ValueType::Any),
            _ => (variable, value_type),
        })
    }

    /// Declares a text a secret, and returns one that refers to variables for it.
    pub(super) fn declare_secret(&mut self, text: &str, at: Position) -> String {
        if find_reference(text, 0).is_some() {
            names_in(text).for_each(|name| self.definition(name).is_secret = true);
            return text.to_owned();
        }
        // No reference of a collection has a control character.
        let name = format!("api_key\0{}:{}", at.line, at.column);
        if !self.definitions.contains_key(&name) {
            let identifier = take_identifier(&mut self.identifiers, "api_key");
            let definition = Definition {
                identifier,
                text: Some(text.to_owned()),
                is_secret: true,
                at: Some(at),
                ..Definition::default()
            };
            self.definitions.insert(name.clone(), definition);
        }
        format!("{{{{{name}}}}}")
    }

    /// Whether a reference has no value so far, as scripts see it.
    pub(super) fn is_empty_or_undefined(&self, reference: &str) -> bool {
        let is_undefined = |definition: &Definition| {
            definition.text.is_none() && definition.assigned.is_none() && definition.untranslated_setter.is_none()
        };
        self.resolve(reference).is_empty()
            || names_in(reference).all(|name| self.definitions.get(name).is_none_or(is_undefined))
    }

    /// Records that credentials are left out because the variables of a text are empty.
    pub(super) fn record_empty_credentials(&mut self, text: &str, at: Position) {
        names_in(text).for_each(|name| self.definition(name).empty_credentials = Some(at));
    }

    /// Makes a variable empty if it has no value.
    pub(super) fn leave_empty(&mut self, name: &str) {
        self.definition(name).is_empty_if_undefined = true;
    }

    fn record_use(&mut self, name: &str, at: Position) -> (String, ValueType) {
        let definition = self.definition(name);
        definition.uses += 1;
        definition.first_use.get_or_insert(at);
        (definition.identifier.clone(), definition.value_type())
    }

    /// A text with the values that are known at this point of the run. Other references stay.
    pub(super) fn resolve(&self, text: &str) -> String {
        self.substitute(text, |_| true)
    }

    fn substitute(&self, text: &str, is_wanted: impl Fn(&str) -> bool) -> String {
        let (mut text, mut start, mut expansions) = (text.to_owned(), 0, 0);
        while let Some(span) = find_reference(&text, start).filter(|_| expansions < EXPANSIONS_MAX) {
            let known = self.definitions.get(name_in(&text, &span)).and_then(Definition::known_text);
            // The inner part of `{{host_{{stage}}}}` makes a name.
            let outer = text[..span.start].rfind(['{', '}']).filter(|at| text[..=*at].ends_with("{{"));
            let outer = outer.filter(|_| {
                text[span.end..].find(['{', '}']).is_some_and(|at| text[span.end + at..].starts_with("}}"))
            });
            match known.filter(|value| outer.is_some() || is_wanted(value)) {
                Some(value) => {
                    start = outer.map_or(span.start, |at| at - 1);
                    text.replace_range(span, value);
                    expansions += 1;
                }
                None => start = span.end,
            }
        }
        text
    }

    /// A text with references as a template.
    pub(super) fn template(&mut self, text: &str, place: RequestPart, at: Position, notes: &mut Notes) -> String {
        // Postman resolves the references in a value at each use, where a scenario would do so once.
        let text = self.substitute(text, |value| find_reference(value, 0).is_some());
        let (mut template, mut start) = (String::with_capacity(text.len()), 0);
        while let Some(span) = find_reference(&text, start) {
            let name = name_in(&text, &span);
            let before = &text[start..span.start];
            if before.rsplit_once("{{").is_some_and(|(_, rest)| !rest.is_empty() && !rest.contains(['{', '}'])) {
                notes.add(at, format!("a variable whose name depends on `{}` is not translated", on_one_line(name)));
            }
            let known = self.definitions.get(name).map(Definition::known_text);
            let (code, value_type) = match dynamic::expression(name).filter(|_| known.is_none()) {
                Some((code, value_type)) => (code.to_owned(), value_type),
                None if known.is_none() && name.starts_with("$random") => {
                    notes.add(at, format!("{{{{{name}}}}} has no counterpart: a random string is sent"));
                    ("random_string(8)".to_owned(), ValueType::Text)
                }
                None => self.record_use(name, at),
            };
            let definition = self.definitions.get(name);
            let is_reserved = |text: &str| text.contains(['&', '+', '?', '#', '%']);
            let filter = match (place, value_type) {
                (RequestPart::Url, _) if definition.and_then(Definition::known_text).is_some_and(is_reserved) => {
                    " | safe"
                }
                (RequestPart::Url, _)
                    if definition.is_some_and(|known| known.assigned.is_some()) && text[..span.start].contains('?') =>
                {
                    " | safe"
                }
                (RequestPart::JsonString, ValueType::Integer | ValueType::Float | ValueType::Scalar)
                    if span == (0..text.len()) =>
                {
                    " | string"
                }
                _ => "",
            };
            template.push_str(&format!("{}{{{{ {}{filter} }}}}", literal(before), value_type.as_text(&code)));
            start = span.end;
        }
        template + &literal(&text[start..])
    }

    /// The value of a variable of the scenario that is no secret and that no script changes.
    pub(super) fn constant(&self, identifier: &str) -> Option<&str> {
        let definition = self.definitions.values().find(|definition| definition.identifier == identifier)?;
        definition.known_text().filter(|_| !definition.is_secret)
    }

    /// Records that so many uses of a variable of the scenario are gone.
    pub(super) fn remove_uses(&mut self, identifier: &str, uses: usize) {
        for definition in self.definitions.values_mut().filter(|definition| definition.identifier == identifier) {
            definition.uses = definition.uses.saturating_sub(uses);
        }
    }

    /// The variables that the scenario uses, each behind those that its value needs.
    pub(super) fn into_used(mut self, notes: &mut Notes) -> Vec<Variable> {
        for (name, definition) in self
            .definitions
            .iter()
            .filter(|(_, definition)| definition.assigned.is_none() && definition.untranslated_setter.is_none())
        {
            if let Some(at) = definition.empty_credentials {
                notes.add(
                    at,
                    format!("no credentials are sent: `{}` is empty; --environment FILE sets it", on_one_line(name)),
                );
            }
        }
        let composite =
            self.definitions.iter().filter(|(_, definition)| definition.uses > 0).filter_map(|(name, definition)| {
                let text = definition.text.clone().filter(|text| find_reference(text, 0).is_some())?;
                Some((name.clone(), text, definition.first_use?))
            });
        let mut templates = BTreeMap::new();
        for (name, text, at) in composite.collect::<Vec<_>>() {
            templates.insert(name, self.template(&text, RequestPart::Text, at, notes));
        }
        let mut used: Vec<_> = self.definitions.into_iter().filter(|(_, definition)| definition.uses > 0).collect();
        used.sort_by_key(|(name, definition)| (templates.contains_key(name), definition.first_use));
        let variables = used.into_iter().map(|(name, definition)| {
            let comment =
                missing_value(&name, &definition).map(|message| notes.add_placed(None, definition.first_use, message));
            let undefined = if definition.is_empty_if_undefined { String::new() } else { format!("{{{{{name}}}}}") };
            let value = templates.remove(&name).unwrap_or_else(|| literal(&definition.text.unwrap_or(undefined)));
            let Definition { identifier, is_secret, at, file, .. } = definition;
            Variable { name: identifier, value: value.into(), comment, is_secret, at, file }
        });
        variables.collect()
    }
}

fn declared_type(variable: &Node, text: &str) -> Option<DeclaredType> {
    let is_string = match variable.str_of("type") {
        Some("string") => true,
        Some("number" | "boolean") => false,
        _ => variable.str_of("value").is_some(),
    };
    match text {
        _ if is_string => None,
        "true" | "false" => Some(DeclaredType::Boolean),
        _ => text.parse::<i64>().ok().map(|_| DeclaredType::Integer),
    }
}

/// Why a variable lacks the value that it has in Postman.
fn missing_value(name: &str, definition: &Definition) -> Option<String> {
    let name = on_one_line(name);
    if let Some(at) = definition.untranslated_setter {
        return Some(format!(
            "`{name}` is set by the untranslated statement on line {}: write an `extract` or `set`",
            at.line
        ));
    }
    let is_missing = definition.text.is_none() && definition.assigned.is_none();
    is_missing.then(|| format!("`{name}` has no value: give it one in the scenario, or import with --environment FILE"))
}

fn take_identifier(taken: &mut BTreeSet<String>, name: &str) -> String {
    let name = if name.contains(|character: char| character.is_ascii_alphanumeric()) { name } else { "variable" };
    let identifier = unique_identifier(name, |name| taken.contains(&name.to_uppercase()));
    taken.insert(identifier.to_uppercase());
    identifier
}

/// The bytes of the next `{{name}}`, whose name has no braces.
pub(super) fn find_reference(text: &str, mut start: usize) -> Option<Range<usize>> {
    loop {
        start += text[start..].find("{{")?;
        let end = start + 2 + text[start + 2..].find(['{', '}'])?;
        if text[end..].starts_with("}}") {
            return Some(start..end + 2);
        }
        start += 1;
    }
}

pub(super) fn name_in<'t>(text: &'t str, reference: &Range<usize>) -> &'t str {
    &text[reference.start + 2..reference.end - 2]
}

fn names_in(text: &str) -> impl Iterator<Item = &str> {
    let references = std::iter::successors(find_reference(text, 0), |last| find_reference(text, last.end));
    references.map(|reference| name_in(text, &reference))
}
