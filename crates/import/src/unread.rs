//! Lists the fields of a source that were neither translated nor declared irrelevant.

use std::collections::BTreeMap;

use akrida_document::problem::Position;
use akrida_draft::note::Notes;
use akrida_draft::text::on_one_line;

use crate::node::{Node, NodeValue};

/// Adds a note for each kind of field under `node` that was not read, at its first position, and marks all as read.
///
/// `irrelevant` has the fields that never change what is sent or expected. A pattern is matched against the end of a
/// field's path from `node`, without list indexes: `description`, `response.headers`. A key that ends in `*` matches by its
/// prefix: `x-*`, `timings.*`. Empty values are never listed.
pub(crate) fn report(node: &Node, irrelevant: &[&str], notes: &mut Notes) {
    let mut search = Search { irrelevant, path: Vec::new(), found: BTreeMap::new() };
    search.visit_children(node);
    let mut found: Vec<_> = search.found.into_iter().collect();
    found.sort_by_key(|(_, (at, _))| *at);
    for (name, (at, count)) in found {
        let count = if count == 1 { String::new() } else { format!(" ({count} times, this is the first)") };
        notes.add(at, format!("`{}` is not translated{count}", on_one_line(&name)));
    }
    node.skip();
}

struct Search<'a> {
    irrelevant: &'a [&'a str],
    path: Vec<&'a str>,
    /// The first position and the count, by the last two keys of the path.
    found: BTreeMap<String, (Position, usize)>,
}

impl<'a> Search<'a> {
    fn visit_children(&mut self, node: &'a Node) {
        match &node.value {
            NodeValue::List(items) => items.iter().for_each(|item| self.visit(item, item.at)),
            NodeValue::Map(entries) => {
                for entry in entries {
                    self.path.push(&entry.key);
                    if !self.irrelevant.iter().any(|pattern| matches(pattern, &self.path)) {
                        self.visit(&entry.node, entry.at);
                    }
                    self.path.pop();
                }
            }
            _ => {}
        }
    }

    fn visit(&mut self, node: &'a Node, at: Position) {
        if node.is_read() {
            self.visit_children(node);
        } else if !is_empty(node) {
            let name = self.path[self.path.len().saturating_sub(2)..].join(".");
            self.found.entry(name).or_insert((at, 0)).1 += 1;
        }
    }
}

fn matches(pattern: &str, path: &[&str]) -> bool {
    let mut keys = path.iter().rev();
    pattern.rsplit('.').all(|part| {
        keys.next().is_some_and(|key| part.strip_suffix('*').map_or(*key == part, |prefix| key.starts_with(prefix)))
    })
}

fn is_empty(node: &Node) -> bool {
    match &node.value {
        NodeValue::Null => true,
        NodeValue::Text(text) => text.is_empty(),
        NodeValue::List(items) => items.iter().all(is_empty),
        NodeValue::Map(entries) => entries.iter().all(|entry| is_empty(&entry.node)),
        NodeValue::Bool(_) | NodeValue::Number(..) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_neither_read_nor_irrelevant_nor_empty_is_listed() {
        let text =
            "name: a\nx-logo: b\nempty: []\nport: 80\nitems:\n- { id: 1, retry: 2, about: c }\n- { id: 2, retry: 3 }\n";
        let document = crate::parse("file", text).expect("YAML");
        assert_eq!((document.str_of("name"), document.str_of("port")), (Some("a"), None));
        assert!(document.clone().items_of("items").iter().all(|item| item.field("id").is_some()));
        let mut notes = Notes::default();
        report(&document, &["x-*", "items.about"], &mut notes);
        let expected = [
            "line 4: `port` is not translated",
            "line 6: `items.retry` is not translated (2 times, this is the first)",
        ];
        assert_eq!(notes.take(), expected);
        report(&document, &[], &mut notes);
        assert!(notes.take().is_empty(), "nothing is listed twice");
    }
}
