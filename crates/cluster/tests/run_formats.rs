//! What version 7 derives from the commands of a run keeps its bytes in snapshots, and its fields in views.

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{PAIRED, REPLAY, RunSettings};
use akrida_model::stats::delta::{Interval, OldSideInterval};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::response_kinds::ResponseKind;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stats::servers::{ServerCounts, Servers};
use akrida_model::stop_reason::StopReason;
use akrida_results::view::RunView;
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::gate::Gate;
use akrida_state::worker::WorkerProfile;

use crate::fixtures::{first_second, state_after};
use crate::golden::named::assert_fields_kept;
use crate::golden::{assert_same, compare};

const RUN: RunId = RunId(7);

fn measurements(name: &str) -> Measurements {
    let row = ServerCounts { requests: 1, failures: 0, failed_connects: 2, connect_error: "connection refused".into() };
    let mut measured = Measurements { servers: Servers([("10.0.0.1:80".into(), row)].into()), ..Default::default() };
    let key = EndpointKey::request("GET", name);
    measured.endpoints.entry(key.clone()).or_default().ok_latency.record(1_000);
    measured.response_kinds.add(&key, ResponseKind { status: 200, is_html: true, is_redirected: false }, 1);
    measured.destinations.add("shop:80");
    let row = measured.omissions.row_mut(&EndpointKey::request("POST", "/pay"));
    (row.unsent, row.unsent_reason) = (2, "no token".into());
    measured
}

/// The second of this number, which is also the number of the segment.
fn merge(second: u32, name: &str) -> Command {
    let (worker, mut intervals) = (WorkerId("w".into()), MergedIntervals::default());
    let old_side = Some(Box::new(OldSideInterval { users: vec![1], measurements: measurements(name) }));
    let from_us = u64::from(second) * 1_000_000;
    let of_new_side = first_second(measurements(name));
    intervals.add(&worker, &Interval { from_us, to_us: from_us + 1_000_000, segment: second, old_side, ..of_new_side });
    let (seq, finished) = (Seq(u64::from(second) + 1), false);
    let part = DeltaPart { worker, incarnation: Incarnation(1), first: seq, last: seq, finished, exchanges_so_far: 0 };
    Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts: vec![part], intervals }))
}

/// A paired replay with a reset, whose threshold keeps the unsent requests of each second.
fn commands() -> Vec<Command> {
    let spec = RunSpec {
        against: Some("http://old".into()),
        settings: RunSettings::default().with(PAIRED, Some(true)).with(REPLAY, Some(crate::replay_formats::replay())),
        thresholds: vec![parse("fail_ratio < 1% for 5s", Options::default()).unwrap()],
        gate: Some(Gate {
            accept_gaps: vec![akrida_notice::selector::Selector::parse_gap("threshold_undecided").unwrap()],
            ..Gate::default()
        }),
        ..RunSpec::of_one_class("shop.yml", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None))
    };
    let profile = WorkerProfile { version: "0.4.0".into(), ..WorkerProfile::default() };
    vec![
        Command::RaiseVersion(7),
        Command::RegisterWorker { worker: WorkerId("w".into()), incarnation: Incarnation(1), profile },
        Command::StartRun { run: RUN, spec: Box::new(spec) },
        Command::LaunchRun { run: RUN },
        merge(0, "/login"),
        Command::ResetStatistics { run: RUN, at_us: 1_000_000, keep_series: false },
        merge(1, "/"),
    ]
}

fn ended() -> ClusterState {
    let stop = Command::StopRun { run: RUN, at_us: 2_000_000, reason: StopReason::RunTime };
    state_after(commands().into_iter().chain([stop, Command::EndRun { run: RUN, missing: Vec::new() }]))
}

#[test]
fn a_run_keeps_its_bytes() {
    let states = [("active", state_after(commands())), ("ended", ended())];
    let samples = compare("runs-7", &states.each_ref().map(|(name, state)| ((*name).to_owned(), state.to_bytes())));
    for ((name, bytes), (_, state)) in samples.iter().zip(&states) {
        assert_same(name, &ClusterState::from_bytes(bytes).unwrap(), state);
    }
    // A later field is written only if it is set.
    for field in ["old_side", "earlier_names", "unsent"] {
        assert!(samples[0].1.windows(field.len()).any(|window| window == field.as_bytes()), "{field}");
    }
}

/// `akrida run` of 0.4.0 reads the evidence and the verdict of later masters.
#[test]
fn its_view_keeps_its_fields() {
    let view = RunView::from_run(ended().find_run(RUN).unwrap());
    assert!(view.old_side.is_some() && view.replay.is_some() && !view.verdict.evidence.is_empty());
    assert_fields_kept("run-view-7", &[("paired-replay", view)]);
}
