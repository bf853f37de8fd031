//! Reads single values of a configuration. Each function returns `None` if the key is missing, and also when it has
//! reported a problem: the file is refused then, and the caller goes on to find the others.

use std::path::{Path, PathBuf};
use std::time::Duration;

use akrida_document::cursor::{Cursor, Object};
use akrida_document::node::NodeValue;
use akrida_document::problem::Problems;
use akrida_text::excerpt::shown;
use akrida_text::likeness::closest;

use crate::ConfigContext;
use crate::keys::Section;
use crate::limits::{TIMER_MAX, TIMER_MIN};
use crate::quantity::span_text;

/// The accepted forms of a duration.
const SPAN: &str = "a duration such as `30` (seconds), `500ms` or `1m 30s`";

/// What reading needs at hand.
pub(super) struct Reader<'s> {
    pub(super) problems: Problems,
    pub(super) surroundings: &'s ConfigContext<'s>,
    /// The directory of the configuration file.
    pub(super) directory: PathBuf,
}

impl Reader<'_> {
    /// An object below another one.
    pub(super) fn section<'n>(&mut self, parent: &Object<'n>, key: &str, section: &Section) -> Option<Object<'n>> {
        let cursor = parent.get(key)?;
        if let NodeValue::Text(_) = cursor.node.value {
            // An operator who forgot a colon may have written a secret behind it.
            let keys = section.keys.join(", ");
            let message = format!("found a string, expected an object with the keys {keys}, each followed by `: `");
            self.problems.of_node(&cursor, message);
            return None;
        }
        self.problems.object(&cursor, section.keys)
    }

    /// A time between masters and workers.
    pub(super) fn timer(&mut self, object: &Object<'_>, key: &str) -> Option<Duration> {
        self.span(object, key, TIMER_MIN)
    }

    /// A time of at least `shortest`.
    pub(super) fn span(&mut self, object: &Object<'_>, key: &str, shortest: Duration) -> Option<Duration> {
        self.span_within(object, key, shortest, TIMER_MAX)
    }

    pub(super) fn span_within(
        &mut self,
        object: &Object<'_>,
        key: &str,
        shortest: Duration,
        longest: Duration,
    ) -> Option<Duration> {
        let cursor = object.get(key)?;
        let span = self.problems.duration(&cursor, SPAN, longest)?;
        if span < shortest {
            let least = span_text(shortest);
            self.problems.of_node(&cursor, format!("{} is too short, at least {least} is allowed", span_text(span)));
            return None;
        }
        Some(span)
    }

    /// A whole number within bounds.
    pub(super) fn whole(&mut self, object: &Object<'_>, key: &str, low: u64, high: u64) -> Option<u64> {
        self.problems.whole(&object.get(key)?, low, high)
    }

    /// A whole number of 32 bits within bounds.
    pub(super) fn whole_u32(&mut self, object: &Object<'_>, key: &str, low: u32, high: u32) -> Option<u32> {
        self.whole(object, key, low.into(), high.into()).and_then(|number| number.try_into().ok())
    }

    /// A port to listen on or to connect to.
    pub(super) fn port(&mut self, object: &Object<'_>, key: &str) -> Option<u16> {
        self.whole(object, key, 1, u16::MAX.into()).and_then(|number| number.try_into().ok())
    }

    /// A port to listen on; 0 takes a free one.
    pub(super) fn listen_port(&mut self, object: &Object<'_>, key: &str) -> Option<u16> {
        self.whole(object, key, 0, u16::MAX.into()).and_then(|number| number.try_into().ok())
    }

    /// Reports each key that an object lacks.
    pub(super) fn needs_all(&mut self, object: &Object<'_>, section: &Section) {
        for missing in section.keys.iter().filter(|key| object.get(key).is_none()) {
            let message = format!("`{missing}` is missing; allowed: all of {}", section.keys.join(", "));
            self.problems.of_node(&object.cursor, message);
        }
    }

    /// A text that no message repeats, not even one that is no text.
    pub(super) fn secret_value<'n>(&mut self, cursor: &Cursor<'n>, what: &str) -> Option<&'n str> {
        if let NodeValue::Text(text) = &cursor.node.value {
            return Some(text);
        }
        self.problems.of_node(cursor, format!("expected {what}; put quotes around a number"));
        None
    }

    /// A secret that is read by `parse`, whose messages do not repeat it either.
    pub(super) fn parsed_secret<T>(
        &mut self,
        object: &Object<'_>,
        key: &str,
        what: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        let cursor = object.get(key)?;
        let parsed = parse(self.secret_value(&cursor, what)?);
        parsed.map_err(|message| self.problems.of_node(&cursor, message)).ok()
    }

    /// True or false.
    pub(super) fn switch(&mut self, object: &Object<'_>, key: &str) -> Option<bool> {
        self.problems.switch(&object.get(key)?)
    }

    /// A text that is read by `parse`.
    pub(super) fn parsed<T>(
        &mut self,
        object: &Object<'_>,
        key: &str,
        what: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        self.parsed_at(&object.get(key)?, what, parse)
    }

    /// A text that is read by `parse`.
    fn parsed_at<T>(
        &mut self,
        cursor: &Cursor<'_>,
        what: &str,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        match parse(self.problems.text(cursor, what)?) {
            Ok(value) => Some(value),
            Err(message) => {
                self.problems.of_node(cursor, message);
                None
            }
        }
    }

    /// One text or a list of texts, each read by `parse`.
    pub(super) fn list<T>(
        &mut self,
        object: &Object<'_>,
        key: &str,
        expected: (&str, usize),
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Vec<T> {
        object.get(key).map(|cursor| self.list_at(&cursor, expected, parse)).unwrap_or_default()
    }

    pub(super) fn list_at<T>(
        &mut self,
        cursor: &Cursor<'_>,
        (what, most): (&str, usize),
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Vec<T> {
        let items = cursor.items().unwrap_or_else(|| vec![cursor.clone()]);
        if items.len() > most {
            self.problems.of_node(cursor, format!("at most {most} are allowed, found {}", items.len()));
            return Vec::new();
        }
        items.iter().filter_map(|item| self.parsed_at(item, what, &parse)).collect()
    }

    /// One of some words, in any case.
    pub(super) fn word<T: Copy>(&mut self, object: &Object<'_>, key: &str, words: &[(&str, T)]) -> Option<T> {
        let allowed = words.iter().map(|(word, _)| format!("`{word}`")).collect::<Vec<_>>().join(", ");
        let what = format!("one of {allowed}");
        self.parsed(object, key, &what, |text| {
            let meant = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(text));
            meant.map(|(_, value)| *value).ok_or_else(|| {
                let alike = closest(text, words.iter().map(|(word, _)| *word));
                let alike = alike.map(|word| format!(", did you mean `{word}`?")).unwrap_or_default();
                format!("found {:?}, expected {what}{alike}", shown(text))
            })
        })
    }

    /// The name of a file or directory that the program writes, from the current directory.
    pub(super) fn written_path(&mut self, object: &Object<'_>, key: &str) -> Option<PathBuf> {
        self.parsed(object, key, "the name of a file", non_empty).map(PathBuf::from)
    }

    /// The name of a file that the program reads, from the directory of the configuration.
    pub(super) fn read_path(&mut self, object: &Object<'_>, key: &str) -> Option<PathBuf> {
        let directory: &Path = &self.directory.clone();
        self.parsed(object, key, "the name of a file", non_empty).map(|name| directory.join(name))
    }
}

/// A text that is not empty.
pub(super) fn non_empty(text: &str) -> Result<String, String> {
    if text.trim().is_empty() { Err("the value is missing".to_owned()) } else { Ok(text.to_owned()) }
}
