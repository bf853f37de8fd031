//! Bodies of recorded requests.

use serde_json::Value;
use url::form_urlencoded;

use super::entry::{Recorded, essence};
use crate::draft::{Body, Part};
use crate::json::{is_too_deep, with_named_texts};
use crate::node::Node;
use crate::note::Notes;
use crate::text::{is_media_type, literal, on_one_line};

/// Makes a template of a value with a name.
type Translate<'t> = dyn FnMut(&str, &str, &mut Notes) -> String + 't;

/// Translates what was sent.
pub(super) fn of(entry: &Recorded<'_>, data: &Node, notes: &mut Notes, translate: &mut Translate<'_>) -> Body {
    let media_type = essence(data.str_of("mimeType").or(entry.header("content-type")).unwrap_or_default());
    let text = data.str_of("text").unwrap_or_default();
    let fields = data.items_of("params");
    if data.str_of("encoding").or(data.str_of("_encoding")) == Some("base64") {
        notes.add(data.at, "the body is left out: it is no text");
        return Body::None;
    }
    if media_type == "application/x-www-form-urlencoded" {
        let pairs: Vec<(String, String)> = if text.is_empty() {
            fields.iter().map(|field| (decoded(field, "name"), decoded(field, "value"))).collect()
        } else {
            form_urlencoded::parse(text.as_bytes()).into_owned().collect()
        };
        return Body::Form(
            pairs
                .into_iter()
                .map(|(name, value)| {
                    let value = translate(&name, &value, notes);
                    (name, value)
                })
                .collect(),
        );
    }
    if media_type == "multipart/form-data" && !fields.is_empty() {
        return Body::Multipart(fields.iter().map(|field| part(field, notes, translate)).collect());
    }
    if text.is_empty() {
        if entry.request.field("bodySize").and_then(Node::written).is_some_and(|size| !["0", "-1"].contains(&&*size)) {
            notes.add(data.at, "the recording does not have the body that was sent");
        }
        return Body::None;
    }
    match serde_json::from_str::<Value>(text) {
        // A text may hold JSON once more, which a scenario takes for a mistake under `json`.
        Ok(value) if media_type.contains("json") && !value.is_string() && !is_too_deep(&value) => {
            Body::Json(with_named_texts("", value, &mut |name, text| translate(name, text, notes)))
        }
        _ => Body::Text(literal(text)),
    }
}

/// Whether a body says this type of itself.
pub(super) fn says_type(body: &Body, header: &str) -> bool {
    match body {
        Body::None | Body::Text(_) => false,
        Body::Json(_) => essence(header) == "application/json",
        Body::Form(_) => essence(header) == "application/x-www-form-urlencoded",
        Body::Multipart(_) => true,
    }
}

/// A text of a field, which browsers write encoded as it was sent.
fn decoded(field: &Node, key: &str) -> String {
    let text = field.str_of(key).unwrap_or_default();
    let as_name = text.replace('&', "%26").replace('=', "%3D");
    form_urlencoded::parse(as_name.as_bytes()).next().map_or_else(String::new, |(name, _)| name.into_owned())
}

fn part(field: &Node, notes: &mut Notes, translate: &mut Translate<'_>) -> Part {
    let name = field.str_of("name").unwrap_or_default().to_owned();
    let file_name = field.str_of("fileName").map(|path| path.rsplit(['/', '\\']).next().unwrap_or(path));
    let value = field.str_of("value").unwrap_or_default();
    if let Some(file) = file_name.filter(|_| value.is_empty()) {
        notes.add(field.at, format!("the recording does not have the content of the file {:?}", on_one_line(file)));
    }
    let content_type = field.str_of("contentType").filter(|kind| is_media_type(kind)).map(str::to_owned);
    Part { content: translate(&name, value, notes), name, file_name: file_name.map(literal), content_type }
}
