//! Turns the requests of a recording into steps.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::document::problem::Position;
use akrida_model::secret_names::{is_secret_field, is_secret_header};
use serde_json::Value;

use super::body;
use super::entry::Recorded;
use super::response_values::{ResponseValues, Taken};
use crate::draft::{Body, Request};
use crate::note::Notes;
use crate::text::{literal, on_one_line};

/// Headers that say how a browser reached the server, and those with which it saves itself an answer.
const OF_THE_CONNECTION: &[&str] = &[
    "accept-encoding",
    "alt-used",
    "cache-control",
    "connection",
    "content-length",
    "dnt",
    "host",
    "if-modified-since",
    "if-none-match",
    "keep-alive",
    "origin",
    "pragma",
    "priority",
    "proxy-connection",
    "range",
    "referer",
    "te",
    "transfer-encoding",
    "upgrade-insecure-requests",
];

/// Longer ones are no names of operations.
const NAME_BYTES_MAX: usize = 100;

/// Translates one request after the other.
pub(super) struct Requests<'n> {
    host: String,
    with_secrets: bool,
    seen: ResponseValues<'n>,
    /// How many were translated.
    count: usize,
    /// Headers that were left out: where first, and how often.
    headers: BTreeMap<String, (Position, usize)>,
    /// Variables that stand for what was left out of bodies and queries.
    secrets: BTreeSet<String>,
}

impl<'n> Requests<'n> {
    pub(super) fn new(host: String, with_secrets: bool) -> Self {
        Self {
            host,
            with_secrets,
            seen: ResponseValues::default(),
            count: 0,
            headers: BTreeMap::new(),
            secrets: BTreeSet::new(),
        }
    }

    /// The variables in place of secrets.
    pub(super) fn secrets(&self) -> impl Iterator<Item = &str> {
        self.secrets.iter().map(String::as_str)
    }

    /// The variables that translated requests take from their responses.
    pub(super) fn taken(&self) -> &[Taken<'n>] {
        self.seen.taken()
    }

    /// Says which headers are missing.
    pub(super) fn say(&self, notes: &mut Notes) {
        for (name, (at, count)) in &self.headers {
            let hint = if name == "cookie" {
                "users keep the cookies that they get"
            } else {
                "extract a token where it is given"
            };
            notes.add(*at, format!("`{name}` left out ({count} times): {hint}; --with-secrets copies it"));
        }
    }

    /// Translates an entry.
    pub(super) fn translated(&mut self, entry: &Recorded<'n>, notes: &mut Notes) -> Request {
        let (url, query) = self.url(entry, notes);
        let mut request = Request { method: entry.method.clone(), url, query, ..Request::default() };
        if let Some(data) = entry.request.field("postData") {
            request.body =
                body::of(entry, data, notes, &mut |name, value, notes| self.value(entry, name, value, notes));
        }
        request.name = operation(&request.body).map(|name| literal(&format!("{} {name}", entry.url.path())));
        self.add_headers(entry, &mut request, notes);
        request.status = Some(entry.status).filter(|status| (400..600).contains(status)).map(Value::from);
        if entry.status == 0 {
            notes.add(entry.at, format!("{} {} got no answer in the recording", entry.method, entry.url.path()));
        }
        self.count += 1;
        self.learn(entry);
        request
    }

    /// Notes what the last translated request was answered, by itself or where a redirect led.
    pub(super) fn learn(&mut self, entry: &Recorded<'n>) {
        if let Some(last) = self.count.checked_sub(1) {
            self.seen.learn(entry, last);
        }
    }

    /// The path or URL, and the query if it is one of names and values.
    fn url(&mut self, entry: &Recorded<'n>, notes: &mut Notes) -> (String, Vec<(String, String)>) {
        let mut url = entry.url.clone();
        let _ = url.set_username("");
        let _ = url.set_password(None);
        let server = if entry.server() == self.host { String::new() } else { entry.server() };
        let parts = url.path().split('/').map(|part| {
            let known = self.known(entry, "a part of the path", "id", part, notes);
            known.unwrap_or_else(|| literal(part))
        });
        let path = format!("{server}{}", parts.collect::<Vec<_>>().join("/"));
        let is_of_pairs = url.query().is_none_or(|query| query.split('&').all(|pair| pair.contains('=')));
        if !is_of_pairs {
            return (format!("{path}?{}", literal(url.query().unwrap_or_default())), Vec::new());
        }
        let query = url.query_pairs().map(|(name, value)| {
            let value = self.value(entry, &name, &value, notes);
            (name.into_owned(), value)
        });
        let query = query.collect();
        (path, query)
    }

    /// A value of a query or body as a template: a variable if a response had it, or if it is a secret.
    fn value(&mut self, entry: &Recorded<'n>, name: &str, value: &str, notes: &mut Notes) -> String {
        if let Some(template) = self.known(entry, &format!("`{name}`"), name, value, notes) {
            return template;
        }
        if is_secret_field(name) && !self.with_secrets && !value.is_empty() {
            let variable = self.seen.free_variable(name);
            let template = format!("{{{{ {variable} }}}}");
            self.secrets.insert(variable);
            return template;
        }
        literal(value)
    }

    /// A template in place of a value that an earlier response had. If it cannot be taken from there, that is said.
    fn known(
        &mut self,
        entry: &Recorded<'n>,
        what: &str,
        name: &str,
        value: &str,
        notes: &mut Notes,
    ) -> Option<String> {
        let (before, value) = value.strip_prefix("Bearer ").map_or(("", value), |token| ("Bearer ", token));
        match self.seen.variable_of(value, name)? {
            Ok(variable) => Some(format!("{before}{{{{ {variable} }}}}")),
            Err(source) => {
                notes.add(entry.at, format!("{what} is a value that the answer to {source} had: `extract` it there"));
                None
            }
        }
    }

    fn add_headers(&mut self, entry: &Recorded<'n>, request: &mut Request, notes: &mut Notes) {
        for header in entry.request.items_of("headers") {
            let (Some(name), Some(value)) = (header.str_of("name"), header.str_of("value")) else { continue };
            let lower = name.to_lowercase();
            if lower.starts_with(':') || lower.starts_with("sec-") || OF_THE_CONNECTION.contains(&&*lower) {
                continue;
            }
            if lower == "content-type" && body::says_type(&request.body, value) {
                continue;
            }
            let variable = if lower == "authorization" { "token" } else { name };
            let known = self.known(entry, &format!("the header `{name}`"), variable, value, notes);
            if known.is_none() && is_secret_header(name) && !self.with_secrets {
                self.headers.entry(lower).or_insert((header.at, 0)).1 += 1;
                continue;
            }
            if !request.add_header(name, known.unwrap_or_else(|| literal(value))) {
                notes.add(header.at, format!("the header {:?} is left out: it is none", on_one_line(name)));
            }
        }
    }
}

/// What a request of GraphQL asks for: all of them have one URL.
fn operation(body: &Body) -> Option<&str> {
    let Body::Json(body) = body else { return None };
    let is_name = |name: &&str| (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control);
    body.get("operationName")?.as_str().filter(is_name)
}
