//! Documents: from the text of a YAML, JSON or TOML file to a tree of nodes that know where they stand in it, and what
//! takes such a tree apart with every problem collected. Scenarios and configurations are read this way.

pub mod cursor;
pub(crate) mod duration;
pub(crate) mod json;
mod likeness;
pub mod node;
pub mod problem;
mod scalar;
pub(crate) mod toml;
mod values;
pub(crate) mod yaml;

use serde::{Deserialize, Serialize};

use crate::limits::SCENARIO_BYTES_MAX;
use crate::text_file::normalize_line_ends;
pub use duration::duration_of;
pub use likeness::closest;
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

/// The format of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Format {
    /// YAML 1.2.
    Yaml,
    Json,
    /// TOML 1.0.
    Toml,
}

impl Format {
    /// That of a file, by the ending of its name.
    #[must_use]
    pub fn of_name(name: &str) -> Option<Self> {
        match &*name.rsplit_once('.')?.1.to_ascii_lowercase() {
            "yml" | "yaml" => Some(Self::Yaml),
            "json" => Some(Self::Json),
            "toml" => Some(Self::Toml),
            _ => None,
        }
    }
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
