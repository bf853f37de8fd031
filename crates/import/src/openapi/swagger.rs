//! Swagger 2.0, the version before OpenAPI 3: its servers and operations are rewritten as OpenAPI 3 has them, with the
//! positions of the source.

use akrida_document::problem::Position;
use akrida_draft::note::Notes;

use super::parameters::{collect, is_header};
use super::reference::Document;
use crate::node::{Entry, Node, NodeValue};

/// An object with the `servers` of a description.
pub(super) fn servers(root: &Node) -> Node {
    let server = server(root).map(|url| map(root.at, vec![text("url", root.at, &url)]));
    map(root.at, vec![entry("servers", Node::new(root.at, NodeValue::List(server.into_iter().collect())))])
}

/// Where requests go: a whole address, or the path in front of all others.
fn server(root: &Node) -> Option<String> {
    let path = root.str_of("basePath").unwrap_or_default().trim_matches('/');
    let path = if path.is_empty() { String::new() } else { format!("/{path}") };
    let Some(host) = root.str_of("host").filter(|host| !host.is_empty()) else {
        return Some(path).filter(|path| !path.is_empty());
    };
    let is_here = ["localhost", "127."].iter().any(|name| host.starts_with(name));
    let usual = if is_here { "http" } else { "https" };
    let mut schemes = root.items_of("schemes").iter().filter_map(Node::str);
    let scheme = schemes.find(|scheme| ["http", "https"].contains(scheme)).unwrap_or(usual);
    Some(format!("{scheme}://{host}{path}"))
}

/// An object with the `parameters` and the `requestBody` of an operation, those of its path included.
pub(super) fn inputs<'n>(document: &Document<'n>, item: &'n Node, operation: &'n Node, notes: &mut Notes) -> Node {
    let at = operation.at;
    let (mut parameters, mut fields, mut body) = (Vec::new(), Vec::new(), None);
    for parameter in collect(document, item, operation, notes) {
        // Its other keys are those of a schema.
        parameter.skip();
        match parameter.str_of("in") {
            Some("body") => body = body.or(Some(parameter)),
            Some("formData") => fields.push(parameter),
            _ => parameters.push(map(parameter.at, [style(parameter), parameter.entries().to_vec()].concat())),
        }
    }
    let consumes = operation.field("consumes").or(document.root.field("consumes"));
    let mut consumed: Vec<&str> = consumes.map_or(&[][..], Node::items).iter().filter_map(Node::str).collect();
    let content_type = parameters.iter().find(|parameter| is_header(parameter, "content-type"));
    consumed.extend(content_type.and_then(|header| header.str_of("default")).filter(|_| consumed.is_empty()));
    let media = if fields.is_empty() {
        consumed.retain(|media_type| !media_type.contains("form-") || consumes.is_some_and(|c| c.items().len() == 1));
        consumed.extend(consumed.is_empty().then_some("application/json"));
        body.map(|body| map(body.at, body.entries().to_vec()))
    } else {
        let has_file = fields.iter().any(|field| field.str_of("type") == Some("file"));
        let is_multipart = has_file || consumed.contains(&"multipart/form-data");
        consumed = vec![if is_multipart { "multipart/form-data" } else { "application/x-www-form-urlencoded" }];
        Some(form(at, &fields))
    };
    let content = |media: Node| map(at, consumed.iter().map(|media_type| entry(media_type, media.clone())).collect());
    let body = media.map(|media| entry("requestBody", map(at, vec![entry("content", content(media))])));
    let parameters = entry("parameters", Node::new(at, NodeValue::List(parameters)));
    map(at, body.into_iter().chain([parameters]).collect())
}

/// The media type object of a form.
fn form(at: Position, fields: &[&Node]) -> Node {
    let by_name = |make: fn(&Node) -> Node| {
        map(at, fields.iter().filter_map(|field| Some(entry(field.str_of("name")?, make(field)))).collect())
    };
    let required = fields.iter().filter(|field| field.is_set("required")).filter_map(|field| field.field("name"));
    let required = Node::new(at, NodeValue::List(required.cloned().collect()));
    let schema = map(at, vec![entry("properties", by_name(Node::clone)), entry("required", required)]);
    map(at, vec![entry("schema", schema), entry("encoding", by_name(|field| map(field.at, style(field))))])
}

/// `style` and `explode` for the `collectionFormat` of an array.
fn style(parameter: &Node) -> Vec<Entry> {
    if parameter.str_of("type") != Some("array") {
        return Vec::new();
    }
    let format = parameter.str_of("collectionFormat").unwrap_or("csv");
    let style = match format {
        "csv" | "multi" => None,
        "ssv" => Some("spaceDelimited"),
        "tsv" => Some("tabDelimited"),
        "pipes" => Some("pipeDelimited"),
        unknown => Some(unknown),
    };
    let explode = entry("explode", Node::new(parameter.at, NodeValue::Bool(format == "multi")));
    style.map(|style| text("style", parameter.at, style)).into_iter().chain([explode]).collect()
}

fn map(at: Position, entries: Vec<Entry>) -> Node {
    Node::new(at, NodeValue::Map(entries))
}

fn entry(key: &str, node: Node) -> Entry {
    Entry { key: key.to_owned(), at: node.at, node }
}

fn text(key: &str, at: Position, value: &str) -> Entry {
    entry(key, Node::new(at, NodeValue::Text(value.to_owned())))
}
