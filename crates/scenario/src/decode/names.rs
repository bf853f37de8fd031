//! The names of variables: which ones the scenario sets, and which ones its templates use.
//!
//! A name that is set nowhere is a misspelling that would otherwise fail every request of a run. Where it is set is not
//! followed: a variable may come from a step that runs earlier or never.

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use akrida_document::node::{Entry, Node, NodeValue};
use akrida_document::problem::Position;
use akrida_text::excerpt::shown;
use akrida_text::likeness::closest;
use regex::Regex;

use super::Decoder;
use super::cursor::Cursor;
use crate::data::Feeder;

/// Names that every template knows beside its functions.
const KNOWN: &[&str] = &["user", "loop_index"];

/// Keys whose values are objects of variables.
const SETTERS: &[&str] = &["variables", "set", "extract"];

/// Words of the template language, and the name that it uses itself.
const RESERVED: &[&str] = &[
    "__value", "true", "false", "none", "True", "False", "None", "not", "and", "or", "in", "is", "if", "else", "loop",
    "self",
];

/// Names of variables: those that are set anywhere, and the uses of names as they are found.
pub(super) struct Names<'n> {
    set: BTreeSet<&'n str>,
    /// Those of data feeders among them.
    feeders: BTreeSet<&'n str>,
    /// The feeders that were used since this was emptied.
    pub(super) drawn: BTreeSet<&'n str>,
    /// The same for what belongs to a user and not to a task: its first variables, and steps such as `on_start`.
    pub(super) drawn_for_user: BTreeSet<&'n str>,
    /// Those that steps set under keys of their own, in the order of decoding.
    pub(super) noted: Vec<&'n str>,
    used: Vec<Used>,
}

/// A name that a template uses.
struct Used {
    at: Position,
    path: String,
    name: String,
    /// What is asked of it: `index` of `user.index`.
    attribute: Option<String>,
}

impl<'n> Names<'n> {
    /// The names that a document sets. The document is scanned before it is decoded, so that an invalid step still
    /// counts as setting its variables.
    pub(super) fn from_document(document: &'n Node) -> Self {
        let mut set = BTreeSet::new();
        collect(document, &mut set);
        let feeders = feeders(document);
        set.extend(&feeders);
        Self {
            set,
            feeders,
            drawn: BTreeSet::new(),
            drawn_for_user: BTreeSet::new(),
            noted: Vec::new(),
            used: Vec::new(),
        }
    }

    /// Notes a name that a step sets under a key of its own.
    pub(super) fn note_set(&mut self, name: &'n str) {
        self.set.insert(name);
        self.noted.push(name);
    }

    /// How many uses of names were found so far.
    pub(super) fn uses(&self) -> usize {
        self.used.len()
    }

    /// Notes a name that must exist, although nothing reads it here.
    pub(super) fn require(&mut self, cursor: &Cursor<'_>, path: &str) {
        let mut parts = path.split('.').map(str::to_owned);
        self.used.push(Used {
            at: cursor.at(),
            path: cursor.path.clone(),
            name: parts.next().unwrap_or_default(),
            attribute: parts.next(),
        });
    }

    /// Notes that the template of a node, which has this source, uses these names.
    pub(super) fn used(&mut self, cursor: &Cursor<'_>, source: &str, names: Vec<String>) {
        for full in names {
            let mut parts = full.split('.');
            let name = parts.next().unwrap_or_default();
            let feeder = self.feeders.get(name);
            self.drawn.extend(feeder);
            let attribute = parts.next();
            let columns =
                if feeder.is_some() && attribute.is_none() { subscripts(source, name) } else { BTreeSet::new() };
            for attribute in std::iter::once(attribute).chain(columns.into_iter().map(Some)) {
                let (path, attribute) = (cursor.path.clone(), attribute.map(Into::into));
                self.used.push(Used { at: cursor.at(), path, name: name.to_owned(), attribute });
            }
        }
    }
}

/// The keys that a template asks of a variable as `name["key"]`, which the engine does not list. A template that
/// provides for missing keys has none that it needs.
fn subscripts<'s>(source: &'s str, name: &str) -> BTreeSet<&'s str> {
    static SUBSCRIPT: LazyLock<Regex> = LazyLock::new(|| {
        let guard = r"(?<guard>\s*(?:\|\s*(?:default|d)\b|is\s+(?:not\s+)?(?:un)?defined))?";
        Regex::new(&format!(r#"(?<name>[\w.]+)\s*\[\s*(?<key>"[^"\\]*"|'[^'\\]*')\s*\]{guard}"#))
            .expect("a valid pattern")
    });
    let (mut needed, mut optional) = (BTreeSet::new(), BTreeSet::new());
    for found in SUBSCRIPT.captures_iter(source).filter(|found| &found["name"] == name) {
        let Some(quoted) = found.name("key").map(|key| key.as_str()) else { continue };
        let is_guarded = found.name("guard").is_some() || source.contains(&format!("{quoted} in {name}"));
        (if is_guarded { &mut optional } else { &mut needed }).insert(&quoted[1..quoted.len() - 1]);
    }
    &needed - &optional
}

impl<'n> Decoder<'n> {
    /// The name of a variable that a step or a class sets.
    pub(super) fn variable(&mut self, cursor: &Cursor<'n>, name: &str) -> Option<Arc<str>> {
        if self.names.feeders.contains(name) {
            self.problem(cursor, format!("`{name}` is a data feeder and cannot be set"));
            return None;
        }
        self.identifier(cursor, name)
    }

    /// A name for a variable.
    pub(super) fn identifier(&mut self, cursor: &Cursor<'n>, name: &str) -> Option<Arc<str>> {
        let mut characters = name.chars();
        let begins = characters.next().is_some_and(|first| first.is_ascii_alphabetic() || first == '_');
        if !begins || !characters.all(|character| character.is_ascii_alphanumeric() || character == '_') {
            let message = format!(
                "invalid variable name `{}`; allowed: letters from a to z, digits and `_`, no digit first",
                shown(name)
            );
            self.problem(cursor, message);
            return None;
        }
        if KNOWN.contains(&name) || RESERVED.contains(&name) {
            self.problem(cursor, format!("`{name}` is reserved and cannot be set"));
            return None;
        }
        Some(name.into())
    }

    /// Reports the uses, from this one on, of names that only users have.
    pub(super) fn check_names_of_hooks(&mut self, first_use: usize, in_reach: &BTreeSet<&str>) {
        let Names { set, feeders, used, .. } = &self.names;
        let of_users = |used: &&Used| set.contains(&*used.name) && !in_reach.contains(&*used.name);
        for Used { at, path, name, .. } in used[first_use..].iter().filter(of_users) {
            let kind = if feeders.contains(&**name) { "a data feeder" } else { "a variable of users" };
            self.problems.add(*at, path, format!("`{}` is {kind}, which setup and teardown cannot read", shown(name)));
        }
    }

    /// Reports the names that are used and set nowhere, and the columns that no feeder of the name has.
    pub(super) fn check_names(&mut self) {
        let Names { set, used, .. } = &self.names;
        for Used { at, path, name, attribute } in used {
            let is_known = KNOWN.contains(&&**name) || set.contains(&**name);
            if is_known && attribute.as_ref().is_none_or(|column| has_column(&self.feeders, name, column)) {
                continue;
            }
            if self.problems.is_full() {
                self.problems.add(*at, "", "");
                continue;
            }
            let message = match attribute {
                Some(column) if is_known => no_column(&self.feeders, name, column),
                _ => {
                    let meant = meant(name, KNOWN.iter().chain(set).copied());
                    format!("no variable or function `{}`{meant}", shown(name))
                }
            };
            self.problems.add(*at, path, message);
        }
    }
}

/// Whether a feeder of this name has this column; also true if there is no such feeder.
fn has_column(feeders: &[Feeder], name: &str, column: &str) -> bool {
    let mut named = feeders.iter().filter(|feeder| *feeder.name == *name).peekable();
    named.peek().is_none() || named.any(|feeder| feeder.table.column(column).is_some())
}

fn no_column(feeders: &[Feeder], name: &str, column: &str) -> String {
    let tables = || feeders.iter().filter(|feeder| *feeder.name == *name).map(|feeder| &feeder.table);
    let columns = || tables().flat_map(|table| table.columns());
    // `row.e-mail` is `row.e` less `mail`.
    let goes_on = |rest: &str| rest.starts_with(|next: char| !next.is_alphanumeric() && next != '_');
    let whole = columns().find(|known| known.strip_prefix(column).is_some_and(goes_on));
    let meant = match whole {
        Some(whole) => format!(", did you mean `{name}[\"{}\"]`?", shown(whole)),
        None => meant(column, columns().map(|column| &**column)),
    };
    let all = columns().map(|column| &**column).collect::<Vec<_>>().join(", ");
    let hint = tables().find_map(|table| table.layout_hint(column)).map(|hint| format!("; {hint}")).unwrap_or_default();
    format!("the data feeder `{name}` has no column `{}`{meant} (there are {}){hint}", shown(column), shown(&all))
}

fn meant<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> String {
    closest(name, known).map(|meant| format!(", did you mean `{}`?", shown(meant))).unwrap_or_default()
}

/// The names of the feeders of the document and of all classes.
fn feeders(document: &Node) -> BTreeSet<&str> {
    let classes = entries(document).iter().filter(|entry| entry.key == "users");
    let classes = classes.flat_map(|users| entries(&users.node)).map(|class| &class.node);
    let data = std::iter::once(document).chain(classes).flat_map(entries).filter(|entry| entry.key == "data");
    data.flat_map(|data| entries(&data.node)).map(|feeder| &*feeder.key).collect()
}

pub(super) fn entries(node: &Node) -> &[Entry] {
    match &node.value {
        NodeValue::Map(entries) => entries,
        _ => &[],
    }
}

/// Adds the keys of all objects under the keys that set variables.
pub(super) fn collect<'n>(node: &'n Node, set: &mut BTreeSet<&'n str>) {
    match &node.value {
        NodeValue::List(items) => items.iter().for_each(|item| collect(item, set)),
        NodeValue::Map(entries) => {
            for entry in entries {
                if let (true, NodeValue::Map(variables)) = (SETTERS.contains(&&*entry.key), &entry.node.value) {
                    set.extend(variables.iter().map(|variable| &*variable.key));
                }
                collect(&entry.node, set);
            }
        }
        _ => {}
    }
}
