//! Internal to Akrida: its interface may change in any release.
//!
//! Imports scenarios from other tools: browser recordings (HAR), API descriptions (OpenAPI), Postman collections,
//! locustfiles and access logs.
//!
//! [`import`] is a function of the file's text. It omits what it cannot translate and reports that with the source
//! position: as a [`Note`], and as a comment in the scenario. A locustfile is parsed by Python's own parser, which the
//! caller runs as [`locust::PARSER`] describes; no code of the file is run.

mod access_log;
mod har;
mod hoist;
mod json;
pub mod limits;
mod node;
mod note_summary;
mod openapi;
mod postman;
mod secret;
mod source;
mod tool;
mod unread;
mod write;
mod yaml;

use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_document::problem::{Position, Problems};
pub use akrida_draft::note::Note;
use akrida_draft::note::Notes;
pub use akrida_draft::text::{decoded, literal};
pub use akrida_import_locust as locust;
pub use note_summary::{format_notes, summarize};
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
        notes.is_one_line = !text.trim().contains('\n');
        let tool = match tool {
            Some(tool) => tool,
            None => tool::detect(&document).map_err(|reason| refused(Position::START, reason))?,
        };
        let (draft, irrelevant) = match tool {
            Tool::Har => (har::draft(&document, options, &mut notes).map_err(nothing)?, har::IRRELEVANT),
            Tool::OpenApi => {
                let files = openapi::load_files(&mut document, file, text, read_file, &mut notes);
                (openapi::draft(&document, &files, options, &mut notes).map_err(nothing)?, openapi::IRRELEVANT)
            }
            // `tool::detect` never names those whose files are no documents.
            Tool::Postman | Tool::Locust | Tool::AccessLog => {
                (postman::draft(file, &document, &options.environments, &mut notes)?, postman::IRRELEVANT)
            }
        };
        unread::report(&document, irrelevant, &mut notes);
        (tool, draft)
    };
    if tool != Tool::Postman && !options.environments.is_empty() {
        return Err(nothing(format!("--environment needs a Postman collection, and this is {}", tool.name())));
    }
    if tool != Tool::OpenApi && [&options.tags, &options.paths, &options.methods].iter().any(|given| !given.is_empty())
    {
        return Err(nothing(format!("--tag, --path and --methods do not apply to {}", tool.name())));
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

/// The scenario with the mix and the rate of a prepared log.
///
/// # Errors
/// If no request of it has succeeded.
pub fn import_log(file: &str, index: &akrida_access_log::Index) -> Result<Imported, ImportError> {
    let mut notes = Notes::default();
    let draft = access_log::draft(index, &mut notes)
        .map_err(|reason| ImportError::Nothing { file: file.to_owned(), reason })?;
    Ok(Imported { scenario: write::scenario(file, Tool::AccessLog, draft, &mut notes), notes: notes.in_order() })
}

#[cfg(test)]
mod tests;
