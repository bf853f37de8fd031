//! Notes about parts of a source that were not translated.

use std::collections::BTreeSet;
use std::fmt;

use akrida_document::problem::Position;

/// Something of the source that is not in the scenario, or not as it was.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Note {
    /// The file that it is about, unless that is the imported one.
    pub file: Option<String>,
    /// Where it stands in the source.
    pub at: Position,
    /// What it is, and what to do about it.
    pub message: String,
}

impl Note {
    fn new(file: Option<&str>, at: Position, message: &str) -> Self {
        // A line break would end the comment, and the rest would be part of the scenario.
        let one_line = |text: &str| text.replace(char::is_control, " ");
        Self { file: file.map(one_line), at, message: one_line(message) }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{}, ", file.rsplit(['/', '\\']).next().unwrap_or(file))?;
        }
        write!(f, "line {}: {}", self.at.line, self.message)
    }
}

/// The notes so far. Each becomes a comment of the innermost part of the scenario that takes it.
#[derive(Debug, Default)]
pub struct Notes {
    list: Vec<Note>,
    seen: BTreeSet<Note>,
    taken: usize,
    /// Other files, each with the number of lines before its first, in ascending order.
    files: Vec<(usize, String)>,
}

impl Notes {
    /// Adds a note, once.
    pub fn add(&mut self, at: Position, message: impl Into<String>) {
        let other = self.files.iter().rfind(|(lines_before, _)| at.line > *lines_before).cloned();
        let (lines_before, file) = other.unzip();
        self.add_in(file.as_deref(), Position { line: at.line - lines_before.unwrap_or(0), ..at }, message);
    }

    /// Attributes the positions behind so many lines to another file, whose nodes were moved down by them.
    pub fn add_file(&mut self, file: String, lines_before: usize) {
        self.files.push((lines_before, file));
    }

    /// Adds a note about another file than the imported one.
    pub fn add_in(&mut self, file: Option<&str>, at: Position, message: impl Into<String>) {
        let note = Note::new(file, at, &message.into());
        if self.seen.insert(note.clone()) {
            self.list.push(note);
        }
    }

    /// Adds a note that no later part takes, and returns its comment.
    pub fn add_placed(&mut self, file: Option<&str>, at: Option<Position>, message: String) -> String {
        let note = Note::new(file, at.unwrap_or(Position::START), &message);
        let comment = note.to_string();
        self.list.insert(self.taken, note);
        self.taken += 1;
        comment
    }

    /// The messages of all notes, to change them.
    pub fn messages_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.list.iter_mut().map(|note| &mut note.message)
    }

    /// The comments for what has just been made: the notes that nothing has taken yet.
    pub fn take(&mut self) -> Vec<String> {
        let comments = self.list[self.taken..].iter().map(ToString::to_string).collect();
        self.taken = self.list.len();
        comments
    }

    /// All notes by their place.
    pub fn in_order(mut self) -> Vec<Note> {
        self.list.sort_by(|a, b| (&a.file, a.at).cmp(&(&b.file, b.at)));
        self.list
    }
}
