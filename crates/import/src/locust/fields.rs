//! Dictionaries of texts, such as headers and parameters: where they stand, and where a name stands for one.

use serde_json::Value;

use super::expression::Names;
use super::tree::{constant_str, dotted, has_call, items, kind};

/// The name of the headers that a client sends with each of its requests.
const OF_CLIENT: &str = "self.client.headers";

/// Keys, and their values as templates.
pub(super) type Fields = Vec<(String, String)>;

impl Names {
    /// What a dictionary says; `None` if it is none, or if templates cannot say it.
    pub(super) fn fields_of(&self, node: &Value) -> Option<Fields> {
        if let Some(name) = dotted(node) {
            return self.fields.get(&name).cloned();
        }
        if kind(node) != "Dict" {
            return None;
        }
        let mut fields = Fields::new();
        for (key, value) in items(&node["keys"]).iter().zip(items(&node["values"])) {
            if key.is_null() {
                // `**HEADERS`
                put(&mut fields, self.fields_of(value)?);
            } else {
                put(&mut fields, vec![(constant_str(key)?.to_owned(), self.template(value)?)]);
            }
        }
        Some(fields)
    }

    /// Remembers which dictionary a name stands for. One with calls has other values each time that it is written out.
    pub(super) fn note_fields(&mut self, name: &str, node: &Value) {
        match self.fields_of(node).filter(|_| !has_call(node)) {
            Some(fields) => drop(self.fields.insert(name.to_owned(), fields)),
            None => drop(self.fields.remove(name)),
        }
    }

    /// The client sends these headers with each request from now on: those of a dictionary, or a single one. `None` if they
    /// cannot be told.
    pub(super) fn always_send(&mut self, header: Option<&Value>, said: &Value) -> Option<()> {
        let headers = match header {
            Some(header) => vec![(constant_str(header)?.to_owned(), self.template(said)?)],
            None => self.fields_of(said)?,
        };
        if has_call(said) {
            return None;
        }
        put(self.fields.entry(OF_CLIENT.to_owned()).or_default(), headers);
        Some(())
    }

    /// The headers that the client sends with each request.
    pub(super) fn of_client(&self) -> &[(String, String)] {
        self.fields.get(OF_CLIENT).map_or(&[], Vec::as_slice)
    }
}

/// Whether a name is that of the headers of a client, of whichever object it is.
pub(super) fn is_of_client(name: &str) -> bool {
    name.ends_with(".client.headers")
}

/// Adds fields. A later one replaces that of the same key.
fn put(fields: &mut Fields, more: Fields) {
    for (key, value) in more {
        fields.retain(|(known, _)| *known != key);
        fields.push((key, value));
    }
}
