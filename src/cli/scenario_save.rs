//! Reads the command line of `akrida scenarios save`, which is that of a run.

use std::ffi::OsString;

use akrida_api::scenarios::scenario_name;
use akrida_kind::option_problem::Problem;

use super::locustfile_options::Claims;
use super::scenario_source::Source;
use super::{CliError, Environment, Invocation, cluster_run};

/// Reads `scenarios save NAME ...` as `run ...` that starts nothing; `None` for every other command line.
pub(super) fn parse_save(
    arguments: &[OsString],
    environment: &Environment,
    source: &Source,
    claims: Claims,
) -> Option<Result<Invocation, CliError>> {
    let text = |at: usize| arguments.get(at).map(|argument| argument.to_string_lossy());
    if text(1)? != "scenarios" {
        return None;
    }
    // The options that may precede the command all take a value.
    let mut at = 2;
    while let Some(option) = text(at).filter(|word| word.starts_with("--")) {
        at += if option.contains('=') { 1 } else { 2 };
    }
    let name = text(at + 1).filter(|name| !name.starts_with('-') && text(at).is_some_and(|word| word == "save"))?;
    let name = match scenario_name(&name) {
        Ok(name) => name,
        Err(message) => return Some(Err(CliError::of_problems(&[Problem::on_command_line(message)]))),
    };
    let as_run = [&arguments[..1], &["run".into()], &arguments[2..at], &arguments[at + 2..]].concat();
    let mut parsed = cluster_run::parse(as_run, environment, source, claims);
    if let Ok(Invocation::RunOnCluster { cluster, .. }) = &mut parsed {
        (cluster.keeps_scenario, cluster.save_as) = (true, Some(name));
    }
    Some(parsed)
}
