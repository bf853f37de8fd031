//! The body of an operation, in the media type that is the simplest to send.

use akrida_draft::draft::{Body, Part, Request};
use akrida_draft::text::{is_media_type, literal, on_one_line};
use serde_json::Value;

use super::schema::Schema;
use super::style::{Style, text};
use super::values::Values;
use super::{IRRELEVANT, xml};
use crate::json::{is_too_deep, with_texts};
use crate::node::{Entry, Node};
use crate::unread;

/// How a body is written, the preferred first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Syntax {
    Json,
    Form,
    Multipart,
    Xml,
    Other,
}

impl Syntax {
    fn from_media_type(media_type: &str) -> Self {
        let essence = media_type.split(';').next().unwrap_or_default().trim().to_lowercase();
        match &*essence {
            "application/x-www-form-urlencoded" => Self::Form,
            "multipart/form-data" => Self::Multipart,
            _ if essence.contains("json") => Self::Json,
            _ if essence.ends_with("xml") => Self::Xml,
            _ => Self::Other,
        }
    }
}

/// Sets the body and its `Content-Type`.
pub(super) fn apply<'n>(values: &mut Values<'_, 'n>, body: &'n Node, request: &mut Request) {
    // An optional body is sent, too.
    body.field("required");
    let offered = body.field("content").and_then(|content| values.document.resolve(content, values.notes));
    let offered = offered.map_or(&[][..], Node::entries);
    let Some(chosen) =
        offered.iter().min_by_key(|entry| (Syntax::from_media_type(&entry.key), entry.key.contains('*')))
    else {
        return values.notes.add(body.at, "the body is left out: it has no `content`");
    };
    if let Some(media) = values.document.resolve(&chosen.node, values.notes) {
        write(values, chosen, media, request);
        // Encodings of fields that are not sent, and what `allowReserved` permits but does not require.
        unread::report(media, &[IRRELEVANT, &["encoding"]].concat(), values.notes);
    }
    offered.iter().for_each(|other| other.node.skip());
    unread::report(body, IRRELEVANT, values.notes);
}

fn write<'n>(values: &mut Values<'_, 'n>, chosen: &Entry, media: &'n Node, request: &mut Request) {
    let syntax = Syntax::from_media_type(&chosen.key);
    let schema = Schema::new(values.document, media.field("schema"));
    let mut examples = values.examples(media, &schema);
    if syntax == Syntax::Json && schema.kind() != Some("string") {
        examples = examples.into_iter().map(unquote).collect();
    }
    let is_serialized = |example: &&Value| syntax != Syntax::Json && syntax != Syntax::Multipart && example.is_string();
    let of_schema = schema.first("example").map(Node::json).filter(|_| examples.is_empty());
    let (value, schema) = match examples.first().or(of_schema.as_ref()).filter(is_serialized) {
        Some(example) => (example.clone(), schema),
        None if examples.is_empty()
            && syntax != Syntax::Other
            && schema.parts.iter().all(|p| p.entries().is_empty()) =>
        {
            values.notes.add(chosen.at, "the body has neither a schema nor an example: it is sent empty");
            (Value::Object(serde_json::Map::new()), schema)
        }
        None => match values.choose("the body", &schema, &examples, true) {
            Some(chosen) => chosen,
            None => return values.notes.add(chosen.at, "the body is left out: no value was found for it"),
        },
    };
    let is_structured = value.is_object() || value.is_array();
    let mut media_type = concrete(&chosen.key, is_structured);
    request.body = match (Syntax::from_media_type(&media_type), &value) {
        (Syntax::Json, _) if value.is_string() && schema.is_file() => Body::Text(literal(&text(&value))),
        (Syntax::Json, _) if value.is_string() || is_too_deep(&value) => Body::Text(literal(&value.to_string())),
        (Syntax::Json, _) => Body::Json(with_texts(value, &mut literal)),
        (Syntax::Form, Value::Object(object)) => {
            Body::Form(object.iter().flat_map(|(name, value)| form_fields(media, name, value)).collect())
        }
        (Syntax::Multipart, Value::Object(object)) => {
            media_type.clear();
            Body::Multipart(object.iter().flat_map(|field| parts(values, media, &schema, field)).collect())
        }
        (Syntax::Xml, _) if is_structured || !text(&value).trim_start().starts_with('<') => {
            Body::Text(literal(&xml::write(values, &schema, &value, chosen.at)))
        }
        // JSON is YAML, too.
        (Syntax::Form | Syntax::Xml | Syntax::Other, _) if !is_structured || media_type.ends_with("yaml") => {
            Body::Text(literal(&text(&value)))
        }
        _ => {
            let message = format!("the body is left out: its value cannot be written as {}", on_one_line(&chosen.key));
            return values.notes.add(chosen.at, message);
        }
    };
    set_content_type(values, chosen, &media_type, request);
}

fn set_content_type(values: &mut Values<'_, '_>, chosen: &Entry, media_type: &str, request: &mut Request) {
    let is_implied = matches!(
        (&request.body, media_type),
        (Body::Json(_), "application/json") | (Body::Form(_), "application/x-www-form-urlencoded") | (_, "")
    );
    if !is_implied && !request.add_header("Content-Type", literal(media_type)) {
        values.notes.add(chosen.at, "`Content-Type` is left out: invalid media type");
    }
}

/// A media type out of a range such as `image/*`, or the first of a list.
fn concrete(range: &str, is_structured: bool) -> String {
    match range.split(',').next().unwrap_or_default().trim() {
        "*/*" | "application/*" if is_structured => "application/json".to_owned(),
        "*/*" | "application/*" => "application/octet-stream".to_owned(),
        "text/*" => "text/plain".to_owned(),
        "image/*" => "image/png".to_owned(),
        other => other.replace('*', "x-example"),
    }
}

/// The object or list that is meant by an example of JSON that is written as a text.
fn unquote(example: Value) -> Value {
    match example.as_str().map(serde_json::from_str) {
        Some(Ok(meant @ (Value::Object(_) | Value::Array(_)))) => meant,
        _ => example,
    }
}

/// The encoding of a field, if it specifies a style. Without one, objects are sent as JSON.
fn styled<'n>(media: &'n Node, name: &str) -> Option<&'n Node> {
    let has_style = |encoding: &&Node| ["style", "explode"].iter().any(|key| encoding.field(key).is_some());
    media.path(&["encoding", name]).filter(has_style)
}

fn form_fields(media: &Node, name: &str, value: &Value) -> Vec<(String, String)> {
    let encoding = styled(media, name);
    let is_json = media.path(&["encoding", name, "contentType"]).and_then(Node::str).map(Syntax::from_media_type);
    if encoding.is_none() && (value.is_object() || is_json == Some(Syntax::Json)) {
        return vec![(name.to_owned(), literal(&value.to_string()))];
    }
    let style = Style::new(encoding, "form");
    let fields = style.fields(name, value).into_iter();
    fields.map(|(name, items)| (name, literal(&items.join(style.delimiter())))).collect()
}

fn parts<'n>(
    values: &mut Values<'_, 'n>,
    media: &Node,
    form: &Schema<'n>,
    (name, value): (&String, &Value),
) -> Vec<Part> {
    if let Some(headers) = media.path(&["encoding", name, "headers"]) {
        values.notes.add(headers.at, "the headers of a part are left out");
    }
    let property = form.property(values.document, name);
    let schema = if value.is_array() { property.item(values.document, 0) } else { property };
    if styled(media, name).is_some() && !schema.is_file() {
        let fields = form_fields(media, name, value).into_iter();
        return fields.map(|(name, content)| Part { name, content, ..Part::default() }).collect();
    }
    let declared = media.path(&["encoding", name, "contentType"]).or(schema.first("contentMediaType"));
    let part = |value: &Value| {
        let is_structured = value.is_object() || value.is_array();
        let default = (is_structured || schema.is_file()).then_some("*/*");
        let content_type = declared.and_then(Node::str).or(default).map(|range| concrete(range, is_structured));
        let content = match content_type.as_deref().map(Syntax::from_media_type) {
            Some(Syntax::Xml) if is_structured => xml::write(values, &schema, value, media.at),
            _ => text(value),
        };
        Part {
            name: name.clone(),
            content: literal(&content),
            bytes: None,
            file_name: schema.is_file().then(|| literal(name)),
            content_type: content_type.filter(|media_type| is_media_type(media_type)),
        }
    };
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().map(part).collect()
}
