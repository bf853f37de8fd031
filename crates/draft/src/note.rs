//! Notes about parts of a source that were not translated.

use std::collections::{BTreeMap, BTreeSet};

use akrida_document::problem::Position;

/// Something of the source that is not in the scenario, or not as it was.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Note {
    /// The file that it is about, unless that is the imported one.
    pub file: Option<String>,
    /// Where it stands in the source.
    pub at: Position,
    /// The method and path of the step that it is about, if the source has no names of its own.
    pub step: Option<String>,
    /// What it is, and what to do about it.
    pub message: String,
}

impl Note {
    fn new(file: Option<&str>, at: Position, message: &str) -> Self {
        Self { file: file.map(strip_controls), at, step: None, message: strip_controls(message) }
    }

    /// Its message, behind its step if it has one.
    pub fn text(&self) -> String {
        self.step.as_ref().map_or_else(|| self.message.clone(), |step| format!("{step}: {}", self.message))
    }
}

/// A line break would end the comment, and the rest would be part of the scenario.
fn strip_controls(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// The notes so far. Each becomes a comment of the innermost part of the scenario that takes it.
#[derive(Debug, Default)]
pub struct Notes {
    list: Vec<Note>,
    seen: BTreeSet<Note>,
    taken: usize,
    /// Other files, each with the number of lines before its first, in ascending order.
    files: Vec<(usize, String)>,
    /// The steps that are named, by their places in the source.
    steps: BTreeMap<Position, String>,
    /// Whether all of the source is on one line, whose number then tells nothing.
    pub is_one_line: bool,
}

impl Notes {
    /// Names the step that the notes not yet taken are about, and later ones at this place.
    pub fn name_step(&mut self, at: Position, step: &str) {
        let step = strip_controls(step);
        self.list[self.taken..].iter_mut().for_each(|note| note.step = Some(step.clone()));
        self.steps.insert(at, step);
    }

    fn find_step(&self, note: &Note) -> Option<String> {
        self.steps.get(&note.at).filter(|_| note.file.is_none()).cloned()
    }

    fn to_comment(&self, note: &Note) -> String {
        let (line, text) = (note.at.line, note.text());
        match &note.file {
            Some(file) => format!("{}, line {line}: {text}", file.rsplit(['/', '\\']).next().unwrap_or(file)),
            None if self.is_one_line || note.step.is_some() => text,
            None => format!("line {line}: {text}"),
        }
    }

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
            self.list.push(Note { step: self.find_step(&note), ..note });
        }
    }

    /// Adds a note that no later part takes, and returns its comment.
    pub fn add_placed(&mut self, file: Option<&str>, at: Option<Position>, message: String) -> String {
        let note = Note::new(file, at.unwrap_or(Position::START), &message);
        let note = Note { step: self.find_step(&note), ..note };
        let comment = self.to_comment(&note);
        self.list.insert(self.taken, note);
        self.taken += 1;
        comment
    }

    /// The messages of all notes and the names of steps, to change them.
    pub fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let of_notes = self.list.iter_mut().flat_map(|note| note.step.iter_mut().chain([&mut note.message]));
        of_notes.chain(self.steps.values_mut())
    }

    /// The comments for what has just been made: the notes that nothing has taken yet.
    pub fn take(&mut self) -> Vec<String> {
        let comments = self.list[self.taken..].iter().map(|note| self.to_comment(note)).collect();
        self.taken = self.list.len();
        comments
    }

    /// All notes by their place.
    pub fn in_order(mut self) -> Vec<Note> {
        self.list.sort_by(|a, b| (&a.file, a.at).cmp(&(&b.file, b.at)));
        self.list
    }
}
