//! Load reports keep their bytes.

use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::delta::{Delta, Interval};
use akrida_model::stats::load_report::{LoadReport, LoadTime, UsersOutOfRows};
use akrida_model::stats::run::MergedIntervals;
use akrida_results::view::RunView;
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::worker::WorkerProfile;
use akrida_wire::FromWorker;

use crate::fixtures::{first_delta, state_after};
use crate::golden::compare;
use crate::golden::variants::sample_of;

const RUN: RunId = RunId(7);

/// Four and a half seconds in which one of two users ran.
fn delta() -> Delta {
    let time = LoadTime { delivered_us: 4_500_000, suspended_us: 4_500_000 };
    let load = Some(LoadReport {
        time,
        users_out_of_rows: UsersOutOfRows([("ids".into(), 1)].into()),
        ..LoadReport::default()
    });
    first_delta(Interval { to_us: 4_500_000, users: vec![1], load, ..Interval::default() })
}

fn merge() -> Command {
    let Delta { worker, incarnation, seq, interval, .. } = delta();
    let mut intervals = MergedIntervals::default();
    intervals.add(&worker, &interval);
    // Leaders before 0.4.0 count a second that has only begun.
    intervals.second_of(&interval).workers.values_mut().for_each(|figures| figures.width_s = 5);
    let part = DeltaPart { worker, incarnation, first: seq, last: seq, finished: false, exchanges_so_far: 0 };
    Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts: vec![part], intervals }))
}

fn state() -> ClusterState {
    let Delta { worker, incarnation, .. } = delta();
    let spec = RunSpec::of_one_class("test", "A", Plan::new(2, SpawnRate::per_second(1e6).unwrap(), None));
    let profile = WorkerProfile { version: "0.2.0".into(), ..WorkerProfile::default() };
    let commands = [
        Command::RaiseVersion(3),
        Command::RegisterWorker { worker, incarnation, profile },
        Command::StartRun { run: RUN, spec: Box::new(spec) },
        Command::LaunchRun { run: RUN },
        merge(),
    ];
    state_after(commands)
}

#[test]
fn load_reports_keep_their_bytes_on_the_wire_in_the_log_and_in_snapshots() {
    let incidents = RunView::from_run(state().run().unwrap()).incidents;
    assert_eq!(incidents.shortfall.as_ref().map(|shortfall| shortfall.missing), Some(3.0));
    let samples = [
        sample_of("delta", &FromWorker::Delta(Box::new(delta()))),
        sample_of("merge", &merge()),
        ("snapshot".to_owned(), state().to_bytes()),
        ("incidents".to_owned(), rmp_serde::to_vec_named(&incidents).unwrap()),
    ];
    let known = compare("load-reports", &samples);
    assert_eq!(ClusterState::from_bytes(&known[2].1).unwrap(), state());
}
