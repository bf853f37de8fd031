//! Reads the configuration file of a master or a worker.

use std::path::Path;

use akrida_config::ConfigFile;
use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_kind::option_problem::{Origin, Problem};
use akrida_os::file::read_up_to;
use akrida_text::text_file;

use super::Environment;

/// Reads a configuration file of masters or workers, which the option `option` names, or none if that is empty.
///
/// # Errors
/// Everything that is wrong with it.
pub fn read_file(file: &Path, option: &str, environment: &Environment) -> Result<ConfigFile, Vec<Problem>> {
    let problem =
        |message: String| vec![Problem::new(Origin::CommandLine, option, format!("{}: {message}", file.display()))];
    let bytes = read_up_to(&environment.current_dir.join(file), CONFIG_BYTES_MAX)
        .map_err(|error| problem(format!("cannot be read: {error}")))?;
    let text = text_file::decode(&bytes).map_err(|error| problem(format!("line {}: {error}", error.line)))?;
    let read = environment.with_surroundings(|surroundings| akrida_config::read(file, &text, surroundings));
    read.map_err(|problems| problems.into_iter().map(Problem::from).collect())
}
