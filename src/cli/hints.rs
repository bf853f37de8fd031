//! The hints that follow an error, for words that were meant as something else.

use std::ffi::OsString;

use super::advice::look_up;
use super::locustfile_options::name_of;
use super::scenario_source::advise_on_class;
use super::{cluster_run, operand, subcommand};

/// Advice on an error that came when the test was loaded: only the test knows its classes, and a locustfile its options.
pub(crate) fn for_error(arguments: &[OsString], error: &str) -> Vec<String> {
    if subcommand::is_named_by(arguments) && !cluster_run::is_named_by(arguments) {
        return Vec::new();
    }
    let positions = operand::list_positionals(arguments);
    let refused = error.split_once("unrecognized arguments: ").and_then(|(_, rest)| rest.lines().next());
    let of_options = refused.into_iter().flat_map(str::split_whitespace).filter_map(|word| {
        let name = name_of(word)?;
        Some(format!("{name}: {}", look_up(name)?))
    });
    let mut classes = positions.into_iter().filter_map(|at| arguments[at].to_str());
    let of_class = match refused {
        // What follows a misspelt command is not meant for a run.
        Some(_) => classes.next().filter(|first| arguments[1] == *first && is_like_command(first)),
        None => classes.find(|word| error.contains(&format!("no user class {word:?} in the scenario ("))),
    };
    of_class.and_then(advise_on_class).map_or_else(|| of_options.collect(), |advice| vec![advice])
}

/// The advice for a first argument that may be meant as a command, on a command line that is wrong for a run.
pub(super) fn for_first_word(arguments: &[OsString]) -> Option<String> {
    let word =
        arguments.get(1)?.to_str().filter(|word| is_like_command(word) && !subcommand::is_named_by(arguments))?;
    advise_on_class(word)
}

/// Classes are capitalised by convention.
fn is_like_command(word: &str) -> bool {
    !word.starts_with('-') && word.chars().all(|c| c.is_ascii_lowercase() || c == '-')
}
