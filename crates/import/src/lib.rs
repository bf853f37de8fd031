//! Internal to Akrida: its interface may change in any release.
//!
//! Scenarios from what other tools have: recordings of browsers (HAR), descriptions of APIs (OpenAPI), collections of
//! Postman, and locustfiles.
//!
//! [`import`] is a function of the file's text. What it cannot translate it leaves out, and says so with the place in the
//! source: as a [`Note`], and as a comment in the scenario. A locustfile is read by Python's own parser, which whoever
//! calls runs as [`locust::PARSER`] says; no code of the file is run.

mod har;
mod json;
pub mod limits;
mod node;
mod openapi;
mod postman;
mod secret;
mod tool;
mod unread;
mod write;
mod yaml;

use akrida_draft::{draft, note, task_names, text};
pub use akrida_import_locust as locust;
use akrida_model::document::problem::{Position, Problem, Problems};
use akrida_model::document::{Format, Source, read_up_to};
use akrida_model::limits::SCENARIO_BYTES_MAX;

use crate::limits::IMPORT_BYTES_MAX;
use node::Node;
pub use note::Note;
use note::Notes;
pub use text::decoded;
pub use tool::Tool;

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
}

/// A file that is read beside the imported one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceFile {
    /// Its name in messages.
    pub name: String,
    /// Its content.
    pub text: String,
}

/// A scenario that was made from a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Imported {
    /// The scenario file, in YAML.
    pub scenario: String,
    /// What was not translated, or needs a look, in the order of the source.
    pub notes: Vec<Note>,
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
        /// What was looked for.
        reason: String,
    },
    /// A scenario of it would be longer than one may be.
    #[error("{0}: the scenario would have more than {max} bytes: import a part of it", max = SCENARIO_BYTES_MAX)]
    TooLong(String),
}

fn lines(problems: &[Problem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Makes a scenario of a text: a HAR, an OpenAPI description, a Postman collection, or the tree of a locustfile as
/// [`locust::PARSER`] prints it.
///
/// # Errors
/// When the text is broken, which is said with line and column, or holds no requests.
pub fn import(file: &str, text: &str, tool: Option<Tool>, options: &ImportOptions) -> Result<Imported, ImportError> {
    import_with(file, text, tool, options, &|_| Err("other files are not read here".to_owned()))
}

/// Gives the text of a file, by its path from the directory of the imported one, or why it cannot be read.
pub type ReadFile<'a> = dyn Fn(&str) -> Result<String, String> + 'a;

/// As [`import`], with the other files that the `$ref`s of an OpenAPI description name.
///
/// # Errors
/// As [`import`]. A file that cannot be read is a note.
pub fn import_with(
    file: &str,
    text: &str,
    tool: Option<Tool>,
    options: &ImportOptions,
    read_file: &ReadFile<'_>,
) -> Result<Imported, ImportError> {
    let refused = |at, message: String| {
        let mut problems = Problems::new(file);
        problems.add(at, "", message);
        ImportError::Problems(problems.in_order())
    };
    let mut notes = Notes::default();
    let nothing = |reason: String| ImportError::Nothing { file: file.to_owned(), reason };
    let (tool, mut draft) = if tool == Some(Tool::Locust) {
        let tree = locust::tree(text).map_err(|error| refused(error.at, error.message))?;
        (Tool::Locust, locust::draft(&tree, &mut notes).map_err(nothing)?)
    } else {
        let mut document = parse(file, text)?;
        let tool = match tool {
            Some(tool) => tool,
            None => tool::detect(&document).map_err(|reason| refused(Position::START, reason))?,
        };
        let (draft, irrelevant) = match tool {
            Tool::Har => (har::draft(&document, options, &mut notes).map_err(nothing)?, har::IRRELEVANT),
            Tool::OpenApi => {
                let files = openapi::load_files(&mut document, file, text, read_file, &mut notes);
                (openapi::draft(&document, &files, &mut notes).map_err(nothing)?, openapi::IRRELEVANT)
            }
            // `tool::detect` never names Locust, whose files are no documents.
            Tool::Postman | Tool::Locust => {
                (postman::draft(file, &document, &options.environments, &mut notes)?, postman::IRRELEVANT)
            }
        };
        unread::report(&document, irrelevant, &mut notes);
        (tool, draft)
    };
    if tool != Tool::Postman && !options.environments.is_empty() {
        return Err(nothing(format!("--environment needs a Postman collection, and this is {}", tool.name())));
    }
    // Locustfiles and examples of descriptions are source code, which is copied as it is.
    if matches!(tool, Tool::Har | Tool::Postman) && !options.secrets {
        secret::redact(&mut draft, &mut notes);
    }
    let scenario = write::scenario(file, tool, draft, &mut notes);
    if scenario.len() > SCENARIO_BYTES_MAX {
        return Err(ImportError::TooLong(file.to_owned()));
    }
    Ok(Imported { scenario, notes: notes.in_order() })
}

/// Parses JSON or YAML.
fn parse(file: &str, text: &str) -> Result<Node, ImportError> {
    let mut problems = Problems::new(file);
    let format = if text.trim_start().starts_with(['{', '[']) { Format::Json } else { Format::Yaml };
    match read_up_to(&Source { name: file, text, format }, IMPORT_BYTES_MAX, &mut problems) {
        Some(document) if problems.is_empty() => Ok(document.into()),
        _ => Err(ImportError::Problems(problems.in_order())),
    }
}

#[cfg(test)]
mod tests;
