//! Problems of a document, each with its place.

use std::cell::Cell;
use std::fmt;
use std::sync::Arc;

use crate::limits::{SCENARIO_BYTES_MAX, SCENARIO_PROBLEMS_MAX};

/// One problem of a document.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Problem {
    /// The file as the user named it.
    pub file: Arc<str>,
    /// The line, from 1.
    pub line: usize,
    /// The column, from 1.
    pub column: usize,
    /// The place in the document, such as `users.Visitor.tasks.home.steps[0].get`; empty for the document itself.
    pub path: String,
    /// What is wrong and what is allowed.
    pub message: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: ", self.file, self.line, self.column)?;
        if !self.path.is_empty() {
            write!(f, "{}: ", self.path)?;
        }
        f.write_str(&self.message)
    }
}

/// A place in a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
}

impl Position {
    /// The first character of a text.
    pub const START: Self = Self { line: 1, column: 1 };
}

/// Turns byte offsets of a text into positions. Offsets that come in order cost one walk over the text altogether,
/// even when the text is a single long line.
pub(crate) struct Lines<'a> {
    text: &'a str,
    starts: Vec<usize>,
    /// The last offset that was asked for, and its position.
    last: Cell<(usize, Position)>,
}

impl<'a> Lines<'a> {
    /// Finds the lines of a text.
    pub(crate) fn index(text: &'a str) -> Self {
        let starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
        Self { text, starts, last: Cell::new((0, Position::START)) }
    }

    /// The position of a byte; of the end when the text is shorter.
    pub(crate) fn position(&self, offset: usize) -> Position {
        let offset = offset.min(self.text.len());
        let line = self.starts.partition_point(|start| *start <= offset);
        let (mut from, mut column) = (self.starts[line - 1], 1);
        let (last, last_position) = self.last.get();
        if last_position.line == line && last <= offset {
            (from, column) = (last, last_position.column);
        }
        column += self.text.as_bytes()[from..offset].iter().filter(|byte| (**byte & 0xC0) != 0x80).count();
        let position = Position { line, column };
        self.last.set((offset, position));
        position
    }
}

/// The problems found so far in one file, up to a bound; further ones are counted.
#[derive(Debug)]
pub struct Problems {
    file: Arc<str>,
    /// Files that were made parts of this one, each with the line behind which it begins.
    parts: Vec<(usize, Arc<str>)>,
    list: Vec<Problem>,
    left_out: usize,
}

impl Problems {
    /// No problems yet.
    #[must_use]
    pub fn new(file: &str) -> Self {
        Self { file: file.into(), parts: Vec::new(), list: Vec::new(), left_out: 0 }
    }

    /// Makes another file a part of this one, which begins behind the line that is returned: no file has so many.
    pub fn begin_part(&mut self, file: &str) -> usize {
        let before = (self.parts.len() + 1) * (SCENARIO_BYTES_MAX + 1);
        self.parts.push((before, file.into()));
        before
    }

    /// The file that a line is in, and which one it is there.
    fn place(&self, line: usize) -> (Arc<str>, usize) {
        match self.parts.iter().rev().find(|(before, _)| *before < line) {
            Some((before, file)) => (file.clone(), line - before),
            None => (self.file.clone(), line),
        }
    }

    /// Adds the problems of another file.
    pub fn append(&mut self, other: Self) {
        let room = SCENARIO_PROBLEMS_MAX.saturating_sub(self.list.len());
        self.left_out += other.left_out + other.list.len().saturating_sub(room);
        self.list.extend(other.list.into_iter().take(room));
    }

    pub fn add(&mut self, at: Position, path: &str, message: impl Into<String>) {
        if self.is_full() {
            self.left_out += 1;
            return;
        }
        self.list.push(self.locate(at, path, message));
    }

    /// A message with its file and line, without adding it.
    pub fn locate(&self, at: Position, path: &str, message: impl Into<String>) -> Problem {
        let (file, line) = self.place(at.line);
        Problem { file, line, column: at.column, path: path.to_owned(), message: message.into() }
    }

    /// Whether further problems are only counted, so that there is no use in finding words for them.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.list.len() >= SCENARIO_PROBLEMS_MAX
    }

    /// Whether there is none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// The problems in the order of the file's lines, then those of its parts.
    #[must_use]
    pub fn in_order(mut self) -> Vec<Problem> {
        let order = |problem: &Problem| (problem.file != self.file, problem.file.clone(), problem.line, problem.column);
        self.list.sort_by_cached_key(order);
        if let Some(last) = self.list.last_mut().filter(|_| self.left_out > 0) {
            last.message.push_str(&format!(" (and {} more problems)", self.left_out));
        }
        self.list
    }
}
