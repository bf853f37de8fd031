//! What the evidence of a verdict adds keeps its bytes, and stays out of the log of an older cluster.

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::layout::Versioned;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::SlotSet;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::load_report::LoadReport;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::observed::Freshness;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stats::script::ScriptReport;
use akrida_model::stats::servers::{ServerCounts, Servers};
use akrida_notice::selector::Selector;
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::earlier_names::{EarlierNames, NameCounts};
use akrida_state::gate::Gate;
use akrida_state::worker::{LossReason, WorkerProfile};
use akrida_wire::ToWorker;

use crate::fixtures::{first_second, state_after};
use crate::golden::compare;
use crate::golden::variants::sample_of;

fn measurements() -> Measurements {
    let mut measured = Measurements::default();
    let row = measured.omissions.row_mut(&EndpointKey::request("GET", "/"));
    (row.unsent, row.unsent_reason, row.last_unsent_us) = (2, "no token".into(), 5);
    row.without_waits.record(1_000);
    row.with_waits.record(900_000);
    measured.script.hooks_us = 7;
    measured.script.positions.insert(8, 9);
    for (name, freshness) in [("cpu", Freshness::Fresh), ("queue", Freshness::Stale)] {
        let results = measured.observed.query_mut(&Arc::from(name));
        (results.incomplete, results.freshness) = (Some("a store is down".into()), freshness);
    }
    measured
}

fn servers() -> Measurements {
    let row = ServerCounts { requests: 4, failures: 3, failed_connects: 2, connect_error: "connection refused".into() };
    Measurements { servers: Servers([("10.0.0.1:80".into(), row)].into()), ..Measurements::default() }
}

fn uncounted() -> Measurements {
    let mut measured = Measurements::default();
    measured.omissions.row_mut(&EndpointKey::request("GET", "/")).uncounted = 3;
    measured
}

fn merge(measured: Measurements) -> Command {
    merge_parts(measured, Vec::new())
}

fn merge_parts(measured: Measurements, parts: Vec<DeltaPart>) -> Command {
    let mut intervals = MergedIntervals::default();
    intervals.add(&WorkerId("w".into()), &first_second(measured));
    Command::MergeDeltas(Box::new(DeltaBatch { run: RunId(7), parts, intervals }))
}

fn start() -> Command {
    let accept_gaps =
        ["no_requests", "name_never_succeeded=/login"].map(|gap| Selector::parse_gap(gap).expect("a gap")).into();
    let spec = RunSpec::of_one_class("a.yml", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    Command::StartRun {
        run: RunId(7),
        spec: Box::new(RunSpec { gate: Some(Gate { accept_gaps, ..Gate::default() }), ..spec }),
    }
}

/// A run with evidence, to which a worker of 0.3.0 has reported.
fn state() -> ClusterState {
    let (worker, incarnation) = (WorkerId("w".into()), Incarnation(1));
    let profile = WorkerProfile { version: "0.3.0".into(), ..WorkerProfile::default() };
    let register = Command::RegisterWorker { worker: worker.clone(), incarnation, profile };
    let part = DeltaPart { worker, incarnation, first: Seq(1), last: Seq(1), finished: false, exchanges_so_far: 0 };
    let merge = merge_parts(measurements(), vec![part]);
    state_after([Command::RaiseVersion(7), register, start(), Command::LaunchRun { run: RunId(7) }, merge])
}

fn assignment() -> Assignment {
    Assignment {
        run: RunId(7),
        bundle: None,
        plan: Plan::new(1, SpawnRate::ONE_PER_SECOND, None),
        shares: Vec::new(),
        slots: SlotSet::from_flags([]),
        epoch: 1,
        position: 0,
        workers: 1,
        segment: 0,
        stop_timeout_ms: 0,
        shares_rows: true,
        keeps_unsent_apart: true,
        warm_up_end_us: None,
        processes: None,
        has_hooks: false,
        max_names: None,
        settings: Default::default(),
        capture: Default::default(),
        is_hosted: false,
    }
}

#[test]
fn they_keep_their_bytes() {
    let names =
        EarlierNames([(EndpointKey::request("POST", "/login"), NameCounts { requests: 3, failures: 2 })].into());
    let samples = [
        sample_of("merge", &merge(measurements())),
        sample_of("start", &start()),
        sample_of("earlier-names", &names),
        sample_of("assignment", &assignment()),
        ("snapshot".to_owned(), state().to_bytes()),
        sample_of("servers", &merge(servers())),
        sample_of("warm-up", &Assignment { warm_up_end_us: Some(2_000_000), ..assignment() }),
        sample_of("load-end", &ScriptReport { load_end_us: Some(3_000_000), ..ScriptReport::default() }),
        sample_of("uncounted", &merge(uncounted())),
    ];
    let stored = ClusterState::from_bytes(&compare("accounts", &samples)[4].1).unwrap();
    assert_eq!(stored, state());
    assert!(stored.run().is_some_and(|run| run.keeps_evidence() && run.has_older_worker()));
}

pub(crate) fn flush() -> ToWorker {
    ToWorker::Flush { run: RunId(7), last_seq: Seq(3), heartbeat_ms: 1_000, greeted_us: 9 }
}

#[test]
fn what_a_timeout_leaves_keeps_its_bytes() {
    let incarnation = Incarnation(1);
    let register = |name: &str| Command::RegisterWorker {
        worker: WorkerId(name.into()),
        incarnation,
        profile: Default::default(),
    };
    let report = |name: &str| {
        let (worker, mut intervals) = (WorkerId(name.into()), MergedIntervals::default());
        let mut interval = first_second(Measurements::default());
        interval.load = Some(LoadReport::default());
        intervals.add(&worker, &interval);
        let part = DeltaPart { worker, incarnation, first: Seq(1), last: Seq(1), finished: false, exchanges_so_far: 0 };
        Command::MergeDeltas(Box::new(DeltaBatch { run: RunId(7), parts: vec![part], intervals }))
    };
    let lose = Command::LoseWorker { worker: WorkerId("b".into()), incarnation, reason: LossReason::Silence };
    let launch = Command::LaunchRun { run: RunId(7) };
    let state = state_after([
        Command::RaiseVersion(7),
        register("a"),
        register("b"),
        start(),
        launch,
        lose,
        report("a"),
        report("b"),
    ]);
    let samples = compare("timeouts", &[("snapshot".to_owned(), state.to_bytes()), sample_of("flush", &flush())]);
    assert_eq!(ClusterState::from_bytes(&samples[0].1).unwrap(), state);
    assert!(state.run().is_some_and(|run| run.losses()[0].late.is_some()) && !flush().is_in_protocol(6));
}

#[test]
fn the_log_of_version_6_gets_none_of_them() {
    assert_eq!((start().find_unsupported(6), start().find_unsupported(7)), (Some("accept_gaps"), None));
    assert_eq!(merge(servers()).find_unsupported(6), Some("servers"));
    let mut measured = measurements();
    assert_eq!(merge(measured.clone()).find_unsupported(6), Some("omissions"));
    measured.downgrade(6);
    assert_eq!(merge(measured).find_unsupported(6), None);
}
