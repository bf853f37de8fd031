//! Translates the bodies of a collection's requests, with the `Content-Type` that Postman gives them.

use std::collections::BTreeSet;

use akrida_draft::draft::{Body, Part, Request};
use akrida_draft::text::{is_media_type, literal, on_one_line};
use serde_json::Value;

use super::variables::RequestPart;
use super::{Import, enabled, text_of};
use crate::json::{is_too_deep, with_texts};
use crate::node::Node;

const JSON: &str = "application/json";

impl Import<'_> {
    pub(super) fn add_body(&mut self, body: &Node, request: &mut Request) {
        let mode = body.str_of("mode").unwrap_or_default();
        // What the other modes held is left over.
        body.entries().iter().filter(|entry| entry.key != mode).for_each(|entry| entry.node.skip());
        let Some(content) = body.peek(mode) else { return };
        let fields: Vec<&Node> = enabled(content.items()).collect();
        match mode {
            "raw" => self.add_raw(content, body, request),
            "graphql" => {
                let text = self.graphql(content);
                self.add_text(&text, JSON, content, request);
            }
            "urlencoded" | "formdata" if fields.is_empty() => {}
            "urlencoded" => {
                request.body = Body::Form(fields.into_iter().map(|field| self.field(field)).collect());
                remove_content_type_unless(request, |value| value.starts_with("application/x-www-form-urlencoded;"));
            }
            "formdata" => {
                let parts: Vec<Part> = fields.into_iter().flat_map(|field| self.parts(field)).collect();
                let names: BTreeSet<&str> = parts.iter().map(|part| &*part.name).collect();
                if parts.chunk_by(|part, next| part.name == next.name).count() > names.len() {
                    self.notes.add(content.at, "the order of the parts changes: those of one name are sent together");
                }
                request.body = Body::Multipart(parts);
                remove_content_type_unless(request, |_| false);
            }
            "file" => {
                content.skip();
                self.notes.add(content.at, "the body is a file, which is left out: write `body: { file: NAME }`");
            }
            _ => {}
        }
    }

    fn add_raw(&mut self, content: &Node, body: &Node, request: &mut Request) {
        let text = content.written().unwrap_or_else(|| content.json().to_string());
        let language = body.path(&["options", "raw", "language"]).and_then(Node::str);
        let is_json_type = |value: &str| {
            value.strip_prefix("application/").is_some_and(|rest| rest.starts_with("json") || rest.contains("+json"))
        };
        let is_json =
            language.map_or_else(|| content_type(request).is_some_and(is_json_type), |language| language == "json");
        let media_type = match language {
            Some("json") => JSON,
            Some("xml") => "application/xml",
            Some("html") => "text/html",
            Some("javascript") => "application/javascript",
            _ => "text/plain",
        };
        if !text.is_empty() {
            self.add_text(&if is_json { strip_comments(&text) } else { text }, media_type, content, request);
        }
    }

    /// Makes a text the body: as a tree if that sends the same JSON, since people can edit it then.
    fn add_text(&mut self, text: &str, default_type: &str, node: &Node, request: &mut Request) {
        let is_json = content_type(request).unwrap_or(default_type).contains("json");
        let escapes = |text: &str| text.matches(['"', '\\']).count();
        // Postman inserts values as they are, where a tree would escape them.
        let tree = is_json
            .then(|| exact_tree(text))
            .flatten()
            .filter(|_| escapes(&self.variables.resolve(text)) == escapes(text));
        if let Some(tree) = tree {
            request.body = Body::Json(with_texts(tree, &mut |text| self.template(text, RequestPart::JsonString, node)));
            remove_content_type_unless(request, |value| value != JSON);
            return;
        }
        request.body = Body::Text(self.template(text, RequestPart::Text, node));
        if content_type(request).is_none() {
            request.headers.push(("Content-Type".to_owned(), default_type.to_owned()));
        }
    }

    /// The JSON of a GraphQL request. Its variables are a text, which may be JSON only once references are replaced.
    fn graphql(&self, content: &Node) -> String {
        let mut members = Vec::new();
        for key in ["query", "operationName"] {
            if let Some(text) = content.str_of(key) {
                let resolved = self.variables.resolve(text);
                let needs_escapes =
                    resolved.matches(['"', '\\', '\n']).count() > text.matches(['"', '\\', '\n']).count();
                members.push(format!("\"{key}\":{}", Value::from(if needs_escapes { &resolved } else { text })));
            }
        }
        let variables =
            content.field("variables").map(|node| node.str().map_or_else(|| node.json().to_string(), str::to_owned));
        members.extend(variables.filter(|text| !text.is_empty()).map(|text| format!("\"variables\":{text}")));
        format!("{{{}}}", members.join(","))
    }

    fn field(&mut self, field: &Node) -> (String, String) {
        (
            self.name_of_field(&text_of(field, "key"), field),
            self.template(&text_of(field, "value"), RequestPart::Text, field),
        )
    }

    fn parts(&mut self, field: &Node) -> Vec<Part> {
        let content_type = field.str_of("contentType").filter(|kind| is_media_type(kind)).map(str::to_owned);
        if field.str_of("type") != Some("file") {
            field.peek("src").into_iter().for_each(Node::skip);
            let (name, content) = self.field(field);
            return vec![Part { name, content, content_type, ..Part::default() }];
        }
        let name = self.name_of_field(&text_of(field, "key"), field);
        let mut paths: Vec<&str> =
            field.str_of("src").into_iter().chain(field.items_of("src").iter().filter_map(Node::str)).collect();
        paths.extend(paths.is_empty().then_some(""));
        let parts = paths.into_iter().map(|path| {
            let file_name = path.rsplit(['/', '\\']).next().filter(|name| !name.is_empty()).unwrap_or("file");
            let message =
                format!("the content of the file {:?} is left out: write `file: NAME`", on_one_line(file_name));
            self.notes.add(field.at, message);
            Part {
                name: name.clone(),
                file_name: Some(literal(file_name)),
                content_type: content_type.clone(),
                ..Part::default()
            }
        });
        parts.collect()
    }
}

fn content_type(request: &Request) -> Option<&str> {
    request.headers.iter().find(|(name, _)| name.eq_ignore_ascii_case("content-type")).map(|(_, value)| &**value)
}

fn remove_content_type_unless(request: &mut Request, is_kept: impl Fn(&str) -> bool) {
    request.headers.retain(|(name, value)| !name.eq_ignore_ascii_case("content-type") || is_kept(value));
}

/// The object or list of a text, if writing it gives the same text but for white space: no number is rounded, and no
/// repeated key is lost. Keys are no templates.
fn exact_tree(text: &str) -> Option<Value> {
    let tree: Value = serde_json::from_str(text).ok()?;
    let compact = |text: &str| text.split_whitespace().collect::<String>();
    let is_exact = (tree.is_object() || tree.is_array()) && compact(&tree.to_string()) == compact(text);
    let has_plain_keys = !with_texts(tree.clone(), &mut |_| String::new()).to_string().contains("{{");
    (is_exact && has_plain_keys && !is_too_deep(&tree)).then_some(tree)
}

/// JSON without `//` and `/* */` comments.
fn strip_comments(text: &str) -> String {
    let mut stripped = String::with_capacity(text.len());
    let (mut rest, mut is_in_string, mut is_escaped) = (text, false, false);
    while let Some(character) = rest.chars().next() {
        let mut bytes = character.len_utf8();
        if !is_in_string && rest.starts_with("//") {
            bytes = rest.find(['\r', '\n']).unwrap_or(rest.len());
        } else if !is_in_string && rest.starts_with("/*") {
            bytes = rest[2..].find("*/").map_or(rest.len(), |end| end + 4);
        } else {
            stripped.push(character);
            is_in_string ^= character == '"' && !is_escaped;
            is_escaped = character == '\\' && !is_escaped;
        }
        rest = &rest[bytes..];
    }
    stripped
}
