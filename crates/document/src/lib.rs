//! Internal to Akrida: its interface may change in any release.
//!
//! Documents: from the text of a YAML, JSON or TOML file to a tree of nodes that know where they stand in it, and what
//! takes such a tree apart with every problem collected. Scenarios and configurations are read this way.

pub mod cursor;
mod json;
pub mod limits;
pub mod node;
pub mod problem;
mod scalar;
mod toml;
mod values;
mod yaml;

pub use akrida_text::file_format::Format;
use akrida_text::text_file::normalize_line_ends;

use crate::limits::SCENARIO_BYTES_MAX;
use node::Node;
use problem::{Position, Problems};
pub use scalar::plain;

/// A file that was read but not yet understood.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// The file as the user named it, for messages.
    pub name: &'a str,
    pub text: &'a str,
    pub format: Format,
}

/// Reads a file. What is wrong with it is added to the problems; `None` when there is no tree to go on with.
pub fn read(source: &Source<'_>, problems: &mut Problems) -> Option<Node> {
    read_up_to(source, SCENARIO_BYTES_MAX, problems)
}

/// The same of a file that may have so many bytes.
pub fn read_up_to(source: &Source<'_>, bytes_max: usize, problems: &mut Problems) -> Option<Node> {
    if source.text.len() > bytes_max {
        let message = format!("the file has {} bytes, at most {bytes_max} are read", source.text.len());
        problems.add(Position::START, "", message);
        return None;
    }
    let text = &*normalize_line_ends(source.text.strip_prefix('\u{feff}').unwrap_or(source.text));
    match source.format {
        Format::Yaml => yaml::read(text, problems),
        Format::Json => json::read(text, problems),
        Format::Toml => toml::read(text, problems),
    }
}
