//! Templates, values with templates in them, headers and named values.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_notice::Code;
use akrida_template::value::number;
use akrida_template::{Parsed, Template, TemplateError};
use akrida_text::environment::EnvironmentVariable;
use akrida_text::excerpt::shown;
use akrida_text::http_token::is_token;
use minijinja::Value;
use minijinja::value::Serde;

use super::Decoder;
use super::cursor::Cursor;
use crate::model::ValueTemplate;

/// Values with names, in the order of the file.
pub(super) type Named<T> = Vec<(Arc<str>, T)>;

impl<'n> Decoder<'n> {
    /// Text with templates.
    pub(super) fn template(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<Template> {
        let text = self.text(cursor, what)?;
        self.compile(cursor, text)
    }

    /// Compiles the text at a node. Sending the name of a variable in place of its value is always a mistake.
    pub(super) fn compile(&mut self, cursor: &Cursor<'n>, text: &str) -> Option<Template> {
        if let Some(variable) = EnvironmentVariable::meant_in(text) {
            let written = variable.key();
            let message = format!(
                "`{written}` is looked up only as a whole value under `variables`: name it there, and write `{{{{ name }}}}` \
                 here"
            );
            self.problem(cursor, message);
            return None;
        }
        let compiled = self.templates.text(text);
        self.compiled(cursor, compiled)
    }

    /// Notes the names that a template uses, or reports the reason why it was not compiled.
    pub(super) fn compiled<T: Parsed>(&mut self, cursor: &Cursor<'n>, compiled: Result<T, TemplateError>) -> Option<T> {
        match compiled {
            Ok(template) => {
                if let Some(compiled) = template.compiled() {
                    let names = self.templates.free_names(compiled);
                    self.names.used(cursor, compiled.source(), names);
                }
                Some(template)
            }
            Err(error) => {
                self.problem(cursor, format!("invalid template {:?}: {}", shown(&error.template), error.reason));
                None
            }
        }
    }

    /// A JSON value with templates in its texts.
    pub(super) fn value(&mut self, cursor: &Cursor<'n>) -> Option<ValueTemplate> {
        Some(match &cursor.node.value {
            NodeValue::Null => ValueTemplate::Literal(Value::from(())),
            NodeValue::Bool(value) => ValueTemplate::Literal(Value::from(*value)),
            NodeValue::Number(number, text) => ValueTemplate::Literal(self.number(cursor, number, text)),
            NodeValue::NotFinite(_) => {
                self.wrong_kind(cursor, "a finite number, as JSON has no other");
                return None;
            }
            NodeValue::Text(text) => self.value_of_text(cursor, text)?,
            NodeValue::List(_) => {
                let items = self.all(cursor.items().unwrap_or_default(), |decoder, item| decoder.value(&item))?;
                list(items)
            }
            NodeValue::Map(entries) => {
                let entries = self.all(entries, |decoder, entry| {
                    let value = decoder.value(&cursor.entry(entry))?;
                    match &value {
                        ValueTemplate::Expression(expression) => decoder.note_field(&entry.key, expression),
                        ValueTemplate::Text(text) => decoder.note_field(&entry.key, text),
                        _ => {}
                    }
                    Some((entry.key.clone(), value))
                })?;
                object(entries)
            }
        })
    }

    /// A number that renders as it is written. One that looks like an identifier, such as a PIN, gets a warning.
    fn number(&mut self, cursor: &Cursor<'n>, number: &serde_json::Number, text: &str) -> Value {
        let value = number::parse_as_written(text).unwrap_or_else(|| Value::from(Serde(number)));
        if matches!(text.trim_start_matches('-').as_bytes(), [b'+', ..] | [b'0', b'0'..=b'9' | b'x' | b'o', ..]) {
            let (text, plain) = (shown(text), shown(&number::strip_spelling(&value).to_string()));
            self.raise(
                Code::ValueAmbiguous,
                cursor,
                format!("{text} is the number {plain}: put it in quotes if it is text, or write {plain}"),
            );
        }
        value
    }

    fn value_of_text(&mut self, cursor: &Cursor<'n>, text: &str) -> Option<ValueTemplate> {
        if let Some(compiled) = self.templates.value(text) {
            return self.compiled(cursor, compiled).map(ValueTemplate::Expression);
        }
        Some(match self.compile(cursor, text)? {
            Template::Literal(text) => ValueTemplate::Literal(Value::from(&*text)),
            template @ Template::Dynamic(_) => ValueTemplate::Text(template),
        })
    }

    /// A JSON value without templates.
    pub(super) fn literal(&mut self, cursor: &Cursor<'n>) -> Option<Value> {
        match self.value(cursor)? {
            ValueTemplate::Literal(value) => Some(value),
            _ => {
                self.problem(cursor, "templates are not allowed in this value");
                None
            }
        }
    }

    pub(super) fn variables(&mut self, cursor: &Cursor<'n>) -> Option<Named<ValueTemplate>> {
        self.variables_with(cursor, Self::value)
    }

    /// Variables that users start with, whose values may be those of the environment.
    pub(super) fn first_variables(&mut self, cursor: &Cursor<'n>) -> Option<Named<ValueTemplate>> {
        self.variables_with(cursor, Self::value_or_environment)
    }

    fn variables_with(
        &mut self,
        cursor: &Cursor<'n>,
        value: fn(&mut Self, &Cursor<'n>) -> Option<ValueTemplate>,
    ) -> Option<Named<ValueTemplate>> {
        let entries = self.entries(cursor, "an object of variables and their values")?;
        self.all(entries, |decoder, entry| {
            let value_at = cursor.entry(entry);
            let name = decoder.variable(&value_at, &entry.key);
            let value = value(decoder, &value_at);
            if let (Some(name), Some(ValueTemplate::Literal(value))) = (&name, &value) {
                let variable =
                    if let NodeValue::Text(text) = &entry.node.value { EnvironmentVariable::parse(text) } else { None };
                let is_from_environment = variable.is_some_and(|variable| variable.default != value.as_str());
                decoder.secrets.constants.push((Arc::clone(name), value.clone(), is_from_environment));
            }
            Some((name?, value?))
        })
    }

    fn value_or_environment(&mut self, cursor: &Cursor<'n>) -> Option<ValueTemplate> {
        let text: &str = if let NodeValue::Text(text) = &cursor.node.value { text } else { "" };
        let Some(variable) = EnvironmentVariable::parse(text) else { return self.value(cursor) };
        match variable.value((self.read_file)(&variable.key())) {
            // A literal: braces in a password are no template.
            Ok(value) => {
                self.copied(cursor, value.len())?;
                Some(ValueTemplate::Literal(Value::from(value)))
            }
            Err(message) => {
                self.problem(cursor, message);
                None
            }
        }
    }

    /// Fields of a form or a query: a list gives a field several values.
    pub(super) fn fields(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<Named<Template>> {
        let entries = self.entries(cursor, what)?;
        let fields = self.all(entries, |decoder, entry| {
            let name: Arc<str> = entry.key.as_str().into();
            let texts = decoder.texts(&cursor.entry(entry), "a string or a list of strings")?;
            decoder.all(texts, |decoder, (at, text)| decoder.compile(&at, text).map(|value| (name.clone(), value)))
        })?;
        let fields: Named<Template> = fields.into_iter().flatten().collect();
        fields.iter().for_each(|(name, value)| self.note_field(name, value));
        Some(fields)
    }

    pub(super) fn header_name(&mut self, cursor: &Cursor<'n>, name: &str) -> Option<Arc<str>> {
        if is_token(name) {
            return Some(name.into());
        }
        self.problem(
            cursor,
            format!("invalid header name {:?}; allowed: letters, digits and !#$%&'*+-.^_`|~", shown(name)),
        );
        None
    }

    pub(super) fn header_value(&mut self, cursor: &Cursor<'n>) -> Option<Template> {
        let text = self.text(cursor, "the value of a header")?;
        if text.contains(['\r', '\n']) {
            self.problem(cursor, "a header value is one line, found a line break in it");
            return None;
        }
        let template = self.compile(cursor, text)?;
        let is_plain = |character: char| matches!(character, ' '..='~' | '\t');
        if matches!(template, Template::Literal(_)) && !text.chars().all(is_plain) {
            self.problem(cursor, format!("invalid header value {:?}; allowed: visible ASCII and spaces", shown(text)));
            return None;
        }
        Some(template)
    }
}

/// A list, a literal when all of its items are.
fn list(items: Vec<ValueTemplate>) -> ValueTemplate {
    let literals: Option<Vec<Value>> = items.iter().map(literal_of).collect();
    literals.map_or(ValueTemplate::List(items), |values| ValueTemplate::Literal(Value::from(values)))
}

/// An object, a literal when all of its values are.
fn object(entries: Vec<(String, ValueTemplate)>) -> ValueTemplate {
    let literals = entries.iter().map(|(key, value)| Some((key.clone(), literal_of(value)?))).collect();
    let literals: Option<Vec<(String, Value)>> = literals;
    literals.map_or(ValueTemplate::Object(entries), |values| ValueTemplate::Literal(Value::from_pairs(values)))
}

fn literal_of(value: &ValueTemplate) -> Option<Value> {
    match value {
        ValueTemplate::Literal(value) => Some(value.clone()),
        _ => None,
    }
}

/// `more` on top of `base`: an entry takes the place of the one in the base that has the same key.
pub(super) fn overridden<T: Clone>(base: &Named<T>, more: Named<T>, key: fn(&str) -> String) -> Named<T> {
    let mut merged = base.clone();
    let mut places: BTreeMap<String, usize> =
        merged.iter().enumerate().map(|(place, (name, _))| (key(name), place)).collect();
    for (name, value) in more {
        match places.get(&key(&name)) {
            Some(place) => merged[*place] = (name, value),
            None => {
                places.insert(key(&name), merged.len());
                merged.push((name, value));
            }
        }
    }
    merged
}
