//! Translates the bodies of a collection's requests.

use serde_json::{Value, json};

use super::Import;
use crate::draft::{Body, Part};
use crate::json::{is_too_deep, with_named_texts, with_texts};
use crate::node::Node;
use crate::note::Notes;
use crate::text::{is_media_type, literal, on_one_line};

/// Translates a body.
pub(super) fn of(body: &Node, import: &mut Import<'_>, notes: &mut Notes) -> Body {
    if body.is_set("disabled") {
        return Body::None;
    }
    let mode = body.str_of("mode").unwrap_or_default();
    let Some(content) = body.field(mode) else { return Body::None };
    let sent =
        |list: &Node| -> Vec<Node> { list.items().iter().filter(|field| !field.is_set("disabled")).cloned().collect() };
    match mode {
        "raw" => raw(content.str().unwrap_or_default(), body, import, notes),
        "urlencoded" => Body::Form(
            sent(content)
                .iter()
                .map(|field| {
                    let name = field.str_of("key").unwrap_or_default();
                    let value = field.field("value").and_then(Node::written).unwrap_or_default();
                    (name.to_owned(), import.value(name, &value, field.at, notes))
                })
                .collect(),
        ),
        "formdata" => Body::Multipart(sent(content).iter().map(|field| part(field, import, notes)).collect()),
        "graphql" => {
            let query = content.str_of("query").unwrap_or_default();
            let variables = content.str_of("variables").and_then(|text| serde_json::from_str(text).ok());
            let value = json!({ "query": query, "variables": variables.unwrap_or(Value::Null) });
            Body::Json(with_texts(value, &mut |text| import.variables.template(text, body.at, notes)))
        }
        _ => {
            notes.add(body.at, format!("a body of the kind {mode:?} is left out"));
            Body::None
        }
    }
}

fn raw(text: &str, body: &Node, import: &mut Import<'_>, notes: &mut Notes) -> Body {
    if text.is_empty() {
        return Body::None;
    }
    let language = body.path(&["options", "raw", "language"]).and_then(Node::str);
    match serde_json::from_str::<Value>(text) {
        // What is JSON without its variables being set is a tree of texts with variables in them.
        Ok(value @ (Value::Object(_) | Value::Array(_)))
            if language.is_none_or(|language| language == "json") && !is_too_deep(&value) =>
        {
            Body::Json(with_named_texts("", value, &mut |name, text| quoted(import.value(name, text, body.at, notes))))
        }
        _ => Body::Text(import.variables.template(text, body.at, notes)),
    }
}

/// A template in the place of a text: alone, an expression keeps its type, and what stood in quotes is a text.
fn quoted(template: String) -> String {
    let number =
        ["now() // 1000", "random_int(0, 1000)"].into_iter().find(|made| template == format!("{{{{ {made} }}}}"));
    number.map_or(template, |made| format!("{{{{ ({made}) | string }}}}"))
}

/// What Postman says of a body that is text, unless a header does.
pub(super) fn media_type(body: &Node) -> Option<&'static str> {
    match body.path(&["options", "raw", "language"])?.str()? {
        "json" => Some("application/json"),
        "xml" => Some("application/xml"),
        "html" => Some("text/html"),
        "text" => Some("text/plain"),
        _ => None,
    }
}

fn part(field: &Node, import: &mut Import<'_>, notes: &mut Notes) -> Part {
    let name = field.str_of("key").unwrap_or_default().to_owned();
    let content_type = field.str_of("contentType").filter(|kind| is_media_type(kind)).map(str::to_owned);
    if field.str_of("type") == Some("file") {
        let source = field.field("src").and_then(|source| source.str().or_else(|| source.items().first()?.str()));
        let path = source.unwrap_or("file");
        let file = path.rsplit(['/', '\\']).next().unwrap_or(path);
        notes.add(field.at, format!("the content of the file {:?} is left out", on_one_line(path)));
        return Part { name, file_name: Some(literal(file)), content_type, ..Part::default() };
    }
    let value = field.field("value").and_then(Node::written).unwrap_or_default();
    Part { content: import.value(&name, &value, field.at, notes), name, content_type, ..Part::default() }
}
