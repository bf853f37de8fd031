//! Collections of Postman, formats 2.0 and 2.1.
//!
//! A collection runs in its order, so its users do: each folder and each request at the top is a task. Scripts are JavaScript:
//! what most of them do is translated, and the rest is named.

mod auth;
mod body;
mod script;
mod url;
mod variables;

use std::collections::BTreeSet;

use akrida_model::document::problem::Position;
use akrida_model::http_token::is_token;
use akrida_model::secret_names::is_secret_field;
use serde_json::Value;

use crate::ImportOptions;
use crate::draft::{Action, Body, Class, Draft, Request, Step, Task, Variable};
use crate::node::Node;
use crate::note::Notes;
use crate::task_names::TaskNames;
use crate::text::{identifier, literal, on_one_line};
use script::Script;
use variables::Variables;

/// Fields that do not change what is sent, as [`crate::unread::report`] takes them.
pub(crate) const IRRELEVANT: &[&str] = &["*"];

/// What is said of a variable without its value.
const LEFT_OUT: &str = "It was left out of this file: --with-secrets copies it.";

/// Folders in folders.
const DEPTH_MAX: usize = 16;

/// Makes a scenario of a collection.
///
/// # Errors
/// When it has no requests.
pub(crate) fn draft(collection: &Node, wishes: &ImportOptions, notes: &mut Notes) -> Result<Draft, String> {
    let mut import = Import { wishes, variables: Variables::default(), kept: BTreeSet::new() };
    let mut draft = Draft::default();
    for variable in collection.items_of("variable") {
        let name = variable.str_of("key").or(variable.str_of("id")).unwrap_or_default();
        let value = variable.field("value").and_then(Node::written).unwrap_or_default();
        let is_secret = is_secret_field(name) || variable.str_of("type") == Some("secret");
        let is_left_out = is_secret && !value.is_empty() && !wishes.secrets;
        let template = if is_left_out { String::new() } else { import.variables.template(&value, variable.at, notes) };
        if !is_left_out && import.variables.is_made_anew(name, &value, &template) {
            continue;
        }
        let comment = is_left_out.then(|| LEFT_OUT.to_owned());
        let name = identifier(name);
        if !draft.variables.iter().any(|variable| variable.name == name) {
            draft.variables.push(Variable { name, value: template.into(), comment, ..Variable::default() });
        }
    }
    scripts(collection, "the collection", Script::untranslated, notes);
    draft.comments = notes.take();
    let (mut tasks, mut names) = (Vec::new(), TaskNames::default());
    for item in collection.items_of("item") {
        let name = name_of(item);
        let steps = import.steps(item, collection, 0, notes);
        // What is said of a part without requests is said of the next one.
        if !steps.is_empty() {
            tasks.push(Task { comments: notes.take(), name: names.take(&name), steps, ..Task::default() });
        }
    }
    if tasks.is_empty() {
        return Err("the collection has no requests".to_owned());
    }
    for (name, is_left_out) in import.variables.used() {
        if import.kept.contains(name) {
            draft.needs(name, "A response gives it its value.");
            continue;
        }
        let of_an_environment = "The collection does not say its value: it is perhaps one of an environment.";
        draft.needs(name, if is_left_out { LEFT_OUT } else { of_an_environment });
    }
    draft.host = url::common_server(&mut tasks, &draft.variables);
    let class =
        Class { name: "Visitor".into(), wait_time: Some("1s..5s".into()), sequential: true, tasks, ..Class::default() };
    draft.classes = vec![class];
    draft.gather_auth();
    Ok(draft)
}

/// What translating needs at hand.
struct Import<'w> {
    wishes: &'w ImportOptions,
    variables: Variables,
    /// Variables whose values are taken from responses.
    kept: BTreeSet<String>,
}

impl Import<'_> {
    /// The steps of a request or folder. Without credentials of its own it has those of `outer`.
    fn steps(&mut self, item: &Node, outer: &Node, depth: usize, notes: &mut Notes) -> Vec<Step> {
        let shown = format!("{:?}", on_one_line(&name_of(item)));
        if let Some(node) = item.field("request") {
            let script = scripts(item, &shown, Script::after_request, notes);
            let mut request = self.request(item, notes);
            request.status = script.status.map(Value::from);
            for (name, path) in script.kept {
                let name = identifier(name);
                request.extract.retain(|(known, _)| *known != name);
                request.extract.push((name.clone(), path.into()));
                self.kept.insert(name);
            }
            let says_auth = if node.field("auth").is_some() { node } else { outer };
            request.auth = auth::of(says_auth, self, notes);
            auth::add_key(says_auth, &mut request, self, notes);
            return vec![Step { comments: notes.take(), action: Action::Request(Box::new(request)) }];
        }
        scripts(item, &shown, Script::untranslated, notes);
        if depth >= DEPTH_MAX {
            notes.add(item.at, "folders nest too deep, this one is left out");
            return Vec::new();
        }
        let outer = if item.field("auth").is_some() { item } else { outer };
        let mut steps = Vec::new();
        for inner in item.items_of("item") {
            let found = self.steps(inner, outer, depth + 1, notes);
            if inner.field("request").is_some() || found.is_empty() {
                steps.extend(found);
            } else {
                steps.push(Step::of(Action::Group(name_of(inner), found)));
            }
        }
        steps
    }

    fn request(&mut self, item: &Node, notes: &mut Notes) -> Request {
        let name = Some(literal(&name_of(item)));
        let Some(node) = item.field("request").filter(|node| node.str().is_none()) else {
            // A request that is nothing but a URL.
            let text = item.str_of("request").unwrap_or_default();
            let (url, query) = self.url_of_text(text, item.at, notes);
            return Request { method: "GET".into(), name, url, query, ..Request::default() };
        };
        let (url, query) = self.url(node.field("url").unwrap_or(node), notes);
        let method = node.str_of("method").filter(|method| is_token(method)).unwrap_or("GET").to_uppercase();
        let body = node.field("body").map(|body| body::of(body, self, notes)).unwrap_or_default();
        let mut request = Request { method, name, url, query, body, ..Request::default() };
        for header in node.items_of("header").iter().filter(|header| !header.is_set("disabled")) {
            let (Some(name), Some(value)) = (header.str_of("key"), header.str_of("value")) else { continue };
            let value = self.variables.template(value, header.at, notes);
            if !request.add_header(name.trim(), value) {
                notes.add(header.at, format!("the header {:?} is left out: it is none", on_one_line(name)));
            }
        }
        let says_type = request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("content-type"));
        if let (Body::Text(_), false) = (&request.body, says_type) {
            let media_type = node.field("body").and_then(body::media_type);
            request.headers.extend(media_type.map(|media_type| ("Content-Type".to_owned(), media_type.to_owned())));
        }
        request
    }

    /// The value of a field as a template: secrets that are no variables yet become ones.
    fn value(&mut self, name: &str, value: &str, at: Position, notes: &mut Notes) -> String {
        if is_secret_field(name) && !value.is_empty() && !value.contains("{{") && !self.wishes.secrets {
            notes.add(at, format!("the value of `{name}` is left out: --with-secrets copies it"));
            return self.variables.left_out(name, value);
        }
        self.variables.template(value, at, notes)
    }
}

fn name_of(item: &Node) -> String {
    let name = item.str_of("name").unwrap_or_default().replace(char::is_control, " ");
    if name.trim().is_empty() { "request".to_owned() } else { name }
}

/// What the scripts of an item do after it, as `translate` has it. Names what is left of them.
fn scripts<'n>(
    item: &'n Node,
    of: &str,
    translate: impl Fn(&[&'n str]) -> Script<'n>,
    notes: &mut Notes,
) -> Script<'n> {
    let mut translated = Script::default();
    for event in item.items_of("event") {
        let script = event.field("script").and_then(|script| script.field("exec"));
        let lines: Vec<&str> = script.map_or(vec![], |script| match script.str() {
            Some(text) => text.lines().collect(),
            None => script.items().iter().filter_map(Node::str).collect(),
        });
        let is_before = event.str_of("listen") == Some("prerequest");
        let Script { kept, status, rest } = if is_before { Script::untranslated(&lines) } else { translate(&lines) };
        if let Some(first) = rest.first() {
            let when = if is_before { "before" } else { "after" };
            let more = if rest.len() > 1 { " …" } else { "" };
            notes.add(event.at, format!("a script {when} {of} is not translated: {}{more}", on_one_line(first)));
        }
        translated.kept.extend(kept);
        translated.status = status.or(translated.status);
    }
    translated
}
