use proptest::prelude::*;

use super::*;

fn number(text: &str) -> Fixed {
    text.parse().expect(text)
}

fn values(kind: MetricKind, numbers: &[&str]) -> MetricValues {
    let mut values = MetricValues::new(kind);
    numbers.iter().for_each(|text| values.record(number(text), 0));
    values
}

#[test]
fn numbers_are_read_exactly_and_rounded_to_millionths() {
    for (text, read) in [
        ("19.99", "19.99"),
        (" -0.10 ", "-0.1"),
        ("+100", "100"),
        ("-0", "0"),
        (".5", "0.5"),
        ("1.5e3", "1500"),
        ("0.0000005", "0.000001"),
        ("-0.00000049", "0"),
        ("8999999999999.999999", "8999999999999.999999"),
    ] {
        assert_eq!(number(text).to_string(), read, "{text}");
    }
    for text in ["", "-", ".", "1,5", "1.2.3", "NaN", "inf", "12 EUR", "--1", "٣"] {
        assert_eq!(text.parse::<Fixed>(), Err(InvalidNumber::NotANumber), "{text}");
    }
    for text in ["1e300", "-9000000000000.000001"] {
        assert_eq!(text.parse().and_then(Fixed::within_range), Err(InvalidNumber::OutOfRange), "{text}");
    }
}

#[test]
fn sums_are_exact_beyond_64_bits_and_survive_storage() {
    assert_eq!(values(MetricKind::Counter, &["0.1"; 1_000]).sum().to_string(), "100");
    let debts = values(MetricKind::Trend, &["-8999999999999.99"; 1_000]);
    assert_eq!(debts.sum().to_string(), "-8999999999999990");
    let stored = rmp_serde::to_vec(&debts).expect("packs");
    assert_eq!(rmp_serde::from_slice::<MetricValues>(&stored).expect("unpacks"), debts);
}

#[test]
fn percentiles_of_round_values_are_exact_on_both_sides_of_zero() {
    let trend = values(MetricKind::Trend, &["500", "-2.5", "0", "-999", "3", "12345.67"]);
    let found = [1, 20_000, 50_000, 60_000, 80_000, 100_000].map(|at| trend.percentile(at).expect("some").to_string());
    assert_eq!(found, ["-999", "-2.5", "0", "3", "500", "12345.67"]);
    assert_eq!(MetricValues::new(MetricKind::Trend).percentile(50_000), None);
}

#[test]
fn a_gauge_keeps_the_later_of_two_values_of_one_microsecond() {
    assert_eq!(values(MetricKind::Gauge, &["7", "3"]).last(), Some(number("3")));
}

#[test]
fn streams_beyond_the_limit_fold_into_other_and_leave_room_for_declared_metrics() {
    let mut all = Metrics::default();
    for at in 0..STREAM_NAMES_MAX + 5 {
        let name = StreamMetric::FirstEvent.name(&format!("/{at}"));
        all.merge(&Metrics([(name, values(MetricKind::Time, &["1"]))].into()));
    }
    assert_eq!((all.0.len(), all.0["first_event (other)"].count()), (STREAM_NAMES_MAX + 1, 5));
    for at in 0..METRICS_MAX + 5 {
        all.merge(&Metrics([(format!("m{at}").into(), values(MetricKind::Counter, &["1"]))].into()));
    }
    assert_eq!(all.0.len(), STREAM_NAMES_MAX + 1 + METRICS_MAX);
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..Default::default() })]

    #[test]
    fn merging_in_any_order_equals_recording_in_one_place(
        numbers in prop::collection::vec((-1_000_000_000_000_i64..1_000_000_000_000, 0_usize..3), 1..60),
        thousandths in 1_u32..=100_000,
    ) {
        let name: Arc<str> = "m".into();
        let mut recorders: [MetricRecorder; 4] = Default::default();
        for (at_us, (millionths, part)) in numbers.iter().enumerate() {
            for recorder in [*part, 3] {
                let metric = recorders[recorder].metric(&name, MetricKind::Trend);
                recorders[recorder].record(metric, Fixed((*millionths).into()), at_us as u64);
            }
        }
        let drained = recorders.each_mut().map(MetricRecorder::drain);
        for order in [[0, 1, 2], [2, 0, 1]] {
            let mut merged = Metrics::default();
            order.into_iter().for_each(|part| merged.merge(&drained[part]));
            prop_assert_eq!(&merged, &drained[3]);
        }
        prop_assert!(recorders[3].drain().is_empty());
        let mut sorted: Vec<i128> = numbers.iter().map(|(millionths, _)| (*millionths).into()).collect();
        sorted.sort_unstable();
        let exact = sorted[(sorted.len() * thousandths as usize).div_ceil(100_000) - 1];
        let found = drained[3].0["m"].percentile(thousandths).expect("some").0;
        prop_assert!((found - exact).abs() * 1_000 <= exact.abs(), "{found} for {exact}");
    }
}
