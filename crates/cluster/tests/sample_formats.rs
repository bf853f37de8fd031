//! Samples and their settings keep their bytes.

use std::sync::Arc;

use akrida_model::layout::Versioned;
use akrida_model::samples::{
    CaptureSettings, DELTA_BYTES_MAX, ExcerptSource, Message, ReceivedResponse, Redirect, RequestSample, Samples,
    SentRequest, TraceContext,
};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::measurements::Measurements;
use akrida_wire::FromWorker;
use akrida_wire::body::unpack;

use crate::fixtures::{first_delta, first_second};
use crate::golden::variants::sample_of;
use crate::golden::{assert_same, compare};

fn samples(body: &str) -> Samples {
    let message = Message { head: "A: b\n".into(), body: body.into(), body_bytes: 9, is_truncated: true };
    let trace = Some(TraceContext { id: [1, 2], is_sampled: true });
    let sample = Arc::new(RequestSample {
        ended_us: 3,
        latency_us: 4,
        phases_us: [Some(5), None, Some(6)],
        worker: "w1".into(),
        user: Some(7),
        user_class: Some("Buyer".into()),
        error: Some("boom".into()),
        request: Some(SentRequest { method: "GET".into(), url: "http://a/".into(), trace, message: message.clone() }),
        response: Some(ReceivedResponse { status: 500, message }),
        ..RequestSample::default()
    });
    let (mut samples, key) = (Samples { dropped_log_lines: 8, ..Samples::default() }, EndpointKey::request("GET", "/"));
    samples.add_failure(ErrorKey::bounded(key.clone(), "boom"), Arc::clone(&sample));
    samples.add_slow(key, sample);
    samples
}

fn settings() -> CaptureSettings {
    CaptureSettings { no_samples: true, trace_sampled_ppm: Some(1), trace_url: Some("http://a/{trace_id}".into()) }
}

fn message(samples: Samples) -> FromWorker {
    FromWorker::Delta(Box::new(first_delta(first_second(Measurements { samples, ..Measurements::default() }))))
}

#[test]
fn samples_and_their_settings_keep_their_bytes() {
    let known = compare("samples", &[sample_of("samples", &samples("c")), sample_of("settings", &settings())]);
    assert_same("samples", &unpack::<Samples>(&known[0].1).unwrap(), &samples("c"));
}

#[test]
fn a_delta_with_too_many_samples_is_rejected() {
    assert!(message(samples("c")).check_bounds().is_ok());
    assert!(message(samples(&"c".repeat(DELTA_BYTES_MAX / 4))).check_bounds().is_err());
}

/// A failure with its group, its excerpt and a redirect.
fn explain() -> Measurements {
    let mut measured = Measurements { samples: samples("c"), ..Measurements::default() };
    measured.add_failures(ErrorKey::bounded(EndpointKey::request("GET", "/"), "no order 7"), ErrorCount::at(3, 1));
    let sample = Arc::make_mut(&mut measured.samples.failures.values_mut().next().unwrap()[0]);
    sample.redirects.push(Redirect { method: "POST".into(), url: "http://a/pay".into(), status: 303 });
    sample.excerpt.text = "No stock".into();
    measured
}

#[test]
fn the_reasons_of_failures_keep_their_bytes_and_an_unmasked_body_is_never_written() {
    let mut unread = explain();
    let sample = Arc::make_mut(&mut unread.samples.failures.values_mut().next().unwrap()[0]);
    sample.excerpt.source = Some(Arc::new(ExcerptSource { body: b"secret".into(), ..ExcerptSource::default() }));
    assert_eq!(rmp_serde::to_vec(&unread).unwrap(), rmp_serde::to_vec(&explain()).unwrap());
    let known = compare("failure-reasons", &[sample_of("measurements", &explain())]);
    assert_same("measurements", &unpack::<Measurements>(&known[0].1).unwrap(), &explain());
}

#[test]
fn an_earlier_cluster_has_the_failures_without_their_reasons() {
    let mut measured = explain();
    assert_eq!(measured.samples.find_newer(7), Some("redirects"));
    measured.downgrade(7);
    assert_eq!((measured.find_newer(7), measured.errors.len()), (None, 1));
    assert_eq!((measured.samples, measured.failure_groups.0.len()), (samples("c"), 0));
}
