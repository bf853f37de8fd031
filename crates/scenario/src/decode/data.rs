//! `data`: feeders, of the document or of one class.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use akrida_document::node::{Entry, NodeValue};
use akrida_notice::Code;
use akrida_text::excerpt::shown;
use encoding_rs::Encoding;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::FEEDER;
use crate::data::csv::CsvOptions;
use crate::data::table::Table;
use crate::data::{Feeder, OnExhausted, Per, Pick, csv, encoding, json};
use crate::limits::{FEEDERS_MAX, HEADER_LINE_MAX};
use crate::model::RowUse;

/// The feeders that a part of the document can draw from: their places in `Scenario::feeders`, `None` for one with a
/// problem.
pub(super) type InReach<'n> = BTreeMap<&'n str, Option<usize>>;

/// Tables that were read already, so that a file used twice is in memory once.
pub(super) type Tables<'n> = Vec<((&'n str, ReadOptions), Option<Arc<Table>>)>;

/// How a data file is read, as far as the scenario specifies it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ReadOptions {
    format: Option<TableFormat>,
    encoding: Option<&'static Encoding>,
    csv: CsvOptions,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TableFormat {
    Csv,
    Json,
    JsonLines,
}

/// The value of `pick`.
#[derive(Clone, Copy)]
enum PickWord {
    Random,
    RoundRobin,
    Unique,
}

const PICKS: &[(&str, PickWord)] =
    &[("random", PickWord::Random), ("round_robin", PickWord::RoundRobin), ("unique", PickWord::Unique)];

const ON_EXHAUSTED: &[(&str, OnExhausted)] =
    &[("stop_user", OnExhausted::StopUser), ("stop_run", OnExhausted::StopRun), ("recycle", OnExhausted::Recycle)];

const PER: &[(&str, Per)] = &[("iteration", Per::Iteration), ("user", Per::User)];

const FORMATS: &[(&str, TableFormat)] =
    &[("csv", TableFormat::Csv), ("json", TableFormat::Json), ("jsonl", TableFormat::JsonLines)];

impl<'n> Decoder<'n> {
    /// The feeders that are in reach where an object may have `data`: its own in front of those around it.
    pub(super) fn data(&mut self, object: &Object<'n>, around: &InReach<'n>) -> Option<InReach<'n>> {
        let mut in_reach = around.clone();
        let Some(cursor) = object.get("data") else { return Some(in_reach) };
        for entry in self.entries(&cursor, "an object of data feeders")? {
            let feeder = self.feeder(&cursor, entry).map(|feeder| {
                self.feeders.push(feeder);
                self.feeders.len() - 1
            });
            in_reach.insert(&entry.key, feeder);
        }
        Some(in_reach)
    }

    /// Decodes something, and returns the feeders that it draws from instead of noting them.
    pub(super) fn collect_draws<T>(&mut self, decode: impl FnOnce(&mut Self) -> T) -> (T, BTreeSet<&'n str>) {
        let outer = std::mem::take(&mut self.names.drawn);
        let decoded = decode(self);
        (decoded, std::mem::replace(&mut self.names.drawn, outer))
    }

    /// Decodes something that belongs to a user and not to a task.
    pub(super) fn decode_for_user<T>(&mut self, decode: impl FnOnce(&mut Self) -> T) -> T {
        let (decoded, drawn) = self.collect_draws(decode);
        self.names.drawn_for_user.extend(drawn);
        decoded
    }

    /// Those of the feeders in reach that the templates of a class draw from, and what for.
    pub(super) fn drawn(&mut self, cursor: &Cursor<'n>, in_reach: &InReach<'n>) -> Vec<(usize, RowUse)> {
        let mut drawn = Vec::new();
        for name in &self.names.drawn | &self.names.drawn_for_user {
            let row_use = match (self.names.drawn_for_user.contains(name), self.names.drawn.contains(name)) {
                (true, true) => RowUse::UserAndTasks,
                (true, false) => RowUse::User,
                (false, _) => RowUse::Tasks,
            };
            match in_reach.get(name) {
                Some(feeder) => drawn.extend(feeder.map(|feeder| (feeder, row_use))),
                None => self.problem(cursor, format!("the data feeder `{name}` that it uses is that of another class")),
            }
        }
        drawn
    }

    fn feeder(&mut self, data: &Cursor<'n>, entry: &'n Entry) -> Option<Feeder> {
        let cursor = data.entry(entry);
        let name = self.identifier(&cursor, &entry.key);
        if self.feeders.len() >= FEEDERS_MAX {
            self.problem(&cursor, format!("more than {FEEDERS_MAX} data feeders"));
            return None;
        }
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            let file = self.text(&cursor, "the name of a data file, or an object with the key `file`")?;
            let table = self.table(&cursor, file, ReadOptions::default())?;
            return Some(Feeder { name: name?, file: file.into(), table, pick: Pick::Random, per: Per::Iteration });
        }
        let object = self.object(&cursor, &FEEDER)?;
        let pick = self.pick(&object);
        let per = self.optional(&object, "per", |decoder, at| decoder.word(at, PER));
        let format = self.optional(&object, "format", |decoder, at| decoder.word(at, FORMATS));
        let delimiter = self.optional(&object, "delimiter", Self::delimiter);
        let encoding = self.optional(&object, "encoding", Self::encoding);
        let header_line = self.optional(&object, "header_line", |decoder, at| decoder.whole(at, 1, HEADER_LINE_MAX));
        let Some(file_at) = object.get("file") else {
            self.problem(&cursor, "expected the key `file`");
            return None;
        };
        let file = self.text(&file_at, "the name of a data file")?;
        let csv = CsvOptions { delimiter: delimiter?, header_line: header_line? };
        let table = self.table(&file_at, file, ReadOptions { format: format?, encoding: encoding?, csv })?;
        if let Some(at) = object.get("secret") {
            self.mark_columns(&at, &entry.key, &table);
        }
        Some(Feeder { name: name?, file: file.into(), table, pick: pick?, per: per?.unwrap_or(Per::Iteration) })
    }

    fn pick(&mut self, object: &Object<'n>) -> Option<Pick> {
        let pick = self.optional(object, "pick", |decoder, at| decoder.word(at, PICKS));
        let on_exhausted = self.optional(object, "on_exhausted", |decoder, at| decoder.word(at, ON_EXHAUSTED));
        let (pick, on_exhausted) = (pick?.unwrap_or(PickWord::Random), on_exhausted?);
        match (pick, object.get("on_exhausted")) {
            (PickWord::Unique, _) => Some(Pick::Unique(on_exhausted.unwrap_or(OnExhausted::StopUser))),
            (_, Some(at)) => {
                self.problem(&at, "`on_exhausted` applies only with `pick: unique`, as other rows never run out");
                None
            }
            (PickWord::Random, None) => Some(Pick::Random),
            (PickWord::RoundRobin, None) => Some(Pick::RoundRobin),
        }
    }

    fn delimiter(&mut self, cursor: &Cursor<'n>) -> Option<u8> {
        const EXPECTED: &str = "a delimiter: one ASCII character such as `;`, or `tab`";
        match *self.text(cursor, EXPECTED)?.as_bytes() {
            [b't', b'a', b'b'] => Some(b'\t'),
            [byte] if byte.is_ascii() && !b"\"\r\n".contains(&byte) => Some(byte),
            _ => {
                self.wrong_kind(cursor, EXPECTED);
                None
            }
        }
    }

    fn encoding(&mut self, cursor: &Cursor<'n>) -> Option<&'static Encoding> {
        const EXPECTED: &str =
            "an encoding such as utf-8, windows-1252, windows-1251, macintosh, shift_jis, gbk or euc-kr";
        let encoding = Encoding::for_label_no_replacement(self.text(cursor, EXPECTED)?.as_bytes());
        if encoding.is_none() {
            self.wrong_kind(cursor, EXPECTED);
        }
        encoding
    }

    fn table(&mut self, cursor: &Cursor<'n>, file: &'n str, options: ReadOptions) -> Option<Arc<Table>> {
        let options = complete_options(file, options).map_err(|reason| self.problem(cursor, reason)).ok()?;
        if let Some((_, table)) = self.tables.iter().find(|(key, _)| *key == (file, options)) {
            return table.clone();
        }
        let table = self.read_table(file, options);
        let table = table.map_err(|reason| self.problem(cursor, reason)).ok().map(Arc::new);
        for warning in table.iter().flat_map(|table| table.warnings()) {
            self.raise(Code::DataRowSuspect, cursor, format!("{file}: {warning}"));
        }
        self.tables.push(((file, options), table.clone()));
        table
    }

    fn read_table(&self, file: &str, options: ReadOptions) -> Result<Table, String> {
        let bytes = (self.read_file)(file).map_err(|reason| format!("cannot read {:?}: {reason}", shown(file)))?;
        let table = encoding::decode(file, &bytes, options.encoding).and_then(|text| match options.format {
            Some(TableFormat::Csv) | None => csv::parse(file, &text, options.csv),
            Some(TableFormat::Json) => json::parse(file, &text),
            Some(TableFormat::JsonLines) => json::parse_lines(file, &text),
        });
        table.map_err(|error| error.to_string())
    }
}

/// Adds what the extension of a file implies.
fn complete_options(file: &str, mut options: ReadOptions) -> Result<ReadOptions, String> {
    let extension = file.rsplit_once('.').map(|(_, extension)| extension.to_ascii_lowercase()).unwrap_or_default();
    let format = match (options.format, &*extension) {
        (Some(format), _) => format,
        (None, "csv") => TableFormat::Csv,
        (None, "tsv") => {
            options.csv.delimiter.get_or_insert(b'\t');
            TableFormat::Csv
        }
        (None, "json") => TableFormat::Json,
        (None, "jsonl" | "ndjson") => TableFormat::JsonLines,
        (None, "xlsx" | "xls" | "ods" | "numbers") => {
            return Err("workbooks are not read; save the sheet as CSV".into());
        }
        (None, _) => {
            let expected = ".csv, .tsv, .json, .jsonl, .ndjson or the key `format`";
            return Err(format!(
                "the extension of {:?} does not identify its format, expected {expected}",
                shown(file)
            ));
        }
    };
    match (format, options.csv) {
        (TableFormat::Json | TableFormat::JsonLines, CsvOptions { delimiter: Some(_), .. }) => {
            Err("a JSON file has no delimiter".into())
        }
        (TableFormat::Json | TableFormat::JsonLines, CsvOptions { header_line: Some(_), .. }) => {
            Err("a JSON file has no header line".into())
        }
        _ => Ok(ReadOptions { format: Some(format), ..options }),
    }
}
