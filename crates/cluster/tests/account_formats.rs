//! What the accounts of a verdict add keeps its bytes, and stays out of the log of an older cluster.

use std::sync::Arc;

use akrida_model::ids::{RunId, WorkerId};
use akrida_model::layout::Versioned;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::observed::Freshness;
use akrida_model::stats::run::MergedIntervals;
use akrida_state::command::{Command, DeltaBatch, RunSpec};
use akrida_state::earlier_names::{EarlierNames, NameCounts};
use akrida_state::gate::Gate;

use crate::fixtures::first_second;
use crate::golden::compare;
use crate::golden::variants::sample_of;

fn measurements() -> Measurements {
    let mut measured = Measurements::default();
    let row = measured.omissions.row_mut(&EndpointKey::request("GET", "/"));
    (row.unsent, row.unsent_reason, row.last_unsent_us) = (2, "no token".into(), 5);
    row.without_waits.record(1_000);
    row.with_waits.record(900_000);
    measured.script.hooks_us = 7;
    for (name, freshness) in [("cpu", Freshness::Fresh), ("queue", Freshness::Stale)] {
        let results = measured.observed.query_mut(&Arc::from(name));
        (results.incomplete, results.freshness) = (Some("a store is down".into()), freshness);
    }
    measured
}

fn merge(measured: Measurements) -> Command {
    let mut intervals = MergedIntervals::default();
    intervals.add(&WorkerId("w".into()), &first_second(measured));
    Command::MergeDeltas(Box::new(DeltaBatch { run: RunId(7), parts: Vec::new(), intervals }))
}

fn start() -> Command {
    let accept_gaps = ["no_requests", "name_never_succeeded=/login"].map(|gap| gap.parse().expect("a gap")).into();
    let spec = RunSpec::of_one_class("a.yml", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    Command::StartRun {
        run: RunId(7),
        spec: Box::new(RunSpec { gate: Some(Gate { accept_gaps, ..Gate::default() }), ..spec }),
    }
}

#[test]
fn they_keep_their_bytes() {
    let names =
        EarlierNames([(EndpointKey::request("POST", "/login"), NameCounts { requests: 3, failures: 2 })].into());
    compare(
        "accounts",
        &[sample_of("merge", &merge(measurements())), sample_of("start", &start()), sample_of("earlier-names", &names)],
    );
}

#[test]
fn the_log_of_version_6_gets_none_of_them() {
    assert_eq!((start().find_unsupported(6), start().find_unsupported(7)), (Some("accept_gaps"), None));
    let mut measured = measurements();
    assert_eq!(merge(measured.clone()).find_unsupported(6), Some("omissions"));
    measured.downgrade(6);
    assert_eq!(merge(measured).find_unsupported(6), None);
}
