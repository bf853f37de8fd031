//! Values for parameters and bodies: examples where there are any, else values that are made up to satisfy the schema.
//!
//! Each candidate is checked against its schema. Of an example that fails, what is valid stays.

use std::ptr;

use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_document::problem::Position;
use akrida_draft::note::Notes;
use akrida_draft::text::on_one_line;
use serde_json::{Map, Value};

use super::pattern::samples;
use super::reference::Document;
use super::schema::Schema;
use super::validate::{Validator, Violation};
use super::{example, scalar};
use crate::node::Node;

/// Levels of a value that have optional properties, and all levels.
const OPTIONAL_DEPTH_MAX: usize = 16;
const DEPTH_MAX: usize = 30;

/// Schemas of one operation after which only required properties get values, and after which none does. A few that
/// refer to several others each would otherwise be repeated without end.
const OPTIONAL_SCHEMAS_MAX: usize = 1_000;
const SCHEMAS_MAX: usize = 20_000;

/// Bytes of the values of one operation: a scenario cannot hold more.
const BYTES_MAX: usize = SCENARIO_BYTES_MAX;

/// A value, and the schema with the alternatives that were taken for it.
pub(super) type Chosen<'n> = (Value, Schema<'n>);

/// What is to be reported of a value.
enum Remark {
    MadeUp,
    Corrected(Violation),
    Invalid(Violation),
}

/// What a value is for.
#[derive(Clone, Copy)]
struct Slot<'a> {
    name: &'a str,
    /// What an example of the enclosing value has here.
    hint: Option<&'a Value>,
    is_required: bool,
    /// Which of several values that have to differ, from 0.
    variant: usize,
}

/// Finds the values of one operation.
pub(super) struct Values<'d, 'n> {
    pub(super) document: &'d Document<'n>,
    pub(super) notes: &'d mut Notes,
    validator: Validator<'d, 'n>,
    remarks: Vec<(String, Remark)>,
    /// The schemas around what is being made: one that holds itself ends there.
    open: Vec<&'n Node>,
    /// How often a schema was asked for a value.
    schemas: usize,
    /// The size of the examples and texts so far.
    bytes: usize,
}

impl<'d, 'n> Values<'d, 'n> {
    pub(super) fn new(document: &'d Document<'n>, notes: &'d mut Notes) -> Self {
        let validator = Validator::new(document);
        Self { document, notes, validator, remarks: Vec::new(), open: Vec::new(), schemas: 0, bytes: 0 }
    }

    /// The examples of a parameter or a media type.
    pub(super) fn examples(&mut self, node: &'n Node, schema: &Schema<'n>) -> Vec<Value> {
        let mut examples: Vec<&Node> = ["example", "x-example"].iter().filter_map(|key| node.field(key)).collect();
        examples.extend(node.items_of("examples"));
        for named in node.field("examples").map_or(&[][..], Node::entries) {
            let Some(example) = self.document.resolve(&named.node, self.notes) else { continue };
            examples.extend(example.field("value").or(example.field("dataValue")));
            if let Some(external) = example.field("externalValue").filter(|_| examples.is_empty()) {
                self.notes.add(external.at, "`externalValue` is not read: put the example under `value`");
            }
        }
        let (references, examples): (Vec<&Node>, _) = examples.into_iter().partition(|one| one.peek("$ref").is_some());
        for reference in references {
            self.notes.add(reference.at, "a `$ref` in place of the value of an example is not followed");
        }
        examples.into_iter().map(|node| self.read(node, schema)).collect()
    }

    /// A value that the description has for a schema.
    fn read(&mut self, node: &Node, schema: &Schema<'n>) -> Value {
        example::read(node, schema, self.document, self.notes)
    }

    /// The values that a schema gives itself.
    fn given(&mut self, schema: &Schema<'n>) -> Vec<Value> {
        let nodes = schema.parts.iter().flat_map(|part| {
            let single = ["const", "example", "x-example"].into_iter().filter_map(|keyword| part.field(keyword));
            single.chain(part.items_of("examples")).chain(part.field("default"))
        });
        let mut values: Vec<Value> =
            nodes.filter(|node| node.peek("$ref").is_none()).map(|node| self.read(node, schema)).collect();
        values.dedup();
        values
    }

    /// The first valid example, or else a value for the schema. What is optional has one only if the description
    /// gives it.
    pub(super) fn choose(
        &mut self,
        name: &str,
        schema: &Schema<'n>,
        examples: &[Value],
        is_required: bool,
    ) -> Option<Chosen<'n>> {
        if !is_required && examples.is_empty() && self.given(schema).is_empty() {
            return None;
        }
        let hint = examples.iter().find(|example| self.validator.check(schema, example).is_ok()).or(examples.first());
        self.value(Slot { name, hint, is_required, variant: 0 }, schema)
    }

    /// About how many bytes were made and how many schemas were checked.
    pub(super) fn effort(&self) -> usize {
        self.bytes + self.validator.checks()
    }

    /// Lists what was made up, corrected, or is invalid all the same.
    pub(super) fn report(self, at: Position) {
        let mut lists = [
            ("no example, so values are made up for", Vec::new()),
            ("examples that violate their schema are corrected", Vec::new()),
            ("no valid value was found, so give an example for", Vec::new()),
        ];
        for (name, remark) in self.remarks {
            let (list, item) = match remark {
                Remark::MadeUp => (0, name),
                Remark::Corrected(keyword) => (1, format!("{name} ({keyword})")),
                Remark::Invalid(keyword) => (2, format!("{name} ({keyword})")),
            };
            if !lists[list].1.contains(&item) {
                lists[list].1.push(item);
            }
        }
        for (what, items) in lists.iter().filter(|(_, items)| !items.is_empty()) {
            self.notes.add(at, format!("{what}: {}", items.join(", ")));
        }
        if self.schemas > OPTIONAL_SCHEMAS_MAX {
            let message = format!("the body is cut short after {OPTIONAL_SCHEMAS_MAX} schemas");
            self.notes.add(at, format!("{message}: the rest has only required properties; give an example"));
        }
    }

    /// `None` if an optional value cannot be made valid, or a required one cannot be made at all.
    fn value(&mut self, slot: Slot<'_>, schema: &Schema<'n>) -> Option<Chosen<'n>> {
        let start = self.remarks.len();
        let own = schema.name().map(|(_, node)| node).or(schema.parts.first().copied());
        let repeats = self.open.iter().filter(|open| own.is_some_and(|own| ptr::eq(**open, own))).count();
        let is_too_much = self.schemas > OPTIONAL_SCHEMAS_MAX || self.open.len() >= OPTIONAL_DEPTH_MAX || repeats > 0;
        let is_allowed = slot.hint.is_some() || !is_too_much || slot.is_required && repeats < 2;
        let depth = self.open.len();
        self.open.extend(own);
        let chosen = (is_allowed && depth < DEPTH_MAX).then(|| self.decide(slot, schema)).flatten();
        self.open.truncate(depth);
        let violation = match &chosen {
            Some((value, _)) => self.validator.check(schema, value).err(),
            None if schema.is_set("nullable") && slot.is_required => return Some((Value::Null, schema.clone())),
            None => Some("required"),
        };
        let Some(keyword) = violation else { return chosen };
        if !slot.is_required {
            self.remarks.truncate(start);
            self.remarks.extend(slot.hint.map(|_| (slot.name.to_owned(), Remark::Corrected(keyword))));
            return None;
        }
        // The innermost cause is enough.
        if !self.remarks[start..].iter().any(|(_, remark)| matches!(remark, Remark::Invalid(_))) {
            self.remarks.push((slot.name.to_owned(), Remark::Invalid(keyword)));
        }
        chosen
    }

    /// The value of the first alternative that gives a valid one, or else that of the first.
    fn decide(&mut self, slot: Slot<'_>, schema: &Schema<'n>) -> Option<Chosen<'n>> {
        self.schemas += 1;
        schema.unresolved.iter().for_each(|(at, message)| self.notes.add(*at, message.clone()));
        for keyword in schema.unknown_keywords() {
            self.notes.add(keyword.at, format!("the schema keyword `{}` is not translated", on_one_line(&keyword.key)));
        }
        if self.schemas > SCHEMAS_MAX || self.bytes > BYTES_MAX || !schema.unresolved.is_empty() && slot.hint.is_none()
        {
            return None;
        }
        let given = self.given(schema);
        let offered = slot.hint.map_or_else(|| given.iter().skip(slot.variant).collect(), |hint| vec![hint]);
        let mut candidates =
            offered.iter().flat_map(|value| [Some((*value).clone()), convert(value, schema)]).flatten();
        if let Some(valid) = candidates.find(|value| self.validator.check(schema, value).is_ok()) {
            self.bytes += valid.to_string().len();
            return Some((valid, schema.clone()));
        }
        let slot = Slot { hint: offered.first().copied(), ..slot };
        let document = self.document;
        let Some(choice) = schema.next_choice(document) else { return Some((self.make(slot, schema), schema.clone())) };
        let start = self.remarks.len();
        let mut alternatives: Vec<Schema<'n>> = schema.decide(document, choice).collect();
        alternatives.sort_by_cached_key(|one| (one.kind() == Some("null"), self.distance(one, slot.hint)));
        let mut fallback = None;
        for alternative in &alternatives {
            let chosen = self.decide(slot, alternative);
            if chosen.as_ref().is_some_and(|(value, _)| self.validator.check(alternative, value).is_ok()) {
                return chosen;
            }
            let remarks = self.remarks.split_off(start);
            fallback = fallback.or(chosen.map(|chosen| (chosen, remarks)));
        }
        let (chosen, remarks) = fallback?;
        self.remarks.extend(remarks);
        Some(chosen)
    }

    /// How many properties of an example an alternative does not know or allow.
    fn distance(&self, schema: &Schema<'n>, hint: Option<&Value>) -> usize {
        let is_foreign = |(name, value): &(&String, &Value)| {
            let property = schema.property(self.document, name);
            property.parts.is_empty() || self.validator.check(&property, value).is_err()
        };
        hint.and_then(Value::as_object).into_iter().flatten().filter(is_foreign).count()
    }

    /// A value for a schema without choices and without a valid example.
    fn make(&mut self, slot: Slot<'_>, schema: &Schema<'n>) -> Value {
        let start = self.remarks.len();
        let allowed = schema.first("enum").map_or(&[][..], Node::items);
        let value = match schema.kind().filter(|_| allowed.is_empty()) {
            Some("object") => self.object(slot, schema),
            Some("array") => self.array(slot, schema),
            _ => self.scalar(slot, schema, allowed),
        };
        self.bytes += value.as_str().map_or(0, str::len);
        let is_explained = self.remarks[start..].iter().any(|(_, remark)| matches!(remark, Remark::Corrected(_)));
        let is_converted = |hint: &&Value| has_same_keys(hint, &value) && !schema.is_set("uniqueItems");
        if let Some(hint) = slot.hint.filter(|hint| !is_explained && !is_converted(hint))
            && let Err(keyword) = self.validator.check(schema, hint)
        {
            self.remarks.push((slot.name.to_owned(), Remark::Corrected(keyword)));
        }
        value
    }

    fn scalar(&mut self, slot: Slot<'_>, schema: &Schema<'n>, allowed: &[Node]) -> Value {
        let mut known = self.given(schema);
        let listed = allowed.iter().map(|node| self.read(node, schema));
        known.extend(listed.map(|value| convert(&value, schema).unwrap_or(value)));
        known.sort_by_key(Value::is_null);
        let is_valid = |value: &&Value| self.validator.check(schema, value).is_ok();
        let mut valid: Vec<&Value> = Vec::new();
        for value in known.iter().filter(is_valid) {
            valid.extend(Some(value).filter(|value| !valid.contains(value)));
            if valid.len() > slot.variant {
                break;
            }
        }
        if let Some(value) = valid.get(slot.variant).or(valid.first().filter(|_| !allowed.is_empty())) {
            return (*value).clone();
        }
        let candidates = match schema.kind() {
            _ if !allowed.is_empty() => known.clone(),
            Some("integer" | "number") => {
                let numbers = scalar::numbers(schema, slot.variant);
                numbers.iter().filter(is_valid).nth(slot.variant).cloned().map_or(numbers, |number| vec![number])
            }
            Some("boolean") => vec![slot.variant.is_multiple_of(2).into()],
            Some("null") => return Value::Null,
            _ => scalar::texts(schema, slot.variant),
        };
        let value = candidates.iter().find(is_valid).or(candidates.first()).cloned();
        let remark = if value.is_some() { Remark::MadeUp } else { Remark::Invalid("unsupported pattern") };
        self.remarks.push((slot.name.to_owned(), remark));
        value.unwrap_or_else(|| "text".into())
    }

    fn array(&mut self, slot: Slot<'_>, schema: &Schema<'n>) -> Value {
        let hints = match slot.hint {
            Some(Value::Array(items)) => &items[..],
            other => other.map_or(&[][..], std::slice::from_ref),
        };
        let least = schema.at_least("minItems").min(OPTIONAL_SCHEMAS_MAX);
        let positional = schema.first("prefixItems").or(schema.first("items")).map_or(0, |list| list.items().len());
        let length = least.max(hints.len()).max(positional).max(1).min(schema.at_most("maxItems"));
        let mut items = Vec::new();
        for index in 0..length {
            let contained = schema.first("contains").filter(|_| index == 0);
            let item = Schema::new(self.document, schema.item(self.document, index).parts.into_iter().chain(contained));
            let is_unique = schema.is_set("uniqueItems");
            let hint = hints.get(index).filter(|hint| !is_unique || !items.contains(*hint));
            let variant = slot.variant + if is_unique { index } else { 0 };
            let slot = Slot { hint, is_required: index < least, variant, ..slot };
            items.extend(self.value(slot, &item).map(|(value, _)| value));
        }
        items.into()
    }

    /// The properties of the example and the required ones; without an example, all that a client may send.
    fn object(&mut self, slot: Slot<'_>, schema: &Schema<'n>) -> Value {
        let example = slot.hint.and_then(Value::as_object);
        let mut hints = example.cloned().unwrap_or_default();
        let mut required: Vec<&str> = schema.required().collect();
        for (name, subtype) in schema.discriminators(self.document) {
            required.push(name);
            if self.validator.check(&schema.property(self.document, name), &subtype.into()).is_ok() {
                hints.entry(name).or_insert(subtype.into());
            }
        }
        let declared = schema.properties().map(|property| &*property.key);
        let mut names: Vec<&str> = example.map_or_else(|| declared.collect(), |all| all.keys().map(|k| &**k).collect());
        names.extend(&required);
        let least = schema.at_least("minProperties").min(OPTIONAL_SCHEMAS_MAX);
        let further = further_names(schema, least);
        let mut object = Map::new();
        for (index, name) in names.iter().copied().chain(further.iter().map(|name| &**name)).enumerate() {
            let is_further = index >= names.len();
            if object.contains_key(name) || is_further && object.len() >= least {
                continue;
            }
            let property = schema.property(self.document, name);
            if property.is_set("readOnly") {
                continue;
            }
            let is_required = is_further || required.contains(&name);
            let slot = Slot { name, hint: hints.get(name), is_required, variant: slot.variant };
            object.extend(self.value(slot, &property).map(|(value, _)| (name.to_owned(), value)));
        }
        self.reduce(schema, object, &required)
    }

    /// Optional properties may exclude each other, or make a second alternative of `oneOf` hold: keeps those that fit.
    fn reduce(&self, schema: &Schema<'n>, full: Map<String, Value>, required: &[&str]) -> Value {
        let is_valid = |value: &Value| self.validator.check(schema, value).is_ok();
        let whole = Value::Object(full.clone());
        if is_valid(&whole) {
            return whole;
        }
        let select = |names: &[&str]| -> Value {
            full.iter().filter(|(name, _)| names.contains(&&***name)).map(|(k, v)| (k.clone(), v.clone())).collect()
        };
        let mut kept = required.to_vec();
        for name in full.keys().filter(|name| !required.contains(&&***name)) {
            kept.push(name);
            if !matches!(self.validator.check(schema, &select(&kept)), Ok(()) | Err("minProperties")) {
                kept.pop();
            }
        }
        Some(select(&kept)).filter(is_valid).unwrap_or(whole)
    }
}

/// What an example of the wrong type means: `zip: 12345` of a string, or JSON in a text.
fn convert(example: &Value, schema: &Schema<'_>) -> Option<Value> {
    match (example, schema.kind()?) {
        (Value::Number(_) | Value::Bool(_), "string") => Some(example.to_string().into()),
        (Value::String(text), kind) if kind != "string" => serde_json::from_str(text).ok(),
        _ => None,
    }
}

fn has_same_keys(example: &Value, value: &Value) -> bool {
    match (example, value) {
        (Value::Object(example), Value::Object(value)) => example.keys().eq(value.keys()),
        (Value::Array(example), Value::Array(value)) => example.len() == value.len(),
        _ => false,
    }
}

/// Names for properties that a schema asks for by their number alone.
fn further_names(schema: &Schema<'_>, count: usize) -> Vec<String> {
    let by_key = schema.first("patternProperties").and_then(|patterns| Some(&*patterns.entries().first()?.key));
    let pattern = by_key.or_else(|| schema.first("propertyNames")?.str_of("pattern"));
    let name = |variant: usize| {
        let sample = pattern.and_then(|pattern| samples(pattern, 4, variant).into_iter().next());
        sample.unwrap_or_else(|| format!("key{}", variant + 1))
    };
    (0..count).map(name).collect()
}
