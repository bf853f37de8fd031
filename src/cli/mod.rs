//! The command line: its definition, the checks of what was typed, and what the program is then to do.
//!
//! [`parse`] is the only way in. It reads the layers of options ([`layers`]) into [`Flags`], which hold what was
//! asked for, and checks them into [`RunOptions`], which the rest of the program can rely on. It is a function of its
//! arguments, of an [`Environment`] and of the configuration files that lie there, so it can be tested without a
//! process.

mod abbreviations;
mod access_args;
mod advice;
mod argument_text;
mod checked;
mod class_changes;
mod cluster_args;
mod cluster_run;
mod compare_args;
mod completion;
pub mod drill_args;
mod duration;
pub mod environment;
mod error;
pub mod flags;
pub mod generate;
mod help;
pub(crate) mod hints;
mod import_args;
mod invocation;
pub mod layers;
mod local_master;
mod locustfile_options;
mod login_args;
mod node_file;
mod opentelemetry;
mod operand;
mod option_notices;
pub mod option_table;
mod otlp;
mod own_options;
mod quick_test;
mod replay_args;
mod replay_format_args;
mod replay_run;
mod role_help;
pub mod roles;
mod scenario_args;
mod scenario_save;
pub mod scenario_source;
mod schedule_args;
mod script_options;
mod setup_args;
mod start_mode;
mod stored_logins;
mod subcommand;
mod target_args;
mod values;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

pub use access_args::AccessCommand;
pub use akrida_cluster::exit::Exit;
use akrida_config::ConfigFile;
pub use akrida_kind::option_problem::{Origin, Problem};
use akrida_kind::options::LocustOptions;
pub use akrida_kind::options::{self as run_options, ExpectedWorkers, RunOptions, SPAN_MAX, StartMode};
pub use akrida_node::role::{MasterRole, WorkerRole};
use akrida_notice::{Code, Notice};
use clap::FromArgMatches;
use clap::builder::NonEmptyStringValueParser;
pub use cluster_args::{ClusterCommand, DoctorArgs, ExportTo, FollowArgs, MASTERS_VARIABLE, RestoreArgs, RunsCommand};
pub use compare_args::{CompareArgs, RuleArgs};
pub use environment::Environment;
pub use error::CliError;
use flags::CommandLine;
pub use flags::gate::GateFlags;
pub use flags::{Flags, command};
pub use import_args::{ImportArgs, ImportFrom};
pub use invocation::{ClusterRun, Invocation};
use layers::{Effective, Reading};
use locustfile_options::{Claims, OfLocustfile};
pub use login_args::LoginCommand;
use roles::Role;
pub use scenario_args::{ScenariosCommand, StartChanges, TurnArgs};
use scenario_source::Source;
pub use schedule_args::{AddScheduleArgs, SchedulesCommand};
pub(crate) use setup_args::read_text;
pub use setup_args::{BalancerArgs, BalancerSource, ConfigCommand, Setup, TokenCommand};
pub use stored_logins::{LoginFile, StoredLogin};
pub use subcommand::as_user_class;
pub(crate) use subcommand::{has_other_options, with_operand_as_class};
pub use target_args::TargetArgs;

/// Reads `arguments`, of which the first is the program's name, with the variables and files of `environment`.
///
/// A first argument that is the name of a subcommand is that subcommand, and neither variables nor files matter to
/// it. Everything else asks for a run. If its `locust.contested` options are not empty, [`parse_with_claims`] has the last
/// word.
///
/// # Errors
/// Help and version come as a [`CliError`] with exit code 0. Whatever is wrong comes as one error with exit code 2
/// that names all problems: of every layer, overridden ones included. Only what the options need of each other is left
/// out while an option is unknown or cannot be used, since the missing one may be it.
pub fn parse(arguments: impl IntoIterator<Item = OsString>, environment: &Environment) -> Result<Invocation, CliError> {
    parse_any(arguments.into_iter().collect(), environment, Claims::Unknown)
}

/// Reads the same arguments again, after the locustfile has `claimed` some of the contested options. The others are Akrida's.
///
/// # Errors
/// As [`parse`].
pub fn parse_with_claims(
    arguments: impl IntoIterator<Item = OsString>,
    environment: &Environment,
    claimed: &[String],
) -> Result<Invocation, CliError> {
    parse_any(arguments.into_iter().collect(), environment, Claims::Known(claimed))
}

fn parse_any(arguments: Vec<OsString>, environment: &Environment, claims: Claims) -> Result<Invocation, CliError> {
    let advice = hints::for_first_word(&arguments);
    let parsed = parse_command(arguments, environment, claims).map_err(|error| error.with_advice(advice))?;
    Ok(option_notices::add_ignored(parsed, environment, false))
}

fn parse_command(arguments: Vec<OsString>, environment: &Environment, claims: Claims) -> Result<Invocation, CliError> {
    if let Some(help) = help::find_short(&arguments, environment.is_named_locust) {
        return Err(CliError::of_answer(help));
    }
    if let Some(help) = role_help::asked_for(&arguments) {
        return Err(CliError::of_answer(help));
    }
    if let Some(at) = operand::find(&arguments, environment) {
        return operand::parse(arguments, at, environment, claims);
    }
    if cluster_run::is_named_by(&arguments) {
        return cluster_run::parse(arguments, environment, &Source::FileForCluster, claims);
    }
    if arguments.get(1).is_some_and(|first| first == replay_run::NAME) {
        return replay_run::parse(arguments, environment);
    }
    if let Some(save) = scenario_save::parse_save(&arguments, environment, &Source::FileForCluster, claims) {
        return save;
    }
    if let Some(arguments) = subcommand::with_role_as_option(&arguments) {
        return parse_run(arguments, environment, &Source::File, claims);
    }
    if subcommand::is_named_by(&arguments) {
        return subcommand::parse(arguments, environment);
    }
    parse_run(arguments, environment, &Source::File, claims)
}

/// The same for a program that brings its own users: it has only `run` and `scenarios save`, takes no scenario file, and its
/// target may speak any protocol.
///
/// # Errors
/// As [`parse`].
pub fn parse_for_program(
    arguments: impl IntoIterator<Item = OsString>,
    environment: &Environment,
) -> Result<Invocation, CliError> {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let arguments = as_user_class(&arguments).map_or(arguments, |(_, as_run)| as_run);
    parse_command_of_program(arguments, environment)
        .map(|parsed| option_notices::add_ignored(parsed, environment, true))
}

fn parse_command_of_program(arguments: Vec<OsString>, environment: &Environment) -> Result<Invocation, CliError> {
    let name = arguments.first().and_then(|program| Path::new(program).file_stem());
    let name = name.map_or_else(|| PathBuf::from("program"), PathBuf::from);
    if cluster_run::is_named_by(&arguments) {
        return cluster_run::parse(arguments, environment, &Source::ProgramForCluster(name), Claims::Unknown);
    }
    let for_cluster = Source::ProgramForCluster(name.clone());
    if let Some(save) = scenario_save::parse_save(&arguments, environment, &for_cluster, Claims::Unknown) {
        return save;
    }
    if subcommand::is_named_by(&arguments) && arguments.get(1).is_some_and(|first| first != "help") {
        let word = arguments[1].to_string_lossy();
        return Err(CliError::of_problems(&[Problem::on_command_line(format!(
            "'{word}' is a command of akrida, and this program has only 'run' and 'scenarios save'; a user class of \
             that name comes after '--'"
        ))]));
    }
    parse_run(arguments, environment, &Source::Program(name), Claims::Unknown)
}

fn parse_run(
    arguments: Vec<OsString>,
    environment: &Environment,
    source: &Source,
    claims: Claims,
) -> Result<Invocation, CliError> {
    let mut worker = match parse_layers(arguments.clone(), environment, source, claims)? {
        Invocation::Worker(worker) if !worker.options.locust.contested.is_empty() => worker,
        other => return Ok(other),
    };
    // A worker has no locustfile to ask before a run: it takes contested options, and offers them to its processes, too.
    match parse_layers(arguments, environment, source, Claims::Known(&[])) {
        Ok(Invocation::Worker(mut taken)) => {
            taken.options.locust.contested = worker.options.locust.contested;
            Ok(Invocation::Worker(taken))
        }
        Err(error) if starts_locust(&worker.options, worker.listen.as_deref()) => {
            let text = format!("{}; unreserved options go only to the locustfile", error.summary());
            worker.options.notices.add(Notice::new(Code::LocustDifference, text));
            Ok(Invocation::Worker(worker))
        }
        other => other,
    }
}

/// Whether a worker runs users in Locust processes of its own.
fn starts_locust(options: &RunOptions, listen: Option<&str>) -> bool {
    !options.scenario.as_os_str().is_empty() && listen.is_none()
}

fn parse_layers(
    arguments: Vec<OsString>,
    environment: &Environment,
    source: &Source,
    claims: Claims,
) -> Result<Invocation, CliError> {
    let (arguments, of_script) = script_options::set_aside(arguments);
    let (Reading { settings, mut problems, repeated, .. }, of_locustfile) = match source {
        Source::File | Source::FileForCluster => locustfile_options::read(arguments, environment, claims)?,
        Source::Url | Source::UrlForCluster => {
            (quick_test::keep_own_settings(layers::read(arguments, environment, &|_| false)?), None)
        }
        Source::Program(_) | Source::ProgramForCluster(_) | Source::Log | Source::LogForCluster => {
            (layers::read(arguments, environment, &|_| false)?, None)
        }
    };
    let mut command = command();
    if of_locustfile.is_some() {
        // What its users take for a host is up to them.
        command = command.mut_arg("host", |host| host.value_parser(NonEmptyStringValueParser::new()));
    }
    let all_names_are_known = problems.is_empty();
    let (settings, value_problems) = layers::with_valid_values(settings, command.clone());
    let all_options_are_usable = value_problems.iter().all(|problem| flags::removed::refusal(&problem.key).is_none());
    problems.extend(value_problems);
    let effective = Effective::from_settings(settings);
    let reject = |problems: &[Problem]| CliError::of_problems(problems).with_arguments(&effective.arguments());
    let flags = match typed(effective.arguments(), command) {
        Ok(flags) => flags,
        Err(error) => {
            problems.push(Problem::on_command_line(argument_text::message_of(&error)));
            return Err(reject(&problems));
        }
    };
    let file = roles::cluster_file(&flags, environment);
    let role = role(&flags, &effective, &file);
    let file = file.unwrap_or_else(|of_file| {
        problems.extend(of_file);
        None
    });
    let role = role.unwrap_or_else(|problem| {
        problems.push(problem);
        Role::UNKNOWN
    });
    match checked::check(&flags, &effective, environment, source, role) {
        Ok(mut options) if problems.is_empty() => {
            options.script.arguments = of_script;
            if of_locustfile.is_some() {
                options.notices.extend(option_notices::compare_with_locust(
                    &flags,
                    &repeated,
                    environment.is_named_locust,
                ));
            }
            let options = with_those_of_locustfile(options, of_locustfile.unwrap_or_default(), role, &flags);
            asked_for(role, file, &flags, options, &effective, environment).map_err(|problem| reject(&[problem]))
        }
        Ok(_) => Err(reject(&problems)),
        Err(relations) => {
            if all_names_are_known && all_options_are_usable {
                problems.extend(relations);
            }
            Err(reject(&problems))
        }
    }
}

fn with_those_of_locustfile(options: RunOptions, of_locustfile: OfLocustfile, role: Role, flags: &Flags) -> RunOptions {
    let starts_locust = starts_locust(&options, flags.cluster.listen.as_deref());
    let mut notices = options.notices;
    if role == Role::Worker {
        notices.extend(of_locustfile.notices_of_worker(starts_locust));
    }
    let OfLocustfile { arguments, contested, unknown_keys } = of_locustfile;
    RunOptions { locust: LocustOptions { arguments, contested, unknown_keys, ..options.locust }, notices, ..options }
}

/// What the process is. Questions about a scenario are answered by any.
fn role(
    flags: &Flags,
    effective: &Effective,
    file: &Result<Option<ConfigFile>, Vec<Problem>>,
) -> Result<Role, Problem> {
    let asks = &flags.scenario;
    if asks.list || asks.show_task_ratio || asks.show_task_ratio_json || asks.debug_user {
        return Ok(Role::Alone);
    }
    match file {
        Ok(file) => roles::decide(flags, effective, file.as_ref()),
        Err(_) => Ok(Role::UNKNOWN),
    }
}

fn typed(arguments: Vec<OsString>, command: clap::Command) -> Result<Flags, clap::Error> {
    let matches = command.try_get_matches_from(arguments)?;
    CommandLine::from_arg_matches(&matches).map(|line| line.flags)
}

fn asked_for(
    role: Role,
    file: Option<ConfigFile>,
    flags: &Flags,
    options: RunOptions,
    effective: &Effective,
    environment: &Environment,
) -> Result<Invocation, Problem> {
    let boxed = |options| Box::new(options);
    if flags.scenario.list {
        Ok(Invocation::List(boxed(options)))
    } else if flags.scenario.show_task_ratio_json {
        Ok(Invocation::TaskRatio { json: true, options: boxed(options) })
    } else if flags.scenario.show_task_ratio {
        Ok(Invocation::TaskRatio { json: false, options: boxed(options) })
    } else if flags.scenario.debug_user {
        let (secrets, body_bytes) = (flags.scenario.debug_secrets, flags.scenario.debug_body);
        Ok(Invocation::DebugUser { secrets, body_bytes, options: boxed(options) })
    } else {
        roles::with_role(role, file, flags, options, effective, environment)
    }
}
