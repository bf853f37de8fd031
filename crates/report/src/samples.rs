//! The samples of a run as JSON, each listed under the row of the statistics that counts it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use akrida_model::limits::OTHER;
use akrida_model::samples::{FIRST_FAILURES_MAX, RequestSample, SLOWEST_MAX, SampleList};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_results::view::RunView;
use serde_json::{Value, json};

use crate::summary::samples::Samples;

/// A sample with its own endpoint, which differs from that of its row under "(other)".
pub(crate) type Entry<'v> = (&'v EndpointKey, &'v RequestSample);

/// All samples.
#[must_use]
pub fn to_json(view: &RunView) -> Value {
    select_json(view, [None; 3])
}

/// The samples of the rows with this method, name and failure, as far as these are given.
#[must_use]
pub fn select_json(view: &RunView, filter: [Option<&str>; 3]) -> Value {
    json!(Samples::new(view, filter))
}

fn entries<'v>(endpoint: &'v EndpointKey, list: &'v SampleList) -> impl Iterator<Item = Entry<'v>> {
    list.iter().map(move |sample| (endpoint, &**sample))
}

/// By the index of a row of `view.errors`.
pub(crate) fn failures(view: &RunView) -> BTreeMap<usize, Vec<Entry<'_>>> {
    let rows = view.errors.iter().enumerate().map(|(at, row)| ((&*row.method, &*row.name, &*row.error), at));
    let (rows, mut by_row) = (rows.collect::<BTreeMap<_, _>>(), BTreeMap::<_, Vec<_>>::new());
    for (key, list) in &view.samples.kept.failures {
        let (endpoint, text) = (&key.endpoint, &*key.text);
        let keys = [(&*endpoint.method, &*endpoint.name, text), ("", OTHER, text), ("", OTHER, OTHER)];
        if let Some(row) = keys.iter().find_map(|key| rows.get(key)) {
            by_row.entry(*row).or_default().extend(entries(endpoint, list));
        }
    }
    for entries in by_row.values_mut() {
        entries.sort_by_key(|(_, sample)| *sample);
        let latest = entries.len().saturating_sub(1);
        entries.drain(FIRST_FAILURES_MAX.min(latest)..latest);
    }
    by_row
}

/// By the index of a row of `view.endpoints`.
pub(crate) fn slowest(view: &RunView) -> BTreeMap<usize, Vec<Entry<'_>>> {
    let rows = view.endpoints.iter().enumerate().map(|(at, row)| ((&*row.method, &*row.name), at));
    let (rows, mut by_row) = (rows.collect::<BTreeMap<_, _>>(), BTreeMap::<_, Vec<_>>::new());
    for (endpoint, list) in &view.samples.kept.slowest {
        if let Some(row) = rows.get(&(&*endpoint.method, &*endpoint.name)).or_else(|| rows.get(&("", OTHER))) {
            by_row.entry(*row).or_default().extend(entries(endpoint, list));
        }
    }
    for entries in by_row.values_mut() {
        entries.sort_by_key(|(_, sample)| Reverse(sample.latency_us));
        entries.truncate(SLOWEST_MAX);
    }
    by_row
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use akrida_model::samples::{Message, ReceivedResponse, SentRequest, TraceContext};
    use akrida_model::stats::errors::ErrorKey;
    use akrida_results::view::ErrorView;

    use super::*;
    use crate::{html, live_run, sample_view, summary};

    const MARKUP: &str = "</pre><script>alert(1)</script>";

    /// Five failures that have a row, and five whose kinds the table counts as "(other)".
    fn view() -> RunView {
        let mut view = sample_view::small();
        let other = ErrorView { method: "".into(), name: OTHER.into(), error: OTHER.into(), ..view.errors[0].clone() };
        view.errors.push(other);
        view.samples.settings.trace_url = Some("https://traces.test/{trace_id}?\"><b>".into());
        let (head, body) = (format!("{MARKUP}: {MARKUP}\n"), MARKUP.to_owned());
        let message = Message { head, body, body_bytes: 9_000, is_truncated: true };
        let trace = Some(TraceContext { id: [0, 7], is_sampled: true });
        let request = SentRequest { method: MARKUP.into(), url: MARKUP.into(), trace, message: message.clone() };
        let full = RequestSample {
            worker: MARKUP.into(),
            user: Some(0),
            user_class: Some(MARKUP.into()),
            request: Some(request),
            response: Some(ReceivedResponse { status: 503, message }),
            ..RequestSample::default()
        };
        for second in 0..5 {
            let (home, kept) = (EndpointKey::request("GET", "/"), &mut view.samples.kept);
            let sample = Arc::new(RequestSample { ended_us: second * 1_000_000, latency_us: second, ..full.clone() });
            kept.add_failure(ErrorKey::bounded(home.clone(), "status 503 is not 200"), Arc::clone(&sample));
            kept.add_slow(home.clone(), sample);
            let bare = RequestSample { ended_us: second * 1_000_000, ..RequestSample::default() };
            kept.add_failure(ErrorKey::bounded(home, &format!("kind {}", 9 - second)), Arc::new(bare));
        }
        view
    }

    #[test]
    fn a_row_of_the_failures_names_its_samples() {
        let view = view();
        for row in [&view.errors[0], &view.errors[2]] {
            let found = select_json(&view, [&row.method, &row.name, &row.error].map(|text| Some(&**text)));
            let [kind] = &found["failures"].as_array().unwrap()[..] else { panic!("{found}") };
            let times = kind["samples"].as_array().unwrap().iter().map(|sample| sample["unix_ms"].as_u64().unwrap());
            let seconds: Vec<_> = times.map(|unix_ms| (unix_ms - view.run.started_unix_ms) / 1_000).collect();
            assert_eq!((seconds, &found["slowest"]), (vec![0, 1, 2, 4], &json!([])));
        }
        assert_eq!(select_json(&view, [Some("POST"), None, None])["failures"], json!([]));
    }

    #[test]
    fn the_summary_follows_its_schema_and_the_live_feed_has_no_samples() {
        let schema = std::fs::read(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/summary.schema.json")).unwrap();
        let summary = summary::summary(&view());
        jsonschema::validate(&serde_json::from_slice(&schema).unwrap(), &summary).unwrap();
        assert_eq!(summary["samples"]["slowest"][0]["samples"][0]["latency_us"], 4);
        assert_eq!(live_run::live_run(&view())["samples"], Value::Null);
    }

    #[test]
    fn the_report_shows_samples_as_text() {
        let page = html::report(&view(), None, html::Theme::System).unwrap();
        assert!(page.contains("&lt;script&gt;alert(1)") && !page.contains("<script") && !page.contains("\"><b>"));
        assert!(page.contains(&format!("<a href=\"https://traces.test/{:032}?", 7)), "{page}");
        for (row, has_samples) in [(0, true), (1, false), (2, true)] {
            let anchors = [format!("href=\"#samples-{row}\""), format!("id=\"samples-{row}\"")];
            assert_eq!(anchors.map(|anchor| page.contains(&anchor)), [has_samples; 2]);
        }
    }
}
