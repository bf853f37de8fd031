//! Internal to Akrida: its interface may change in any release.
//!
//! Imports scenarios from other tools: browser recordings (HAR), API descriptions (OpenAPI), Postman collections and
//! locustfiles.
//!
//! [`import`] is a function of the file's text. It omits what it cannot translate and reports that with the source
//! position: as a [`Note`], and as a comment in the scenario. A locustfile is parsed by Python's own parser, which the
//! caller runs as [`locust::PARSER`] describes; no code of the file is run.

mod har;
mod json;
pub mod limits;
mod node;
mod openapi;
mod postman;
mod secret;
mod source;
mod tool;
mod unread;
mod write;
mod yaml;

pub use akrida_draft::note::Note;
use akrida_draft::note::Notes;
pub use akrida_draft::text::decoded;
pub use akrida_import_locust as locust;
use akrida_model::document::problem::{Position, Problems};
use akrida_model::limits::SCENARIO_BYTES_MAX;
use source::parse;
pub use source::{ImportError, ImportOptions, ReadFile, SourceFile};
pub use tool::Tool;

/// A scenario that was made from a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Imported {
    /// The scenario file, in YAML.
    pub scenario: String,
    /// What was not translated or needs review, in source order.
    pub notes: Vec<Note>,
}

/// Converts a text to a scenario: a HAR, an OpenAPI description, a Postman collection, or the syntax tree of a
/// locustfile as [`locust::PARSER`] prints it.
///
/// # Errors
/// If the text is malformed (reported with line and column) or contains no requests.
pub fn import(file: &str, text: &str, tool: Option<Tool>, options: &ImportOptions) -> Result<Imported, ImportError> {
    import_with(file, text, tool, options, &|_| Err("other files are not read here".to_owned()))
}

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

#[cfg(test)]
mod tests;
