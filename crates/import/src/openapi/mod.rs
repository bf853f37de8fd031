//! Descriptions of APIs, OpenAPI 3 and Swagger 2.0: each operation becomes a task with one request.
//!
//! A description specifies what may be sent, not what is sent: its examples are taken, and what has none is made up to
//! satisfy its schema, and named.

mod body;
mod example;
mod files;
mod parameters;
mod pattern;
mod reference;
mod scalar;
mod schema;
mod security;
mod selection;
mod server;
mod style;
mod swagger;
mod validate;
mod values;
mod xml;

use akrida_document::problem::Position;
use akrida_draft::draft::{Action, Class, Draft, Request, Step, Task};
use akrida_draft::note::Notes;
use akrida_draft::task_names::TaskNames;
use akrida_draft::text::{address, literal};
use akrida_model::limits::TAGS_MAX;
use files::Files;
pub(crate) use files::load as load_files;
use reference::Document;
use security::Security;
use server::Server;
use values::Values;

use crate::node::{Entry, Node};
use crate::{ImportOptions, unread};

const METHODS: &[&str] = &["get", "put", "post", "delete", "options", "head", "patch", "trace", "query"];

/// Bytes of values and checks of schemas in all; a short description can ask for endless amounts of both.
const EFFORT_MAX: usize = 32_000_000;

/// Fields that never change what is sent.
pub(crate) const IRRELEVANT: &[&str] = &[
    // Documentation.
    "x-*",
    "openapi",
    "swagger",
    "jsonSchemaDialect",
    "info",
    "tags",
    "summary",
    "description",
    "externalDocs",
    "deprecated",
    "allowEmptyValue",
    // What the server sends.
    "responses",
    "produces",
    // Read only where an operation refers to them.
    "components",
    "definitions",
    "securityDefinitions",
    // One of several is taken.
    "consumes",
    "schemes",
    "security",
    "servers",
    "example",
    "examples",
    // It has its own list: `schema::KEYWORDS`.
    "schema",
];

/// Makes a scenario of a description.
///
/// # Errors
/// When it describes no operation.
pub(crate) fn draft(root: &Node, files: &Files, options: &ImportOptions, notes: &mut Notes) -> Result<Draft, String> {
    let document = Document::new(root, files);
    let paths = root.field("paths").and_then(|paths| document.resolve(paths, notes)).map_or(&[][..], Node::entries);
    let paths = paths.iter().filter(|path| !path.key.starts_with("x-"));
    let items: Vec<(&Entry, &Node)> =
        paths.filter_map(|path| Some((path, document.resolve(&path.node, notes)?))).collect();
    let mut operations = Vec::new();
    for &(path, item) in &items {
        // Operations may stand beside the `$ref` of a path, too.
        let beside = path.node.entries().iter().filter(|_| path.node.peek("$ref").is_some());
        for entry in item.entries().iter().chain(beside).filter(|entry| METHODS.contains(&&*entry.key)) {
            let node = document.resolve(&entry.node, notes);
            operations.extend(node.map(|node| Operation { path: &path.key, item, entry, node }));
        }
    }
    if operations.is_empty() {
        let cause = notes.take().first().map(|note| format!("; {note}")).unwrap_or_default();
        return Err(format!("the description has no operations under `paths`{cause}"));
    }
    selection::select(&mut operations, options)?;
    selection::describe_writes(&operations).into_iter().for_each(|warning| notes.add(Position::START, warning));
    let is_swagger = root.field("swagger").is_some();
    let server = match server::first_own(operations.iter().flat_map(|operation| [operation.node, operation.item])) {
        _ if is_swagger => Server::of_description(&swagger::servers(root), notes),
        Some(own) if root.items_of("servers").is_empty() => own,
        _ => Server::of_description(root, notes),
    };
    if let Some(webhooks) = root.field("webhooks") {
        notes.add(webhooks.at, "webhooks, which a server sends, are left out");
        webhooks.skip();
    }
    let mut draft = Draft { host: server.host.clone(), comments: notes.take(), ..Draft::default() };
    let (mut tasks, mut names) = (Vec::new(), TaskNames::default());
    for operation in &operations {
        let request = operation.request(&document, &server, is_swagger, &mut draft, notes);
        if document.effort.get() > EFFORT_MAX {
            return Err(format!(
                "the schemas up to {:?} are too large: import a part of the description",
                operation.name()
            ));
        }
        let (name, tags) = (names.take(&operation.name()), operation.tags());
        unread::report(operation.node, IRRELEVANT, notes);
        let steps = vec![Step::new(Action::Request(Box::new(request)))];
        tasks.push(Task { name, tags, steps, comments: notes.take(), ..Task::default() });
    }
    // Parameters that no operation takes.
    for holder in items.iter().map(|(_, item)| *item).chain([root]) {
        holder.field("parameters").into_iter().for_each(Node::skip);
    }
    items.iter().for_each(|(_, item)| unread::report(item, IRRELEVANT, notes));
    draft.classes = vec![Class { name: "Visitor".into(), wait_time: Some("1s..5s".into()), tasks, ..Class::default() }];
    draft.gather_auth();
    Ok(draft)
}

struct Operation<'n> {
    path: &'n str,
    /// What stands under the path.
    item: &'n Node,
    /// Its key is the method.
    entry: &'n Entry,
    /// The operation itself, wherever it stands.
    node: &'n Node,
}

impl<'n> Operation<'n> {
    fn request(
        &self,
        document: &Document<'n>,
        server: &Server,
        is_swagger: bool,
        draft: &mut Draft,
        notes: &mut Notes,
    ) -> Request {
        let upgraded = is_swagger.then(|| swagger::inputs(document, self.item, self.node, notes));
        let (item, inputs) = upgraded.as_ref().map_or((self.item, self.node), |inputs| (inputs, inputs));
        let path = format!("{}/{}", server.prefix(self.item, self.node, notes), self.path.trim_start_matches('/'));
        let mut request = Request { method: self.entry.key.to_uppercase(), ..Request::default() };
        let parameters = parameters::collect(document, item, inputs, notes);
        let body = inputs.field("requestBody").and_then(|body| document.resolve(body, notes));
        let mut values = Values::new(document, notes);
        parameters::apply(&mut values, &parameters, (self.entry.at, &path), &mut request);
        body.into_iter().for_each(|body| body::apply(&mut values, body, &mut request));
        document.effort.set(document.effort.get() + values.effort());
        values.report(self.entry.at);
        let known = draft.variables.len();
        Security { document }.apply(self.node, draft, &mut request, notes);
        security::apply_parameter(&parameters, draft, &mut request);
        // New variables are in front.
        for variable in &draft.variables[..draft.variables.len() - known] {
            let message = format!("the credential `{}` is empty: give it a value under `variables`", variable.name);
            notes.add(self.entry.at, message);
        }
        // With the parameters' names in it, so that all values of one count together.
        let name = address(&literal(&path)).0;
        request.name = (request.url != name).then_some(name);
        // A redirect that the description does not have is often one to a login form.
        let responses = self.node.field("responses").map_or(&[][..], Node::entries);
        if !responses.iter().any(|response| response.key.starts_with('3') && response.key != "304")
            && !responses.is_empty()
        {
            (request.redirects, request.status) = (Some(false), Some(serde_json::json!(["2xx", 304])));
        }
        request
    }

    fn name(&self) -> String {
        let id = self.node.field("operationId").and_then(Node::written).filter(|id| !id.trim().is_empty());
        id.unwrap_or_else(|| format!("{} {}", self.entry.key.to_uppercase(), self.path)).replace(char::is_control, " ")
    }

    fn tags(&self) -> Vec<String> {
        let tags = self.node.items_of("tags").iter().filter_map(Node::str).map(str::trim);
        tags.filter(|tag| !tag.is_empty() && !tag.contains(char::is_control))
            .filter(|tag| !(self.writes() && *tag == selection::WRITES))
            .take(TAGS_MAX - 1)
            .chain(self.writes().then_some(selection::WRITES))
            .map(str::to_owned)
            .collect()
    }
}
