//! Values for parameters and bodies: examples where there are any, else something of the right type.

use akrida_model::document::problem::Position;
use serde_json::{Map, Value};

use super::reference::Document;
use crate::node::Node;
use crate::note::Notes;

/// Objects in objects.
const DEPTH_MAX: usize = 16;

/// Schemas of which one operation gets values. A few that refer to several others each would otherwise be repeated without end.
const SCHEMAS_MAX: usize = 1_000;

/// Finds values for one operation, and remembers what it had to make up.
pub(super) struct Examples<'d, 'n> {
    document: &'d Document<'n>,
    made_up: Vec<String>,
    /// The schemas around what is being made: one that holds itself ends there.
    open: Vec<Position>,
    /// How often a schema was asked for a value.
    schemas: usize,
}

impl<'d, 'n> Examples<'d, 'n> {
    pub(super) fn new(document: &'d Document<'n>) -> Self {
        Self { document, made_up: Vec::new(), open: Vec::new(), schemas: 0 }
    }

    /// The value of a parameter. One that is not needed has a value only if there is an example.
    pub(super) fn of_parameter(&mut self, parameter: &Node, is_needed: bool, notes: &mut Notes) -> Option<Value> {
        if let Some(example) = self.given(parameter, notes) {
            return Some(example);
        }
        let name = parameter.str_of("name").unwrap_or_default();
        let in_content =
            parameter.field("content").and_then(|content| content.entries().first()).map(|entry| &entry.node);
        let schema = parameter.field("schema").or_else(|| in_content?.field("schema"));
        let schema = schema.and_then(|schema| self.document.resolved(schema, notes));
        if !is_needed {
            return schema.and_then(|schema| self.given(schema, notes));
        }
        Some(match schema {
            Some(schema) => self.of_schema(name, schema, notes)?,
            None => self.make_up(name, "text".into()),
        })
    }

    /// The value of a body.
    pub(super) fn of_media(&mut self, media: &Node, notes: &mut Notes) -> Option<Value> {
        if let Some(example) = self.given(media, notes) {
            return Some(example);
        }
        let schema = self.document.resolved(media.field("schema")?, notes)?;
        self.of_schema("the body", schema, notes)
    }

    /// Whether a field of a form is a file, or a list of files.
    pub(super) fn is_file(&self, form: &Node, field: &str, notes: &mut Notes) -> bool {
        let schema = form.field("schema").and_then(|schema| self.document.resolved(schema, notes));
        let property = schema.and_then(|schema| schema.path(&["properties", field]));
        let property = property.and_then(|property| self.document.resolved(property, notes));
        property.is_some_and(|one| one.field("items").unwrap_or(one).str_of("format") == Some("binary"))
    }

    /// Says what was made up, and whether anything is missing.
    pub(super) fn say_made_up(self, at: Position, notes: &mut Notes) {
        if !self.made_up.is_empty() {
            notes.add(at, format!("no example says what these are, so they are made up: {}", self.made_up.join(", ")));
        }
        if self.schemas > SCHEMAS_MAX {
            notes.add(at, format!("the body is cut short after {SCHEMAS_MAX} schemas; give an example"));
        }
    }

    fn given(&self, node: &Node, notes: &mut Notes) -> Option<Value> {
        if let Some(example) = node.field("example").or_else(|| node.field("default")).or_else(|| node.field("const")) {
            return Some(example.json());
        }
        let examples = node.field("examples")?;
        if let Some(first) = examples.items().first() {
            return Some(first.json());
        }
        let named = self.document.resolved(&examples.entries().first()?.node, notes)?;
        named.field("value").map(Node::json)
    }

    fn make_up(&mut self, name: &str, value: Value) -> Value {
        if !self.made_up.iter().any(|known| known == name) {
            self.made_up.push(name.to_owned());
        }
        value
    }

    /// A value that fits a schema; `None` if the schema stands in itself, there were too many, or nothing can be said.
    fn of_schema(&mut self, name: &str, schema: &Node, notes: &mut Notes) -> Option<Value> {
        self.schemas += 1;
        if self.schemas > SCHEMAS_MAX {
            return None;
        }
        let schema = self.document.resolved(schema, notes)?;
        if let Some(example) = self.given(schema, notes) {
            return Some(example);
        }
        if self.open.contains(&schema.at) || self.open.len() >= DEPTH_MAX {
            return None;
        }
        self.open.push(schema.at);
        let made = self.made_by(name, schema, notes);
        self.open.pop();
        made
    }

    fn made_by(&mut self, name: &str, schema: &Node, notes: &mut Notes) -> Option<Value> {
        if let Some(first) = schema.items_of("enum").first() {
            return Some(first.json());
        }
        let parts = schema.items_of("allOf");
        if !parts.is_empty() {
            return Some(self.merged(name, schema, parts, notes));
        }
        if let Some(first) = ["oneOf", "anyOf"].iter().find_map(|key| schema.items_of(key).first()) {
            return self.of_schema(name, first, notes);
        }
        let kind = schema.field("type").and_then(|kind| kind.str().or_else(|| kind.items().first()?.str()));
        Some(match kind {
            Some("object") => self.object(schema, notes),
            None if schema.field("properties").is_some() => self.object(schema, notes),
            Some("array") => {
                let item = schema.field("items").and_then(|items| self.of_schema(name, items, notes));
                item.into_iter().collect()
            }
            Some("integer" | "number") => {
                let least = schema.field("minimum").map_or(Value::from(1), Node::json);
                self.make_up(name, least)
            }
            Some("boolean") => self.make_up(name, true.into()),
            Some("null") => Value::Null,
            Some(_) | None => {
                let text = text_of(schema.str_of("format").unwrap_or_default());
                self.make_up(name, text.into())
            }
        })
    }

    /// All properties but those that only a server sets.
    fn object(&mut self, schema: &Node, notes: &mut Notes) -> Value {
        let mut object = Map::new();
        for property in schema.field("properties").map_or(&[][..], Node::entries) {
            let Some(node) = self.document.resolved(&property.node, notes) else { continue };
            if node.is_set("readOnly") {
                continue;
            }
            if let Some(value) = self.of_schema(&property.key, node, notes) {
                object.insert(property.key.clone(), value);
            }
        }
        object.into()
    }

    fn merged(&mut self, name: &str, schema: &Node, parts: &[Node], notes: &mut Notes) -> Value {
        let mut merged = Map::new();
        for part in parts {
            match self.of_schema(name, part, notes) {
                Some(Value::Object(entries)) => merged.extend(entries),
                Some(other) if parts.len() == 1 => return other,
                _ => {}
            }
        }
        if let Value::Object(entries) = self.object(schema, notes) {
            merged.extend(entries);
        }
        merged.into()
    }
}

/// A text in the format that a schema asks for.
fn text_of(format: &str) -> &'static str {
    match format {
        "date" => "2026-01-01",
        "date-time" => "2026-01-01T00:00:00Z",
        "time" => "00:00:00Z",
        "email" => "user@example.com",
        "uuid" => "00000000-0000-4000-8000-000000000000",
        "uri" | "url" => "https://example.com/",
        "hostname" => "example.com",
        "ipv4" => "192.0.2.1",
        "ipv6" => "2001:db8::1",
        "byte" => "dGV4dA==",
        _ => "text",
    }
}
