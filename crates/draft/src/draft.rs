//! The draft of a scenario, between its source and YAML. Texts in it are templates already.

use akrida_document::problem::Position;
use akrida_text::http_token::is_token;
use serde_json::Value;

use crate::text::identifier;

/// A scenario.
#[derive(Debug, Default)]
pub struct Draft {
    /// Comments on the whole scenario.
    pub comments: Vec<String>,
    /// The base URL, if the source has one.
    pub host: Option<String>,
    /// As the key `load` has it.
    pub load: Option<Value>,
    /// Variables, with their comments.
    pub variables: Vec<Variable>,
    /// Credentials of all requests.
    pub auth: Option<Auth>,
    /// Kinds of users; at least one.
    pub classes: Vec<Class>,
}

/// A variable that each user begins with.
#[derive(Debug, Default)]
pub struct Variable {
    pub name: String,
    pub value: Value,
    pub comment: Option<String>,
    /// Whether the source declares it a secret, whatever its name.
    pub is_secret: bool,
    /// Where it is defined.
    pub at: Option<Position>,
    /// The file of that position, unless it is the imported one.
    pub file: Option<String>,
}

impl Draft {
    /// Makes sure that there is a variable of this name, in front of those whose values may need it.
    pub fn needs(&mut self, name: &str, comment: &str) {
        if !self.variables.iter().any(|variable| variable.name == name) {
            let comment = Some(comment.to_owned());
            self.variables
                .insert(0, Variable { name: name.to_owned(), value: "".into(), comment, ..Variable::default() });
        }
    }

    /// Visits all steps, nested ones too.
    pub fn for_each_step(&mut self, visit: &mut dyn FnMut(&mut Step)) {
        for class in &mut self.classes {
            visit_steps(&mut class.on_start, visit);
            visit_tasks(&mut class.tasks, &mut |task| visit_steps(&mut task.steps, visit));
            visit_steps(&mut class.on_stop, visit);
        }
    }

    /// Visits the texts that are only shown: comments, and the names of tasks, groups and requests.
    pub fn for_each_label(&mut self, visit: &mut dyn FnMut(&mut String)) {
        self.comments.iter_mut().for_each(&mut *visit);
        self.variables.iter_mut().flat_map(|variable| &mut variable.comment).for_each(&mut *visit);
        for class in &mut self.classes {
            class.comments.iter_mut().for_each(&mut *visit);
            visit_tasks(&mut class.tasks, &mut |task| {
                task.comments.iter_mut().chain([&mut task.name]).for_each(&mut *visit);
            });
        }
        self.for_each_step(&mut |step| {
            step.comments.iter_mut().for_each(&mut *visit);
            match &mut step.action {
                Action::Request(request) => request.name.iter_mut().for_each(&mut *visit),
                Action::Group(name, _) => visit(name),
                _ => {}
            }
        });
    }

    /// Moves credentials to the top if all requests of tasks share them.
    /// If one request has none, the others keep their own.
    pub fn gather_auth(&mut self) {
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

/// A user class. What is `None` is not written.
#[derive(Debug, Default)]
pub struct Class {
    pub comments: Vec<String>,
    pub name: String,
    pub weight: Option<Value>,
    pub fixed_count: Option<Value>,
    pub host: Option<String>,
    pub wait_time: Option<String>,
    pub sequential: bool,
    pub tags: Vec<String>,
    pub on_start: Vec<Step>,
    pub on_stop: Vec<Step>,
    pub tasks: Vec<Task>,
}

#[derive(Debug, Default)]
pub struct Task {
    pub comments: Vec<String>,
    pub name: String,
    pub weight: Option<Value>,
    pub tags: Vec<String>,
    /// What it does, unless it is a set.
    pub steps: Vec<Step>,
    /// The tasks that it is made of.
    pub set: Option<Set>,
}

/// Tasks in a task, which go on until one of them interrupts.
#[derive(Debug, Default)]
pub struct Set {
    pub sequential: bool,
    pub wait_time: Option<String>,
    pub tasks: Vec<Task>,
}

#[derive(Debug)]
pub struct Step {
    pub comments: Vec<String>,
    pub action: Action,
}

/// What a step does.
#[derive(Debug)]
pub enum Action {
    /// Sends a request.
    Request(Box<Request>),
    /// Pauses, with a value for `wait`.
    Wait(String),
    /// Does steps several times.
    Repeat(String, Vec<Step>),
    /// Times steps together.
    Group(String, Vec<Step>),
    /// Takes the first steps if an expression is true, or else the second.
    If(String, Vec<Step>, Vec<Step>),
    /// Sets a variable.
    Set(String, Value),
    ClearCookies,
    /// Leaves the set of tasks.
    Interrupt,
    /// Ends the user.
    StopUser,
    /// Ends the task with an exception.
    Fail(String),
}

impl Action {
    /// The steps directly in this one.
    fn steps_mut(&mut self) -> impl Iterator<Item = &mut Step> {
        let (first, second): (&mut [Step], &mut [Step]) = match self {
            Self::Repeat(_, steps) | Self::Group(_, steps) => (steps, &mut []),
            Self::If(_, then, otherwise) => (then, otherwise),
            Self::Request(_)
            | Self::Wait(_)
            | Self::Set(..)
            | Self::ClearCookies
            | Self::Interrupt
            | Self::StopUser
            | Self::Fail(_) => (&mut [], &mut []),
        };
        first.iter_mut().chain(second)
    }
}

#[derive(Debug, Default)]
pub struct Request {
    /// Where the source has it, for notes about its secrets.
    pub at: Option<Position>,
    /// Identifies the request among those of a locustfile, whose responses are used later.
    pub number: usize,
    /// In upper case.
    pub method: String,
    /// A path or a URL.
    pub url: String,
    pub name: Option<String>,
    pub headers: Vec<(String, String)>,
    /// Headers of its class that it does not send.
    pub omitted_headers: Vec<String>,
    pub query: Vec<(String, String)>,
    pub body: Body,
    pub auth: Option<Auth>,
    pub timeout: Option<String>,
    pub redirects: Option<bool>,
    /// The statuses that are right, as `check` has them.
    pub status: Option<Value>,
    /// The other keys of `check`.
    pub checks: serde_json::Map<String, Value>,
    /// Variables and where they are found: a JSONPath, or an object as `extract` has it.
    pub extract: Vec<(String, Value)>,
}

/// The body of a request.
#[derive(Debug, Default)]
pub enum Body {
    #[default]
    None,
    Json(Value),
    Form(Vec<(String, String)>),
    Multipart(Vec<Part>),
    Text(String),
    /// Not UTF-8.
    Bytes(Vec<u8>),
    /// A form of the last page, which gives the method and the URL too.
    Submit(Submit),
}

/// What a user enters into a form.
#[derive(Debug, Default)]
pub struct Submit {
    pub selector: String,
    pub fields: Vec<Part>,
    /// The fields that are not sent, although the form would.
    pub cleared: Vec<String>,
    /// The fields that are password inputs, whatever their names.
    pub passwords: Vec<String>,
    pub button: Option<String>,
}

/// A part of a form with files.
#[derive(Debug, Default)]
pub struct Part {
    pub name: String,
    pub content: String,
    /// In place of `content`, if that is not UTF-8.
    pub bytes: Option<Vec<u8>>,
    pub file_name: Option<String>,
    pub content_type: Option<String>,
}

/// Credentials.
#[derive(Clone, Debug, PartialEq)]
pub enum Auth {
    Basic {
        username: String,
        password: String,
    },
    Bearer(String),
    /// `digest`, `oauth2` or `aws`, with its keys.
    Scheme(&'static str, Vec<(&'static str, String)>),
}

impl Request {
    /// Adds a header; false if it is none that can be sent.
    #[must_use]
    pub fn add_header(&mut self, name: &str, template: String) -> bool {
        let is_header = is_header(name, &template);
        if is_header {
            self.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(name));
            self.headers.push((name.to_owned(), template));
        }
        is_header
    }

    /// The same, but earlier headers of the name stay, and it takes their spelling.
    #[must_use]
    pub fn repeat_header(&mut self, name: &str, template: String) -> bool {
        let is_header = is_header(name, &template);
        if is_header {
            let known = self.headers.iter().map(|(known, _)| &**known).find(|known| known.eq_ignore_ascii_case(name));
            self.headers.push((known.unwrap_or(name).to_owned(), template));
        }
        is_header
    }
}

fn is_header(name: &str, template: &str) -> bool {
    is_token(name) && template.chars().all(|character| matches!(character, ' '..='~' | '\t'))
}

impl Step {
    /// A step without comments.
    pub fn new(action: Action) -> Self {
        Self { comments: Vec::new(), action }
    }
}

/// All requests in steps, those in groups and repetitions too.
pub fn requests_of<'s>(steps: impl IntoIterator<Item = &'s mut Step>, requests: &mut Vec<&'s mut Request>) {
    for step in steps {
        match &mut step.action {
            Action::Request(request) => requests.push(request),
            action => requests_of(action.steps_mut(), requests),
        }
    }
}

fn visit_steps<'s>(steps: impl IntoIterator<Item = &'s mut Step>, visit: &mut dyn FnMut(&mut Step)) {
    for step in steps {
        visit(step);
        visit_steps(step.action.steps_mut(), visit);
    }
}

fn visit_tasks(tasks: &mut [Task], visit: &mut dyn FnMut(&mut Task)) {
    for task in tasks {
        visit(task);
        task.set.iter_mut().for_each(|set| visit_tasks(&mut set.tasks, visit));
    }
}

pub fn requests_of_task<'t>(task: &'t mut Task, requests: &mut Vec<&'t mut Request>) {
    requests_of(&mut task.steps, requests);
    task.set.iter_mut().flat_map(|set| &mut set.tasks).for_each(|task| requests_of_task(task, requests));
}

/// A name for a variable that is like this one and not taken.
pub fn unique_identifier(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let name = identifier(name);
    unique(&name, |name| is_taken(&name.replace(' ', "_"))).replace(' ', "_")
}

/// The name, with a number behind it if it is taken.
pub fn unique(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    if !is_taken(name) {
        return name.to_owned();
    }
    let numbered = (2_u64..).map(|number| format!("{name} {number}"));
    { numbered }.find(|name| !is_taken(name)).unwrap_or_default()
}
