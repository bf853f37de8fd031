//! Baselines, windows and observed series keep their bytes.

use akrida_analysis::comparison::Rules;
use akrida_analysis::estimates::Estimates;
use akrida_model::ids::{RunId, WorkerId};
use akrida_model::observe::ObserveSpec;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{OBSERVE, RunSettings};
use akrida_model::stats::breakdown::Breakdown;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues};
use akrida_model::stats::run::MergedIntervals;
use akrida_state::baseline_spec::{BaselineMode, BaselineSpec};
use akrida_state::command::{Command, RunSpec};

use crate::fixtures::first_second;
use crate::golden::compare;
use crate::golden::variants::{sample_of, samples_of};

const ESTIMATES: &str = r#"{"runs": [{"id": "7", "scenario": "shop", "elapsed_s": 9.5, "requests": 90, "failures": 1,
"load": {"users": 2, "arrivals_per_s": 0, "means": [1.5]}, "validity": "VALID", "is_finished": true, "has_windows": true}],
"subjects": [{"kind": "request", "name": "GET /", "count": 90, "phases_us": [1, 2, 3, 4], "is_occasional": true,
"figures": {"p50_us": {"value": 10, "lower": 8, "upper": null, "between_runs": 1}}}],
"other_metrics": {"orders": ["value", 3]}}"#;

fn start() -> Command {
    let rules = Rules { tolerance_ppm: 50_000, higher_is_better: vec!["hits".into()], ignored: vec!["/ping".into()] };
    let baseline = Some(BaselineSpec { mode: BaselineMode::Required, rules, estimates: Some(ESTIMATES.into()) });
    let observe =
        ObserveSpec { url: "http://metrics".into(), every_s: 2, queries: [("cpu".into(), "up".into())].into() };
    let plain = RunSpec::of_one_class("shop", "Visitor", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    Command::StartRun {
        run: RunId(8),
        spec: Box::new(RunSpec { baseline, settings: RunSettings::default().with(OBSERVE, Some(observe)), ..plain }),
    }
}

fn measurements() -> Measurements {
    let mut measured = Measurements::default();
    measured.endpoints.entry(EndpointKey::request("GET", "/")).or_default().ok_latency.record(5_000);
    measured.metrics.0.entry("cpu".into()).or_insert(MetricValues::new(MetricKind::Trend)).record(Fixed(700), 9);
    let results = measured.observed.query_mut(&"cpu".into());
    results.record(&"up".into(), 9, Fixed(700));
    (results.covered_us, results.error) = (9, Some((3, "timeout".into())));
    measured
}

#[test]
fn they_keep_their_bytes() {
    let (mut intervals, mut breakdown) = (MergedIntervals::default(), Breakdown::new(0, 0).with_windows());
    intervals.add(&WorkerId("a".into()), &first_second(measurements()));
    breakdown.add(&intervals, &measurements());
    breakdown.finish();
    assert_eq!(breakdown.trend_windows().rows["cpu"][0].sum, Fixed(700));
    assert_eq!(Estimates::from_json(ESTIMATES).unwrap().subjects[0].count, 90);
    assert_eq!((start().find_unsupported(5), start().find_unsupported(6)), (Some("observe"), None));
    let samples = vec![
        sample_of("start", &start()),
        sample_of("measurements", &measurements()),
        sample_of("breakdown", &breakdown),
    ];
    compare(
        "comparisons",
        &[samples, samples_of("mode", &[BaselineMode::Off, BaselineMode::Advisory, BaselineMode::Required])].concat(),
    );
}
