//! The samples of a run as JSON, each listed under the row of the statistics that counts it.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use akrida_model::limits::OTHER;
use akrida_model::samples::{FIRST_FAILURES_MAX, Message, RequestSample, SLOWEST_MAX, SampleList};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_state::view::RunView;
use serde_json::{Map, Value, json};

use crate::utc;

/// A sample with its own endpoint, which differs from that of its row under "(other)".
type Entry<'v> = (&'v EndpointKey, &'v RequestSample);

/// All samples.
#[must_use]
pub fn to_json(view: &RunView) -> Value {
    select_json(view, [None; 3])
}

/// The samples of the rows with this method, name and failure, as far as these are given.
#[must_use]
pub fn select_json(view: &RunView, [method, name, error]: [Option<&str>; 3]) -> Value {
    let is = |wanted: Option<&str>, text: &str| wanted.is_none_or(|wanted| wanted == text);
    let list = |entries: Vec<Entry<'_>>| entries.into_iter().map(|entry| sample(view, entry)).collect::<Value>();
    let failures = failures(view).into_iter().map(|(row, entries)| (&view.errors[row], entries));
    let failures = failures.filter(|(row, _)| is(method, &row.method) && is(name, &row.name) && is(error, &row.error));
    let failures = failures.map(|(row, entries)| {
        json!({"method": &*row.method, "name": &*row.name, "error": &*row.error, "samples": list(entries)})
    });
    let slowest = slowest(view).into_iter().map(|(row, entries)| (&view.endpoints[row], entries));
    let slowest = slowest.filter(|(row, _)| is(method, &row.method) && is(name, &row.name) && error.is_none());
    let slowest =
        slowest.map(|(row, entries)| json!({"method": &*row.method, "name": &*row.name, "samples": list(entries)}));
    json!({
        "enabled": !view.samples.settings.no_samples,
        "dropped_log_lines": view.samples.kept.dropped_log_lines,
        "failures": failures.collect::<Value>(),
        "slowest": slowest.collect::<Value>(),
    })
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
fn slowest(view: &RunView) -> BTreeMap<usize, Vec<Entry<'_>>> {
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

fn sample(view: &RunView, (endpoint, sample): Entry<'_>) -> Value {
    let unix_ms = view.run.started_unix_ms.saturating_add(sample.ended_us / 1_000);
    let [connect_us, tls_us, first_byte_us] = sample.phases_us;
    let trace = sample.request.as_ref().and_then(|request| request.trace).map(
        |trace| json!({"id": trace.id(), "sampled": trace.is_sampled, "url": view.samples.settings.trace_link(trace)}),
    );
    let request = sample
        .request
        .as_ref()
        .map(|request| message([("method", json!(request.method)), ("url", json!(request.url))], &request.message));
    json!({
        "method": &*endpoint.method,
        "name": &*endpoint.name,
        "error": sample.error.as_deref(),
        "time": utc::to_seconds(unix_ms),
        "unix_ms": unix_ms,
        "latency_us": sample.latency_us,
        "connect_us": connect_us,
        "tls_us": tls_us,
        "first_byte_us": first_byte_us,
        "worker": &*sample.worker,
        "user": sample.user,
        "user_class": sample.user_class.as_deref(),
        "trace": trace,
        "request": request,
        "response": sample.response.as_ref().map(|response| message([("status", json!(response.status))], &response.message)),
    })
}

fn message(first: impl IntoIterator<Item = (&'static str, Value)>, message: &Message) -> Map<String, Value> {
    let rest = [
        ("headers", json!(message.headers().collect::<Vec<_>>())),
        ("body", json!(Some(&message.body).filter(|body| !body.is_empty()))),
        ("body_bytes", json!(message.body_bytes)),
        ("body_truncated", json!(message.is_truncated)),
    ];
    first.into_iter().chain(rest).map(|(key, value)| (key.to_owned(), value)).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use akrida_model::samples::{ReceivedResponse, SentRequest, TraceContext};
    use akrida_model::stats::measurements::ErrorKey;
    use akrida_state::view::ErrorView;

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
        assert!(page.contains(&format!("<a href=\"https:&#x2f;&#x2f;traces.test&#x2f;{:032}?", 7)), "{page}");
        for (row, has_samples) in [(0, true), (1, false), (2, true)] {
            let anchors = [format!("href=\"#samples-{row}\""), format!("id=\"samples-{row}\"")];
            assert_eq!(anchors.map(|anchor| page.contains(&anchor)), [has_samples; 2]);
        }
    }
}
