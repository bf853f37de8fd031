//! Notes about parts of a source that were not translated.

use std::fmt;

use akrida_model::document::problem::Position;

/// Something of the source that is not in the scenario, or not as it was.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// Where it stands in the source.
    pub at: Position,
    /// What it is, and what to do about it.
    pub message: String,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.at.line, self.message)
    }
}

/// The notes so far. Each becomes a comment of the innermost part of the scenario that takes it.
#[derive(Debug, Default)]
pub(crate) struct Notes {
    list: Vec<Note>,
    taken: usize,
}

impl Notes {
    /// Adds a note, once.
    pub(crate) fn add(&mut self, at: Position, message: impl Into<String>) {
        let note = Note { at, message: message.into() };
        if !self.list.contains(&note) {
            self.list.push(note);
        }
    }

    /// The comments for what has just been made: the notes that nothing has taken yet.
    pub(crate) fn take(&mut self) -> Vec<String> {
        let comments = self.list[self.taken..].iter().map(ToString::to_string).collect();
        self.taken = self.list.len();
        comments
    }

    /// All notes by their place.
    pub(crate) fn in_order(mut self) -> Vec<Note> {
        self.list.sort_by_key(|note| note.at);
        self.list
    }
}
