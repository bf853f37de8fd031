//! Descriptions in the version before OpenAPI 3, Swagger 2.0: what they say is put where OpenAPI 3 has it.
//!
//! Everything else stays in its place, so that references lead to where they did.

use akrida_model::document::problem::Position;

use super::METHODS;
use super::reference::Document;
use crate::node::{Entry, Node, NodeValue};
use crate::note::Notes;

/// The same description as OpenAPI 3 would have it, with the places of the source.
pub(super) fn upgraded(root: &Node, notes: &mut Notes) -> Node {
    let document = Document::of(root);
    let mut entries = without(root, &["paths"]);
    let paths = root.field("paths").map_or(&[][..], Node::entries);
    let paths = paths.iter().map(|path| renewed(path, item(&document, &path.node, notes))).collect();
    entries.push(entry("paths", root.at, NodeValue::Map(paths)));
    if let Some(url) = server(root) {
        let server = NodeValue::Map(vec![entry("url", root.at, NodeValue::Text(url))]);
        entries.push(entry("servers", root.at, NodeValue::List(vec![Node::new(root.at, server)])));
    }
    let schemes = root.field("securityDefinitions").map_or(&[][..], Node::entries);
    let schemes = NodeValue::Map(schemes.iter().map(|scheme| renewed(scheme, security(&scheme.node))).collect());
    entries.push(entry("components", root.at, NodeValue::Map(vec![entry("securitySchemes", root.at, schemes)])));
    Node::new(root.at, NodeValue::Map(entries))
}

fn entry(key: &str, at: Position, value: NodeValue) -> Entry {
    Entry { key: key.to_owned(), at, node: Node::new(at, value) }
}

fn renewed(old: &Entry, node: Node) -> Entry {
    Entry { key: old.key.clone(), at: old.at, node }
}

fn without(node: &Node, keys: &[&str]) -> Vec<Entry> {
    node.entries().iter().filter(|entry| !keys.contains(&&*entry.key)).cloned().collect()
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

fn security(scheme: &Node) -> Node {
    if scheme.str_of("type") != Some("basic") {
        return scheme.clone();
    }
    let text = |key: &str, value: &str| entry(key, scheme.at, NodeValue::Text(value.to_owned()));
    Node::new(scheme.at, NodeValue::Map(vec![text("type", "http"), text("scheme", "basic")]))
}

/// What stands under a path. Its parameters go to each of its operations, as one of them may be the body.
fn item(document: &Document<'_>, item: &Node, notes: &mut Notes) -> Node {
    let mut entries = without(item, &["parameters"]);
    for operation in entries.iter_mut().filter(|entry| METHODS.contains(&&*entry.key)) {
        operation.node = self::operation(document, item, &operation.node, notes);
    }
    Node::new(item.at, NodeValue::Map(entries))
}

fn operation(document: &Document<'_>, item: &Node, operation: &Node, notes: &mut Notes) -> Node {
    let mut parameters: Vec<Node> = Vec::new();
    let mut fields: Vec<Entry> = Vec::new();
    let mut body: Option<&Node> = None;
    for parameter in operation.items_of("parameters").iter().chain(item.items_of("parameters")) {
        let Some(parameter) = document.resolved(parameter, notes) else { continue };
        match parameter.str_of("in") {
            Some("body") => body = body.or_else(|| parameter.field("schema")),
            Some("formData") => fields.extend(field(parameter)),
            _ => parameters.push(with_schema(parameter)),
        }
    }
    let says = if operation.field("consumes").is_some() { operation } else { document.root };
    let mut consumed: Vec<&str> = says.items_of("consumes").iter().filter_map(Node::str).collect();
    let schema = if fields.is_empty() {
        consumed.retain(|media_type| !media_type.contains("form"));
        consumed.extend(consumed.is_empty().then_some("application/json"));
        body.cloned()
    } else {
        let has_file = fields.iter().any(|field| field.node.str_of("type") == Some("file"));
        let is_multipart = has_file || consumed.contains(&"multipart/form-data");
        consumed = vec![if is_multipart { "multipart/form-data" } else { "application/x-www-form-urlencoded" }];
        let properties = entry("properties", operation.at, NodeValue::Map(fields));
        Some(Node::new(operation.at, NodeValue::Map(vec![properties])))
    };
    let mut entries = without(operation, &["parameters"]);
    entries.push(entry("parameters", operation.at, NodeValue::List(parameters)));
    if let Some(schema) = schema {
        let schema = Entry { key: "schema".to_owned(), at: schema.at, node: schema };
        let offered =
            consumed.iter().map(|media_type| entry(media_type, schema.at, NodeValue::Map(vec![schema.clone()])));
        let content = entry("content", schema.at, NodeValue::Map(offered.collect()));
        entries.push(entry("requestBody", schema.at, NodeValue::Map(vec![content])));
    }
    Node::new(operation.at, NodeValue::Map(entries))
}

/// A parameter whose type stands beside its name, and now under `schema`, too.
fn with_schema(parameter: &Node) -> Node {
    let mut entries = without(parameter, &["schema"]);
    entries.push(Entry { key: "schema".to_owned(), at: parameter.at, node: parameter.clone() });
    Node::new(parameter.at, NodeValue::Map(entries))
}

/// A field of a form as a property.
fn field(parameter: &Node) -> Option<Entry> {
    let mut entries = parameter.entries().to_vec();
    if parameter.str_of("type") == Some("file") {
        entries.insert(0, entry("format", parameter.at, NodeValue::Text("binary".to_owned())));
    }
    let node = Node::new(parameter.at, NodeValue::Map(entries));
    Some(Entry { key: parameter.str_of("name")?.to_owned(), at: parameter.at, node })
}
