//! The time series of endpoints and workers keep their bytes, in the log and in snapshots.

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::MergedIntervals;
use akrida_state::ClusterState;
use akrida_state::cluster_version::{RELEASE_0_2, RELEASE_0_4, RELEASE_0_5};
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunSpec};
use akrida_state::worker::WorkerProfile;
use akrida_wire::body::unpack;

use crate::fixtures::{first_second, state_after};
use crate::golden::compare;
use crate::golden::variants::sample_of;

const RUN: RunId = RunId(7);

fn commands() -> Vec<Command> {
    let (worker, incarnation) = (WorkerId("w1".into()), Incarnation(1));
    let mut measurements = Measurements::default();
    let endpoint = measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default();
    [1_000, 2_000, 90_000].into_iter().for_each(|latency_us| endpoint.ok_latency.record(latency_us));
    let (interval, mut intervals) = (first_second(measurements), MergedIntervals::default());
    intervals.add(&worker, &interval);
    intervals.credit_worker(&worker, &interval, Counts::of_requests(&interval.measurements));
    let (first, last) = (Seq(1), Seq(1));
    let part = DeltaPart { worker: worker.clone(), incarnation, first, last, finished: false, exchanges_so_far: 0 };
    let spec = RunSpec::of_one_class("shop.yml", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    vec![
        Command::RaiseVersion(RELEASE_0_2),
        Command::RegisterWorker { worker, incarnation, profile: WorkerProfile::default() },
        Command::StartRun { run: RUN, spec: Box::new(spec) },
        Command::LaunchRun { run: RUN },
        Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts: vec![part], intervals })),
    ]
}

#[test]
fn series_keep_their_bytes() {
    let known = compare("series", &[sample_of("commands", &commands()), sample_of("state", &state_after(commands()))]);
    let state: ClusterState = unpack(&known[1].1).unwrap();
    let series = state.find_run(RUN).unwrap().breakdown().unwrap().endpoint_series(|_| true);
    assert_eq!(series[0].1[0].counts.requests, 3);
}

#[test]
fn edits_of_the_load_keep_their_bytes_and_are_recorded_from_version_8() {
    let edit = |version| {
        let mut commands = commands();
        commands[0] = Command::RaiseVersion(version);
        commands.push(Command::EditRun { run: RUN, at_us: 1_500_000, users: 4, rate: SpawnRate::ONE_PER_SECOND });
        state_after(commands)
    };
    let known = compare("load-edits", &[sample_of("state", &edit(RELEASE_0_5))]);
    let state: ClusterState = unpack(&known[0].1).unwrap();
    assert_eq!(state.find_run(RUN).unwrap().edits(), [(1_500_000, 4, SpawnRate::ONE_PER_SECOND)]);
    assert_eq!(edit(RELEASE_0_4).find_run(RUN).unwrap().edits(), []);
}
