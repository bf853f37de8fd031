//! The value of `headers`: a list repeats a header, and `null` or an empty list leaves it out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_model::http::connection::ConnectionRules;
use akrida_template::Template;
use akrida_text::excerpt::shown;
use akrida_text::secret_names::is_secret_header;

use super::Decoder;
use super::cursor::Cursor;
use super::values::{Named, overridden};
use crate::header_rules::find_deviations;
use crate::model::{RequestDefaults, Step};

/// Where each header is written, by the address of its name, which all copies of the header share.
pub(super) type HeaderPlaces<'n> = BTreeMap<usize, (Arc<str>, Cursor<'n>)>;

fn address_of(name: &Arc<str>) -> usize {
    Arc::as_ptr(name).addr()
}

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
        let mut hosts = 0;
        let headers = self.all(entries, |decoder, entry| {
            let at = cursor.entry(entry);
            let name = decoder.header_name(&at, &entry.key);
            let items = match at.node.value {
                NodeValue::Null => Vec::new(),
                _ => at.items().unwrap_or_else(|| vec![at.clone()]),
            };
            hosts += if entry.key.eq_ignore_ascii_case("host") { items.len() } else { 0 };
            if hosts > 1 && entry.key.eq_ignore_ascii_case("host") {
                decoder.problem(&at, "a request has one `Host`, found several values");
                return None;
            }
            let values = decoder.all(items, |decoder, item| decoder.header_value(&item));
            if is_secret_header(&entry.key) {
                values.iter().flatten().for_each(|value| decoder.note_credential(value));
            }
            let name = name?;
            // Text behind `Authorization:` would be masked, so the path ends before the name.
            let place = Cursor { path: cursor.path.clone(), ..at };
            decoder.header_places.insert(address_of(&name), (Arc::clone(&name), place));
            Some((name, values?))
        })?;
        // Names that differ only in case are one header.
        let (mut table, mut places) = (Named::<Vec<Template>>::new(), BTreeMap::new());
        for (name, values) in headers {
            let place = *places.entry(name.to_ascii_lowercase()).or_insert(table.len());
            match table.get_mut(place) {
                None => table.push((name, values)),
                Some((_, known)) => known.extend(values),
            }
        }
        Some(HeaderTable(table))
    }

    /// Raises a notice for each header that one of these steps does not send as it is written.
    pub(super) fn check_headers<'s>(
        &mut self,
        steps: impl IntoIterator<Item = &'s Step>,
        defaults: &'s RequestDefaults,
        connection: &ConnectionRules,
    ) {
        let mut found = BTreeSet::new();
        for step in steps {
            step.walk(&mut |step| {
                let deviations = find_deviations(step, defaults, connection).into_iter();
                found.extend(deviations.map(|one| (one.name, one.reason, one.code, address_of(one.name))));
            });
        }
        for (name, reason, code, address) in found {
            if let Some((_, at)) = self.header_places.get(&address).cloned() {
                self.raise(code, &at, format!("`{}` {reason}", shown(name)));
            }
        }
    }
}
