//! The layers that options come from, from the weakest to the strongest: `~/.locust.conf`,
//! `pyproject.toml`, `locust.conf`, the `--config` file, `LOCUST_*` variables, `AKRIDA_*` variables, the command line.
//!
//! A stronger layer replaces the whole value of an option, lists included. Every layer ends as a list of [`Setting`]s
//! whose values are still text, and those of all layers are checked by the same value parsers.

mod command_line;
mod effective;
mod entry;
mod files;
mod key_value_file;
mod toml_file;
mod variables;

use std::ffi::OsString;

use akrida_kind::option_problem::{Origin, Problem};
pub use effective::Effective;
pub(crate) use effective::with_valid_values;
pub(in crate::cli) use entry::most_like;
pub(in crate::cli) use files::is_cluster_file;

use super::option_table::OptionSpec;
use super::{CliError, Environment};

/// An option as one layer sets it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The option.
    pub option: &'static OptionSpec,
    /// Its value.
    pub value: SettingValue,
    /// Where it was set.
    pub origin: Origin,
}

/// The value of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SettingValue {
    /// Of a flag.
    Flag(bool),
    /// Of an option with values: one, or those of a list.
    Texts(Vec<OsString>),
}

/// What was read.
#[derive(Default)]
pub(crate) struct Reading {
    /// What the layers set, from the weakest layer to the strongest.
    pub(crate) settings: Vec<Setting>,
    /// What could not be understood.
    pub(crate) problems: Vec<Problem>,
    /// The keys among it that a locustfile may know, from the weakest layer to the strongest.
    pub(crate) unknown: Vec<UnknownKey>,
    /// The keys that were left to a locustfile although they are options, each as arguments, in the same order.
    pub(crate) left: Vec<Vec<String>>,
    /// The keys of the options that the command line has more than once.
    pub(crate) repeated: Vec<&'static str>,
}

/// A key of a file that is no option of ours.
pub(crate) struct UnknownKey {
    /// The problem to report for the key.
    pub(crate) problem: Problem,
    /// What a command line that sets the same has in its place.
    pub(crate) arguments: Vec<String>,
}

/// Whether an option of ours, named as it is typed, is left to the locustfile.
pub(crate) type IsLeft<'a> = &'a dyn Fn(&str) -> bool;

/// Reads all layers.
///
/// # Errors
/// Help and version, if they were asked for.
pub(crate) fn read(arguments: Vec<OsString>, environment: &Environment, is_left: IsLeft) -> Result<Reading, CliError> {
    let typed = command_line::read(arguments)?;
    let mut reading = files::read(&typed.settings, environment, is_left);
    for stronger in [variables::read(environment), typed] {
        reading.add(stronger);
    }
    Ok(reading)
}

impl Reading {
    /// Merges a layer of higher precedence.
    fn add(&mut self, stronger: Self) {
        self.settings.extend(stronger.settings);
        self.problems.extend(stronger.problems);
        self.unknown.extend(stronger.unknown);
        self.left.extend(stronger.left);
        self.repeated.extend(stronger.repeated);
    }
}
