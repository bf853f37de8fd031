//! Locust's tables show `environment.stats` as the locustfile has left it. The verdict counts all that was logged.

use akrida_kind::host::Entries;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::EndpointMeasurements;
use akrida_results::view::{EndpointView, RunView};

/// The view with the rows of these entries.
pub(crate) fn apply(entries: &Entries, view: &RunView) -> RunView {
    let to_row = |key: &EndpointKey, entry: &EndpointMeasurements, logged: Option<&EndpointView>| {
        let is_same = |row: &&EndpointView| (row.requests, row.failures) == (entry.requests(), entry.failures());
        // Ours has more digits, and the phases.
        logged.filter(is_same).cloned().unwrap_or_else(|| EndpointView::from_total(key, entry, entries.span_s))
    };
    let find_logged = |key: &EndpointKey| {
        let at = view.endpoints.binary_search_by(|row| (&row.name, &row.method).cmp(&(&key.name, &key.method)));
        view.endpoints.get(at.ok()?)
    };
    RunView {
        endpoints: entries.by_key.iter().map(|(key, entry)| to_row(key, entry, find_logged(key))).collect(),
        total: to_row(&EndpointKey::request("", &view.total.name), &entries.total, Some(&view.total)),
        ..view.clone()
    }
}
