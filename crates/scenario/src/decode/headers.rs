//! The value of `headers`: a list repeats a header, and `null` or an empty list leaves it out.

use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_template::Template;
use akrida_text::secret_names::is_secret_header;

use super::Decoder;
use super::cursor::Cursor;
use super::values::{Named, overridden};
use crate::model::RequestDefaults;

/// Headers by name, each with the values of its lines.
#[derive(Default)]
pub(super) struct HeaderTable(Named<Vec<Template>>);

impl HeaderTable {
    /// These in place of the defaults of the same name.
    pub(super) fn on_top_of(self, defaults: &RequestDefaults) -> Self {
        let lines = defaults.headers.chunk_by(|(one, _), (next, _)| one == next);
        let sent = lines.map(|lines| (lines[0].0.clone(), lines.iter().map(|(_, value)| value.clone()).collect()));
        let omitted = defaults.omitted_headers.iter().map(|name| (name.clone(), Vec::new()));
        Self(overridden(&sent.chain(omitted).collect(), self.0, str::to_ascii_lowercase))
    }

    /// The lines that are sent.
    pub(super) fn lines(&self) -> Named<Template> {
        self.0.iter().flat_map(|(name, values)| values.iter().map(|value| (name.clone(), value.clone()))).collect()
    }

    /// The names of the headers that are left out.
    pub(super) fn omitted(&self) -> Vec<Arc<str>> {
        self.0.iter().filter(|(_, values)| values.is_empty()).map(|(name, _)| name.clone()).collect()
    }
}

impl<'n> Decoder<'n> {
    /// Headers and their values.
    pub(super) fn headers(&mut self, cursor: &Cursor<'n>) -> Option<HeaderTable> {
        let entries = self.entries(cursor, "an object of header names and values")?;
        let headers = self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            let name = decoder.header_name(&at, &entry.key);
            let items = match at.node.value {
                NodeValue::Null => Vec::new(),
                _ => at.items().unwrap_or_else(|| vec![at.clone()]),
            };
            if items.len() > 1 && entry.key.eq_ignore_ascii_case("host") {
                decoder.problem(&at, "a request has one `Host`, found several values");
                return None;
            }
            let values = decoder.all(items, |decoder, item| decoder.header_value(&item));
            if is_secret_header(&entry.key) {
                values.iter().flatten().for_each(|value| decoder.note_credential(value));
            }
            Some((name?, values?))
        });
        headers.map(HeaderTable)
    }
}
