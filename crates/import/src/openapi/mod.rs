//! Descriptions of APIs, OpenAPI 3.0 and 3.1 and Swagger 2.0: each operation becomes a task with one request.
//!
//! A description says what may be sent, not what is sent: examples in it are taken, and what has none is made up from its
//! type and named.

mod example;
mod reference;
mod security;
mod swagger;

use akrida_model::limits::TAGS_MAX;
use serde_json::Value;

use crate::draft::{Action, Body, Class, Draft, Part, Request, Step, Task};
use crate::json::with_texts;
use crate::node::{Entry, Node};
use crate::note::Notes;
use crate::task_names::TaskNames;
use crate::text::{address, literal};
use example::Examples;
use reference::Document;

const METHODS: &[&str] = &["get", "put", "post", "delete", "options", "head", "patch", "trace"];

/// Fields that do not change what is sent, as [`crate::unread::report`] takes them.
pub(crate) const IRRELEVANT: &[&str] = &["*"];

/// Headers that a description must not say, by its own rules.
const NOT_AS_PARAMETERS: &[&str] = &["accept", "content-type", "authorization"];

/// Makes a scenario of a description.
///
/// # Errors
/// When it describes no operation.
pub(crate) fn draft(root: &Node, notes: &mut Notes) -> Result<Draft, String> {
    let upgraded = root.field("swagger").map(|_| swagger::upgraded(root, notes));
    let root = upgraded.as_ref().unwrap_or(root);
    let document = Document::of(root);
    let (host, base_path) = server(root, notes);
    let mut draft = Draft { host, ..Draft::default() };
    security::of_all(&document, &mut draft, notes);
    draft.comments = notes.take();
    let (mut tasks, mut names) = (Vec::new(), TaskNames::default());
    for path in root.field("paths").map_or(&[][..], Node::entries) {
        let Some(item) = document.resolved(&path.node, notes) else { continue };
        for operation in item.entries().iter().filter(|entry| METHODS.contains(&&*entry.key)) {
            let mut task = task(&document, &base_path, path, item, operation, notes);
            security::of_operation(&document, &operation.node, &mut draft, &mut task, notes);
            task.name = names.take(&task.name);
            task.comments = notes.take();
            tasks.push(task);
        }
    }
    if let Some(webhooks) = root.field("webhooks") {
        notes.add(webhooks.at, "webhooks, which a server sends, are left out");
    }
    if tasks.is_empty() {
        return Err(nothing_in(root.field("paths")));
    }
    draft.classes = vec![Class { name: "Visitor".into(), wait_time: Some("1s..5s".into()), tasks, ..Class::default() }];
    draft.gather_auth();
    Ok(draft)
}

/// Why there are no operations.
fn nothing_in(paths: Option<&Node>) -> String {
    let mut items = paths.into_iter().chain(paths.into_iter().flat_map(Node::entries).map(|path| &path.node));
    let hint = if items.any(|item| item.field("$ref").is_some()) {
        "; they are in other files: put all into one first, as `redocly bundle` does"
    } else {
        ""
    };
    format!("the description has no operations under `paths`{hint}")
}

/// The first server, with the defaults of its variables. One that is nothing but a path goes in front of the others.
fn server(root: &Node, notes: &mut Notes) -> (Option<String>, String) {
    let servers = root.items_of("servers");
    let Some((server, url)) = servers.first().and_then(|server| Some((server, server.str_of("url")?))) else {
        return (None, String::new());
    };
    let mut url = url.to_owned();
    for variable in server.field("variables").map_or(&[][..], Node::entries) {
        let default = variable.node.field("default").and_then(Node::written).unwrap_or_default();
        url = url.replace(&format!("{{{}}}", variable.key), &default);
    }
    if let Some(other) = servers.get(1) {
        notes.add(other.at, "the first server is taken, -H names another");
    }
    let is_whole =
        url::Url::parse(&url).is_ok_and(|url| matches!(url.scheme(), "http" | "https")) && !url.contains('{');
    let address = url.trim_end_matches('/').to_owned();
    if is_whole {
        return (Some(address), String::new());
    }
    let is_path = url.starts_with('/') && !url.starts_with("//");
    if is_path && !url.contains(|character: char| character.is_control() || "{?#".contains(character)) {
        notes.add(server.at, format!("{url:?} is the path of a server: -H names the server, without the path"));
        return (None, address);
    }
    notes.add(server.at, format!("{url:?} is no whole address: -H says where requests go"));
    (None, String::new())
}

fn task(
    document: &Document<'_>,
    base_path: &str,
    path: &Entry,
    item: &Node,
    operation: &Entry,
    notes: &mut Notes,
) -> Task {
    let method = operation.key.to_uppercase();
    let mut examples = Examples::new(document);
    let written = address(&literal(&format!("{base_path}/{}", path.key.trim_start_matches('/')))).0;
    let mut request = Request { method: method.clone(), url: written.clone(), ..Request::default() };
    // What an operation says of a parameter wins over what its path says.
    let mut parameters: Vec<&Node> = Vec::new();
    for parameter in operation.node.items_of("parameters").iter().chain(item.items_of("parameters")) {
        let Some(parameter) = document.resolved(parameter, notes) else { continue };
        let key = |node: &Node| (node.str_of("name").map(str::to_owned), node.str_of("in").map(str::to_owned));
        if !parameters.iter().any(|known| key(known) == key(parameter)) {
            parameters.push(parameter);
        }
    }
    let mut cookies = Vec::new();
    for parameter in parameters {
        let (Some(name), Some(place)) = (parameter.str_of("name"), parameter.str_of("in")) else { continue };
        let is_needed = place == "path" || parameter.is_set("required");
        let Some(value) = examples.of_parameter(parameter, is_needed, notes) else { continue };
        match place {
            "path" => request.url = request.url.replace(&format!("{{{name}}}"), &encoded(&value)),
            "query" => request.query.extend(texts(&value).into_iter().map(|text| (name.to_owned(), literal(&text)))),
            "header" if !NOT_AS_PARAMETERS.contains(&&*name.to_lowercase()) => {
                let _ = request.add_header(name, literal(&texts(&value).join(",")));
            }
            "cookie" => cookies.push(format!("{name}={}", literal(&texts(&value).join(",")))),
            _ => {}
        }
    }
    if !cookies.is_empty() {
        let _ = request.add_header("Cookie", cookies.join("; "));
    }
    if let Some(body) = operation.node.field("requestBody").and_then(|body| document.resolved(body, notes)) {
        request.body = body_of(&mut examples, body, &mut request, notes);
    }
    examples.say_made_up(operation.at, notes);
    // With the parameters' names in it, so that all values of one count together.
    request.name = (request.url != written).then_some(written);
    let id = operation.node.str_of("operationId").filter(|id| !id.trim().is_empty());
    let name = id.map_or_else(|| format!("{method} {}", path.key), str::to_owned);
    let tags = operation.node.items_of("tags").iter().filter_map(Node::str).map(str::trim);
    let tags = tags.filter(|tag| !tag.is_empty() && !tag.contains(char::is_control)).take(TAGS_MAX);
    let steps = vec![Step::of(Action::Request(Box::new(request)))];
    Task {
        name: name.replace(char::is_control, " "),
        tags: tags.map(str::to_owned).collect(),
        steps,
        ..Task::default()
    }
}

fn body_of(examples: &mut Examples<'_, '_>, body: &Node, request: &mut Request, notes: &mut Notes) -> Body {
    let offered = body.field("content").map_or(&[][..], Node::entries);
    let is_json = |entry: &&Entry| entry.key.contains("json");
    let is_form = |entry: &&Entry| entry.key.contains("form");
    let Some(chosen) = offered.iter().find(is_json).or_else(|| offered.iter().find(is_form)).or(offered.first()) else {
        return Body::None;
    };
    let Some(value) = examples.of_media(&chosen.node, notes) else {
        notes.add(chosen.at, format!("the body is left out: nothing says what {} holds", chosen.key));
        return Body::None;
    };
    let media_type = chosen.key.split(';').next().unwrap_or_default();
    let fields = |value: &Value| -> Vec<(String, String)> {
        let entries = value.as_object().into_iter().flatten();
        entries.flat_map(|(name, value)| texts(value).into_iter().map(|text| (name.clone(), literal(&text)))).collect()
    };
    match media_type {
        "application/x-www-form-urlencoded" => Body::Form(fields(&value)),
        "multipart/form-data" => {
            let part = |(name, content): (String, String)| {
                let file_name = examples.is_file(&chosen.node, &name, notes).then(|| literal(&name));
                Part { name, content, file_name, content_type: None }
            };
            Body::Multipart(fields(&value).into_iter().map(part).collect())
        }
        _ if media_type.contains("json") => {
            if media_type != "application/json" {
                let _ = request.add_header("Content-Type", media_type.to_owned());
            }
            Body::Json(with_texts(unquoted(value), &mut literal))
        }
        _ => {
            if !media_type.contains('*') {
                let _ = request.add_header("Content-Type", media_type.to_owned());
            }
            Body::Text(literal(&texts(&value).join("\n")))
        }
    }
}

/// The object or list that is meant by an example of JSON that is written as a text.
fn unquoted(example: Value) -> Value {
    match example.as_str().map(serde_json::from_str) {
        Some(Ok(meant @ (Value::Object(_) | Value::Array(_)))) => meant,
        _ => example,
    }
}

/// A value as the texts that a query or form sends: one for each item of a list.
fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::Null => vec![String::new()],
        Value::String(text) => vec![text.clone()],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        other => vec![other.to_string()],
    }
}

/// A value as a part of a path.
fn encoded(value: &Value) -> String {
    let text = texts(value).join(",");
    let mut url = url::Url::parse("http://x/").expect("a URL");
    if let Ok(mut parts) = url.path_segments_mut() {
        parts.clear().push(&text);
    }
    literal(&url.path()[1..])
}
