//! Custom metrics keep their bytes, and builds that do not know them get none.

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::stats::delta::Delta;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics};
use akrida_model::stats::run::MergedIntervals;
use akrida_state::cluster_version::TEST_PLANS;
use akrida_state::command::{Command, DeltaBatch};
use akrida_wire::FromWorker;
use akrida_wire::body::{pack, unpack};

use crate::fixtures::{first_delta, first_second};
use crate::golden::variants::sample_of;
use crate::golden::{assert_same, compare};

fn metrics() -> Metrics {
    let kinds = [MetricKind::Counter, MetricKind::Rate, MetricKind::Gauge, MetricKind::Trend, MetricKind::Time];
    let metric = |kind| {
        let mut values = MetricValues::new(kind);
        values.record(Fixed(if kind == MetricKind::Trend { -19_990_000 } else { 1_000_000 }), 7);
        (format!("{kind:?}").into(), values)
    };
    Metrics(kinds.map(metric).into())
}

fn delta(metrics: Metrics) -> Delta {
    first_delta(first_second(Measurements { metrics, ..Measurements::default() }))
}

#[test]
fn metrics_and_their_thresholds_keep_their_bytes() {
    let thresholds = ["count(a) > 1", "sum(a) > -2.5", "value(a) < 3 for 5s", "rate(a) > 5%"];
    let thresholds = thresholds.map(|text| parse(text, Options::default()).unwrap());
    let known = compare("metrics", &[sample_of("metrics", &metrics()), sample_of("thresholds", &thresholds)]);
    assert_same("metrics", &unpack::<Metrics>(&known[0].1).unwrap(), &metrics());
}

#[test]
fn earlier_builds_get_no_metrics() {
    let message = |metrics| FromWorker::Delta(Box::new(delta(metrics)));
    let sent = |protocol| message(metrics()).for_protocol(protocol).map(|message| pack(&message));
    let (plain, full) = (pack(&message(Metrics::default())), pack(&message(metrics())));
    assert_eq!([1, 3, 4].map(sent), [Some(plain.clone()), Some(plain), Some(full)]);
    let (delta, mut intervals) = (delta(metrics()), MergedIntervals::default());
    intervals.add(&delta.worker, &delta.interval);
    let batch = DeltaBatch { run: delta.run, parts: Vec::new(), intervals };
    assert_eq!(Command::MergeDeltas(Box::new(batch)).since(), TEST_PLANS);
}
