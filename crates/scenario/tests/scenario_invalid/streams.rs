//! Streamed responses.

use akrida_scenario::threshold_names::unknown_names;
use akrida_scenario::{Format, Source, load};

use super::problems;

#[test]
fn invalid_streams_are_found_with_their_lines() {
    for (stream, reason) in [
        ("json", "stream: found \"json\", expected one of sse, ndjson"),
        ("{ count: 3 }", "stream: expected the key `format`"),
        ("{ format: sse, count: 0 }", "stream.count: found the number 0"),
        ("{ format: sse, for: 0s }", "stream.for: expected a duration above 0"),
        ("{ format: sse, until: [DONE] }", "stream.until: found a list, expected a quoted string"),
        ("{ format: sse, untill: x }", "did you mean `until`?"),
        ("{ format: ndjson, filter: { event: a } }", "stream.filter.event: only server-sent events have a type"),
    ] {
        let found = problems(
            &format!("users: {{ A: {{ tasks: {{ t: [\n {{ get: /, stream: {stream} }} ] }} }} }}"),
            Format::Yaml,
        );
        assert!(matches!(&found[..], [only] if only.starts_with("2:") && only.contains(reason)), "{found:?}");
    }
}

#[test]
fn a_threshold_on_a_request_that_is_no_stream_gets_a_warning() {
    let text = "thresholds: [ 'p95(first_event /a) < 1s', 'p95(/a) < 1s', 'max(event_gap n1) < 1s', 'p95(first_event /b) < 1s' ]
users: { A: { tasks: { t: [ { get: /a, stream: sse }, { get: /, name: 'n{{ user.index }}', stream: sse }, /b ] } } }";
    let scenario = load(&Source { name: "f", text, format: Format::Yaml }, |_| ()).unwrap();
    let unknown = unknown_names(&scenario.thresholds, &scenario);
    assert_eq!(unknown.iter().map(|name| &*name.target).collect::<Vec<_>>(), ["first_event /b"]);
}
