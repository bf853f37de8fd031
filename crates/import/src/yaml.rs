//! Writes YAML with comments.

use std::fmt::Write;

use akrida_document::node::NodeValue;
use akrida_document::plain;
use serde_json::Value;

/// The longest line that a compact value may make.
const LINE_CHARS_MAX: usize = 120;

/// A value whose parts can carry comments.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Yaml {
    /// Anything without comments.
    Value(Value),
    /// The same on the line of its key, as far as it fits.
    Compact(Value),
    /// Items in order.
    List(Vec<(Vec<String>, Yaml)>),
    /// Entries in order.
    Map(Vec<Entry>),
}

/// An entry of a map.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Entry {
    pub(crate) comments: Vec<String>,
    pub(crate) key: String,
    pub(crate) value: Yaml,
}

impl<T: Into<Value>> From<T> for Yaml {
    fn from(value: T) -> Self {
        Self::Value(value.into())
    }
}

/// A map that is being put together.
#[derive(Debug, Default)]
pub(crate) struct Map(Vec<Entry>);

impl Map {
    /// Adds an entry with comments in front of it.
    pub(crate) fn put_with(&mut self, comments: Vec<String>, key: &str, value: impl Into<Yaml>) {
        self.0.push(Entry { comments, key: key.to_owned(), value: value.into() });
    }

    /// Adds an entry.
    pub(crate) fn put(&mut self, key: &str, value: impl Into<Yaml>) {
        self.put_with(Vec::new(), key, value);
    }

    /// Adds an entry if there is a value for it.
    pub(crate) fn put_some(&mut self, key: &str, value: Option<impl Into<Yaml>>) {
        if let Some(value) = value {
            self.put(key, value);
        }
    }

    pub(crate) fn done(self) -> Yaml {
        Yaml::Map(self.0)
    }
}

pub(crate) fn document(value: &Yaml) -> String {
    let mut text = String::new();
    block(value, 0, &mut text);
    text
}

/// Writes the parts of a list or map, each on lines of its own.
fn block(value: &Yaml, indent: usize, text: &mut String) {
    match value {
        Yaml::List(items) => {
            for (comments, item) in items {
                write_comments(comments, indent, text);
                listed(item, indent, text);
            }
        }
        Yaml::Map(entries) => {
            for entry in entries {
                write_comments(&entry.comments, indent, text);
                keyed(&entry.key, &entry.value, indent, text);
            }
        }
        Yaml::Compact(Value::Object(entries)) => {
            entries.iter().for_each(|(key, item)| keyed(key, &Yaml::Compact(item.clone()), indent, text));
        }
        Yaml::Value(Value::Array(items)) | Yaml::Compact(Value::Array(items)) => {
            items.iter().for_each(|item| listed(&Yaml::Value(item.clone()), indent, text));
        }
        Yaml::Value(Value::Object(entries)) => {
            entries.iter().for_each(|(key, item)| keyed(key, &Yaml::Value(item.clone()), indent, text));
        }
        Yaml::Value(_) | Yaml::Compact(_) => {}
    }
}

fn listed(item: &Yaml, indent: usize, text: &mut String) {
    let _ = write!(text, "{:indent$}- ", "");
    match scalar(item) {
        Some(scalar) => text.push_str(&scalar),
        None => {
            // The first line of the item stands behind the dash, unless a comment comes first.
            let mut inner = String::new();
            block(item, indent + 2, &mut inner);
            let first = inner.trim_start();
            if first.starts_with('#') {
                text.truncate(text.len() - 1);
                text.push('\n');
                text.push_str(&inner);
            } else {
                text.push_str(first);
            }
            return;
        }
    }
    text.push('\n');
}

fn keyed(key: &str, value: &Yaml, indent: usize, text: &mut String) {
    let start = format!("{:indent$}{}:", "", quoted(key));
    text.push_str(&start);
    let fits = |line: &String| start.chars().count() + line.chars().count() < LINE_CHARS_MAX;
    let compact = if let Yaml::Compact(value) = value { Some(flow(value)).filter(fits) } else { None };
    match scalar(value).or(compact) {
        Some(scalar) => {
            let _ = writeln!(text, " {scalar}");
        }
        None => {
            text.push('\n');
            block(value, indent + 2, text);
        }
    }
}

fn write_comments(comments: &[String], indent: usize, text: &mut String) {
    for comment in comments {
        let _ = writeln!(text, "{:indent$}# {comment}", "");
    }
}

/// What fits on the line of its key; `None` for a list or map with something in it.
fn scalar(value: &Yaml) -> Option<String> {
    match value {
        Yaml::Value(value) | Yaml::Compact(value) => match value {
            Value::String(text) => Some(quoted(text)),
            Value::Array(items) if !items.is_empty() => None,
            Value::Object(entries) if !entries.is_empty() => None,
            _ => Some(value.to_string()),
        },
        Yaml::List(items) => items.is_empty().then(|| "[]".to_owned()),
        Yaml::Map(entries) => entries.is_empty().then(|| "{}".to_owned()),
    }
}

/// A value in YAML's flow style.
fn flow(value: &Value) -> String {
    let text = |text: &str| if text.contains([',', '[', ']', '?', ':']) { in_quotes(text) } else { quoted(text) };
    match value {
        Value::String(string) => text(string),
        Value::Array(items) if !items.is_empty() => {
            format!("[ {} ]", Vec::from_iter(items.iter().map(flow)).join(", "))
        }
        Value::Object(entries) if !entries.is_empty() => {
            let entries = entries.iter().map(|(key, item)| format!("{}: {}", text(key), flow(item)));
            format!("{{ {} }}", Vec::from_iter(entries).join(", "))
        }
        _ => value.to_string(),
    }
}

/// A text, in quotes if it would be anything else without.
fn quoted(text: &str) -> String {
    let begins_well = text.starts_with(|first: char| first.is_ascii_alphanumeric() || "/$_.".contains(first));
    let is_plain =
        |character: char| character.is_ascii_alphanumeric() || " /$_.-+=?&%()[],;'~*<>@!|^".contains(character);
    let is_text = matches!(plain(text), NodeValue::Text(_));
    let ends_well = !text.ends_with(' ');
    // A colon is plain where no blank follows it.
    let colons_fit = !text.contains(": ") && !text.ends_with(':');
    if begins_well
        && ends_well
        && colons_fit
        && is_text
        && text.chars().all(|character| character == ':' || is_plain(character))
    {
        return text.to_owned();
    }
    in_quotes(text)
}

fn in_quotes(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    for character in Value::from(text).to_string().chars() {
        // JSON leaves these as they are, YAML does not take or changes them.
        match character {
            '\u{7f}'..='\u{9f}' | '\u{a0}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
                let _ = write!(quoted, "\\u{:04x}", u32::from(character));
            }
            _ => quoted.push(character),
        }
    }
    quoted
}

#[cfg(test)]
mod tests {
    use akrida_document::problem::Problems;
    use akrida_document::{Format, Source, read};
    use serde_json::json;

    use super::*;
    use crate::node::Node;

    #[test]
    fn what_is_written_is_read_again() {
        let value = json!({
            "texts": [
                "", " ", "a", "a ", "5", "true", "null", "~", "- a", "a: b", "a:b", "a:", "a #b", "#", "{{ x }}", "é", "\u{85}",
                "\u{0}\u{7f}", "a\nb\r\n", "\"", "'", "\\", "https://x/?a=1&b=%20", "*a", "&a", "!a", "@", "`", "%", "0x1F", "1e3",
                "12:30", "😀", "\u{2028}", ".5", ".inf", "2024-01-01", "[a]", "/a, b", "yes", "?", "? a", "=", "<<", "...", "---"
            ],
            "nested": [[1, [2]], { "a": { "b": [{ "c": null, "d": {} }] } }, [], {}, [[]]],
            "a: b": 1.5, "5": true, "": "", "<<": "x", "- x": 1
        });
        let texts = value["texts"].as_array().expect("a list").iter().map(|text| text.as_str().expect("a text"));
        let short: Value = texts.map(|text| (text, json!({ text: [text, { "a": text }] }))).collect();
        assert!(document(&Yaml::Compact(short.clone())).contains("\na: { a: [ a, { a: a } ] }\n"));
        for (yaml, value) in [
            (Yaml::Value(value.clone()), &value),
            (Yaml::Compact(value.clone()), &value),
            (Yaml::Compact(short.clone()), &short),
        ] {
            let text = document(&yaml);
            let mut problems = Problems::new("test");
            let node = read(&Source { name: "test", text: &text, format: Format::Yaml }, &mut problems);
            assert!(problems.is_empty(), "{:#?}\n{text}", problems.in_order());
            assert_eq!(&Node::from(node.expect("a document")).json(), value, "{text}");
        }
    }

    #[test]
    fn comments_stand_before_what_they_are_about() {
        let mut map = Map::default();
        map.put_with(vec!["one".into()], "a", 1);
        let inner = map.done();
        let list = Yaml::List(vec![(vec!["two".into()], inner.clone()), (vec![], "x".into())]);
        let mut map = Map::default();
        map.put_with(vec!["three".into()], "list", list);
        assert_eq!(document(&map.done()), "# three\nlist:\n  # two\n  -\n    # one\n    a: 1\n  - x\n");
    }
}
