//! Translates a request: its method, headers and settings.

use akrida_document::problem::Position;
use akrida_draft::draft::Request;
use akrida_draft::text::{literal, on_one_line};
use akrida_text::http_token::is_token;

use super::variables::{RequestPart, find_reference};
use super::{Import, enabled, text_of};
use crate::node::Node;

/// Postman sends no body with these, unless `disableBodyPruning` is set.
const METHODS_WITHOUT_BODY: &[&str] = &["GET", "HEAD", "COPY", "PURGE", "UNLOCK"];

/// Settings, and the value of each with which Postman does what a scenario does.
const SETTINGS_AS_IN_SCENARIOS: &[(&str, bool)] = &[
    ("disableCookies", false),
    ("disableUrlEncoding", false),
    ("followAuthorizationHeader", false),
    ("followOriginalHttpMethod", false),
    ("insecureHTTPParser", false),
    ("removeRefererHeaderOnRedirect", false),
    ("strictSSL", true),
    ("tlsPreferServerCiphers", false),
];

impl Import<'_> {
    /// The request, unless it has no URL. `added` are the headers of scripts, and whether each replaces others.
    pub(super) fn request(&mut self, node: &Node, name: &str, added: &[(String, String, bool)]) -> Option<Request> {
        let url = self.url(node.field("url").unwrap_or(node))?;
        let method = self.name_of_field(node.str_of("method").unwrap_or("GET"), node).to_uppercase();
        if !is_token(&method) {
            self.notes.add(node.at, format!("the request is left out: invalid method {:?}", on_one_line(&method)));
            return None;
        }
        let mut request = Request { at: Some(node.at), method, url, name: Some(literal(name)), ..Request::default() };
        request.redirects = self.setting("followRedirects").map(|(follows, _)| follows).filter(|follows| !follows);
        self.note_settings();
        self.add_headers(node, &mut request);
        for (name, template, replaces) in added {
            request.headers.retain(|(known, _)| !(*replaces && known.eq_ignore_ascii_case(name)));
            self.append_header(&mut request, name, template.clone(), node);
        }
        let keeps_body = self.setting("disableBodyPruning").is_some_and(|(is_set, _)| is_set)
            || !METHODS_WITHOUT_BODY.contains(&&*request.method);
        if let Some(body) = node.field("body") {
            if keeps_body && !body.is_set("disabled") {
                self.add_body(body, &mut request);
            } else {
                body.skip();
            }
        }
        self.add_credentials(node, &mut request);
        Some(request)
    }

    /// A boolean under `protocolProfileBehavior`, from the innermost level that has it. Those of outer levels are read too.
    fn setting(&self, name: &str) -> Option<(bool, Position)> {
        let nodes = self.levels.iter().filter_map(|level| level.node.field("protocolProfileBehavior")?.peek(name));
        nodes.filter_map(|node| Some((node.bool()?, node.at))).collect::<Vec<_>>().pop()
    }

    fn note_settings(&mut self) {
        for (name, value) in SETTINGS_AS_IN_SCENARIOS {
            if let Some((_, at)) = self.setting(name).filter(|(actual, _)| actual != value) {
                let hint = if *name == "strictSSL" { ": run with --insecure" } else { "" };
                self.notes.add(at, format!("the setting `{name}` is not translated{hint}"));
            }
        }
    }

    fn add_headers(&mut self, node: &Node, request: &mut Request) {
        // Format 2.0 may have them as lines.
        let lines = node.str_of("header").unwrap_or_default().lines().filter_map(|line| line.split_once(':'));
        let lines = lines.map(|(name, value)| (name.to_owned(), value.to_owned(), node));
        let listed =
            enabled(node.items_of("header")).map(|header| (text_of(header, "key"), text_of(header, "value"), header));
        for (name, value, header) in lines.chain(listed).filter(|(name, ..)| !name.trim().is_empty()) {
            let name = self.name_of_field(name.trim(), header);
            if ["content-length", "transfer-encoding"].contains(&&*name.to_lowercase()) {
                self.notes.add(header.at, format!("the header `{name}` is left out: it follows from the body"));
                continue;
            }
            if value.is_ascii() && !self.variables.resolve(&value).is_ascii() {
                let name = on_one_line(&name);
                self.notes.add(header.at, format!("the header `{name}` is sent in UTF-8, where Postman sends Latin-1"));
            }
            let template = self.template(value.trim(), RequestPart::Text, header);
            self.append_header(request, &name, template, header);
        }
    }

    /// Adds a header. Several of one name are several lines, except for `Cookie` and `Host`, of which a request has one.
    pub(super) fn append_header(&mut self, request: &mut Request, name: &str, template: String, node: &Node) {
        let known = request.headers.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        let is_added = match (known, &*name.to_lowercase()) {
            (Some((_, known)), "cookie") => request.add_header(name, format!("{known}; {template}")),
            (_, "host") => request.add_header(name, template),
            _ => request.repeat_header(name, template),
        };
        if !is_added {
            let reason = if is_token(name) { "its value is not ASCII" } else { "invalid name" };
            self.notes.add(node.at, format!("the header {:?} is left out: {reason}", on_one_line(name)));
        }
    }

    /// The name of a header or field, which is no template in a scenario.
    pub(super) fn name_of_field(&mut self, name: &str, node: &Node) -> String {
        let name = self.variables.resolve(name);
        if find_reference(&name, 0).is_some() {
            self.notes.add(node.at, format!("the variable in the name {:?} is not translated", on_one_line(&name)));
        }
        name
    }
}
