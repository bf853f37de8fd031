//! Internal to Akrida: its interface may change in any release.
//!
//! Scenarios: from a file to the compiled steps of users.
//!
//! A file is parsed into a tree of located nodes, and the tree is decoded into the [`model`] with every problem
//! collected (file, line, column, allowed values). Names, cycles, templates and patterns are checked along the way. The
//! result is self-contained: running it does not read the file again.

pub mod auth;
pub mod body;
pub mod charset;
pub mod check;
mod check_text;
mod class_change;
pub mod data;
mod decode;
pub mod extract;
pub mod final_url;
pub mod header_rules;
pub mod hooks;
pub mod hosts;
mod include;
mod json_document;
mod json_outline;
pub mod json_query;
pub mod limits;
pub mod loads;
pub mod metrics;
pub mod model;
pub mod native;
pub mod ratio;
pub mod render;
pub mod response;
pub mod schema;
pub mod secrets;
pub mod select;
pub mod step_kind;
pub mod stream;
pub mod submit;
pub mod threshold_names;
mod walk;
pub mod websocket;

use std::io;
use std::sync::Arc;

use akrida_access_log::PreparedLog;
use akrida_access_log::spec::LogSpec;
use akrida_document::problem::Problems;
pub use akrida_document::problem::{self, Problem};
pub use akrida_document::{Format, Source};
pub use decode::load::rate_per_s;
pub use decode::wait_time::parse_step_wait;

/// Reads a file that a scenario names, by its name as written. The function that reads finds relative names in the
/// directory of the scenario, and refuses what is longer than `limits::DATA_BYTES_MAX` before reading it. A name such
/// as `${NAME}` asks for a [variable of the environment](akrida_text::environment::EnvironmentVariable).
pub type ReadFile<'a> = dyn Fn(&str) -> io::Result<Vec<u8>> + 'a;

/// Gives the log that a scenario replays, or why there is none.
pub type OpenLog<'a> = dyn Fn(&LogSpec) -> Result<Arc<PreparedLog>, String> + 'a;

/// For scenarios that cannot replay a log.
///
/// # Errors
/// Always.
pub fn no_logs(_: &LogSpec) -> Result<Arc<PreparedLog>, String> {
    Err("only a scenario file can replay a log".to_owned())
}

/// Understands a scenario file that names no other files.
///
/// # Errors
/// Every problem of the file, in the order of its lines. A file that it names is one.
pub fn load(
    source: &Source<'_>,
    register: akrida_template::RegisterFunctions,
) -> Result<Arc<model::Scenario>, Vec<Problem>> {
    load_with(source, register, &no_files)
}

fn no_files(_: &str) -> io::Result<Vec<u8>> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "data files are not read here"))
}

/// Loads a scenario file and the data files that it names.
///
/// # Errors
/// Every problem in the file, in line order. Errors in a data file are reported where the file is named.
pub fn load_with(
    source: &Source<'_>,
    register: akrida_template::RegisterFunctions,
    read_file: &ReadFile<'_>,
) -> Result<Arc<model::Scenario>, Vec<Problem>> {
    load_with_steps(source, register, &[], read_file, &no_logs)
}

/// The same for a file that may have steps of these kinds, too, and replay a log.
///
/// # Errors
/// As [`load_with`].
pub fn load_with_steps(
    source: &Source<'_>,
    register: akrida_template::RegisterFunctions,
    step_kinds: &'static [step_kind::StepRegistration],
    read_file: &ReadFile<'_>,
    open_log: &OpenLog<'_>,
) -> Result<Arc<model::Scenario>, Vec<Problem>> {
    let mut problems = Problems::new(source.name);
    let Some(document) = akrida_document::read(source, &mut problems) else { return Err(problems.in_order()) };
    let Some(document) = include::joined(document, read_file, &mut problems) else { return Err(problems.in_order()) };
    let outside = decode::DecodeContext {
        file: source.name,
        templates: akrida_template::Templates::new(register),
        step_kinds,
        read_file,
        open_log,
    };
    let (scenario, problems) = decode::decode(&document, outside, problems);
    scenario.map(Arc::new).ok_or_else(|| problems.in_order())
}
