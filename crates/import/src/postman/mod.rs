//! Collections of Postman, formats 2.0 and 2.1.
//!
//! A collection runs in its order, so its users do: each directory and each request at the top is a task. What is sent
//! is what newman, Postman's own runner, sends.

mod auth;
mod body;
mod dynamic;
mod environment;
mod request;
mod script;
mod server;
mod url;
mod variables;

use akrida_draft::draft::{Action, Class, Draft, Step, Task};
use akrida_draft::note::Notes;
use akrida_draft::task_names::TaskNames;
use script::{Script, ScriptEffects};
use variables::{RequestPart, Scope, Variables};

use crate::node::Node;
use crate::{ImportError, SourceFile, unread};

/// Fields that do not change what is sent, as [`crate::unread::report`] takes them.
pub(crate) const IRRELEVANT: &[&str] = &[
    "_*",
    "body.options",
    "description",
    "header.name",
    "header.type",
    "header.warning",
    "id",
    "info",
    "name",
    "query.equals",
    "query.type",
    // Saved examples.
    "response",
    "script.type",
    "system",
    "uid",
    "urlencoded.type",
    "uuid",
    "variable.type",
];

/// Directories in directories.
const DEPTH_MAX: usize = 16;

/// Makes a scenario of a collection and its environments.
///
/// # Errors
/// When it has no requests, or an environment is none.
pub(crate) fn draft(
    file: &str,
    collection: &Node,
    environments: &[SourceFile],
    notes: &mut Notes,
) -> Result<Draft, ImportError> {
    let mut import = Import { variables: Variables::default(), notes, levels: Vec::new() };
    import.variables.define(collection.items_of("variable"), Scope::Collection, None);
    for file in environments {
        environment::define(file, &mut import.variables, import.notes)?;
    }
    let comments = import.notes.take();
    import.levels.push(Level::from_node(collection));
    let (mut tasks, mut names) = (Vec::new(), TaskNames::default());
    for item in collection.items_of("item") {
        let steps = import.steps(item);
        // Notes on an item without requests carry over to the next task.
        if !steps.is_empty() {
            tasks.push(Task {
                comments: import.notes.take(),
                name: names.take(&name_of(item)),
                steps,
                ..Task::default()
            });
        }
    }
    if tasks.is_empty() {
        return Err(ImportError::Nothing {
            file: file.to_owned(),
            reason: "the collection has no requests".to_owned(),
        });
    }
    let host = server::take_common(&mut tasks, &mut import.variables);
    let variables = import.variables.into_used(import.notes);
    let class =
        Class { name: "Visitor".into(), wait_time: Some("1s..5s".into()), sequential: true, tasks, ..Class::default() };
    let mut draft = Draft { comments, host, variables, classes: vec![class], ..Draft::default() };
    draft.gather_auth();
    Ok(draft)
}

/// The collection, a directory or a request. What is in it inherits its credentials, settings and scripts.
struct Level<'n> {
    node: &'n Node,
    scripts: Vec<Script>,
}

impl<'n> Level<'n> {
    fn from_node(node: &'n Node) -> Self {
        Self { node, scripts: Script::all_of(node) }
    }
}

/// Translates the items of a collection in the order in which they run.
struct Import<'n> {
    variables: Variables,
    notes: &'n mut Notes,
    /// From the collection to the current item.
    levels: Vec<Level<'n>>,
}

impl<'n> Import<'n> {
    /// The steps of a request or directory.
    fn steps(&mut self, item: &'n Node) -> Vec<Step> {
        if self.levels.len() > DEPTH_MAX {
            self.notes.add(item.at, format!("folders nest more than {DEPTH_MAX} deep: this item is left out"));
            item.skip();
            return Vec::new();
        }
        self.levels.push(Level::from_node(item));
        let steps = match item.field("request") {
            Some(request) => self.request_steps(item, request),
            None => item.items_of("item").iter().flat_map(|inner| self.inner_steps(inner)).collect(),
        };
        self.levels.pop();
        steps
    }

    fn inner_steps(&mut self, item: &'n Node) -> Vec<Step> {
        let steps = self.steps(item);
        if item.peek("request").is_some() || steps.is_empty() {
            return steps;
        }
        vec![Step::new(Action::Group(name_of(item).replace("{{", "{").replace("}}", "}"), steps))]
    }

    fn request_steps(&mut self, item: &Node, node: &'n Node) -> Vec<Step> {
        let mut outcome = ScriptEffects::default();
        let mut steps = self.run_scripts(true, &mut outcome);
        let request = self.request(node, &name_of(item), &outcome.headers);
        let after = self.run_scripts(false, &mut outcome);
        let Some(mut request) = request else {
            item.skip();
            return steps;
        };
        outcome.apply(&mut request);
        unread::report(item, IRRELEVANT, self.notes);
        steps.push(Step { comments: self.notes.take(), action: Action::Request(Box::new(request)) });
        steps.extend(after);
        steps
    }

    /// The steps of the scripts before or after the current request. Those of the collection run first.
    fn run_scripts(&mut self, is_before_request: bool, outcome: &mut ScriptEffects) -> Vec<Step> {
        let mut steps = Vec::new();
        let scripts = self.levels.iter().flat_map(|level| &level.scripts);
        for script in scripts.filter(|script| script.is_before_request == is_before_request) {
            script.translate(&mut steps, outcome, &mut self.variables, self.notes);
        }
        steps
    }

    fn template(&mut self, text: &str, place: RequestPart, node: &Node) -> String {
        self.variables.template(text, place, node.at, self.notes)
    }
}

fn name_of(item: &Node) -> String {
    let name = item.str_of("name").unwrap_or_default().replace(char::is_control, " ");
    if name.trim().is_empty() { "request".to_owned() } else { name }
}

/// The items of a list that are not switched off.
fn enabled(list: &[Node]) -> impl Iterator<Item = &Node> {
    list.iter().filter(|item| {
        // Environments have `enabled`.
        let is_disabled = item.is_set("disabled") || item.peek("enabled").and_then(Node::bool) == Some(false);
        if is_disabled {
            item.skip();
        }
        !is_disabled
    })
}

/// A string, number or boolean under a key; empty if there is none.
fn text_of(node: &Node, key: &str) -> String {
    node.peek(key).and_then(Node::written).unwrap_or_default()
}
