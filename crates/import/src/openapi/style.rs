//! Serializes a value as `style` and `explode` of its parameter specify.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use crate::node::Node;

/// All but the unreserved characters of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The styles of the specification, and that for `collectionFormat: tsv` of Swagger.
pub(super) const STYLES: &[&str] =
    &["simple", "label", "matrix", "form", "spaceDelimited", "pipeDelimited", "tabDelimited", "deepObject", "cookie"];

/// How a list or an object is written.
pub(super) struct Style<'n> {
    pub(super) name: &'n str,
    explode: bool,
}

/// A name with the items of its value, between which the delimiter stands.
pub(super) type Field = (String, Vec<String>);

impl<'n> Style<'n> {
    /// The style of a parameter, or of the encoding of a form field.
    pub(super) fn new(node: Option<&'n Node>, default: &'n str) -> Self {
        let name = node.and_then(|node| node.str_of("style")).unwrap_or(default);
        let explode = node.and_then(|node| node.peek("explode")?.bool()).unwrap_or(matches!(name, "form" | "cookie"));
        Self { name, explode }
    }

    pub(super) fn delimiter(&self) -> &'static str {
        match self.name {
            "spaceDelimited" => " ",
            "pipeDelimited" => "|",
            "tabDelimited" => "\t",
            _ => ",",
        }
    }

    /// A value in a query, a form or `Cookie`.
    pub(super) fn fields(&self, name: &str, value: &Value) -> Vec<Field> {
        let each = |name: &str, value| items(value).into_iter().map(|item| (name.to_owned(), vec![item])).collect();
        match value {
            Value::Object(object) if self.name == "deepObject" => {
                object.iter().flat_map(|(key, value)| self.fields(&format!("{name}[{key}]"), value)).collect()
            }
            Value::Array(list) if self.name == "deepObject" => {
                let indexed = list.iter().enumerate();
                indexed.flat_map(|(index, value)| self.fields(&format!("{name}[{index}]"), value)).collect()
            }
            Value::Object(object) if self.explode => {
                let of_property = |(key, value): (&String, _)| match value {
                    &Value::Array(_) => each(key, value),
                    _ => vec![(key.clone(), vec![text(value)])],
                };
                object.iter().flat_map(of_property).collect()
            }
            _ if self.explode => each(name, value),
            _ => vec![(name.to_owned(), items(value))],
        }
    }

    /// A value in a path or a header; `escape` is applied to all but the delimiters.
    pub(super) fn expand(&self, name: &str, value: &Value, escape: fn(&str) -> String) -> String {
        let (prefix, separator) = match self.name {
            "label" => (".", "."),
            "matrix" => (";", ";"),
            _ => ("", ","),
        };
        let delimiter = if self.delimiter() == "," { ",".to_owned() } else { escape(self.delimiter()) };
        let is_named = self.name == "matrix" || self.explode && value.is_object();
        let fields = Style { name: "form", explode: self.explode }.fields(name, value);
        let write = |(name, items): &Field| {
            let value = items.iter().map(|item| escape(item)).collect::<Vec<_>>().join(&delimiter);
            if is_named { format!("{}={value}", escape(name)) } else { value }
        };
        format!("{prefix}{}", fields.iter().map(write).collect::<Vec<_>>().join(separator))
    }
}

/// The items of a list, the keys and values of an object in turns, or the value itself.
fn items(value: &Value) -> Vec<String> {
    match value {
        Value::Array(items) => items.iter().map(text).collect(),
        Value::Object(object) => object.iter().flat_map(|(key, value)| [key.clone(), text(value)]).collect(),
        other => vec![text(other)],
    }
}

/// A value as one text; a list or an object as JSON.
pub(super) fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

pub(super) fn percent_encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Encodes what would end a value or change its meaning, and keeps the other reserved characters (`allowReserved`).
pub(super) fn percent_encode_but_reserved(text: &str) -> String {
    let keep =
        |one: char| if ":/?@!$()*,;=%".contains(one) { one.to_string() } else { percent_encode(&one.to_string()) };
    text.chars().map(keep).collect()
}
