//! Reads the command line of `akrida replay`, for a run here or on a cluster.

use std::ffi::OsString;

use akrida_kind::option_problem::Problem;
use akrida_text::duration::duration_of;
use clap::{CommandFactory, FromArgMatches};

use super::locustfile_options::Claims;
use super::own_options::{self, name_of_option};
use super::replay_args::ReplayArgs;
use super::scenario_source::Source;
use super::{CliError, Environment, Invocation, argument_text, cluster_run, parse_run};

pub(super) const NAME: &str = "replay";

/// Reads a command line whose first argument is this command.
pub(super) fn parse(arguments: Vec<OsString>, environment: &Environment) -> Result<Invocation, CliError> {
    let refuse = |message: String| CliError::of_problems(&[Problem::on_command_line(message)]);
    let is_value = |option: &str, next: &str| option != "--busiest" || duration_of(next).is_ok();
    let (own, mut rest) = own_options::split(arguments, &ReplayArgs::command(), &[], is_value);
    let own = ReplayArgs::command()
        .try_get_matches_from(own.concat())
        .and_then(|matches| ReplayArgs::from_arg_matches(&matches));
    let own = own.map_err(|error| refuse(argument_text::message_of(&error)))?;
    let mut invocation = if rest.iter().any(|word| name_of_option(word) == "--masters") {
        rest.insert(1, NAME.into());
        cluster_run::parse(rest, environment, &Source::LogForCluster, Claims::Unknown)?
    } else {
        rest.insert(1, "--headless".into());
        parse_run(rest, environment, &Source::Log, Claims::Unknown)?
    };
    let options =
        invocation.options_mut().ok_or_else(|| refuse("a worker gets its test from the masters".to_owned()))?;
    own.apply(options).map_err(refuse)?;
    Ok(if own.dry_run { Invocation::DryRun(Box::new(options.clone())) } else { invocation })
}
