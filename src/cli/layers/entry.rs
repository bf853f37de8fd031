//! Translates the entries of a configuration file into settings.

use std::collections::BTreeMap;

use akrida_kind::option_problem::{Origin, Problem};

use super::{IsLeft, Reading, Setting, SettingValue, UnknownKey};
use crate::cli::option_table::{self, OptionKind, OptionSpec};
use crate::cli::values;

/// How alike, from 0 to 1, a known key must be to be suggested.
const SUGGESTION_LIKENESS_MIN: f64 = 0.7;

/// A key and its value as a file holds them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    /// The key.
    pub(super) key: String,
    /// The value.
    pub(super) value: EntryValue,
    /// The line, from 1.
    pub(super) line: usize,
}

/// The value of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum EntryValue {
    /// One text, which may still be a list.
    Text(String),
    /// A list by the syntax of the file.
    List(Vec<String>),
    /// Something that no option takes, by its name.
    Other(&'static str),
}

/// Turns the entries of the file `name` into settings.
pub(super) fn settings(name: &str, entries: Vec<Entry>, is_left: IsLeft) -> Reading {
    let mut reading = Reading::default();
    let mut first_lines = BTreeMap::new();
    for entry in entries {
        let is_ours = option_table::find(&entry.key).is_some();
        if is_ours
            && is_left(&format!("--{}", entry.key))
            && let Some(arguments) = arguments(entry.clone())
        {
            reading.left.push(arguments);
            continue;
        }
        let origin = Origin::File { name: name.to_owned(), line: entry.line };
        let option = match known_option(&entry.key) {
            Ok(option) => option,
            Err(message) => {
                let problem = Problem::new(origin, &entry.key, message);
                let arguments = arguments(entry).filter(|_| !is_ours);
                let unknown = arguments.map(|arguments| UnknownKey { problem: problem.clone(), arguments });
                reading.unknown.extend(unknown);
                reading.problems.push(problem);
                continue;
            }
        };
        if let Some(first) = first_lines.insert(&option.key, entry.line) {
            reading.problems.push(Problem::new(origin, &entry.key, format!("given twice, first in line {first}")));
            continue;
        }
        match value(option, entry.value) {
            Ok(value) => reading.settings.push(Setting { option, value, origin }),
            Err(message) => reading.problems.push(Problem::new(origin, &entry.key, message)),
        }
    }
    reading
}

fn known_option(key: &str) -> Result<&'static OptionSpec, String> {
    match option_table::find(key) {
        Some(option) if option.in_files => Ok(option),
        Some(_) => Err("only allowed on the command line".to_owned()),
        None => Err(match most_like(key, SUGGESTION_LIKENESS_MIN) {
            Some(known) => format!("unknown key; did you mean {known}?"),
            None => "unknown key; allowed: the long names of the options, see 'akrida --help'".to_owned(),
        }),
    }
}

/// What a command line that sets the same has in its place; `None` if no option takes such a value.
fn arguments(entry: Entry) -> Option<Vec<String>> {
    let name = format!("--{}", entry.key);
    let items = match entry.value {
        EntryValue::Text(text) if !text.starts_with('[') => return Some(vec![format!("{name}={text}")]),
        EntryValue::Text(text) => values::list(&text).ok()?,
        EntryValue::List(items) => items,
        EntryValue::Other(_) => return None,
    };
    Some(std::iter::once(name).chain(items).collect())
}

/// The known key that is most like `key`, if it is at least so alike, from 0 to 1.
pub(in crate::cli) fn most_like(key: &str, likeness_min: f64) -> Option<&'static str> {
    option_table::options()
        .iter()
        .filter(|option| option.in_files)
        .flat_map(|option| std::iter::once(&option.key).chain(&option.aliases))
        .map(|known| (strsim::jaro_winkler(&key.replace('_', "-"), known), known.as_str()))
        .filter(|(likeness, _)| *likeness >= likeness_min)
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, known)| known)
}

fn value(option: &OptionSpec, value: EntryValue) -> Result<SettingValue, String> {
    match (option.kind, value) {
        (_, EntryValue::Other(what)) => Err(format!("takes a value, not {what}")),
        (_, EntryValue::Text(text)) if text.is_empty() => Err("the value is missing".to_owned()),
        (OptionKind::Flag, EntryValue::Text(text)) => values::boolean(&text).map(SettingValue::Flag),
        (OptionKind::Value, EntryValue::Text(text)) => Ok(SettingValue::Texts(vec![text.into()])),
        (OptionKind::List, EntryValue::Text(text)) => option.items(&text).map(texts),
        (OptionKind::List, EntryValue::List(items)) => Ok(texts(items)),
        (OptionKind::Flag | OptionKind::Value, EntryValue::List(_)) => Err("takes one value, not a list".to_owned()),
    }
}

fn texts(items: Vec<String>) -> SettingValue {
    SettingValue::Texts(items.into_iter().map(Into::into).collect())
}
