//! URLs of a collection: a string, or an object of their parts.
//!
//! The query stays in the URL: Postman sends it as it is written, with the escapes that it has.

use akrida_draft::text::{address, on_one_line};
use percent_encoding::percent_encode_byte;

use super::variables::{RequestPart, find_reference, name_in};
use super::{Import, enabled, text_of};
use crate::node::Node;

impl Import<'_> {
    /// The URL as a template, if there is a valid one.
    pub(super) fn url(&mut self, node: &Node) -> Option<String> {
        let text = node.str().map_or_else(|| self.join_parts(node), str::to_owned);
        let text = text.trim().split('#').next().unwrap_or_default();
        let mut text = self.insert_path_variables(text, node);
        let resolved = self.variables.resolve(&text);
        match find_reference(&resolved, 0).filter(|reference| reference.start == 0) {
            // So the URL is a path, and -H names the server.
            Some(reference) => self.variables.leave_empty(name_in(&resolved, &reference)),
            None if resolved.is_empty() || resolved.starts_with('/') || has_scheme(&resolved) => {}
            None => text.insert_str(0, "http://"),
        }
        if resolved.split('?').next().unwrap_or_default().split('/').any(|segment| segment == "." || segment == "..") {
            self.notes.add(node.at, "`.` and `..` in the path are resolved, where Postman sends them");
        }
        let (url, is_valid) = address(&self.template(&text, RequestPart::Url, node));
        if !is_valid {
            let shown = akrida_text::url_credentials::without_login(text.split('?').next().unwrap_or_default());
            self.notes.add(node.at, format!("the request is left out: invalid URL {:?}", on_one_line(&shown)));
        }
        is_valid.then_some(url)
    }

    /// Postman takes the parts. `raw` only stands in for them in files without a `host`.
    fn join_parts(&mut self, node: &Node) -> String {
        let raw = node.str_of("raw").unwrap_or_default();
        let (raw_base, raw_query) = raw.split_once('?').map_or((raw, None), |(base, query)| (base, Some(query)));
        let [protocol, port] = ["protocol", "port"].map(|key| text_of(node, key));
        let (host, path) = (join(node.field("host"), "."), join(node.field("path"), "/"));
        let query = node.field("query").map(|query| enabled(query.items()).map(parameter).collect::<Vec<_>>());
        node.field("hash");
        if host.is_empty() {
            let query = query.map(|pairs| pairs.join("&")).or(raw_query.map(str::to_owned)).unwrap_or_default();
            return if query.is_empty() { raw_base.to_owned() } else { format!("{raw_base}?{query}") };
        }
        if query.is_none() && raw_query.is_some_and(|query| !query.is_empty()) {
            self.notes.add(node.at, "the query in `raw` is left out, as Postman does: it is missing under `query`");
        }
        let login = node.field("auth").map(|auth| format!("{}:{}@", text_of(auth, "user"), text_of(auth, "password")));
        let mut url =
            if protocol.is_empty() { protocol } else { format!("{}://", protocol.trim_end_matches([':', '/'])) };
        url.extend(login.into_iter().chain([host]));
        if !port.is_empty() {
            url.extend([":", &port]);
        }
        if node.peek("path").is_some_and(|list| !path.is_empty() || !list.items().is_empty()) {
            url.extend(["/", if node.str_of("path").is_some() { path.trim_start_matches('/') } else { &path }]);
        }
        if let Some(pairs) = query.filter(|pairs| !pairs.is_empty()) {
            url.extend(["?", &pairs.join("&")]);
        }
        url
    }

    /// Gives `/users/:id` the value of `id`.
    fn insert_path_variables(&mut self, text: &str, node: &Node) -> String {
        let variables: Vec<(String, String)> = enabled(node.items_of("variable"))
            .map(|variable| {
                (
                    text_of(variable, if variable.peek("key").is_some() { "key" } else { "id" }),
                    text_of(variable, "value"),
                )
            })
            .collect();
        let (path, query) = text.split_at(text.find('?').unwrap_or(text.len()));
        let segments = path.split('/').map(|segment| {
            let Some(rest) = segment.strip_prefix(':').filter(|rest| !rest.is_empty()) else {
                return segment.to_owned();
            };
            let (name, extension) = rest.split_at(rest.find('.').unwrap_or(rest.len()));
            match variables.iter().rfind(|(known, value)| known == name && !value.is_empty()) {
                Some((_, value)) => format!("{}{extension}", escape(value, &['#', '?'])),
                None => {
                    self.notes.add(node.at, format!("the path variable `:{}` has no value", on_one_line(name)));
                    segment.to_owned()
                }
            }
        });
        segments.collect::<Vec<_>>().join("/") + query
    }
}

fn has_scheme(url: &str) -> bool {
    url.split_once("://").is_some_and(|(scheme, _)| !scheme.contains(['/', '?']))
}

/// A host or path, which is a string or a list of segments.
fn join(node: Option<&Node>, separator: &str) -> String {
    let Some(node) = node else { return String::new() };
    let segments = node.items().iter().map(|segment| segment.written().unwrap_or_else(|| text_of(segment, "value")));
    node.written().unwrap_or_else(|| segments.collect::<Vec<_>>().join(separator))
}

fn parameter(node: &Node) -> String {
    let name = escape(&text_of(node, "key"), &['&', '#', '=']);
    node.peek("value")
        .and_then(Node::written)
        .map_or(name.clone(), |value| format!("{name}={}", escape(&value, &['&', '#'])))
}

/// Percent-encodes these characters and control characters, outside of references.
pub(super) fn escape(text: &str, reserved: &[char]) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut start = 0;
    while start < text.len() {
        let reference = find_reference(text, start).unwrap_or(text.len()..text.len());
        for character in text[start..reference.start].chars() {
            if reserved.contains(&character) || character.is_ascii_control() {
                escaped.push_str(percent_encode_byte(character as u8));
            } else {
                escaped.push(character);
            }
        }
        start = reference.end;
        escaped.push_str(&text[reference]);
    }
    escaped
}
