//! Reads examples with the digits that they are written with.

use akrida_draft::note::Notes;
use serde_json::Value;

use super::reference::Document;
use super::schema::Schema;
use crate::node::{Node, NodeValue};

/// An example as JSON. Where its schema has a string, `00420` and `1.10` are texts whose author forgot the quotes.
pub(super) fn read<'n>(node: &Node, schema: &Schema<'n>, document: &Document<'n>, notes: &mut Notes) -> Value {
    if !has_spelling(node) {
        return node.json();
    }
    match &node.value {
        NodeValue::Number(..) if schema.kind() == Some("string") => node.written().into(),
        NodeValue::Number(number, text) => {
            if number.is_f64() && !text.contains(['.', 'e', 'E']) {
                notes.add(node.at, format!("{text:.50} has more than 64 bits: write its digits in the scenario"));
            }
            node.json()
        }
        NodeValue::List(_) => {
            let items = node.items().iter().enumerate();
            items.map(|(index, item)| read(item, &schema.item(document, index), document, notes)).collect()
        }
        _ => {
            let entries = node.entries().iter().map(|entry| {
                (entry.key.clone(), read(&entry.node, &schema.property(document, &entry.key), document, notes))
            });
            Value::Object(entries.collect())
        }
    }
}

/// Whether it has a number that JSON would write in another way.
fn has_spelling(node: &Node) -> bool {
    match &node.value {
        NodeValue::Number(number, text) => number.to_string() != *text,
        NodeValue::List(items) => items.iter().any(has_spelling),
        NodeValue::Map(entries) => entries.iter().any(|entry| has_spelling(&entry.node)),
        NodeValue::Null | NodeValue::Bool(_) | NodeValue::Text(_) => false,
    }
}
