//! The draft of a scenario, between its source and YAML. Texts in it are templates already.

use akrida_model::http_token::is_token;
use serde_json::Value;

/// A scenario.
#[derive(Debug, Default)]
pub(crate) struct Draft {
    /// What is said of all of it.
    pub(crate) comments: Vec<String>,
    /// The base URL, if the source says one.
    pub(crate) host: Option<String>,
    /// Variables with what is said about them.
    pub(crate) variables: Vec<Variable>,
    /// Credentials of all requests.
    pub(crate) auth: Option<Auth>,
    /// Kinds of users; at least one.
    pub(crate) classes: Vec<Class>,
}

/// A variable that each user begins with.
#[derive(Debug)]
pub(crate) struct Variable {
    pub(crate) name: String,
    pub(crate) value: Value,
    pub(crate) comment: Option<String>,
}

impl Draft {
    /// Makes sure that there is a variable of this name, in front of those whose values may need it.
    pub(crate) fn needs(&mut self, name: &str, comment: &str) {
        if !self.variables.iter().any(|variable| variable.name == name) {
            let comment = Some(comment.to_owned());
            self.variables.insert(0, Variable { name: name.to_owned(), value: "".into(), comment });
        }
    }

    /// Says credentials once that all requests of tasks have. If one does without them, each of the others keeps its own.
    pub(crate) fn gather_auth(&mut self) {
        let mut requests = Vec::new();
        let tasks = self.classes.iter_mut().flat_map(|class| &mut class.tasks);
        tasks.for_each(|task| requests_of_task(task, &mut requests));
        let Some(common) = requests.first().and_then(|request| request.auth.clone()) else { return };
        if requests.iter().all(|request| request.auth.as_ref() == Some(&common)) {
            requests.into_iter().for_each(|request| request.auth = None);
            self.auth = Some(common);
        }
    }
}

/// A kind of user. What is `None` is not said.
#[derive(Debug, Default)]
pub(crate) struct Class {
    pub(crate) comments: Vec<String>,
    pub(crate) name: String,
    pub(crate) weight: Option<Value>,
    pub(crate) fixed_count: Option<Value>,
    pub(crate) host: Option<String>,
    pub(crate) wait_time: Option<String>,
    pub(crate) sequential: bool,
    pub(crate) tags: Vec<String>,
    pub(crate) on_start: Vec<Step>,
    pub(crate) on_stop: Vec<Step>,
    pub(crate) tasks: Vec<Task>,
}

/// A task.
#[derive(Debug, Default)]
pub(crate) struct Task {
    pub(crate) comments: Vec<String>,
    pub(crate) name: String,
    pub(crate) weight: Option<Value>,
    pub(crate) tags: Vec<String>,
    /// What it does, unless it is a set.
    pub(crate) steps: Vec<Step>,
    /// The tasks that it is made of.
    pub(crate) set: Option<Set>,
}

/// Tasks in a task, which go on until one of them interrupts.
#[derive(Debug, Default)]
pub(crate) struct Set {
    pub(crate) sequential: bool,
    pub(crate) wait_time: Option<String>,
    pub(crate) tasks: Vec<Task>,
}

/// A step.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) comments: Vec<String>,
    pub(crate) action: Action,
}

/// What a step does.
#[derive(Debug)]
pub(crate) enum Action {
    /// Sends a request.
    Request(Box<Request>),
    /// Pauses, as `wait` says it.
    Wait(String),
    /// Does steps several times.
    Repeat(String, Vec<Step>),
    /// Times steps together.
    Group(String, Vec<Step>),
    /// Sets a variable.
    Set(String, Value),
    /// Leaves the set of tasks.
    Interrupt,
}

/// A request.
#[derive(Debug, Default)]
pub(crate) struct Request {
    /// In upper case.
    pub(crate) method: String,
    /// A path or a URL.
    pub(crate) url: String,
    pub(crate) name: Option<String>,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) query: Vec<(String, String)>,
    pub(crate) body: Body,
    pub(crate) auth: Option<Auth>,
    pub(crate) timeout: Option<String>,
    pub(crate) redirects: Option<bool>,
    /// The statuses that are right, as `check` has them.
    pub(crate) status: Option<Value>,
    /// Variables and where they are found: a JSONPath, or an object as `extract` has it.
    pub(crate) extract: Vec<(String, Value)>,
}

/// The body of a request.
#[derive(Debug, Default)]
pub(crate) enum Body {
    #[default]
    None,
    Json(Value),
    Form(Vec<(String, String)>),
    Multipart(Vec<Part>),
    Text(String),
}

/// A part of a form with files.
#[derive(Debug, Default)]
pub(crate) struct Part {
    pub(crate) name: String,
    pub(crate) content: String,
    pub(crate) file_name: Option<String>,
    pub(crate) content_type: Option<String>,
}

/// Credentials.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Auth {
    Basic { username: String, password: String },
    Bearer(String),
}

impl Request {
    /// Adds a header; false if it is none that can be sent.
    #[must_use]
    pub(crate) fn add_header(&mut self, name: &str, template: String) -> bool {
        let is_value = template.chars().all(|character| matches!(character, ' '..='~' | '\t'));
        let is_header = is_token(name) && is_value;
        if is_header {
            self.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(name));
            self.headers.push((name.to_owned(), template));
        }
        is_header
    }
}

impl Step {
    /// A step about which nothing is said.
    pub(crate) fn of(action: Action) -> Self {
        Self { comments: Vec::new(), action }
    }
}

/// All requests in steps, those in groups and repetitions too.
pub(crate) fn requests_of<'s>(steps: &'s mut [Step], requests: &mut Vec<&'s mut Request>) {
    for step in steps {
        match &mut step.action {
            Action::Request(request) => requests.push(request),
            Action::Repeat(_, inner) | Action::Group(_, inner) => requests_of(inner, requests),
            Action::Wait(_) | Action::Set(..) | Action::Interrupt => {}
        }
    }
}

/// All requests of a task.
pub(crate) fn requests_of_task<'t>(task: &'t mut Task, requests: &mut Vec<&'t mut Request>) {
    requests_of(&mut task.steps, requests);
    task.set.iter_mut().flat_map(|set| &mut set.tasks).for_each(|task| requests_of_task(task, requests));
}

/// The name, with a number behind it if it is taken.
pub(crate) fn unique(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    if !is_taken(name) {
        return name.to_owned();
    }
    let numbered = (2_u64..).map(|number| format!("{name} {number}"));
    { numbered }.find(|name| !is_taken(name)).unwrap_or_default()
}
