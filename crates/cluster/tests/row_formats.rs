//! Exchanges of rows keep their bytes, and older builds meet none.

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::rows::exchange::{Closing, ExchangeId, RowAction, RowExchange, RowReply};
use akrida_model::rows::ranges::RowRange;
use akrida_state::ClusterState;
use akrida_state::cluster_version::RELEASE_0_3;
use akrida_state::command::{Command, RunSpec, UniqueFeeder};
use akrida_state::worker::WorkerProfile;
use akrida_wire::{FromWorker, ToWorker};

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::{sample_of, samples_of};

const RUN: RunId = RunId(7);

fn rows(low: u64, high: u64) -> Vec<RowRange> {
    vec![RowRange { low, high }]
}

fn request(feeder: u32) -> RowExchange {
    let id = ExchangeId { feeder, position: 0, number: 1 };
    RowExchange { id, pool_size: 60, kept: 2, reusable: 3, waiting: 4, want: 5, ..RowExchange::default() }
}

pub(crate) fn command(feeder: u32) -> Command {
    let (worker, incarnation) = (WorkerId("w1".into()), Incarnation(1));
    Command::ExchangeRows { run: RUN, worker, incarnation, request: Box::new(request(feeder)) }
}

pub(crate) fn from_worker() -> FromWorker {
    let closing = Some(Closing { answered: 6, unconfirmed: rows(3, 4) });
    let request = Box::new(RowExchange { used: rows(0, 1), returned: rows(1, 3), closing, ..request(2) });
    FromWorker::ExchangeRows { run: RUN, request }
}

pub(crate) fn to_worker() -> ToWorker {
    ToWorker::RowReply { run: RUN, reply: RowReply { id: request(2).id, is_exhausted: true, action: RowAction::Wait } }
}

fn launch(version: u32) -> Vec<Command> {
    let mut spec = RunSpec::of_one_class("test", "A", Plan::new(2, SpawnRate::AT_ONCE, None));
    spec.distribution.unique_rows =
        vec![Some(UniqueFeeder { rows: 60, recycles: false, ends_with_last_row: false }), None];
    let profile = WorkerProfile { version: "0.3.0".into(), ..WorkerProfile::default() };
    vec![
        Command::RaiseVersion(version),
        Command::RegisterWorker { worker: WorkerId("w1".into()), incarnation: Incarnation(1), profile },
        Command::StartRun { run: RUN, spec: Box::new(spec) },
        Command::LaunchRun { run: RUN },
    ]
}

#[test]
fn exchanges_keep_their_bytes() {
    let state = state_after([launch(RELEASE_0_3), vec![command(0), command(1)]].concat());
    let samples = [
        vec![("snapshot".to_owned(), state.to_bytes()), sample_of("command", &command(1))],
        vec![sample_of("from-worker", &from_worker()), sample_of("to-worker", &to_worker())],
        samples_of("action", &[RowAction::Grant(rows(1, 2)), RowAction::Wait, RowAction::Retry, RowAction::Recall]),
    ];
    let known = compare("row-exchanges", &samples.concat());
    assert_eq!(ClusterState::from_bytes(&known[0].1).unwrap(), state);
}

#[test]
fn exchanges_need_version_6_from_the_start_of_their_run() {
    assert_eq!(command(0).find_unsupported(5), Some("shared rows"));
    assert!(from_worker().into_protocol(5).is_none() && !to_worker().is_in_protocol(5));
    let upgraded = state_after([launch(5), vec![Command::RaiseVersion(RELEASE_0_3)]].concat());
    assert!(!upgraded.run().unwrap().shares_rows());
}
