//! Paired runs keep their bytes, and stay out of older clusters.

use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::hooks::HookValues;
use akrida_model::ids::{RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{PAIRED, RunSettings};
use akrida_model::stats::delta::{Interval, OldSideInterval};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::response_kinds::ResponseKind;
use akrida_model::stats::run::MergedIntervals;
use akrida_state::command::{Command, DeltaBatch, RunSpec};

use crate::fixtures::first_second;
use crate::golden::compare;
use crate::golden::variants::sample_of;

#[test]
fn they_keep_their_bytes_and_need_version_7() {
    let bundle = Arc::new(Bundle {
        name: "shop".into(),
        kind: BundleKind::Program,
        text: "{}".into(),
        files: [].into(),
        selection: BundleSelection { against: Some("http://old".to_owned()), ..BundleSelection::default() },
        large_files: [].into(),
    });
    let spec = RunSpec {
        against: Some("http://old".into()),
        settings: RunSettings::default().with(PAIRED, Some(true)),
        ..RunSpec::of_one_class("shop", "U", Plan::new(1, SpawnRate::ONE_PER_SECOND, None))
    };
    let mut measurements = Measurements::default();
    measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default().ok_latency.record(1_000);
    measurements.destinations.add("old:80");
    let old_side = Some(Box::new(OldSideInterval { users: vec![1], measurements }));
    let (interval, mut intervals) =
        (Interval { old_side, ..first_second(Measurements::default()) }, MergedIntervals::default());
    intervals.add(&WorkerId("w".into()), &interval);
    let commands = [
        ("start", Command::StartRun { run: RunId(7), spec: spec.into() }),
        ("keep", Command::SetScenario { bundle, replaces: true }),
        ("merge", Command::MergeDeltas(DeltaBatch { run: RunId(7), parts: Vec::new(), intervals }.into())),
    ];
    for (name, command) in &commands {
        assert!(command.find_unsupported(6).is_some() && command.find_unsupported(7).is_none(), "{name}");
    }
    let sides = [r#"{"id":18446744073709551617}"#, "{}"].map(|text| HookValues(text.into()));
    let values = HookValues::join_sides(sides.each_ref());
    assert_eq!(values.split_sides(), sides);
    let mut samples = Vec::from(commands.map(|(name, command)| sample_of(name, &command)));
    samples.extend([sample_of("interval", &interval), sample_of("values", &values)]);
    let (mut answered, kind) =
        (Measurements::default(), ResponseKind { status: 202, is_html: true, is_redirected: false });
    answered.response_kinds.add(&EndpointKey::request("GET", "/"), kind, 3);
    samples.push(sample_of("response-kinds", &answered));
    compare("paired", &samples);
}
