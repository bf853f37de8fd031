//! The compiled scenario: what the engine runs.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use akrida_access_log::PreparedLog;
use akrida_criteria::threshold::Threshold;
use akrida_model::bundle::FileContent;
use akrida_model::http::connection::ConnectionRules;
use akrida_model::observe::{ObserveSpec, ServerAccess};
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::loads::IterationCount;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::metrics::MetricKinds;
use akrida_model::validity_limits::ValidityLimits;
use akrida_notice::Notices;
use akrida_notice::selector::Selector;
use akrida_template::{Condition, Template, Templates};
use serde::{Deserialize, Serialize};

pub use crate::auth::Auth;
use crate::check::Check;
use crate::data::Feeder;
use crate::extract::Extract;
use crate::hooks::Hooks;
use crate::limits;
use crate::loads::StartAfter;
use crate::metrics::Recording;
use crate::secrets::SecretRules;
use crate::stream::StreamedRequest;
use crate::submit::Submit;
use crate::websocket::WebSocket;

/// A complete, validated scenario.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// The name of the file it came from, for reports.
    pub name: Arc<str>,
    /// The base URL for classes that name none; `-H` overrides both.
    pub host: Option<Arc<str>>,
    /// The user classes, in the order of the file.
    pub classes: Vec<UserClass>,
    /// The tables that users draw rows from, of the document and of classes.
    pub feeders: Vec<Feeder>,
    /// The custom metrics that it declares, and those of its streams by their names as written.
    pub metrics: MetricKinds,
    /// How much of it is run.
    pub load: Load,
    /// The thresholds of a run of it, in the order of the file.
    pub thresholds: Vec<Threshold>,
    /// The limits beyond which a run's results are unreliable.
    pub validity: ValidityLimits,
    /// Whether gaps in its checks fail a run.
    pub is_strict: bool,
    /// The gaps that do not fail it then.
    pub accepted_gaps: Vec<Selector>,
    /// The notices that fail its runs.
    pub fail_on: Vec<Selector>,
    /// The queries that observe its target.
    pub observe: Observe,
    /// Its setup, refresh and teardown.
    pub hooks: Hooks,
    /// Which values are secret.
    pub secrets: SecretRules,
    /// About its file, and about how a part of it was selected.
    pub notices: Notices,
    /// The compiled templates that the steps refer to.
    pub templates: Arc<Templates>,
}

/// How much load a run of a scenario makes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Arrivals or users.
    pub model: LoadModel,
    /// Time at the start that does not count.
    pub warm_up: Duration,
    /// The iterations after which it ends.
    pub iterations: Option<IterationCount>,
    /// What it waits for; `None` if it begins with the run.
    pub start_after: Option<StartAfter>,
    /// The capacity search, of which `model` is the first step.
    pub search: Option<akrida_criteria::search::spec::SearchSpec>,
    /// Set if a script drives the load; `model` then only holds its peak.
    pub script: Option<&'static akrida_model::script_rules::ScriptRules>,
}

/// What the load is made of.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum LoadModel {
    /// The closed model, with the users and the spawn rate of the command line.
    #[default]
    CommandLine,
    /// The closed model in stages.
    Users(Vec<UserStage>),
    /// The open model.
    Arrivals(ArrivalPlan),
}

/// A stage of the closed model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UserStage {
    /// Users to reach.
    pub users: u64,
    /// Rate at which users are started or stopped.
    pub spawn_rate: SpawnRate,
    /// How long the stage lasts; `None` for a last one that does not end by itself.
    pub length: Option<Duration>,
}

impl Load {
    /// When the load ends by itself; `None` if it does not.
    #[must_use]
    pub fn length(&self) -> Option<Duration> {
        match &self.model {
            LoadModel::CommandLine => None,
            LoadModel::Users(stages) => stages.iter().map(|stage| stage.length).sum(),
            LoadModel::Arrivals(plan) => plan.length(),
        }
    }

    /// The plan of a run. `users` and `rate` are those of the command line; `run_time` may end it early.
    #[must_use]
    pub fn plan(&self, users: u64, rate: SpawnRate, run_time: Option<Duration>) -> Plan {
        let ends_at = [self.length(), run_time].into_iter().flatten().min();
        let ends_at_us = ends_at.map(|end| end.as_micros() as u64);
        match &self.model {
            LoadModel::CommandLine => Plan::new(users, rate, ends_at_us),
            LoadModel::Arrivals(plan) => Plan::open(plan.clone(), ends_at_us),
            LoadModel::Users(stages) => staged(stages, ends_at_us),
        }
    }
}

fn staged(stages: &[UserStage], ends_at_us: Option<u64>) -> Plan {
    let mut plan = Plan::new(0, SpawnRate::ONE_PER_SECOND, ends_at_us);
    let mut starts_at_us = 0;
    for stage in stages {
        plan = plan.edited(starts_at_us, stage.users, stage.spawn_rate);
        starts_at_us += stage.length.map_or(0, |length| length.as_micros() as u64);
    }
    plan
}

/// A kind of user.
#[derive(Clone, Debug)]
pub struct UserClass {
    /// The key under `users`.
    pub name: Arc<str>,
    /// Share among the weighted classes, in thousandths (`weight: 1.5` is 1 500).
    pub weight_milli: u32,
    /// Exactly this many users of the class, spawned before the weighted ones; 0 for none.
    pub fixed_count: u64,
    /// Its own load; `None` if it takes part in that of the scenario.
    pub load: Option<Load>,
    /// Base URL of this class.
    pub host: Option<Arc<str>>,
    /// Pause between tasks.
    pub wait_time: WaitTime,
    /// Variables that each user of this class starts with, rendered in order.
    pub variables: Vec<(Arc<str>, ValueTemplate)>,
    /// The feeders that templates of this class draw from, by their places in [`Scenario::feeders`]. The variable with a
    /// feeder's name holds the current row.
    pub feeders: Vec<usize>,
    /// What it uses each of those for.
    pub row_uses: Vec<RowUse>,
    /// Defaults for the requests of this class.
    pub defaults: RequestDefaults,
    /// How users of this class connect.
    pub connection: ConnectionRules,
    /// Steps run once when a user starts.
    pub on_start: Vec<Step>,
    /// Steps run once when a user stops gracefully.
    pub on_stop: Vec<Step>,
    /// Steps run when a request gets status 401, before it is sent once more.
    pub on_unauthorized: Vec<Step>,
    pub tasks: TaskSet,
}

/// What a class needs the rows of a feeder for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowUse {
    /// Only its first variables, or steps such as `on_start`.
    User,
    Tasks,
    UserAndTasks,
}

impl UserClass {
    /// Whether its tasks are code of the program.
    #[must_use]
    pub fn is_native(&self) -> bool {
        self.tasks.is_native()
    }
}

/// Defaults of the requests of a user class.
#[derive(Clone, Debug)]
pub struct RequestDefaults {
    /// Headers sent with each request.
    pub headers: Vec<(Arc<str>, Template)>,
    /// Headers that a request has only if it names them itself.
    pub omitted_headers: Vec<Arc<str>>,
    /// Credentials sent with each request.
    pub auth: Option<Auth>,
    /// Time allowed from the start of a request to the last byte of its response, redirects included.
    pub timeout: Duration,
    /// Redirects to follow; with 0 a 3xx response is an ordinary response.
    pub redirects_max: u32,
}

impl Default for RequestDefaults {
    fn default() -> Self {
        Self {
            headers: Vec::new(),
            omitted_headers: Vec::new(),
            auth: None,
            timeout: limits::REQUEST_TIMEOUT,
            redirects_max: limits::REDIRECTS_MAX,
        }
    }
}

/// Tasks and how the next one is chosen.
#[derive(Clone, Debug)]
pub struct TaskSet {
    /// How the next task is chosen.
    pub order: TaskOrder,
    /// Pause between the tasks of this set, if it differs from the class's.
    pub wait_time: Option<WaitTime>,
    /// How long a nested set runs before control returns to the outer one. The root set of a class runs until the
    /// user stops.
    pub iterations: Iterations,
    /// The tasks, in the order of the file. Never empty.
    pub tasks: Vec<Task>,
}

impl TaskSet {
    fn is_native(&self) -> bool {
        self.tasks.iter().any(|task| match &task.body {
            TaskBody::Steps(_) => false,
            TaskBody::Set(set) => set.is_native(),
            TaskBody::Native(_) => true,
        })
    }
}

/// How the next task of a set is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskOrder {
    /// At random, by weight.
    Random,
    /// In file order, each repeated according to its weight.
    Sequential,
}

/// How long a nested task set runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Iterations {
    /// That many picks of a random set, or that many passes of a sequential one.
    Count(u64),
    /// Until an `interrupt` step, as in Locust.
    Forever,
}

#[derive(Clone, Debug)]
pub struct Task {
    /// The key under `tasks`.
    pub name: Arc<str>,
    /// Relative frequency.
    pub weight: u32,
    /// Tags for `--tags` and `--exclude-tags`.
    pub tags: Vec<Arc<str>>,
    /// What it does.
    pub body: TaskBody,
}

/// What a task does.
#[derive(Clone, Debug)]
pub enum TaskBody {
    /// Runs steps.
    Steps(Vec<Step>),
    /// Runs a nested task set.
    Set(TaskSet),
    /// Runs code of the program. The program knows it by the name of the class and by this place among its tasks.
    Native(usize),
}

/// The pause between two tasks.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum WaitTime {
    /// Always the same.
    Constant(Duration),
    /// Uniform between two bounds.
    Between(Duration, Duration),
    /// Starts a task every so often, measured from start to start; a task that overruns is followed at once.
    /// `throughput n/s` is a pacing of 1/n.
    Pacing(Duration),
    /// Exponentially distributed pauses with this mean (`poisson n/s` has a mean of 1/n).
    Poisson(Duration),
}

/// One step of a task.
#[derive(Clone, Debug)]
pub enum Step {
    /// Sends an HTTP request and follows its redirects.
    Request(Box<Request>),
    /// Sends a form of the last page.
    Submit(Box<Submit>),
    /// Sends this request with the method, path and name of the log's line that is due.
    Replay(Box<Request>, Arc<PreparedLog>),
    /// Sends an HTTP request and reads its response as events.
    Stream(Box<StreamedRequest>),
    /// Talks over a WebSocket.
    WebSocket(Box<WebSocket>),
    /// Does what a registered kind of step does, such as a gRPC call.
    Registered(Box<crate::step_kind::RegisteredStep>),
    /// Pauses.
    Wait(WaitTime),
    /// Pauses for what a template gives, as [`crate::parse_step_wait`] reads it.
    TemplatedWait(Template),
    /// Sends requests at once.
    Parallel(Parallel),
    /// Takes one of two branches.
    If {
        condition: Condition,
        /// Run when it holds.
        then: Vec<Step>,
        /// Run when it does not.
        otherwise: Vec<Step>,
    },
    /// Runs steps several times.
    Repeat {
        /// How often; a template that must give a whole number up to `limits::REPEAT_MAX`.
        times: Template,
        /// After a round in which it holds there is no other.
        until: Option<Condition>,
        /// What is repeated; `loop_index` counts from 0.
        steps: Vec<Step>,
    },
    /// Times steps as one transaction, waits included. It fails when a step in it fails.
    Group {
        /// The name in the statistics.
        name: Arc<str>,
        /// What is timed.
        steps: Vec<Step>,
    },
    /// Writes a line to the log.
    Log(Template),
    /// Sets variables.
    Set(Vec<(Arc<str>, ValueTemplate)>),
    /// Records values of custom metrics.
    Record(Vec<Recording>),
    /// Ends the task with an exception of this text.
    Fail(Template),
    ClearCookies,
    /// Leaves the nested task set.
    Interrupt,
    /// Ends this user for good.
    StopUser,
}

/// Requests that one user sends at once.
#[derive(Clone, Debug)]
pub struct Parallel {
    /// In the order in which they start and their extractions apply. Never empty.
    pub requests: Vec<Request>,
    /// How many of them may be in flight.
    pub concurrency: usize,
}

/// An HTTP method, upper case.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Method(pub Arc<str>);

impl fmt::Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// An HTTP request.
#[derive(Clone, Debug)]
pub struct Request {
    pub method: Method,
    /// An absolute URL, or a path that is appended to the host.
    pub url: Template,
    /// The name in the statistics: `name` if given, else the URL as written in the file, so that a templated path is
    /// one endpoint.
    pub name: Template,
    /// Headers in addition to the class's; a header of the same name replaces it.
    pub headers: Vec<(Arc<str>, Template)>,
    /// Headers of the class, or of every request, that this one leaves out.
    pub omitted_headers: Vec<Arc<str>>,
    /// Query parameters, encoded and appended to the URL.
    pub query: Vec<(Arc<str>, Template)>,
    pub body: Body,
    /// Credentials, if they differ from the class's.
    pub auth: Option<Auth>,
    /// Timeout, if it differs from the class's.
    pub timeout: Option<Duration>,
    /// Redirects to follow, if it differs from the class's.
    pub redirects_max: Option<u32>,
    /// Checks of the response. A status check among them replaces the rule that a status of 400 or more fails.
    pub checks: Vec<Check>,
    /// Variables taken from the response, in order.
    pub extracts: Vec<Extract>,
}

/// The body of a request.
#[derive(Clone, Debug)]
pub enum Body {
    /// No body.
    None,
    /// Raw bytes; `Content-Type` is sent only if a header sets it.
    Raw(Template),
    /// Those of a file, in the same way.
    File(FileContent),
    /// JSON, with templates in its strings.
    Json(ValueTemplate),
    /// `application/x-www-form-urlencoded`
    Form(Vec<(Arc<str>, Template)>),
    /// `multipart/form-data`
    Multipart(Vec<Part>),
}

/// A part of a multipart body.
#[derive(Clone, Debug)]
pub struct Part {
    /// The field's name.
    pub name: Arc<str>,
    /// The file name to send, which makes it a file.
    pub file_name: Option<Template>,
    /// The part's content type.
    pub content_type: Option<Arc<str>>,
    pub content: PartContent,
}

/// What is in a part of a multipart body.
#[derive(Clone, Debug)]
pub enum PartContent {
    Text(Template),
    /// The bytes of a file.
    File(FileContent),
}

/// A JSON value with templates in it. A string that is a single `{{ expression }}` keeps the type of its value, so
/// that `{"id": "{{ id }}"}` sends a number when `id` is one.
#[derive(Clone, Debug)]
pub enum ValueTemplate {
    /// A value without templates.
    Literal(minijinja::Value),
    Text(Template),
    /// A single expression, whose value is kept as it is.
    Expression(akrida_template::ValueExpression),
    List(Vec<ValueTemplate>),
    Object(Vec<(String, ValueTemplate)>),
}

/// The value of `observe`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Observe {
    /// Its queries.
    pub spec: ObserveSpec,
    /// Its server, with credentials.
    pub access: Option<ServerAccess>,
}
