//! `run`, of `akrida` and of programs that bring their users: the options of a run, and those of the cluster that it runs on.
//!
//! The options of a run come from the same layers as without a cluster. Those of the cluster are few, and are taken out
//! of the command line before.

use std::ffi::{OsStr, OsString};

use akrida_kind::option_problem::Problem;
use akrida_state::command::LossPolicy;
use clap::{CommandFactory, FromArgMatches};

use super::cluster_args::{ClusterRunArgs, MASTERS_VARIABLE, MastersArgs};
use super::locustfile_options::{Claims, name_of, text_of};
use super::scenario_source::Source;
use super::{CliError, ClusterRun, Environment, Invocation, argument_text, own_options, parse_run, role_help};

/// The name of the command.
pub(super) const NAME: &str = "run";

/// Options of the cluster that 0.1.0 did not have: a locustfile that defines one keeps it.
const CONTESTED: [&str; 2] = ["--workers", "--detach"];

/// The options of the cluster alone.
#[derive(clap::Parser, Clone, Debug)]
#[command(name = "akrida run", disable_help_flag = true)]
struct Line {
    #[command(flatten)]
    args: ClusterRunArgs,
}

/// Whether the first argument after the program's name is this command.
pub(super) fn is_named_by(arguments: &[OsString]) -> bool {
    arguments.get(1).is_some_and(|first| first == NAME)
}

/// Whether anything says that this command is meant for a cluster. An empty variable does: in a pipeline, it has lost
/// its value, and the load of a cluster must not start on the pipeline's machine.
pub(super) fn names_cluster(arguments: &[OsString], environment: &Environment) -> bool {
    let (own, _) = own_options::split(arguments.to_vec(), &Line::command(), &[], |_, _| true);
    own.len() > 1
        || environment.variables.contains_key(OsStr::new(MASTERS_VARIABLE))
        || !matches!(MastersArgs::default().named(environment), Ok(None))
}

/// Reads a command line whose first argument is this command; `source` is one for a cluster.
///
/// # Errors
/// Help, or all that is wrong.
pub(super) fn parse(
    arguments: Vec<OsString>,
    environment: &Environment,
    source: &Source,
    claims: Claims,
) -> Result<Invocation, CliError> {
    if let Some(help) = role_help::asked_for(&arguments) {
        return Err(CliError::of_answer(help));
    }
    let claimed = if let Claims::Known(claimed) = claims { claimed } else { &[] };
    // It may be a locustfile's option without a value.
    let is_value = |option: &str, next: &str| !(CONTESTED.contains(&option) && next.starts_with('-'));
    let (mut own, rest) = own_options::split(arguments, &Line::command(), claimed, is_value);
    let mut run = parse_run(rest, environment, source, claims);
    if let (Claims::Unknown, Ok(Invocation::Run(options))) = (claims, &mut run)
        && matches!(source, Source::FileForCluster)
        && akrida_locustfile::is_one(&options.scenario)
    {
        let is_contested = |word: &OsString| CONTESTED.contains(&name_of(&word.to_string_lossy()).unwrap_or_default());
        let contested = own.extract_if(.., |words| is_contested(&words[0]));
        options.locust.contested.extend(contested.map(|words| words.into_iter().map(text_of).collect()));
    }
    match (cluster_run(own.concat(), environment), run) {
        (Ok(cluster), Ok(Invocation::Run(mut options))) => {
            let names = own.iter().skip(1).map(|words| own_options::name_of_option(&words[0]));
            names.for_each(|name| options.given.add(name.trim_start_matches('-'), true));
            Ok(Invocation::RunOnCluster { cluster, options })
        }
        (Ok(_), other) => other,
        (Err(problem), _) => Err(CliError::of_problems(&[problem])),
    }
}

fn cluster_run(own: Vec<OsString>, environment: &Environment) -> Result<ClusterRun, Problem> {
    let problem = |message: String| Problem::on_command_line(message);
    let matches =
        Line::command().try_get_matches_from(own).map_err(|error| problem(argument_text::message_of(&error)))?;
    let line = Line::from_arg_matches(&matches).map_err(|error| problem(argument_text::message_of(&error)))?;
    let masters = line.args.masters.named(environment).map_err(problem)?;
    let masters = masters.ok_or_else(|| {
        problem(
            "this command needs --masters or AKRIDA_MASTERS; without -f and a cluster's options, 'akrida run FILE' \
             runs on this machine"
                .to_owned(),
        )
    })?;
    let tags = line.args.select_workers;
    if tags.iter().any(String::is_empty) {
        return Err(problem("--select-workers: a tag is empty".to_owned()));
    }
    Ok(ClusterRun {
        masters,
        save_as: None,
        select_workers: tags,
        on_loss: line.args.on_worker_loss.map(LossPolicy::from),
        workers: line.args.workers,
        detaches: line.args.detach,
        wait_for_turn: line.args.wait_for_turn.unwrap_or_default(),
        keeps_scenario: line.args.keep_scenario,
    })
}
