//! Reads documents whose keys may be missing or of another kind.

use akrida_model::document::node::{Entry, Node, NodeValue};
use serde_json::Value;

/// Looks at a node without asking whether it is as it should be.
pub(crate) trait NodeExt {
    /// The value of a key, unless it is `null`.
    fn field(&self, key: &str) -> Option<&Node>;
    /// The value of a key in an object in an object.
    fn path(&self, keys: &[&str]) -> Option<&Node>;
    /// A text.
    fn str(&self) -> Option<&str>;
    /// The text of a key.
    fn str_of(&self, key: &str) -> Option<&str>;
    /// The items of a list; none for anything else.
    fn items(&self) -> &[Node];
    /// The items of the list of a key.
    fn items_of(&self, key: &str) -> &[Node];
    /// The entries of an object; none for anything else.
    fn entries(&self) -> &[Entry];
    /// Whether a key is `true`.
    fn is_set(&self, key: &str) -> bool;
    /// A text, or a number or switch as it is written.
    fn written(&self) -> Option<String>;
    /// The same as JSON.
    fn json(&self) -> Value;
}

impl NodeExt for Node {
    fn field(&self, key: &str) -> Option<&Node> {
        let entry = self.entries().iter().find(|entry| entry.key == key)?;
        (entry.node.value != NodeValue::Null).then_some(&entry.node)
    }

    fn path(&self, keys: &[&str]) -> Option<&Node> {
        keys.iter().try_fold(self, |node, key| node.field(key))
    }

    fn str(&self) -> Option<&str> {
        match &self.value {
            NodeValue::Text(text) => Some(text),
            _ => None,
        }
    }

    fn str_of(&self, key: &str) -> Option<&str> {
        self.field(key)?.str()
    }

    fn items(&self) -> &[Node] {
        match &self.value {
            NodeValue::List(items) => items,
            _ => &[],
        }
    }

    fn items_of(&self, key: &str) -> &[Node] {
        self.field(key).map_or(&[], Self::items)
    }

    fn entries(&self) -> &[Entry] {
        match &self.value {
            NodeValue::Map(entries) => entries,
            _ => &[],
        }
    }

    fn is_set(&self, key: &str) -> bool {
        matches!(self.field(key), Some(Node { value: NodeValue::Bool(true), .. }))
    }

    fn written(&self) -> Option<String> {
        match &self.value {
            NodeValue::Text(text) | NodeValue::Number(_, text) | NodeValue::NotFinite(text) => Some(text.clone()),
            NodeValue::Bool(value) => Some(value.to_string()),
            NodeValue::Null | NodeValue::List(_) | NodeValue::Map(_) => None,
        }
    }

    fn json(&self) -> Value {
        match &self.value {
            NodeValue::Null => Value::Null,
            NodeValue::Bool(value) => Value::Bool(*value),
            NodeValue::Number(number, _) => Value::Number(number.clone()),
            NodeValue::NotFinite(text) | NodeValue::Text(text) => Value::from(&**text),
            NodeValue::List(items) => items.iter().map(Self::json).collect(),
            NodeValue::Map(entries) => entries
                .iter()
                .map(|entry| (entry.key.clone(), entry.node.json()))
                .collect::<serde_json::Map<_, _>>()
                .into(),
        }
    }
}
