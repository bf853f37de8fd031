//! Loads a locustfile, once, in the process that will control its runs.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use akrida_config::logging::LogLevel;
use akrida_locust::client::ClientOptions;
use akrida_locust::host::protocol::Settings;
use akrida_locust::python::controller::{Controller, LoadRequest, Role};
use akrida_locust::python::debug::DebugEvent;
use akrida_locust::python::interpreter::SearchPaths;
use akrida_locust::python::outline::{InitChanges, Outline, OutlineRequest};
use akrida_locust::python::process::Console;
use akrida_report::live::{LiveView, LogLines};
use akrida_scenario::data::Feeder;
use anyhow::{anyhow, ensure};
use serde_json::Value;

use super::{client, is_one, questions, settings};
use crate::logging;
use crate::option_problem::Problem;
use crate::options::{RunOptions, StartMode};
use crate::runnable::{Origin, selection};

/// What a process does with its locustfile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// It only describes or sends the file. No listener fires.
    Inspect,
    /// It runs the users, too.
    RunHere,
    /// It is `akrida run`, or the only master: it certainly hosts the master side.
    Host,
    /// It is one of several masters, and fires `init` only when it becomes the host.
    Standby,
    /// It runs one user, for `--debug-user`.
    Debug,
}

/// A controller process that was started to parse the command line, until [`open`] takes it.
#[derive(Clone, Default)]
pub struct Preloaded(Arc<Mutex<Option<Controller>>>);

/// A controller process, and what its `init` sees.
#[derive(Debug)]
pub struct Loaded {
    pub(super) controller: Controller,
    pub(super) settings: Settings,
    pub(super) role: Role,
}

impl Loaded {
    /// Whether it has a `LocalRunner`, and so all users.
    #[must_use]
    pub fn is_local(&self) -> bool {
        self.role == Role::Local
    }

    /// Runs one user of a class, as [`Controller::debug`] does.
    pub fn debug(self, class: &str, feeders: &[Feeder], run_time: Option<Duration>, show: impl FnMut(DebugEvent)) {
        self.controller.debug(self.settings, class, feeders, run_time, show);
    }
}

/// Loads the locustfile of the options and, unless that has to wait, fires `init`. Returns the options with the outline and
/// with what `init` has changed, and the process if runs need it. `node_options` are further values for `parsed_options`.
///
/// Logging starts here, before `init`. Options of other scenarios are returned as they are.
pub fn open(
    origin: &Origin,
    options: &RunOptions,
    purpose: Purpose,
    node_options: &[(&str, Value)],
) -> anyhow::Result<(RunOptions, Option<Loaded>)> {
    let mut options = options.clone();
    if !matches!(origin, Origin::File) || !is_one(&options.scenario) {
        return Ok((options, None));
    }
    let preloaded = options.preloaded.0.lock().unwrap_or_else(PoisonError::into_inner).take();
    let mut controller = preloaded.map_or_else(|| load(&options, purpose), Ok)?;
    let mut settings = settings::of_options(&controller.outline, &options)?;
    settings.options.extend(node_options.iter().map(|(name, value)| ((*name).to_owned(), value.clone())));
    logging::start(&options.log, LogLines)?;
    controller.release_output();
    if inits_at_once(purpose) {
        controller.init(&settings)?;
        apply(&controller.outline.init_changes, &mut options);
        if controller.outline.init_changes.classes.is_some() {
            controller.outline.user_classes.clear();
        }
    }
    let role = role(&options, purpose);
    let is_needed = purpose != Purpose::Inspect && (role == Role::Local || controller.outline.has_master_side);
    options.outline = Some(Arc::new(controller.outline.clone()));
    Ok((options, is_needed.then_some(Loaded { controller, settings, role })))
}

/// Loads the file before the command line is parsed for good. Returns the contested options that it defines.
pub fn preload(options: &RunOptions, purpose: Purpose) -> anyhow::Result<(Vec<String>, Preloaded)> {
    let controller = load(options, purpose)?;
    Ok((controller.outline.claimed.clone(), Preloaded(Arc::new(Mutex::new(Some(controller))))))
}

/// What is in the locustfile of the options. It is loaded, unless that has happened.
pub fn read(options: &RunOptions) -> anyhow::Result<Outline> {
    let preloaded = options.preloaded.0.lock().unwrap_or_else(PoisonError::into_inner);
    let known = options.outline.as_deref().or(preloaded.as_ref().map(|controller| &controller.outline));
    known.map_or_else(|| Ok(load(options, Purpose::Inspect)?.outline), |outline| Ok(outline.clone()))
}

/// What is in a file, without any options.
pub(super) fn inspect(file: &Path, python: Option<&Path>, outline: OutlineRequest) -> anyhow::Result<Outline> {
    let request = LoadRequest {
        python: SearchPaths::of_process(python.map(Path::to_path_buf)).python(),
        file: file.to_owned(),
        role: Role::Local,
        is_headless: true,
        otel: false,
        console: Console { log_level: "WARNING", shares_stdout: false },
        client: ClientOptions::default(),
        inits_at_once: false,
        outline,
    };
    Ok(with_classes(request)?.outline)
}

fn load(options: &RunOptions, purpose: Purpose) -> anyhow::Result<Controller> {
    let console = console(options);
    let shares_stdout = purpose == Purpose::Debug || (console.shares_stdout && purpose != Purpose::Inspect);
    let request = LoadRequest {
        python: SearchPaths::of_process(options.python.clone()).python(),
        file: options.scenario.clone(),
        role: role(options, purpose),
        is_headless: options.mode == StartMode::Headless || purpose == Purpose::Debug,
        otel: options.otel && purpose == Purpose::RunHere,
        console: Console { shares_stdout, ..console },
        client: client::options_of(options),
        inits_at_once: inits_at_once(purpose),
        outline: OutlineRequest {
            arguments: Some(options.of_locustfile.clone()),
            contested: options.contested.clone(),
            ..questions::of(&options.params, &selection(options))
        },
    };
    with_classes(request).map_err(|error| with_places(&error, &options.unknown_keys))
}

fn with_classes(request: LoadRequest) -> anyhow::Result<Controller> {
    let file = request.file.display().to_string();
    let controller = Controller::load(request)?;
    ensure!(!controller.outline.classes.is_empty(), "{file} has no user class");
    Ok(controller)
}

fn role(options: &RunOptions, purpose: Purpose) -> Role {
    match purpose {
        Purpose::Inspect | Purpose::Debug => Role::Local,
        Purpose::RunHere if options.locust_processes.get() == 1 => Role::Local,
        Purpose::RunHere | Purpose::Host | Purpose::Standby => Role::Master,
    }
}

fn inits_at_once(purpose: Purpose) -> bool {
    matches!(purpose, Purpose::RunHere | Purpose::Host | Purpose::Debug)
}

/// Where the output of Locust's processes goes. `print` would corrupt JSON on standard output, and the live view.
pub(super) fn console(options: &RunOptions) -> Console {
    let has_live_view = options.mode != StartMode::WebUi && !options.console.only_summary && LiveView::is_possible();
    let log_level = match options.log.config.level {
        LogLevel::Debug => "DEBUG",
        LogLevel::Info => "INFO",
        LogLevel::Warning => "WARNING",
        LogLevel::Error | LogLevel::Critical => "ERROR",
    };
    Console { log_level, shares_stdout: !options.outputs.json_stdout && !has_live_view }
}

fn apply(changes: &InitChanges, options: &mut RunOptions) {
    let InitChanges { users, spawn_rate_per_s, run_time_s, stop_timeout_s, host, classes, tags, exclude_tags } =
        changes.clone();
    let span = |seconds: f64| Duration::try_from_secs_f64(seconds).unwrap_or_default().min(crate::options::SPAN_MAX);
    let params = &mut options.params;
    params.users = users.map_or(params.users, |users| users.clamp(1, akrida_model::limits::USERS_MAX));
    params.spawn_rate_per_s = spawn_rate_per_s.unwrap_or(params.spawn_rate_per_s);
    params.run_time = run_time_s.map_or(params.run_time, |seconds| Some(span(seconds)).filter(|time| !time.is_zero()));
    params.stop_timeout = stop_timeout_s.map_or(params.stop_timeout, span);
    options.host = host.or(options.host.take());
    for (changed, value) in
        [(classes, &mut options.user_classes), (tags, &mut options.tags), (exclude_tags, &mut options.exclude_tags)]
    {
        *value = changed.unwrap_or(std::mem::take(value));
    }
}

/// Locust names an option that nobody knows, but not the line of the file that sets it.
fn with_places(error: &anyhow::Error, of_files: &[Problem]) -> anyhow::Error {
    let text = format!("{error:#}");
    let (_, refused) = text.split_once("unrecognized arguments: ").unwrap_or_default();
    let is_refused = |key: &str| {
        let mut names = refused.split_whitespace().filter_map(|word| word.strip_prefix("--")?.split('=').next());
        names.any(|name| name == key)
    };
    let places = of_files.iter().filter(|problem| is_refused(&problem.key));
    let lines: String = places.map(|problem| format!("\n{problem}")).collect();
    anyhow!("{text}{lines}")
}

impl fmt::Debug for Preloaded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Preloaded")
    }
}

/// It is a cache, and no part of what was asked for.
impl PartialEq for Preloaded {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
