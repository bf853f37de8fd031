//! Writes a draft as the text of a scenario file.

use std::collections::BTreeMap;

use akrida_draft::draft::{Action, Auth, Body, Class, Draft, Part, Request, Step, Submit, Task};
use akrida_draft::note::Notes;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Value, json};

use crate::Tool;
use crate::hoist::hoist_headers;
use crate::yaml::{self, Map, Yaml};

/// Methods that are keys of steps.
const METHODS: &[&str] = &["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];

/// Writes a scenario. Notes that no part of it has taken stand at its top.
pub(crate) fn scenario(file: &str, tool: Tool, mut draft: Draft, notes: &mut Notes) -> String {
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file).replace(char::is_control, " ");
    let mut text = format!("# Made by 'akrida import' from {} ({}).\n", name, tool.name());
    for comment in draft.comments.drain(..).chain(notes.take()) {
        text.push_str(&format!("# {comment}\n"));
    }
    text.push('\n');
    let mut map = Map::default();
    map.put_some("host", draft.host.take());
    map.put_some("load", draft.load.take());
    if !draft.variables.is_empty() {
        let mut variables = Map::default();
        for variable in draft.variables {
            variables.put_with(variable.comment.into_iter().collect(), &variable.name, variable.value);
        }
        map.put("variables", variables.done());
    }
    map.put_some("auth", draft.auth.as_ref().map(auth));
    let mut users = Map::default();
    for class in draft.classes {
        users.put_with(class.comments.clone(), &class.name.clone(), class_of(class, tool));
    }
    map.put("users", users.done());
    text.push_str(&yaml::document(&map.done()));
    text
}

fn class_of(mut class: Class, tool: Tool) -> Yaml {
    let common = hoist_headers(&mut class, tool);
    let mut map = Map::default();
    map.put_some("weight", class.weight);
    map.put_some("fixed_count", class.fixed_count);
    map.put_some("host", class.host);
    map.put_some("wait_time", class.wait_time);
    map.put_some("order", class.sequential.then_some("sequential"));
    map.put_some("tags", some_list(class.tags));
    map.put_some("headers", some_fields(&common));
    map.put_some("on_start", some_steps(class.on_start));
    map.put_some("on_stop", some_steps(class.on_stop));
    map.put("tasks", tasks(class.tasks));
    map.done()
}

fn tasks(tasks: Vec<Task>) -> Yaml {
    let mut map = Map::default();
    for task in tasks {
        map.put_with(task.comments.clone(), &task.name.clone(), task_of(task));
    }
    map.done()
}

fn task_of(task: Task) -> Yaml {
    let mut map = Map::default();
    map.put_some("weight", task.weight);
    map.put_some("tags", some_list(task.tags));
    match task.set {
        None => map.put("steps", steps(task.steps)),
        Some(set) => {
            map.put("iterations", "forever");
            map.put_some("order", set.sequential.then_some("sequential"));
            map.put_some("wait_time", set.wait_time);
            map.put("tasks", tasks(set.tasks));
        }
    }
    map.done()
}

fn some_steps(list: Vec<Step>) -> Option<Yaml> {
    (!list.is_empty()).then(|| steps(list))
}

fn steps(list: Vec<Step>) -> Yaml {
    Yaml::List(list.into_iter().map(|step| (step.comments, action(step.action))).collect())
}

fn action(action: Action) -> Yaml {
    let mut map = Map::default();
    match action {
        Action::Request(step) => return request(*step),
        Action::Wait(time) => map.put("wait", time),
        Action::Repeat(times, inner) => {
            map.put("repeat", times.parse::<u64>().map_or(Value::String(times), Value::from));
            map.put("steps", steps(inner));
        }
        Action::Set(name, value) => map.put("set", json!({ name: value })),
        Action::If(condition, then, otherwise) => {
            map.put("if", condition);
            map.put("then", steps(then));
            map.put_some("else", some_steps(otherwise));
        }
        Action::Interrupt => map.put("interrupt", true),
        Action::ClearCookies => map.put("clear_cookies", true),
        Action::StopUser => map.put("stop_user", true),
        Action::Fail(message) => map.put("fail", message),
        Action::Group(name, inner) => {
            map.put("group", name);
            map.put("steps", steps(inner));
        }
    }
    map.done()
}

fn request(request: Request) -> Yaml {
    let mut map = Map::default();
    if let Body::Submit(submit) = &request.body {
        map.put("submit", &*submit.selector);
    } else if METHODS.contains(&&*request.method) {
        map.put(&request.method.to_lowercase(), request.url);
    } else {
        map.put("request", json!({ "method": request.method, "url": request.url }));
    }
    map.put_some("name", request.name);
    let mut headers = grouped(&request.headers);
    headers.extend(request.omitted_headers.into_iter().map(|name| (name, Value::Null)));
    map.put_some("headers", some_compact(headers));
    map.put_some("query", some_compact(grouped(&request.query)));
    map.put_some("auth", request.auth.as_ref().map(auth));
    map.put_some("timeout", request.timeout);
    map.put_some("redirects", request.redirects);
    match request.body {
        Body::None => {}
        Body::Json(value) => map.put("json", value),
        Body::Form(fields) => map.put("form", Value::Object(grouped(&fields))),
        Body::Multipart(parts) => map.put("multipart", multipart(parts)),
        Body::Text(text) => map.put("body", text),
        Body::Bytes(bytes) => map.put("body", json!({ "base64": BASE64.encode(bytes) })),
        Body::Submit(Submit { fields, cleared, button, .. }) => {
            let cleared = cleared.into_iter().map(|name| (name, json!([])));
            map.put_some("fields", some_compact(multipart(fields).into_iter().chain(cleared).collect()));
            map.put_some("button", button);
        }
    }
    let status = request.status.map(|status| ("status".to_owned(), status));
    map.put_some("check", some_compact(status.into_iter().chain(request.checks).collect()));
    map.put_some("extract", some_compact(request.extract.into_iter().collect()));
    map.done()
}

fn some_compact(entries: serde_json::Map<String, Value>) -> Option<Yaml> {
    (!entries.is_empty()).then(|| Yaml::Compact(entries.into()))
}

fn multipart(parts: Vec<Part>) -> serde_json::Map<String, Value> {
    let mut by_name: Vec<(String, Vec<Value>)> = Vec::new();
    for Part { name, content, bytes, file_name, content_type } in parts {
        let mut part = serde_json::Map::new();
        match &bytes {
            Some(bytes) => part.insert("base64".into(), BASE64.encode(bytes).into()),
            None => part.insert("content".into(), content.clone().into()),
        };
        part.extend(file_name.map(|name| ("file_name".into(), name.into())));
        part.extend(content_type.map(|kind| ("content_type".into(), kind.into())));
        let part = if part.len() == 1 && bytes.is_none() { Value::from(content) } else { part.into() };
        match by_name.iter_mut().find(|(known, _)| *known == name) {
            Some((_, parts)) => parts.push(part),
            None => by_name.push((name, vec![part])),
        }
    }
    by_name.into_iter().map(|(name, parts)| (name, one_or_list(parts))).collect()
}

fn one_or_list(mut values: Vec<Value>) -> Value {
    if values.len() == 1 { values.remove(0) } else { Value::Array(values) }
}

/// Fields by name: one that comes several times has a list of values.
fn grouped(fields: &[(String, String)]) -> serde_json::Map<String, Value> {
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let mut grouped: Vec<(&str, Vec<Value>)> = Vec::new();
    for (name, value) in fields {
        let place = *places.entry(name).or_insert_with(|| {
            grouped.push((name, Vec::new()));
            grouped.len() - 1
        });
        grouped[place].1.push(value.as_str().into());
    }
    grouped.into_iter().map(|(name, values)| (name.to_owned(), one_or_list(values))).collect()
}

fn some_fields(fields: &[(String, String)]) -> Option<Yaml> {
    (!fields.is_empty()).then(|| Value::Object(grouped(fields)).into())
}

fn some_list(texts: Vec<String>) -> Option<Yaml> {
    (!texts.is_empty()).then(|| Value::from(texts).into())
}

fn auth(auth: &Auth) -> Yaml {
    match auth {
        Auth::Basic { username, password } => json!({ "basic": { "username": username, "password": password } }).into(),
        Auth::Bearer(token) => json!({ "bearer": token }).into(),
        Auth::Scheme(kind, fields) => json!({ *kind: serde_json::Value::from_iter(fields.iter().cloned()) }).into(),
    }
}
