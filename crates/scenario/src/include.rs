//! `include`: a scenario in several files. Their contents are merged before decoding.

use std::collections::BTreeSet;

use akrida_document::cursor::Cursor;
use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_document::node::{Entry, Node, NodeValue};
use akrida_document::{Format, Source, read};
use akrida_text::excerpt::shown;
use akrida_text::text_file;

use crate::ReadFile;
use crate::limits::INCLUDED_FILES_MAX;
use crate::problem::{Position, Problems};

/// The keys of an included file. Their entries have names, so that each is one more.
const KEYS: &[&str] = &["users", "task_sets", "variables", "headers", "data", "metrics"];

/// A document with all that it includes. `None` if its users are in a file that has a problem: to miss them would be
/// another one, and the first that is read.
pub(super) fn joined(mut document: Node, read_file: &ReadFile<'_>, problems: &mut Problems) -> Option<Node> {
    let mut bytes = 0;
    for (at, name) in names(&document, problems) {
        match text_of(&name, read_file) {
            Ok((text, format)) => {
                bytes += text.len();
                if bytes > SCENARIO_BYTES_MAX {
                    let message = format!("the included files have more than {SCENARIO_BYTES_MAX} bytes together");
                    problems.add(at, "include", message);
                    break;
                }
                let mut own = Problems::new(&name);
                let part = read(&Source { name: &name, text: &text, format }, &mut own);
                problems.append(own);
                if let Some(part) = part {
                    let part = part.moved_down(problems.begin_part(&name));
                    add(&mut document, part, problems);
                }
            }
            Err(reason) => problems.add(at, "include", format!("cannot read {:?}: {reason}", shown(&name))),
        }
    }
    let are_users_elsewhere = has(&document, "include") && !has(&document, "users");
    (problems.is_empty() || !are_users_elsewhere).then_some(document)
}

fn has(document: &Node, key: &str) -> bool {
    matches!(&document.value, NodeValue::Map(entries) if entries.iter().any(|entry| entry.key == key))
}

/// The files that a document includes, each with the position of its entry.
fn names(document: &Node, problems: &mut Problems) -> Vec<(Position, String)> {
    let NodeValue::Map(entries) = &document.value else { return Vec::new() };
    let Some(entry) = entries.iter().find(|entry| entry.key == "include") else { return Vec::new() };
    let cursor = Cursor::document(document).entry(entry);
    let items = cursor.items().unwrap_or_else(|| vec![cursor.clone()]);
    if items.len() > INCLUDED_FILES_MAX {
        problems.of_node(&cursor, format!("more than {INCLUDED_FILES_MAX} files"));
        return Vec::new();
    }
    let name = |item: &Cursor<'_>| Some((item.at(), problems.text(item, "the name of a file")?.to_owned()));
    items.iter().filter_map(name).collect()
}

fn text_of(name: &str, read_file: &ReadFile<'_>) -> Result<(String, Format), String> {
    let format = Format::of_name(name).ok_or("its name does not end in .yml, .yaml, .json or .toml")?;
    let bytes = read_file(name).map_err(|error| error.to_string())?;
    let text = text_file::decode(&bytes).map_err(|error| format!("line {}: {error}", error.line))?;
    Ok((text.into_owned(), format))
}

/// Adds the entries of a part to those of the document.
fn add(document: &mut Node, part: Node, problems: &mut Problems) {
    let NodeValue::Map(entries) = &mut document.value else { return };
    let cursor = Cursor::document(&part);
    if problems.object(&cursor, KEYS).is_none() {
        return;
    }
    let NodeValue::Map(added) = part.value else { return };
    for Entry { key, at, node } in added.into_iter().filter(|entry| KEYS.contains(&&*entry.key)) {
        let Some(known) = entries.iter_mut().find(|known| known.key == key) else {
            entries.push(Entry { key, at, node });
            continue;
        };
        match (&mut known.node.value, node.value) {
            (NodeValue::Map(known), NodeValue::Map(more)) => {
                let names: BTreeSet<String> = known.iter().map(|entry| entry.key.clone()).collect();
                let (twice, new): (Vec<_>, Vec<_>) = more.into_iter().partition(|entry| names.contains(&entry.key));
                known.extend(new);
                for entry in twice {
                    let path = format!("{key}.{}", shown(&entry.key));
                    problems.add(entry.at, &path, "another file of the scenario has this name already");
                }
            }
            _ => problems.add(node.at, &key, "expected an object, here and in the other files of the scenario"),
        }
    }
}
