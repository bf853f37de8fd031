//! Checks a value of a request against a schema, in the dialects of Swagger 2 and OpenAPI 3.0 and 3.1 at once.
//!
//! It reads the nodes of the description in place. A library would need each of thousands of subschemas converted to one
//! dialect and compiled, only to choose between alternatives.

use std::cell::Cell;
use std::ptr;

use serde_json::{Map, Value};

use super::reference::Document;
use super::scalar::has_format;
use super::schema::{Schema, types};
use crate::node::Node;

/// Schemas that are checked for one operation; alternatives within alternatives multiply.
const CHECKS_MAX: usize = 500_000;

/// Alternatives within alternatives, for one value.
const NESTING_MAX: usize = 100;

/// The keyword that a value violates.
pub(super) type Violation = &'static str;

/// Checks the values of one operation.
pub(super) struct Validator<'d, 'n> {
    document: &'d Document<'n>,
    checks: Cell<usize>,
}

impl<'d, 'n> Validator<'d, 'n> {
    pub(super) fn new(document: &'d Document<'n>) -> Self {
        Self { document, checks: Cell::new(0) }
    }

    pub(super) fn checks(&self) -> usize {
        self.checks.get()
    }

    pub(super) fn check(&self, schema: &Schema<'n>, value: &Value) -> Result<(), Violation> {
        self.check_within(&[], schema, value)
    }

    /// `outer` are the schemas that are being checked for the same value: they may refer to each other.
    fn check_within(&self, outer: &[&Schema<'n>], schema: &Schema<'n>, value: &Value) -> Result<(), Violation> {
        self.checks.set(self.checks.get() + 1);
        ensure(self.checks.get() <= CHECKS_MAX && outer.len() <= NESTING_MAX, "too many schemas to check")?;
        if value.is_null() && (schema.is_set("nullable") || schema.is_set("x-nullable")) {
            return Ok(());
        }
        let open = [outer, &[schema]].concat();
        let is_outer = |part: &Node| outer.iter().flat_map(|schema| &schema.parts).any(|known| ptr::eq(*known, part));
        for &part in schema.parts.iter().filter(|part| !is_outer(part)) {
            self.check_keywords(part, value)?;
            self.check_combinations(&open, part, value)?;
        }
        match value {
            Value::Object(object) => self.check_object(&open, schema, object),
            Value::Array(items) => (items.iter().enumerate())
                .try_for_each(|(index, item)| self.check(&schema.item(self.document, index), item)),
            _ => Ok(()),
        }
    }

    fn check_object(
        &self,
        open: &[&Schema<'n>],
        schema: &Schema<'n>,
        object: &Map<String, Value>,
    ) -> Result<(), Violation> {
        let is_read_only = |name| open.iter().any(|schema| schema.property(self.document, name).is_set("readOnly"));
        ensure(schema.required().all(|name| object.contains_key(name) || is_read_only(name)), "required")?;
        let dependencies = schema.all("dependentRequired").chain(schema.all("dependencies")).flat_map(Node::entries);
        let needed = dependencies.filter(|entry| object.contains_key(&entry.key)).flat_map(|entry| entry.node.items());
        ensure(needed.filter_map(Node::str).all(|name| object.contains_key(name)), "dependentRequired")?;
        let names = Schema::new(self.document, schema.all("propertyNames"));
        object.iter().try_for_each(|(name, value)| {
            ensure(names.parts.is_empty() || self.check(&names, &name.as_str().into()).is_ok(), "propertyNames")?;
            let property = schema.property(self.document, name);
            ensure(!property.is_set("readOnly"), "readOnly")?;
            self.check(&property, value)
        })
    }

    fn check_combinations(&self, open: &[&Schema<'n>], part: &'n Node, value: &Value) -> Result<(), Violation> {
        let holds = |node: &'n Node| self.check_within(open, &Schema::new(self.document, [node]), value).is_ok();
        let (any_of, one_of) = (part.items_of("anyOf"), part.items_of("oneOf"));
        ensure(any_of.is_empty() || any_of.iter().any(holds), "anyOf")?;
        // A discriminator decides between several that hold.
        let enough = if part.field("discriminator").is_some() { 1 } else { 2 };
        ensure(one_of.is_empty() || one_of.iter().filter(|node| holds(node)).take(enough).count() == 1, "oneOf")?;
        ensure(!part.field("not").is_some_and(holds), "not")?;
        let branch = part.field("if").and_then(|condition| part.field(if holds(condition) { "then" } else { "else" }));
        ensure(branch.is_none_or(holds), "if")?;
        if let (Some(contains), Some(items)) = (part.field("contains"), value.as_array()) {
            let contains = Schema::new(self.document, [contains]);
            ensure(items.iter().any(|item| self.check(&contains, item).is_ok()), "contains")?;
        }
        Ok(())
    }

    /// The keywords that hold no schemas.
    fn check_keywords(&self, part: &Node, value: &Value) -> Result<(), Violation> {
        ensure(part.bool() != Some(false), "additionalProperties")?;
        ensure(part.field("type").is_none_or(|node| types(node).any(|kind| has_type(value, kind))), "type")?;
        ensure(part.field("const").is_none_or(|only| is_equal(only, value)), "const")?;
        let allowed = part.field("enum").filter(|allowed| allowed.entries().is_empty());
        ensure(allowed.is_none_or(|allowed| allowed.items().iter().any(|one| is_equal(one, value))), "enum")?;
        let bound = |keyword| part.field(keyword).and_then(|node| node.json().as_f64());
        let within = |size: f64, least: Violation, most: Violation| {
            ensure(bound(least).is_none_or(|least| size >= least), least)?;
            ensure(bound(most).is_none_or(|most| size <= most), most)
        };
        match value {
            Value::String(text) => {
                within(text.chars().count() as f64, "minLength", "maxLength")?;
                ensure(part.str_of("format").is_none_or(|format| has_format(text, format)), "format")?;
                let pattern = part.str_of("pattern");
                ensure(pattern.is_none_or(|pattern| self.document.patterns.allows(pattern, text)), "pattern")
            }
            Value::Number(number) => {
                let number = number.as_f64().unwrap_or_default();
                within(number, "minimum", "maximum")?;
                // Before OpenAPI 3.1, a boolean makes the other bound exclusive.
                let exclusive = |keyword, other| if part.is_set(keyword) { bound(other) } else { bound(keyword) };
                ensure(exclusive("exclusiveMinimum", "minimum").is_none_or(|min| number > min), "exclusiveMinimum")?;
                ensure(exclusive("exclusiveMaximum", "maximum").is_none_or(|max| number < max), "exclusiveMaximum")?;
                let times = bound("multipleOf").map(|step| number / step);
                ensure(times.is_none_or(|times| (times - times.round()).abs() < 1e-9), "multipleOf")
            }
            Value::Array(items) => {
                within(items.len() as f64, "minItems", "maxItems")?;
                let is_repeated = || (1..items.len()).any(|index| items[..index].contains(&items[index]));
                ensure(!(part.is_set("uniqueItems") && is_repeated()), "uniqueItems")
            }
            Value::Object(object) => within(object.len() as f64, "minProperties", "maxProperties"),
            Value::Null | Value::Bool(_) => Ok(()),
        }
    }
}

fn ensure(holds: bool, keyword: Violation) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(keyword) }
}

fn has_type(value: &Value, kind: &str) -> bool {
    match kind {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" | "file" => value.is_string(),
        "integer" => value.is_i64() || value.is_u64(),
        "number" => value.is_number(),
        "boolean" => value.is_boolean(),
        "null" => value.is_null(),
        _ => true,
    }
}

/// `enum: [1, true]` of a string means the texts, as their author forgot the quotes.
fn is_equal(node: &Node, value: &Value) -> bool {
    let json = node.json();
    json == *value
        || value.is_number() && json.as_f64() == value.as_f64()
        || value.is_string() && node.written().as_deref() == value.as_str()
}
