use proptest::prelude::*;

use super::*;

fn sample(ended_us: u64, latency_us: u64, body_bytes: usize) -> Arc<RequestSample> {
    let message = Message { body: "x".repeat(body_bytes), ..Message::default() };
    let response = Some(ReceivedResponse { status: 500, message });
    Arc::new(RequestSample { ended_us, latency_us, response, ..RequestSample::default() })
}

fn endpoint(number: u64) -> EndpointKey {
    EndpointKey::request("GET", &format!("/{number}"))
}

/// Each request is its endpoint, its end and its latency. All fail.
fn merged(requests: impl IntoIterator<Item = (u64, u64, u64)>, body_bytes: usize) -> Samples {
    let (mut all, mut bounded) = (Samples::default(), Samples::default());
    for (number, ended_us, latency_us) in requests {
        let sample = sample(ended_us, latency_us, body_bytes);
        all.add_failure(ErrorKey::bounded(endpoint(number), "boom"), Arc::clone(&sample));
        all.add_slow(endpoint(number), sample);
    }
    bounded.merge(&all);
    bounded
}

#[test]
fn the_first_failures_the_latest_and_the_slowest_are_kept() {
    let samples = merged([5, 9, 1, 7, 3, 2, 8].map(|time| (0, time, time % 8)), 0);
    let times = |list: &SampleList| list.iter().map(|sample| sample.ended_us).collect::<Vec<_>>();
    assert_eq!(samples.failures.values().map(times).collect::<Vec<_>>(), [[1, 2, 3, 9]]);
    assert_eq!(times(&samples.slowest[&endpoint(0)]), [7, 5, 3]);
}

#[test]
fn beyond_the_size_limit_every_kind_keeps_its_first_sample() {
    let samples = merged((0..5_000).map(|time| (time % 500, time, time)), 1_000);
    assert!(bytes_of(&samples.failures) <= FAILURES_BYTES_MAX && bytes_of(&samples.slowest) <= SLOWEST_BYTES_MAX);
    assert_eq!(samples.failures.values().filter(|list| list[0].ended_us < 500).count(), 500);
    assert!(samples.failures.values().all(|list| list[1..].iter().all(|latest| latest.ended_us >= 4_500)));
    assert!(samples.slowest.contains_key(&endpoint(499)) && !samples.slowest.contains_key(&endpoint(0)));
    assert!(rmp_serde::to_vec(&samples).expect("it can be packed").len() <= samples.bytes());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn merging_is_commutative_and_bounded(
        left in proptest::collection::vec((0..20_u64, 0..30_u64, 0..30_u64), 0..60),
        right in proptest::collection::vec((0..20_u64, 0..30_u64, 0..30_u64), 0..60),
    ) {
        let (left, right) = (merged(left, 30_000), merged(right, 20_000));
        let (mut one, mut other) = (left.clone(), right.clone());
        one.merge(&right);
        other.merge(&left);
        prop_assert!(one == other && one.bytes() <= FAILURES_BYTES_MAX + SLOWEST_BYTES_MAX);
    }
}

#[test]
fn a_traceparent_is_read_as_it_was_written() {
    let trace = TraceContext { id: [0xa, 0xb], is_sampled: true };
    assert_eq!(trace.to_header(0xc), "00-000000000000000a000000000000000b-000000000000000c-01");
    assert_eq!(TraceContext::parse(&trace.to_header(0xc)), Some(trace));
    let without_id = TraceContext { id: [0, 0], ..trace }.to_header(1);
    for invalid in ["", "00-ab-cd-01", &trace.to_header(0), &without_id, &trace.to_header(1).replace("-0", "-+")] {
        assert_eq!(TraceContext::parse(invalid), None, "{invalid}");
    }
}

#[test]
fn links_to_traces_are_http_or_https() {
    let link = |template: &str| {
        let settings = CaptureSettings { trace_url: Some(template.into()), ..CaptureSettings::default() };
        settings.trace_link(TraceContext { id: [0, 1], is_sampled: true })
    };
    assert_eq!(link("https://a.test/?q={trace_id}"), Some(format!("https://a.test/?q={:032}", 1)));
    for invalid in ["javascript:alert('{trace_id}')", "//a.test/{trace_id}", "http://a.test", "http://u:p@a/{trace_id}"]
    {
        assert_eq!(link(invalid), None, "{invalid}");
    }
}
