//! Splits CSV text into records. Quotes are those of RFC 4180; blanks may stand around a quoted value.

use std::borrow::Cow;

use akrida_text::text_file::count_line_ends;

use crate::data::DataProblem;

/// Cells of a row, empty ones included: as many as a sheet has columns.
const CELLS_MAX: usize = 16_384;

/// A row of the file that is not empty.
#[derive(Debug)]
pub(super) struct Record<'t> {
    pub(super) cells: Vec<Cow<'t, str>>,
    /// The line on which it begins, from 1.
    pub(super) line: u64,
    /// The line on which it ends.
    pub(super) last_line: u64,
    /// Whether an empty row is right above it.
    pub(super) follows_gap: bool,
    /// Whether it has several cells, with a space after every delimiter.
    pub(super) is_spaced: bool,
}

/// The records of a text, or the line and problem of a broken one. Rows of nothing but blanks and delimiters are skipped.
#[derive(Clone, Debug)]
pub(super) struct Records<'t> {
    rest: &'t str,
    line: u64,
    delimiter: u8,
    /// Whether spaces after a delimiter belong to it.
    pub(super) skips_spaces: bool,
}

impl<'t> Records<'t> {
    pub(super) fn new(text: &'t str, first_line: u64, delimiter: u8) -> Self {
        Self { rest: text, line: first_line, delimiter, skips_spaces: false }
    }

    /// Takes the text up to the next delimiter or line end.
    fn take_unquoted(&mut self) -> &'t str {
        let end = self.rest.bytes().position(|byte| byte == self.delimiter || byte == b'\n' || byte == b'\r');
        let (cell, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
        self.rest = rest;
        cell
    }

    fn trim_spaces(&self, text: &'t str) -> &'t str {
        if self.delimiter == b' ' { text } else { text.trim_start_matches(' ') }
    }

    /// Takes a value in quotes, if one comes next.
    fn take_quoted(&mut self) -> Result<Option<Cow<'t, str>>, DataProblem> {
        let Some(inside) = self.trim_spaces(self.rest).strip_prefix('"') else { return Ok(None) };
        let is_indented = !self.rest.starts_with('"');
        let Some(end) = closing_quote(inside) else {
            return if is_indented { Ok(None) } else { Err(DataProblem::OpenQuote) };
        };
        let (value, mut after) = (&inside[..end], Self { rest: &inside[end + 1..], ..*self });
        let tail = after.take_unquoted();
        let tail = if self.trim_spaces(tail).is_empty() { "" } else { tail };
        if is_indented && !tail.is_empty() {
            return Ok(None);
        }
        self.rest = after.rest;
        self.line += count_line_ends(value) as u64;
        let is_verbatim = tail.is_empty() && !value.contains('"');
        Ok(Some(if is_verbatim { value.into() } else { (value.replace("\"\"", "\"") + tail).into() }))
    }

    /// Takes a row with its line end; `None` if it is empty.
    fn take_row(&mut self, follows_gap: bool) -> Result<Option<Record<'t>>, DataProblem> {
        let (line, mut cells, mut is_empty, mut is_spaced) = (self.line, Vec::new(), true, true);
        let mut count = 0;
        loop {
            let quoted = self.take_quoted()?;
            is_empty &= quoted.is_none();
            let cell = quoted.unwrap_or_else(|| self.take_unquoted().into());
            is_empty = is_empty && cell.trim().is_empty();
            count += 1;
            cells.extend((count <= CELLS_MAX).then_some(cell));
            let Some(rest) = self.rest.strip_prefix(char::from(self.delimiter)) else { break };
            is_spaced &= rest.starts_with(' ');
            self.rest = if self.skips_spaces { self.trim_spaces(rest) } else { rest };
        }
        if count > CELLS_MAX {
            return Err(DataProblem::TooManyColumns(count));
        }
        let last_line = self.line;
        self.rest = self.rest.strip_prefix("\r\n").or_else(|| self.rest.get(1..)).unwrap_or_default();
        self.line += 1;
        let is_spaced = is_spaced && cells.len() > 1;
        Ok((!is_empty).then_some(Record { cells, line, last_line, follows_gap, is_spaced }))
    }
}

impl<'t> Iterator for Records<'t> {
    type Item = Result<Record<'t>, (u64, DataProblem)>;

    fn next(&mut self) -> Option<Self::Item> {
        let first_line = self.line;
        while !self.rest.is_empty() {
            let line = self.line;
            if let Some(record) = self.take_row(line > first_line).transpose() {
                return Some(record.map_err(|problem| (line, problem)));
            }
        }
        None
    }
}

/// The offset of the first quote that is not doubled.
fn closing_quote(text: &str) -> Option<usize> {
    let mut from = 0;
    loop {
        let at = from + text[from..].find('"')?;
        if !text[at + 1..].starts_with('"') {
            return Some(at);
        }
        from = at + 2;
    }
}
