//! Puts the parameters of an operation into its request.

use akrida_document::problem::Position;
use akrida_draft::draft::Request;
use akrida_draft::note::Notes;
use akrida_draft::text::{address, literal, on_one_line};
use serde_json::Value;

use super::IRRELEVANT;
use super::reference::Document;
use super::schema::Schema;
use super::style::{STYLES, Style, percent_encode, percent_encode_but_reserved, text};
use super::values::Values;
use crate::node::Node;
use crate::unread;

/// The parameters of an operation and those of its path that it does not replace.
pub(super) fn collect<'n>(
    document: &Document<'n>,
    item: &'n Node,
    operation: &'n Node,
    notes: &mut Notes,
) -> Vec<&'n Node> {
    let mut parameters: Vec<&Node> = Vec::new();
    let lists = [operation, item].map(|holder| document.resolve(holder.peek("parameters")?, notes));
    for parameter in lists.into_iter().flatten().flat_map(Node::items) {
        let Some(parameter) = document.resolve(parameter, notes) else { continue };
        let is_same = |known: &&Node| ["name", "in"].iter().all(|key| known.str_of(key) == parameter.str_of(key));
        if !parameters.iter().any(is_same) {
            parameters.push(parameter);
        }
    }
    parameters
}

pub(super) fn is_header(parameter: &Node, name: &str) -> bool {
    parameter.str_of("in") == Some("header") && parameter.str_of("name").is_some_and(|n| n.eq_ignore_ascii_case(name))
}

/// Sets the URL, the query, and the headers. `path` has the names of its parameters in braces.
pub(super) fn apply<'n>(
    values: &mut Values<'_, 'n>,
    parameters: &[&'n Node],
    (at, path): (Position, &str),
    request: &mut Request,
) {
    let (mut path, mut raw_query) = (path.to_owned(), Vec::new());
    for &parameter in parameters {
        // They follow from the security scheme and the body.
        if is_header(parameter, "authorization") || is_header(parameter, "content-type") {
            parameter.skip();
            continue;
        }
        let (name, place) = (parameter.field("name").and_then(Node::written), parameter.str_of("in"));
        let (Some(name), Some(place @ ("path" | "query" | "header" | "cookie"))) = (name, place) else {
            let message = "parameter left out: it needs `name`, and `in` with path, query, header or cookie";
            values.notes.add(parameter.at, message);
            parameter.skip();
            continue;
        };
        let Some(value) = choose(values, &name, parameter) else {
            parameter.skip();
            continue;
        };
        let allows_reserved = parameter.is_set("allowReserved");
        let style = Style::new(Some(parameter), if matches!(place, "path" | "header") { "simple" } else { "form" });
        if !STYLES.contains(&style.name) {
            values.notes.add(parameter.at, format!("unknown style {:?}: commas are used", on_one_line(style.name)));
        }
        let is_sent = match place {
            "path" => {
                let placeholder = format!("{{{name}}}");
                let is_used = path.contains(&placeholder);
                path = path.replace(&placeholder, &style.expand(&name, &value, percent_encode));
                is_used
            }
            "header" => request.add_header(&name, literal(&style.expand(&name, &value, str::to_owned))),
            "cookie" => style.fields(&name, &value).into_iter().all(|(name, items)| {
                let items: Vec<String> = items.iter().map(|item| escape_cookie(item)).collect();
                add_cookie(request, &literal(&format!("{name}={}", items.join(","))))
            }),
            _ => {
                add_query(&style, (&name, &value), allows_reserved, request, &mut raw_query);
                true
            }
        };
        if !is_sent {
            values.notes.add(parameter.at, format!("parameter {name:?} left out: it does not fit into the {place}"));
        }
        unread::report(parameter, IRRELEVANT, values.notes);
    }
    while let Some((before, (name, after))) =
        path.split_once('{').and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
    {
        values.notes.add(at, format!("the path parameter {:?} has no value: 1 is sent", on_one_line(name)));
        path = format!("{before}1{after}");
    }
    // Some descriptions tell operations of one path apart by a fragment, which is never sent.
    path.truncate(path.find('#').unwrap_or(path.len()));
    if !raw_query.is_empty() {
        path = format!("{path}{}{}", if path.contains('?') { '&' } else { '?' }, raw_query.join("&"));
    }
    request.url = address(&literal(&path)).0;
}

fn choose<'n>(values: &mut Values<'_, 'n>, name: &str, parameter: &'n Node) -> Option<Value> {
    let media = parameter.field("content").and_then(|content| content.entries().first());
    // Swagger has the keywords of the schema beside the name.
    let schema = media.map_or(parameter, |media| &media.node).field("schema");
    let schema = Schema::new(values.document, schema.or(Some(parameter).filter(|own| own.field("type").is_some())));
    let mut examples = values.examples(parameter, &schema);
    examples.extend(media.into_iter().flat_map(|media| values.examples(&media.node, &schema)));
    let is_path = parameter.str_of("in") == Some("path");
    examples.retain(|example| !is_path || !text(example).is_empty());
    let (value, _) = values.choose(name, &schema, &examples, parameter.is_set("required") || is_path)?;
    Some(if media.is_some() { text(&value).into() } else { value })
}

/// `query` encodes all reserved characters, so what needs them as they are goes into the URL.
fn add_query(
    style: &Style<'_>,
    (name, value): (&str, &Value),
    allows_reserved: bool,
    request: &mut Request,
    raw_query: &mut Vec<String>,
) {
    for (name, items) in style.fields(name, value) {
        if items.len() < 2 && !allows_reserved {
            request.query.push((name, literal(&items.concat())));
            continue;
        }
        let encode = if allows_reserved { percent_encode_but_reserved } else { percent_encode };
        let items: Vec<String> = items.iter().map(|item| encode(item)).collect();
        let delimiter = percent_encode_but_reserved(style.delimiter());
        raw_query.push(format!("{}={}", percent_encode(&name), items.join(&delimiter)));
    }
}

/// Encodes a value that has characters which a cookie cannot (RFC 6265, section 4.1.1).
fn escape_cookie(value: &str) -> String {
    let is_plain = value.bytes().all(|byte| byte.is_ascii_graphic() && !b"\",;\\".contains(&byte));
    if is_plain { value.to_owned() } else { percent_encode(value) }
}

/// Adds `name=value` to the cookies of a request; false if it cannot be sent.
pub(super) fn add_cookie(request: &mut Request, cookie: &str) -> bool {
    let known = request.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("cookie"));
    let cookies = known.map_or_else(|| cookie.to_owned(), |(_, known)| format!("{known}; {cookie}"));
    request.add_header("Cookie", cookies)
}
