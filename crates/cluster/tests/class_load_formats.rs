//! Plans of several loads and their iterations keep their bytes.

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::loads::{ClassLoad, IterationCount, Start};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::rows::iterations::{IterationPool, IterationProgress, IterationTally};
use akrida_model::stats::delta::Interval;
use akrida_model::stats::load_report::{LoadReport, LoadTime};
use akrida_model::stats::run::MergedIntervals;
use akrida_results::validity::Verdict;
use akrida_results::view::RunView;
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::worker::WorkerProfile;

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::sample_of;

const RUN: RunId = RunId(7);
const SECOND: u64 = 1_000_000;

fn plan() -> Plan {
    let load = |start, count| ClassLoad::new(vec![0], Plan::new(2, SpawnRate::AT_ONCE, None), start, count);
    let total = load(Start::At(0), Some(IterationCount::Total(10)));
    let loads = vec![total, load(Start::After(0), Some(IterationCount::PerUser(3))), load(Start::At(0), None)];
    Plan::of_loads(loads, None)
}

/// Five seconds in which the worker completes four iterations, and runs one of the two users of the last load.
fn interval() -> Interval {
    let tally = IterationTally { completed: 4, last_us: SECOND, ..IterationTally::default() };
    let iterations = vec![Some(IterationProgress { tally, ..IterationProgress::default() }), None, None];
    let loads = [10, 0, 5].map(|user_s| LoadTime { delivered_us: user_s * SECOND, suspended_us: 0 }).to_vec();
    let load = Some(LoadReport { loads, iterations, ..LoadReport::default() });
    Interval { to_us: 5 * SECOND, users: vec![3], load, ..Interval::default() }
}

/// One of each command that loads have added.
pub(crate) fn new_commands() -> Vec<Command> {
    vec![Command::BeginLoad { run: RUN, load: 1, at_us: 6 * SECOND }]
}

fn commands() -> Vec<Command> {
    let (worker, incarnation) = (WorkerId("w1".into()), Incarnation(1));
    let mut intervals = MergedIntervals::default();
    intervals.add(&worker, &interval());
    let (first, last) = (Seq(1), Seq(1));
    let part = DeltaPart { worker: worker.clone(), incarnation, first, last, finished: false, exchanges_so_far: 0 };
    let (feeder, profile) = (IterationPool { load: 0, position: 0 }.feeder(), WorkerProfile::default());
    let profile = WorkerProfile { version: "0.2.0".into(), ..profile };
    let lease =
        Command::LeaseRows { run: RUN, worker: worker.clone(), incarnation, feeder, request: 1, used: vec![], want: 9 };
    let before = vec![
        Command::RegisterWorker { worker, incarnation, profile },
        Command::StartRun { run: RUN, spec: Box::new(RunSpec::of_one_class("test", "A", plan())) },
        Command::LaunchRun { run: RUN },
        lease.clone(),
        lease,
        Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts: vec![part], intervals })),
    ];
    [before, new_commands()].concat()
}

#[test]
fn loads_keep_their_bytes() {
    let state = state_after(commands());
    let snapshot = ("snapshot".to_owned(), state.to_bytes());
    let known =
        compare("class-loads", &[snapshot, sample_of("commands", &commands()), sample_of("interval", &interval())]);
    assert_eq!(ClusterState::from_bytes(&known[0].1).unwrap(), state);
}

#[test]
fn a_repeated_lease_counts_once_and_each_load_has_its_own_shortfall() {
    let end = Command::EndRun { run: RUN, missing: vec![WorkerId("w1".into())] };
    let view = RunView::from_run(state_after([commands(), vec![end]].concat()).run().unwrap());
    let counts = view.loads[0].iterations.unwrap();
    assert_eq!((counts.completed, counts.unaccounted, counts.remaining()), (4, 1, 5));
    let missing: Vec<_> = view.loads.iter().map(|load| load.shortfall.as_ref().map(|short| short.missing)).collect();
    assert_eq!(missing, [None, None, Some(4.0)]);
    assert_eq!(view.incidents.shortfall.map(|shortfall| shortfall.verdict), Some(Verdict::Invalid));
}
