//! Runs of k6 scripts keep their bytes, and stay out of older clusters.

use std::sync::Arc;

use akrida_criteria::threshold::quantity::Quantity;
use akrida_criteria::threshold::script::Aggregate;
use akrida_criteria::threshold::{Judged, Metric, Operator, Threshold};
use akrida_model::bundle::{Bundle, BundleKind};
use akrida_model::hooks::{HookEnd, HookOutcome};
use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{RunSettings, SEGMENTED};
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::script::ScriptReport;
use akrida_state::command::{Command, Refusal, RunSpec};

use crate::golden::compare;
use crate::golden::variants::sample_of;

#[test]
fn they_keep_their_bytes_and_need_version_6() {
    let bundle = Arc::new(Bundle {
        name: "s.js".into(),
        kind: BundleKind::K6,
        text: "{}".into(),
        files: [].into(),
        selection: Default::default(),
        large_files: [].into(),
    });
    let expressions = [
        ("count!=1", Aggregate::Count, Operator::NotEqual),
        ("rate>1", Aggregate::PerSecond, Operator::Greater),
        ("rate<1", Aggregate::Share, Operator::Less),
        ("value<1", Aggregate::Value, Operator::Less),
        ("avg<1", Aggregate::Mean, Operator::Less),
        ("min<1", Aggregate::Min, Operator::Less),
        ("max<1", Aggregate::Max, Operator::Less),
        ("p(99.9)<1", Aggregate::Quantile(999_000), Operator::Less),
    ];
    let threshold = |(text, aggregate, operator): (&str, _, _)| Threshold {
        text: format!("m{{a:b}}: {text}").into(),
        metric: Metric::Script(aggregate),
        target: Some("m{a:b}".into()),
        operator,
        limit: Quantity::decimal(Fixed::whole(1)),
        judged: Judged::AtEnd,
        abort: false,
        after_s: 0,
    };
    let spec = RunSpec {
        thresholds: expressions.map(threshold).into(),
        settings: RunSettings::default().with(SEGMENTED, Some(true)),
        ..RunSpec::of_one_class("s.js", "VU", Plan::new(1, SpawnRate::ONE_PER_SECOND, None))
    };
    let (start, keep) =
        (Command::StartRun { run: RunId(7), spec: spec.into() }, Command::SetScenario { bundle, replaces: true });
    for command in [&start, &keep] {
        assert_eq!((command.find_unsupported(5), command.find_unsupported(6)), (Some("k6"), None));
    }
    let script =
        ScriptReport { exits: [(110, "failed".into())].into(), times: ["m".into()].into(), ..ScriptReport::default() };
    let ended = ScriptReport { covered_failures: 7, ended_segments: [2].into(), ..script.clone() };
    let hook = HookOutcome {
        measurements: Some(Measurements { script, ..Measurements::default() }.into()),
        ..HookEnd::Succeeded.into()
    };
    compare(
        "k6",
        &[
            sample_of("start", &start),
            sample_of("keep", &keep),
            sample_of("hook", &hook),
            sample_of("refusal", &Refusal::RunIsSegmented),
            sample_of("ended", &ended),
            sample_of("checks", &ScriptReport { covered_checks: 3, ..ScriptReport::default() }),
        ],
    );
}
