//! The headers and cookies of recorded requests.

use std::collections::{BTreeMap, BTreeSet};

use akrida_document::problem::Position;
use akrida_draft::draft::{Action, Body, Request, Step};
use akrida_draft::note::Notes;
use akrida_draft::text::{literal, on_one_line};

use super::correlation::Correlation;
use super::entry::Recorded;
use super::request::{Context, ORIGIN, split_address};

/// Headers that belong to one connection, or that the client derives from the request.
const OF_THE_CONNECTION: &[&str] = &[
    "alt-used",
    "connection",
    "content-length",
    "expect",
    "http2-settings",
    "keep-alive",
    "proxy-authorization",
    "proxy-connection",
    "te",
    "transfer-encoding",
    "upgrade",
];

/// Headers that describe the client, by the start of their names: their values never come from a response.
const OF_THE_CLIENT: &[&str] = &["accept", "content-type", "host", "origin", "sec-", "user-agent"];

/// Cookies that a note names.
const NAMED_COOKIES_MAX: usize = 8;

/// Adds the headers of an entry, except its cookies, to a request that has its body.
pub(super) fn add(context: &mut Context<'_>, request: &mut Request) {
    let entry = context.entry;
    for (name, (at, value)) in merge(entry) {
        let lower = name.to_lowercase();
        let is_derived = match &*lower {
            "host" | ":authority" => is_own_host(entry, &value),
            "content-type" => is_implied(&request.body, &value),
            "origin" | "referer" => matches!(request.body, Body::Submit(_)),
            // WebPageTest lists the request line.
            _ => lower.starts_with(':') || lower.contains(" /") || lower == "cookie",
        };
        if is_derived || OF_THE_CONNECTION.contains(&&*lower) {
            continue;
        }
        let (scheme, credentials) = value.split_at(value.find(' ').map_or(0, |space| space + 1));
        let template = match &*lower {
            "origin" if value == context.server => ORIGIN.to_owned(),
            // `template_referers` sees to it.
            "referer" => value.clone(),
            "authorization" => literal(scheme) + &context.template("token", credentials),
            _ if OF_THE_CLIENT.iter().any(|start| lower.starts_with(start)) => literal(&value),
            _ => context.template(name, &value),
        };
        if !request.add_header(if lower == ":authority" { "Host" } else { name }, template) {
            let message = format!("the header {:?} is left out: invalid name, or not ASCII", on_one_line(name));
            context.notes.add(at, message);
        }
    }
    let media_type = entry.request.path(&["postData", "mimeType"]).and_then(|node| node.str()).unwrap_or_default();
    let has_body = !matches!(request.body, Body::None | Body::Submit(_));
    if has_body && entry.header("content-type").is_none() && !media_type.is_empty() {
        let is_sent = is_implied(&request.body, media_type) || request.add_header("Content-Type", literal(media_type));
        if !is_sent {
            context.notes.add(entry.at, "`Content-Type` is left out: invalid `mimeType`");
        }
    }
}

/// Makes a template of each `Referer`. Nothing is extracted for its sake, so it waits for what all other places need.
pub(super) fn template_referers(steps: &mut [Step], server: &str, correlation: &Correlation) {
    for (index, step) in steps.iter_mut().enumerate() {
        let Action::Request(request) = &mut step.action else { continue };
        for (_, value) in request.headers.iter_mut().filter(|(name, _)| name.eq_ignore_ascii_case("referer")) {
            let (origin, path, behind) = split_address(value, server).unwrap_or(("", "", value));
            *value = origin.to_owned() + &correlation.template_of_known(path, behind, index);
        }
    }
}

/// The headers in their order, with the values of one name as a list.
fn merge<'n>(entry: &Recorded<'n>) -> Vec<(&'n str, (Position, String))> {
    let mut merged: Vec<(&str, (Position, String))> = Vec::new();
    let mut indexes = BTreeMap::new();
    for header in entry.request.items_of("headers") {
        let Some(name) = header.str_of("name") else { continue };
        let value = header.field("value").and_then(|value| value.written()).unwrap_or_default().trim().to_owned();
        let index = *indexes.entry(name.to_lowercase()).or_insert(merged.len());
        match merged.get_mut(index) {
            None => merged.push((name, (header.at, value))),
            Some((_, (_, known))) if *known != value => *known = format!("{known}, {value}"),
            Some(_) => {}
        }
    }
    merged
}

fn is_own_host(entry: &Recorded<'_>, host: &str) -> bool {
    let named = url::Url::parse(&format!("{}://{host}", entry.url.scheme()));
    named.is_ok_and(|named| named.origin() == entry.url.origin())
}

/// Whether a body sends this `Content-Type` by itself.
fn is_implied(body: &Body, media_type: &str) -> bool {
    match body {
        Body::None | Body::Text(_) | Body::Bytes(_) => false,
        Body::Json(_) => media_type == "application/json",
        Body::Form(_) => media_type == "application/x-www-form-urlencoded",
        Body::Multipart(_) => true,
        Body::Submit(_) => media_type == "application/x-www-form-urlencoded" || media_type.starts_with("multipart/"),
    }
}

/// Distinguishes cookies that a scenario user receives in responses from those that only the browser had.
#[derive(Default)]
pub(super) struct Cookies {
    /// The values that responses have set, by name.
    set: BTreeMap<String, BTreeSet<String>>,
    /// The first request with a cookie that is left out, and with one that is not as it was set.
    left_out: BTreeMap<String, Position>,
    changed: BTreeMap<String, Position>,
}

impl Cookies {
    pub(super) fn has_any(&self) -> bool {
        !self.set.is_empty()
    }

    /// Remembers what the response to a request that is sent sets.
    pub(super) fn keep(&mut self, entry: &Recorded<'_>) {
        for (name, value) in entry.cookies_set() {
            self.set.entry(name.to_owned()).or_default().insert(value.to_owned());
        }
    }

    /// Adds the cookies that no response has set, or leaves them out as secrets.
    pub(super) fn add(&mut self, context: &mut Context<'_>, with_secrets: bool, request: &mut Request) {
        let at = context.entry.at;
        let mut own = context.entry.cookies_sent();
        own.retain(|(name, value)| {
            let values = self.set.get(*name);
            if values.is_some_and(|values| !values.contains(*value)) {
                self.changed.entry(on_one_line(name)).or_insert(at);
            }
            values.is_none()
        });
        if own.is_empty() {
            return;
        }
        if with_secrets {
            let pair = |(name, value): &(&str, &str)| format!("{}={}", literal(name), context.template(name, value));
            if !request.add_header("Cookie", own.iter().map(pair).collect::<Vec<_>>().join("; ")) {
                context.notes.add(at, "`Cookie` is left out: it is not ASCII");
            }
        } else {
            for (name, _) in own {
                self.left_out.entry(on_one_line(name)).or_insert(at);
            }
        }
    }

    pub(super) fn report(&self, notes: &mut Notes) {
        for (cookies, message) in [
            (&self.left_out, "cookies that no earlier response sets are left out (--with-secrets copies them)"),
            (&self.changed, "cookies that the browser changed are sent as the responses set them"),
        ] {
            let Some(at) = cookies.values().min() else { continue };
            let mut names: Vec<&str> = cookies.keys().take(NAMED_COOKIES_MAX).map(|name| &**name).collect();
            names.extend((cookies.len() > NAMED_COOKIES_MAX).then_some("…"));
            notes.add(*at, format!("{message}: {}", names.join(", ")));
        }
    }
}
