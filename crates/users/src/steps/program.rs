//! The scenario as the users of one arbiter run it: names interned, URLs and headers parsed, weights summed up.

use std::rc::Rc;
use std::sync::Arc;

use akrida_http::network::Network;
use akrida_http::request::BodyUse;
use akrida_http::target::Target;
use akrida_model::http::connection::ConnectionRules;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::{EndpointId, Recorder};
use akrida_scenario::limits;
use akrida_scenario::metrics::Recording;
use akrida_scenario::model::{
    Iterations, Parallel, Scenario, Step, TaskBody, TaskOrder, TaskSet, UserClass, ValueTemplate, WaitTime,
};
use akrida_scenario::step_kind::SharedByType;
use akrida_scenario::stream::{StreamRules, StreamedRequest};
use akrida_template::{Condition, Template, Templates};

use super::compiler::Compiler;
use super::replay::ReplayProgram;
use super::request_program::RequestProgram;
use super::step_kinds::{self, StepProgram};
use super::submit_program::SubmitProgram;
use super::websocket_program::WebSocketProgram;
use crate::native::names::NativeNames;
use crate::runner::tasks::WeightTable;
use crate::shared::context::ArbiterContext;

/// What cannot work in a scenario, although its file is well formed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("user class {class}: {reason}")]
pub struct ProgramError {
    pub class: Arc<str>,
    /// What is wrong.
    pub reason: String,
}

/// The compiled scenario of one arbiter. Its endpoint handles belong to the recorder of the context it was made from.
#[derive(Debug)]
pub struct Program {
    pub(crate) templates: Arc<Templates>,
    pub(crate) classes: Box<[ClassProgram]>,
    pub(crate) network: Rc<Network>,
    /// What the steps of a registered kind share on this arbiter.
    pub(crate) shared: SharedByType,
}

#[derive(Debug)]
pub(crate) struct ClassProgram {
    pub(crate) name: Arc<str>,
    /// That of its host, as a browser sends it.
    pub(crate) origin: Option<Arc<str>>,
    pub(crate) connection: Rc<ConnectionRules>,
    pub(crate) variables: Box<[(Arc<str>, ValueTemplate)]>,
    pub(crate) on_start: Box<[Action]>,
    pub(crate) on_stop: Box<[Action]>,
    pub(crate) on_unauthorized: Box<[Action]>,
    pub(crate) tasks: SetProgram,
    /// Whether its tasks are code of the program.
    pub(crate) is_native: bool,
    /// What this code looks up by name.
    pub(crate) names: NativeNames,
}

#[derive(Debug)]
pub(crate) struct SetProgram {
    pub(crate) order: TaskOrder,
    pub(crate) wait_time: WaitTime,
    /// Whether this is not the wait time of the class.
    pub(crate) has_own_wait_time: bool,
    pub(crate) iterations: Iterations,
    pub(crate) weights: WeightTable,
    pub(crate) tasks: Box<[TaskProgram]>,
    /// Names and weights of the tasks.
    pub(crate) names: Box<[(Arc<str>, u32)]>,
}

#[derive(Debug)]
pub(crate) enum TaskProgram {
    Steps(Box<[Action]>),
    Set(SetProgram),
    /// A place among the tasks of the code.
    Native(usize),
}

/// A compiled step.
#[derive(Debug)]
pub(crate) enum Action {
    Request(Box<RequestProgram>),
    /// A request whose response may be the page of a later `submit`.
    Visit(Box<RequestProgram>),
    Submit(Box<SubmitProgram>),
    Replay(Box<RequestProgram>),
    Stream(Box<StreamProgram>),
    WebSocket(Box<WebSocketProgram>),
    Registered(Box<dyn StepProgram>),
    Wait(WaitTime),
    TemplatedWait(Template),
    Parallel(ParallelProgram),
    If {
        condition: Condition,
        then: Box<[Action]>,
        otherwise: Box<[Action]>,
    },
    Repeat {
        times: Times,
        until: Option<Condition>,
        steps: Box<[Action]>,
    },
    Group {
        endpoint: EndpointId,
        steps: Box<[Action]>,
    },
    Log(Template),
    Set(Box<[(Arc<str>, ValueTemplate)]>),
    Record(Box<[Recording]>),
    Fail(Template),
    Interrupt,
    ClearCookies,
    StopUser,
}

/// How often steps are repeated.
#[derive(Debug)]
pub(crate) enum Times {
    Fixed(u64),
    Rendered(Template),
}

/// A number of repetitions as it is written or rendered.
pub(crate) fn repetitions(text: &str) -> Result<u64, String> {
    match text.trim().parse() {
        Ok(times) if times <= limits::REPEAT_MAX => Ok(times),
        _ => Err(format!("repeat: expected a whole number up to {}, got {text:?}", limits::REPEAT_MAX)),
    }
}

impl Program {
    /// Compiles the scenario of a context. An invalid request, which [`Program::problems`] reports in advance, fails
    /// each time it is due.
    #[must_use]
    pub fn new(context: &ArbiterContext) -> Self {
        let mut recorder = context.recorder.borrow_mut();
        let (classes, ..) = compile(&context.scenario, &mut recorder);
        Self {
            classes,
            templates: Arc::clone(&context.scenario.templates),
            network: Rc::new(Network::new(&context.http).observed_by(context.observer.clone())),
            shared: SharedByType::default(),
        }
    }

    /// What cannot work in a scenario: a missing or bad host, a URL, method or header that is written without templates
    /// and cannot be sent.
    #[must_use]
    pub fn problems(scenario: &Scenario) -> Vec<ProgramError> {
        compile(scenario, &mut Recorder::default()).1
    }

    /// The problems that remain whichever host `-H` names, in the hooks too.
    #[must_use]
    pub fn problems_with_any_host(scenario: &Scenario) -> Vec<ProgramError> {
        let mut scenario = scenario.with_hook_classes().into_owned();
        scenario.classes.iter_mut().for_each(|class| class.host = Some("http://host.invalid".into()));
        Self::problems(&scenario)
    }

    /// The scenario's targets that are known without rendering: its classes' hosts and the URLs without templates.
    #[must_use]
    pub fn known_targets(scenario: &Scenario) -> Vec<Rc<Target>> {
        compile(scenario, &mut Recorder::default()).2
    }
}

type Compiled = (Box<[ClassProgram]>, Vec<ProgramError>, Vec<Rc<Target>>);

fn compile(scenario: &Scenario, recorder: &mut Recorder) -> Compiled {
    let (mut problems, mut targets) = (Vec::new(), Vec::new());
    let classes = scenario.classes.iter().map(|class| {
        let host = class.host.as_ref().or(scenario.host.as_ref());
        let base = host.map(|host| Target::parse(host).map(Rc::new).map_err(|error| format!("host: {error}")));
        let templates = &scenario.templates;
        targets.extend(base.iter().flatten().cloned());
        let mut compiler = Compiler {
            templates,
            recorder,
            host,
            base,
            defaults: &class.defaults,
            keeps_pages: false,
            problems: Vec::new(),
            targets: Vec::new(),
        };
        let compiled = compiler.class(class);
        let found = std::mem::take(&mut compiler.problems).into_iter();
        problems.extend(found.map(|reason| ProgramError { class: Arc::clone(&class.name), reason }));
        targets.append(&mut compiler.targets);
        compiled
    });
    let classes = classes.collect();
    (classes, problems, targets)
}

impl Compiler<'_> {
    fn class(&mut self, class: &UserClass) -> ClassProgram {
        let base = self.base.iter().flatten().next();
        let own_host = base.map(|base| base.authority().host().into());
        let origin = base.and_then(|base| {
            let scheme = if base.https() { "https" } else { "http" };
            Some(format!("{scheme}://{}", base.host_header().to_str().ok()?).into())
        });
        let keeps_pages = class.on_stop.iter().chain(class.tasks.steps()).any(Step::submits);
        ClassProgram {
            name: Arc::clone(&class.name),
            origin,
            connection: Rc::new(ConnectionRules { own_host, ..class.connection.clone() }),
            variables: class.variables.clone().into(),
            on_start: self.keeping_pages(keeps_pages, |compiler| compiler.steps(&class.on_start)),
            on_stop: self.steps(&class.on_stop),
            on_unauthorized: self.steps(&class.on_unauthorized),
            tasks: self.keeping_pages(keeps_pages, |compiler| compiler.set(&class.tasks, class.wait_time)),
            is_native: class.is_native(),
            names: NativeNames::new(self.host, self.base.clone()),
        }
    }

    fn set(&mut self, set: &TaskSet, class_wait: WaitTime) -> SetProgram {
        let tasks = set.tasks.iter().map(|task| match &task.body {
            TaskBody::Steps(steps) => TaskProgram::Steps(self.steps(steps)),
            TaskBody::Set(set) => TaskProgram::Set(self.set(set, class_wait)),
            TaskBody::Native(place) => TaskProgram::Native(*place),
        });
        SetProgram {
            order: set.order,
            wait_time: set.wait_time.unwrap_or(class_wait),
            has_own_wait_time: set.wait_time.is_some(),
            iterations: set.iterations,
            tasks: tasks.collect(),
            names: set.tasks.iter().map(|task| (Arc::clone(&task.name), task.weight)).collect(),
            weights: WeightTable::new(set.tasks.iter().map(|task| task.weight)),
        }
    }

    fn steps(&mut self, steps: &[Step]) -> Box<[Action]> {
        let last_submit = steps.iter().rposition(Step::submits);
        let compile = |(at, step): (usize, &Step)| {
            // Within a step that holds a `submit`, such as a loop, any other may come before that one.
            let is_before =
                last_submit.is_some_and(|last| at < last || (at == last && !matches!(step, Step::Submit(_))));
            self.keeping_pages(is_before, |compiler| compiler.step(step))
        };
        steps.iter().enumerate().map(compile).collect()
    }

    /// Compiles steps that keep their pages if a `submit` follows them, or follows the steps around them.
    fn keeping_pages<T>(&mut self, is_before_submit: bool, compile: impl FnOnce(&mut Self) -> T) -> T {
        let around = self.keeps_pages;
        self.keeps_pages |= is_before_submit;
        let compiled = compile(self);
        self.keeps_pages = around;
        compiled
    }

    pub(crate) fn step(&mut self, step: &Step) -> Action {
        match step {
            Step::Request(request) if self.keeps_pages => {
                Action::Visit(Box::new(RequestProgram::compile_for(self, request, BodyUse::Read)))
            }
            Step::Submit(submit) => Action::Submit(Box::new(SubmitProgram::compile(self, submit))),
            Step::Request(request) => Action::Request(Box::new(RequestProgram::compile(self, request))),
            Step::Replay(request, prepared) => Action::Replay(Box::new(RequestProgram {
                replay: Some(Box::new(ReplayProgram::compile(self, prepared))),
                ..RequestProgram::compile(self, request)
            })),
            Step::Stream(stream) => Action::Stream(Box::new(StreamProgram::compile(self, stream))),
            Step::WebSocket(conversation) => Action::WebSocket(Box::new(WebSocketProgram::compile(self, conversation))),
            Step::Registered(step) => Action::Registered(step_kinds::compile(self, step)),
            Step::Wait(wait) => Action::Wait(*wait),
            Step::TemplatedWait(wait) => Action::TemplatedWait(wait.clone()),
            Step::Parallel(parallel) => Action::Parallel(ParallelProgram::compile(self, parallel)),
            Step::If { condition, then, otherwise } => {
                Action::If { condition: condition.clone(), then: self.steps(then), otherwise: self.steps(otherwise) }
            }
            Step::Repeat { times, until, steps } => {
                Action::Repeat { times: self.times(times), until: until.clone(), steps: self.steps(steps) }
            }
            Step::Group { name, steps } => {
                Action::Group { endpoint: self.recorder.endpoint(&EndpointKey::group(name)), steps: self.steps(steps) }
            }
            Step::Log(text) => Action::Log(text.clone()),
            Step::Set(values) => Action::Set(values.clone().into()),
            Step::Record(recordings) => Action::Record(recordings.clone().into()),
            Step::Fail(text) => Action::Fail(text.clone()),
            Step::Interrupt => Action::Interrupt,
            Step::ClearCookies => Action::ClearCookies,
            Step::StopUser => Action::StopUser,
        }
    }

    pub(crate) fn times(&mut self, times: &Template) -> Times {
        if let Template::Literal(text) = times {
            match repetitions(text) {
                Ok(times) => return Times::Fixed(times),
                Err(reason) => self.problems.push(reason),
            }
        }
        Times::Rendered(times.clone())
    }
}

/// A compiled `parallel` step.
#[derive(Debug)]
pub(crate) struct ParallelProgram {
    pub(super) requests: Box<[RequestProgram]>,
    pub(super) concurrency: usize,
}

impl ParallelProgram {
    pub(crate) fn compile(compiler: &mut Compiler<'_>, parallel: &Parallel) -> Self {
        let requests = parallel.requests.iter().map(|request| RequestProgram::compile(compiler, request)).collect();
        Self { requests, concurrency: parallel.concurrency }
    }
}

/// A compiled request with `stream`.
#[derive(Debug)]
pub(crate) struct StreamProgram {
    pub(super) request: RequestProgram,
    pub(super) rules: StreamRules,
}

impl StreamProgram {
    pub(crate) fn compile(compiler: &mut Compiler<'_>, stream: &StreamedRequest) -> Self {
        Self { request: RequestProgram::compile(compiler, &stream.request), rules: stream.rules.clone() }
    }
}

#[cfg(test)]
mod tests {
    use akrida_scenario::{Format, Source, load};

    use super::*;
    use crate::session::functions::register;

    fn problems(text: &str, host: Option<&str>) -> Vec<String> {
        let source = Source { name: "test.yml", text, format: Format::Yaml };
        let scenario = load(&source, register).expect("loads");
        let scenario = Scenario { host: host.map(Arc::from), ..Arc::unwrap_or_clone(scenario) };
        Program::problems(&scenario).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn only_a_request_that_a_submit_may_follow_keeps_its_page() {
        let text = "host: http://a.test\nusers:\n  Login: { on_start: [/a, { submit: form }, /b], tasks: { t: /c } }\n  \
            Editor: { on_start: [/a], on_stop: [/b], tasks: { t: /c, u: [{ group: g, steps: [{ submit: form }] }] } }";
        let scenario = load(&Source { name: "test.yml", text, format: Format::Yaml }, register).expect("loads");
        let (classes, ..) = compile(&scenario, &mut Recorder::default());
        let kept = classes.iter().map(|class| {
            let TaskProgram::Steps(task) = &class.tasks.tasks[0] else { panic!("{class:?}") };
            let requests = class.on_start.iter().chain(&class.on_stop).chain(task);
            let requests = requests.filter(|action| !matches!(action, Action::Submit(_)));
            requests.map(|action| matches!(action, Action::Visit(_))).collect::<Vec<_>>()
        });
        assert_eq!(kept.collect::<Vec<_>>(), [[true, false, false], [true, false, true]]);
    }

    #[test]
    fn what_cannot_work_is_told_before_the_run() {
        let scenario = "users:\n  A:\n    tasks: { path: /a, absolute: 'http://b.test/' }\n";
        let missing = "user class A: GET /a: the class has no host, and the URL names none; set `host`, or pass -H";
        assert_eq!(problems(scenario, None), [missing]);
        assert_eq!(problems(scenario, Some("http://c.test")), [""; 0]);
        let reason = "user class A: GET /a: host: invalid URL: c.test: relative URL without a base";
        assert_eq!(problems(scenario, Some("c.test")), [reason]);
    }
}
