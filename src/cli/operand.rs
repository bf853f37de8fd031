//! A test that is named without an option: `akrida run FILE` and `akrida URL`.
//!
//! Releases took such a word for a user class. `program` keeps that meaning where the test has a class of that name.

use std::ffi::OsString;
use std::path::Path;

use akrida_run::kinds::{is_script, k6_takes_value};

use super::locustfile_options::{Claims, name_of, named_by};
use super::scenario_source::{Source, has_ending};
use super::{CliError, Environment, Invocation, cluster_run, command, parse_run, quick_test, subcommand};

const ON_THIS_MACHINE: &str = "running on this machine, since neither --masters nor AKRIDA_MASTERS names a cluster";

/// The place of the file or URL among the arguments, if they name their test so.
pub(super) fn find(arguments: &[OsString], environment: &Environment) -> Option<usize> {
    let is_run = cluster_run::is_named_by(arguments);
    // Under the name `locust`, a URL is a forgotten -H: its script expects the locustfile to run.
    if !is_run && (environment.is_named_locust || subcommand::is_named_by(arguments)) || named_by(arguments).is_some() {
        return None;
    }
    let positions = list_positionals(arguments);
    let word = |at: usize| arguments[at].to_string_lossy();
    let is_file = |word: &str| {
        !word.contains("://") && (has_ending(word) || word.contains('/') && environment.current_dir.join(word).is_dir())
    };
    match positions[..] {
        [only] if quick_test::is_url(&word(only)) => Some(only),
        _ => positions.into_iter().find(|at| is_run && is_file(&word(*at))),
    }
}

/// The places of the words of a run's command line that belong to no option, up to a `--`.
pub(super) fn list_positionals(arguments: &[OsString]) -> Vec<usize> {
    let command = command();
    let run = command.find_subcommand(cluster_run::NAME).unwrap_or(&command);
    let has_script = arguments.iter().any(|word| is_script(Path::new(word)));
    let count_values = |name: &str| {
        let own = find_option(run, name).map(count_values_max);
        // An option of a locustfile may take any number.
        own.or_else(|| k6_takes_value(name).filter(|_| has_script).map(usize::from)).unwrap_or(usize::MAX)
    };
    let (mut positions, mut values_left) = (Vec::new(), 0);
    let words = arguments.iter().map(|word| word.to_string_lossy()).enumerate();
    for (at, word) in words.skip(1 + usize::from(cluster_run::is_named_by(arguments))) {
        match name_of(&word) {
            Some("--") => break,
            Some(name) => values_left = if name == word { count_values(name) } else { 0 },
            None if values_left > 0 => values_left -= 1,
            None => positions.push(at),
        }
    }
    positions
}

/// The option of a command that is typed so, such as `--users` or `-u`.
pub(super) fn find_option<'c>(command: &'c clap::Command, name: &str) -> Option<&'c clap::Arg> {
    command.get_arguments().find(|option| {
        let mut longs = option.get_long().into_iter().chain(option.get_all_aliases().unwrap_or_default());
        longs.any(|long| name.strip_prefix("--") == Some(long))
            || option.get_short().is_some_and(|short| name == format!("-{short}"))
    })
}

/// How many of the following words an option may take.
pub(super) fn count_values_max(option: &clap::Arg) -> usize {
    option.get_num_args().map_or(usize::from(option.get_action().takes_values()), |range| range.max_values())
}

/// Reads arguments that have their file or URL `at` this place.
pub(super) fn parse(
    mut arguments: Vec<OsString>,
    at: usize,
    environment: &Environment,
    claims: Claims,
) -> Result<Invocation, CliError> {
    let is_run = cluster_run::is_named_by(&arguments);
    if !is_run && let Some(node) = parse_as_node(&arguments, environment, claims) {
        return Ok(node);
    }
    let operand = arguments.remove(at);
    let url = operand.to_str().filter(|word| quick_test::is_url(word)).map(str::to_owned);
    if url.is_none() {
        arguments.splice(2..2, ["-f".into(), operand]);
    }
    let is_for_cluster = is_run && cluster_run::names_cluster(&arguments, environment);
    let mut invocation = if is_for_cluster {
        let source = if url.is_some() { Source::UrlForCluster } else { Source::FileForCluster };
        cluster_run::parse(arguments, environment, &source, claims)?
    } else {
        arguments.splice(1..1 + usize::from(is_run), ["--headless".into()]);
        parse_run(arguments, environment, if url.is_some() { &Source::Url } else { &Source::File }, claims)?
    };
    if let Some(url) = url {
        quick_test::apply(&url, &mut invocation)?;
    }
    if let Invocation::Run(options) = &mut invocation {
        options.introduction.extend(is_run.then(|| ON_THIS_MACHINE.to_owned()));
    }
    Ok(invocation)
}

/// A master or worker has always started with a stray word among its options.
fn parse_as_node(arguments: &[OsString], environment: &Environment, claims: Claims) -> Option<Invocation> {
    parse_run(arguments.to_vec(), environment, &Source::File, claims).ok().filter(|parsed| match parsed {
        Invocation::Master(role) => !role.runs_users,
        other => matches!(other, Invocation::Worker(_)),
    })
}
