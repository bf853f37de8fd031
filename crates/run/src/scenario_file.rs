//! Reads a scenario file.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use akrida_model::environment::EnvironmentVariable;
use akrida_model::limits;
use akrida_model::text_file::{self, EncodingError};
use akrida_os::file::read_up_to;
use akrida_scenario::model::Scenario;
use akrida_scenario::problem::Problem;
use akrida_scenario::{Format, ReadFile, Source, load_with_steps};
use akrida_users::session::functions;
use akrida_users::steps::step_kinds::STEP_KINDS;

/// Why there is no scenario.
#[derive(Debug, thiserror::Error)]
pub enum ScenarioFileError {
    /// The file cannot be read.
    #[error("{file}: {reason}")]
    Unreadable {
        /// The file.
        file: String,
        /// Why.
        reason: io::Error,
    },
    /// These are several, as locustfiles may be.
    #[error("{0}: a scenario is one file; what it includes is named in it, under `include`")]
    Several(String),
    /// It is no text.
    #[error("{}:{}:{}: {}", .0, .1.line, .1.column, .1)]
    NotText(String, EncodingError),
    /// Its extension says nothing known.
    #[error("{0}: the extension of a scenario file is one of .yml, .yaml, .json, .toml")]
    UnknownExtension(String),
    /// It was understood, and is wrong.
    #[error("{}", lines(.0))]
    Problems(Vec<Problem>),
}

fn lines(problems: &[Problem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Reads and understands a file.
pub fn read(file: &Path) -> Result<Arc<Scenario>, ScenarioFileError> {
    text_of(file)?.understood(&|name| match environment(name) {
        Some(value) => value,
        None => read_data(&in_folder_of(file, name)),
    })
}

/// The value of a variable of the environment that a scenario names in place of a data file.
pub fn environment(name: &str) -> Option<io::Result<Vec<u8>>> {
    let variable = EnvironmentVariable::of(name)?;
    let value = std::env::var_os(variable.name).map(OsString::into_encoded_bytes);
    Some(value.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "it is not set")))
}

/// Where a file is that the scenario in `file` names.
pub(crate) fn in_folder_of(file: &Path, data: &str) -> PathBuf {
    file.parent().unwrap_or(Path::new("")).join(data)
}

/// A scenario file that was read and not yet understood.
#[derive(Debug)]
pub struct ScenarioText {
    /// The file as it was named.
    pub name: String,
    /// How it is written.
    pub format: Format,
    /// Its content.
    pub text: String,
}

impl ScenarioText {
    /// Understands it, and the files that it names.
    pub fn understood(&self, read_file: &ReadFile<'_>) -> Result<Arc<Scenario>, ScenarioFileError> {
        let source = Source { name: &self.name, text: &self.text, format: self.format };
        load_with_steps(&source, functions::register, STEP_KINDS, read_file).map_err(ScenarioFileError::Problems)
    }
}

/// Reads a file without understanding it.
pub fn text_of(file: &Path) -> Result<ScenarioText, ScenarioFileError> {
    let name = file.display().to_string();
    if name.contains(',') && !file.exists() {
        return Err(ScenarioFileError::Several(name));
    }
    let format = Format::of_name(&name).ok_or_else(|| ScenarioFileError::UnknownExtension(name.clone()))?;
    let bytes = read_up_to(file, limits::SCENARIO_BYTES_MAX)
        .map_err(|reason| ScenarioFileError::Unreadable { file: name.clone(), reason })?;
    let text = text_file::decode(&bytes).map_err(|error| ScenarioFileError::NotText(name.clone(), error))?.into_owned();
    Ok(ScenarioText { name, format, text })
}

/// Reads a data file.
pub(crate) fn read_data(file: &Path) -> io::Result<Vec<u8>> {
    read_up_to(file, limits::DATA_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_files_are_no_scenario() {
        let error = text_of(Path::new("shop.yml,search.yml")).unwrap_err();
        assert!(error.to_string().contains("a scenario is one file"), "{error}");
    }
}
