//! What is imported, and why it may fail.

use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_document::problem::{Problem, Problems};
use akrida_document::{Format, Source, read_up_to};

use crate::limits::IMPORT_BYTES_MAX;
use crate::node::Node;

/// What of a file is wanted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ImportOptions {
    /// Credentials, cookies and passwords too.
    pub secrets: bool,
    /// Images, styles, scripts and fonts of a recording too.
    pub static_files: bool,
    /// Hosts whose requests are taken too, beside the first page's.
    pub hosts: Vec<String>,
    /// Environments and globals of Postman. A later one overrides an earlier one.
    pub environments: Vec<SourceFile>,
    /// Only the operations of a description with one of these tags; all if there are none.
    pub tags: Vec<String>,
    /// The same for paths, each with those below it.
    pub paths: Vec<String>,
    /// The same for methods.
    pub methods: Vec<String>,
}

/// A file that is read beside the imported one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceFile {
    /// Its name in messages.
    pub name: String,
    /// Its content.
    pub text: String,
}

/// Why there is no scenario.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ImportError {
    /// The file is broken, or of no kind that is known.
    #[error("{}", lines(.0))]
    Problems(Vec<Problem>),
    /// There is nothing in it that could be a request.
    #[error("{file}: {reason}")]
    Nothing {
        /// The file as it was named.
        file: String,
        /// What the file was expected to contain.
        reason: String,
    },
    /// A scenario of it would be longer than one may be.
    #[error("{0}: the scenario would have more than {max} bytes: import a part of it", max = SCENARIO_BYTES_MAX)]
    TooLong(String),
}

fn lines(problems: &[Problem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Gives the text of a file, by its path from the directory of the imported one, or why it cannot be read.
pub type ReadFile<'a> = dyn Fn(&str) -> Result<String, String> + 'a;

/// Parses JSON or YAML.
pub(crate) fn parse(file: &str, text: &str) -> Result<Node, ImportError> {
    let mut problems = Problems::new(file);
    let format = if text.trim_start().starts_with(['{', '[']) { Format::Json } else { Format::Yaml };
    match read_up_to(&Source { name: file, text, format }, IMPORT_BYTES_MAX, &mut problems) {
        Some(document) if problems.is_empty() => Ok(document.into()),
        _ => Err(ImportError::Problems(problems.in_order())),
    }
}
