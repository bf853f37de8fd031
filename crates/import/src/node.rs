//! A source document that records which of its nodes were read, so that [`crate::unread`] can list the rest.

use std::cell::Cell;
use std::rc::Rc;

use akrida_document::node as parsed;
use akrida_document::problem::Position;
use serde_json::{Number, Value};

/// A value whose keys may be missing or of another type. Each accessor marks what it returns as read.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) at: Position,
    pub(crate) value: NodeValue,
    /// Shared with clones: reading a copy counts for the original.
    is_read: Rc<Cell<bool>>,
}

#[derive(Clone, Debug)]
pub(crate) enum NodeValue {
    Null,
    Bool(bool),
    /// With its text as written.
    Number(Number, String),
    Text(String),
    List(Vec<Node>),
    Map(Vec<Entry>),
}

/// An entry of a map.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) key: String,
    /// The position of the key.
    pub(crate) at: Position,
    pub(crate) node: Node,
}

impl From<parsed::Node> for Node {
    fn from(node: parsed::Node) -> Self {
        let entry = |entry: parsed::Entry| Entry { key: entry.key, at: entry.at, node: entry.node.into() };
        let value = match node.value {
            parsed::NodeValue::Null => NodeValue::Null,
            parsed::NodeValue::Bool(value) => NodeValue::Bool(value),
            parsed::NodeValue::Number(number, text) => NodeValue::Number(number, text),
            parsed::NodeValue::NotFinite(text) | parsed::NodeValue::Text(text) => NodeValue::Text(text),
            parsed::NodeValue::List(items) => NodeValue::List(items.into_iter().map(Self::from).collect()),
            parsed::NodeValue::Map(entries) => NodeValue::Map(entries.into_iter().map(entry).collect()),
        };
        Self::new(node.at, value)
    }
}

impl Node {
    /// A node that has not been read.
    pub(crate) fn new(at: Position, value: NodeValue) -> Self {
        Self { at, value, is_read: Rc::default() }
    }

    pub(crate) fn is_read(&self) -> bool {
        self.is_read.get()
    }

    fn read(&self) -> &NodeValue {
        self.is_read.set(true);
        &self.value
    }

    /// Marks this node and all in it as dealt with: it is irrelevant, or a note covers it.
    pub(crate) fn skip(&self) {
        match self.read() {
            NodeValue::List(items) => items.iter().for_each(Self::skip),
            NodeValue::Map(entries) => entries.iter().for_each(|entry| entry.node.skip()),
            _ => {}
        }
    }

    /// The value of a key, unless it is `null`, without marking it as read.
    pub(crate) fn peek(&self, key: &str) -> Option<&Node> {
        let NodeValue::Map(entries) = &self.value else { return None };
        let entry = entries.iter().find(|entry| entry.key == key)?;
        (!matches!(entry.node.value, NodeValue::Null)).then_some(&entry.node)
    }

    /// The value of a key, unless it is `null`. What is in that value is still unread.
    pub(crate) fn field(&self, key: &str) -> Option<&Node> {
        self.read();
        self.peek(key).inspect(|node| node.is_read.set(true))
    }

    /// The value of a key in an object in an object.
    pub(crate) fn path(&self, keys: &[&str]) -> Option<&Node> {
        keys.iter().try_fold(self, |node, key| node.field(key))
    }

    /// A string. A value of another type stays unread.
    pub(crate) fn str(&self) -> Option<&str> {
        let NodeValue::Text(text) = &self.value else { return None };
        self.read();
        Some(text)
    }

    /// The string of a key. A value of another type stays unread.
    pub(crate) fn str_of(&self, key: &str) -> Option<&str> {
        self.read();
        self.peek(key)?.str()
    }

    /// The items of a list, each still unread; none for anything else.
    pub(crate) fn items(&self) -> &[Node] {
        let NodeValue::List(items) = &self.value else { return &[] };
        self.read();
        items
    }

    /// The items of the list of a key.
    pub(crate) fn items_of(&self, key: &str) -> &[Node] {
        self.read();
        self.peek(key).map_or(&[], Self::items)
    }

    /// The entries of an object, each still unread; none for anything else.
    pub(crate) fn entries(&self) -> &[Entry] {
        let NodeValue::Map(entries) = &self.value else { return &[] };
        self.read();
        entries
    }

    /// A boolean. A value of another type stays unread.
    pub(crate) fn bool(&self) -> Option<bool> {
        let NodeValue::Bool(value) = self.value else { return None };
        self.read();
        Some(value)
    }

    /// Whether a key is `true`.
    pub(crate) fn is_set(&self, key: &str) -> bool {
        self.read();
        self.peek(key).and_then(Self::bool) == Some(true)
    }

    /// A string, or a number or boolean as it is written.
    pub(crate) fn written(&self) -> Option<String> {
        let text = match &self.value {
            NodeValue::Text(text) | NodeValue::Number(_, text) => text.clone(),
            NodeValue::Bool(value) => value.to_string(),
            NodeValue::Null | NodeValue::List(_) | NodeValue::Map(_) => return None,
        };
        self.read();
        Some(text)
    }

    /// The same as JSON. All of it is read.
    pub(crate) fn json(&self) -> Value {
        match self.read() {
            NodeValue::Null => Value::Null,
            NodeValue::Bool(value) => Value::Bool(*value),
            NodeValue::Number(number, _) => Value::Number(number.clone()),
            NodeValue::Text(text) => Value::from(&**text),
            NodeValue::List(items) => items.iter().map(Self::json).collect(),
            NodeValue::Map(entries) => {
                Value::Object(entries.iter().map(|entry| (entry.key.clone(), entry.node.json())).collect())
            }
        }
    }
}
