//! Custom metrics keep their bytes.

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics};
use akrida_wire::body::unpack;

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

#[test]
fn metrics_and_their_thresholds_keep_their_bytes() {
    let thresholds = ["count(a) > 1", "sum(a) > -2.5", "value(a) < 3 for 5s", "rate(a) > 5%"];
    let thresholds = thresholds.map(|text| parse(text, Options::default()).unwrap());
    let known = compare("metrics", &[sample_of("metrics", &metrics()), sample_of("thresholds", &thresholds)]);
    assert_same("metrics", &unpack::<Metrics>(&known[0].1).unwrap(), &metrics());
}
