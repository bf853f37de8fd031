//! Translates calls of `self.client` into requests.

use serde_json::Value;

use super::expression::Names;
use super::tree::{constant_str, dotted, items, kind, position};
use crate::draft::{Auth, Body, Request};
use crate::note::Notes;
use crate::text::address;

const METHODS: &[&str] = &["get", "post", "put", "patch", "delete", "head", "options"];

/// What matters to Locust's own client only.
const OF_THE_CLIENT: &[&str] = &["catch_response", "stream"];

/// The request that a call sends: `None` if it sends none, `Some(None)` if it cannot be told which.
#[allow(clippy::option_option, reason = "two questions: whether it is a request, and which")]
pub(super) fn request(call: &Value, names: &Names, notes: &mut Notes) -> Option<Option<Request>> {
    let function = if kind(call) == "Call" { dotted(&call["func"])? } else { return None };
    let (receiver, method) = function.rsplit_once('.')?;
    let arguments = items(&call["args"]);
    let is_client = receiver.ends_with(".client") || receiver == "client";
    if is_client && METHODS.contains(&method) {
        return Some(sent(method, arguments, call, names, notes));
    }
    if is_client && method == "request" || method == "rest" {
        let method = arguments.first().and_then(constant_str).map(str::to_lowercase);
        return Some(method.and_then(|method| sent(&method, &arguments[1..], call, names, notes)));
    }
    None
}

fn sent(method: &str, arguments: &[Value], call: &Value, names: &Names, notes: &mut Notes) -> Option<Request> {
    let mut request = Request { method: method.to_uppercase(), ..Request::default() };
    let keywords = items(&call["keywords"]);
    let keyword = |name: &str| keywords.iter().find(|keyword| keyword["arg"] == name).map(|keyword| &keyword["value"]);
    let url = names.template(arguments.first().or_else(|| keyword("url"))?)?;
    let begins = ["/", "http://", "https://", "{{"].iter().any(|begin| url.to_lowercase().starts_with(begin));
    let (url, is_url) = address(&if begins { url } else { format!("/{url}") });
    request.url = Some(url).filter(|_| is_url)?;
    // After the URL comes the body, of POST also as JSON.
    for (place, argument) in arguments.iter().skip(1).enumerate() {
        match (method, place) {
            ("post" | "put" | "patch", 0) => request.body = data(argument, names)?,
            ("post", 1) => request.body = Body::Json(names.value(argument)?),
            _ => return None,
        }
    }
    for (name, value) in names.of_client() {
        if !request.add_header(name, value.clone()) {
            notes.add(position(call), format!("the header {name} of the client is left out"));
        }
    }
    for keyword in keywords {
        let (name, value) = (keyword["arg"].as_str().unwrap_or("**"), &keyword["value"]);
        if !option(&mut request, name, value, names)? {
            notes.add(position(value), format!("`{name}` of a request is left out"));
        }
    }
    Some(request)
}

/// Applies a keyword; false if it is none that is known, `None` if its value cannot be told.
fn option(request: &mut Request, name: &str, value: &Value, names: &Names) -> Option<bool> {
    match name {
        "url" => {}
        "name" => request.name = Some(names.template(value)?),
        "json" => request.body = Body::Json(names.value(value)?),
        "data" => request.body = data(value, names)?,
        "headers" => {
            let headers = names.fields_of(value)?;
            if !headers.into_iter().all(|(name, value)| request.add_header(&name, value)) {
                return None;
            }
        }
        "params" => request.query = names.fields_of(value)?,
        "auth" => {
            let [username, password] = items(&value["elts"]) else { return None };
            let (username, password) = (names.template(username)?, names.template(password)?);
            request.auth = Some(Auth::Basic { username, password });
        }
        "timeout" => request.timeout = Some(format!("{}s", names.value(value).filter(Value::is_number)?)),
        "allow_redirects" => request.redirects = Some(value["value"].as_bool()?),
        _ => return Some(OF_THE_CLIENT.contains(&name)),
    }
    Some(true)
}

/// `data`: fields of a form, or a text.
fn data(value: &Value, names: &Names) -> Option<Body> {
    match names.fields_of(value) {
        Some(fields) => Some(Body::Form(fields)),
        None if kind(value) == "Dict" => None,
        None => names.template(value).map(Body::Text),
    }
}
