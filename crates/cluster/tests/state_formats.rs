//! The log and the snapshots of an earlier build give the same state, and this build writes them in the same way.

use std::sync::Arc;

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_model::ids::{Incarnation, LogIndex, ProposalId, RaftId, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::{Arrivals, Measurements};
use akrida_model::stats::metrics::builtin::{INTERRUPTED, ROUNDED_LATENCIES};
use akrida_model::stats::recorder::{Phases, Recorder, Sample};
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;
use akrida_model::validity_limits::{Accepted, ValidityLimits};
use akrida_results::view::RunView;
use akrida_state::access::{AccessChange, RelayKey, Role, SecretHash};
use akrida_state::audit::Author;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, RunDescription, RunSpec, UniqueFeeder, WorkerPolicy};
use akrida_state::drill::DrillNote;
use akrida_state::master_side::{HostAction, HostId, HostKind};
use akrida_state::member::Member;
use akrida_state::record::Record;
use akrida_state::request::RequestKey;
use akrida_state::worker::{LossReason, WorkerProfile};
use akrida_state::{ClusterState, Entry};
use akrida_text::file_format::Format;

use crate::golden::named::assert_fields_kept;
use crate::golden::variants::{assert_complete, name_of};

const RUN: RunId = RunId(7);
const HOSTED_RUN: RunId = RunId(20);
const UNCLAIMED_RUN: RunId = RunId(21);
const OPEN_RUN: RunId = RunId(8);
const LIFE: Incarnation = Incarnation(1);

/// After how many commands there is a sample of the state.
const STATES: [usize; 5] = [24, 40, 43, 55, 61];

fn worker(name: &str) -> WorkerId {
    WorkerId(name.into())
}

fn register(name: &str) -> Command {
    let profile = WorkerProfile { tags: vec!["zone:a".into()], ..WorkerProfile::default() };
    Command::RegisterWorker { worker: worker(name), incarnation: LIFE, profile }
}

fn bundle() -> Arc<Bundle> {
    Arc::new(Bundle {
        name: "shop.yml".into(),
        kind: BundleKind::Scenario(Format::Yaml),
        text: "users: { A: { tasks: { home: [ { get: / } ] } } }".into(),
        files: [("users.csv".into(), FileContent(b"name\nann\n".as_slice().into()))].into(),
        large_files: [].into(),
        selection: BundleSelection::default(),
    })
}

fn start() -> Command {
    let plan = Plan::new(100, SpawnRate::per_second(10.0).unwrap(), Some(60_000_000));
    let unique_rows = vec![Some(UniqueFeeder { rows: 1_000, recycles: false, ends_with_last_row: false })];
    let distribution = WorkerPolicy { unique_rows, ..WorkerPolicy::default() };
    let spec = RunSpec { bundle: Some(bundle()), distribution, ..RunSpec::of_one_class("shop", "A", plan) };
    Command::StartRun { run: RUN, spec: Box::new(spec) }
}

fn merge() -> Command {
    let mut measurements = Measurements::default();
    measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default().ok_latency.record(1_500);
    let interval =
        Interval { to_us: 1_000_000, users: vec![10], cpu_permille: 250, measurements, ..Interval::default() };
    let mut intervals = MergedIntervals::default();
    intervals.add(&worker("w1"), &interval);
    let part = DeltaPart {
        worker: worker("w1"),
        incarnation: LIFE,
        first: Seq(1),
        last: Seq(1),
        finished: false,
        exchanges_so_far: 0,
    };
    Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts: vec![part], intervals }))
}

/// A run of the open model, with all that is optional.
fn start_open() -> Command {
    let rate = |per_s| ArrivalRate::per_second(per_s).unwrap();
    let stage = RateStage { from: rate(10.0), to: rate(20.0), length_us: Some(30_000_000) };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Poisson, 10, LatePolicy::Drop).unwrap();
    let thresholds = ["p95(/) < 1ms for 1s", "fail_ratio < 1%", "requests > 1"];
    let unique_rows = vec![None, Some(UniqueFeeder { rows: 50, recycles: true, ends_with_last_row: true })];
    let spec = RunSpec {
        host: Some("http://shop.test".into()),
        profile: Some("nightly".into()),
        stop_timeout_ms: 5_000,
        thresholds: thresholds.iter().map(|text| parse(text, Options::default()).unwrap()).collect(),
        distribution: WorkerPolicy { select_tags: vec!["zone:a".into()], unique_rows, ..WorkerPolicy::default() },
        validity: ValidityLimits {
            degraded_us: 20_000,
            invalid_us: 200_000,
            invalid_lost_ppm: 50_000,
            accepted: Accepted { cpu: true, elections: false, worker_losses: true },
        },
        ..RunSpec::of_one_class("arrivals", "A", Plan::open(arrivals, Some(30_000_000)))
    };
    Command::StartRun { run: OPEN_RUN, spec: Box::new(spec) }
}

/// Seconds with something in each field of the measurements.
fn merge_open() -> Command {
    const SECONDS: u64 = 4;
    let mut intervals = MergedIntervals::default();
    for second in 0..SECONDS {
        let from_us = second * 1_000_000;
        let mut recorder = Recorder::default();
        let group = EndpointKey { kind: EndpointKind::Group, ..EndpointKey::request("GROUP", "visit") };
        for (key, failure) in [(EndpointKey::request("GET", "/"), Some("status 500")), (group, None)] {
            let endpoint = recorder.endpoint(&key);
            let phases = Phases { connect_us: Some(100), tls_us: Some(200), first_byte_us: Some(300), server: None };
            let (latency_us, ended_us) = (5_000 + second * 1_000, from_us + 10_000);
            recorder.record(&Sample {
                endpoint,
                latency_us,
                failure,
                class: Default::default(),
                content_bytes: 64,
                phases,
                lag_us: Some(40),
                ended_us,
            });
        }
        recorder.count_exchanges(1);
        recorder.record_schedule_lag(40);
        recorder.record_exception("no token", "shop.yml:3");
        recorder.count_generator_error("out of ports");
        let arrivals = Arrivals { due: 10, started: 7, late: 2, dropped: 3 };
        // The release of this sample counted no groups.
        let measurements = Measurements { failure_groups: Default::default(), ..recorder.drain() };
        let measurements = measurements.with_arrivals(arrivals).with(&INTERRUPTED, 1).with(&ROUNDED_LATENCIES, 2);
        let to_us = from_us + 1_000_000;
        let interval = Interval {
            old_side: None,
            from_us,
            to_us,
            segment: 0,
            users: vec![5],
            cpu_permille: 950,
            measurements,
            is_held_back: true,
            load: None,
        };
        intervals.add(&worker("w1"), &interval);
    }
    let part = DeltaPart {
        worker: worker("w1"),
        incarnation: LIFE,
        first: Seq(1),
        last: Seq(SECONDS),
        finished: false,
        exchanges_so_far: SECONDS,
    };
    Command::MergeDeltas(Box::new(DeltaBatch { run: OPEN_RUN, parts: vec![part], intervals }))
}

fn drill() -> Box<DrillNote> {
    Box::new(DrillNote {
        name: "kill-leader".into(),
        node: "master-1".into(),
        began_unix_ms: 1_030,
        leaderless_ms: 600,
        attached_ms: Some(700),
        load_permille: Some(990),
        lost: 1,
        doubled: 2,
        passed: true,
        feed_gap_ms: Some(800),
        lag_p99_us: Some(900),
        worst_second_permille: Some(950),
        limits: None,
    })
}

fn author() -> Author {
    Author { who: "ann".into(), from: "10.0.1.20".into(), what: "POST /api/v1/tokens".into(), is_restricted: false }
}

/// Every command, in an order in which they can be executed. New ones go to the end, so that what is before them keeps
/// its samples; another number in [`STATES`] is for the state after them.
fn commands() -> Vec<Command> {
    let (run, incarnation) = (RUN, LIFE);
    let (host, name) = ("10.0.1.10".into(), "master-1".into());
    let member = Member { id: RaftId(1), name, host, port: 5557, web_port: 8089, priority: 100 };
    let rows = vec![RowRange { low: 0, high: 10 }];
    let second = Member { id: RaftId(2), name: "master-2".into(), priority: 90, ..member.clone() };
    let access = |change| Command::Access { change, author: author() };
    let (hash, lives_ms) = (SecretHash([3; 32]), Some(86_400_000));
    vec![
        Command::SetMembers(vec![member.clone()]),
        Command::RaiseVersion(1),
        register("w1"),
        register("w2"),
        register("w3"),
        Command::SetScenario { bundle: bundle(), replaces: true },
        Command::IntendRun { run: RunId(6), command: 1, present: [("master-1".into(), LIFE)].into() },
        Command::CancelIntended { run: RunId(6), reason: "too few workers".into() },
        start(),
        Command::ExcludeWorker { run, worker: worker("w3"), reason: "no memory".into() },
        Command::LaunchRun { run },
        Command::NoteElection { run, at_us: 500_000 },
        Command::LeaseRows { run, worker: worker("w1"), incarnation, feeder: 0, request: 1, used: vec![], want: 10 },
        Command::CloseRows { run, worker: worker("w1"), incarnation, feeder: 0, unused: rows },
        merge(),
        register("w4"),
        Command::Rebalance { run },
        Command::AdmitWorker { run, worker: worker("w4"), incarnation },
        Command::ReleaseSlots { run, worker: worker("w1"), incarnation, epoch: 1 },
        Command::LoseWorker { worker: worker("w2"), incarnation, reason: LossReason::Silence },
        Command::EditRun { run, at_us: 2_000_000, users: 50, rate: SpawnRate::ONE_PER_SECOND },
        Command::ResetStatistics { run, at_us: 2_500_000, keep_series: false },
        Command::StopRun { run, at_us: 3_000_000, reason: StopReason::Requested },
        Command::EndRun { run, missing: vec![worker("w4")] },
        Command::NoteRequest,
        Command::ChangeMembers { seen: vec![member.clone()], wanted: vec![member, second] },
        Command::NoteLeader { term: 2, leader: "master-2".into() },
        Command::DescribeRun {
            run,
            words: RunDescription { label: Some("release 7".into()), notes: Some("slow".into()) },
        },
        access(AccessChange::SetRelayKey(RelayKey([1; 32]))),
        access(AccessChange::OpenSession { hash: SecretHash([2; 32]) }),
        access(AccessChange::MakeToken { name: "ci".into(), role: Role::Viewer, hash, lives_ms }),
        Command::ReadmitWorker { worker: worker("w2") },
        register("w5"),
        start_open(),
        Command::LaunchRun { run: OPEN_RUN },
        Command::LeaseRows {
            run: OPEN_RUN,
            worker: worker("w1"),
            incarnation,
            feeder: 1,
            request: 1,
            used: vec![],
            want: 5,
        },
        merge_open(),
        Command::NoteDrill { run: OPEN_RUN, drill: drill() },
        Command::EditRun { run: OPEN_RUN, at_us: 4_000_000, users: 15, rate: SpawnRate::ONE_PER_SECOND },
        Command::LoseWorker { worker: worker("w5"), incarnation, reason: LossReason::Died },
        Command::NoteElection { run: OPEN_RUN, at_us: 4_200_000 },
        Command::StopRun { run: OPEN_RUN, at_us: 4_500_000, reason: StopReason::Threshold },
        Command::EndRun { run: OPEN_RUN, missing: vec![] },
    ]
}

/// Version 2: a hosted run whose host is replaced, and one that never gets a host.
fn commands_of_version_2() -> Vec<Command> {
    let (run, rate) = (HOSTED_RUN, SpawnRate::ONE_PER_SECOND);
    let start = |run, kind| {
        let distribution = WorkerPolicy { master_side: Some(kind), ..WorkerPolicy::default() };
        let plan = Plan::new(5, rate, Some(20_000_000)).edited(10_000_000, 9, rate);
        Command::StartRun { run, spec: Box::new(RunSpec { distribution, ..RunSpec::of_one_class("shape", "A", plan) }) }
    };
    let host = |kind, name: &str| HostId { kind, name: name.into(), incarnation: LIFE };
    let act = |epoch, seq, action| Command::HostAct { run, epoch, seq, at_us: 3_000_000, action };
    vec![
        Command::RaiseVersion(2),
        start(run, HostKind::Client),
        Command::ClaimHost { run, host: host(HostKind::Client, "akrida run"), after_epoch: 0, at_us: 0 },
        Command::NoteWarning { run, worker: worker("w1"), text: "its file differs".into() },
        act(1, 1, HostAction::BeginSetup),
        act(1, 2, HostAction::Launch { users: 2, rate, run_time_ms: Some(60_000), has_fallback: true }),
        Command::LaunchRun { run },
        Command::EditRun { run, at_us: 1_000_000, users: 3, rate },
        Command::LoseHost { run, epoch: 1, at_us: 2_000_000 },
        Command::ClaimHost { run, host: host(HostKind::Master, "master-1"), after_epoch: 1, at_us: 2_500_000 },
        act(2, 1, HostAction::Warn("a listener raised".into())),
        act(2, 2, HostAction::Edit { users: 4, rate }),
        act(2, 3, HostAction::Reset),
        act(2, 4, HostAction::Stop(StopReason::Quit)),
        Command::EndRun { run, missing: vec![] },
        act(2, 5, HostAction::Finish { exit_code: Some(3) }),
        start(UNCLAIMED_RUN, HostKind::Master),
        Command::TimeOutHostClaim { run: UNCLAIMED_RUN, epoch: 0 },
    ]
}

fn record(number: usize, command: Command) -> Record {
    let request = match command {
        Command::SetMembers(_) => Some(RequestKey { key: "key".into(), fingerprint: 9, author: None }),
        Command::NoteRequest => Some(RequestKey { key: "other".into(), fingerprint: 8, author: Some(author().into()) }),
        _ => None,
    };
    Record { proposal: ProposalId(number as u64 + 1), time_ms: 1_000 + number as u64, request, command }
}

fn applied(records: impl IntoIterator<Item = Record>) -> ClusterState {
    let mut state = ClusterState::default();
    for (number, Record { time_ms, request, command, .. }) in records.into_iter().enumerate() {
        let kind = format!("{command:?}");
        let applied = state.apply(&Entry { index: LogIndex(number as u64 + 1), time_ms, request, command });
        assert!(applied.reply.is_ok(), "{kind}: {:?}", applied.reply);
    }
    state
}

fn records() -> Vec<Record> {
    commands().into_iter().chain(commands_of_version_2()).enumerate().map(|(at, command)| record(at, command)).collect()
}

#[test]
fn an_earlier_log_gives_the_same_state() {
    assert_complete(
        &[
            commands(),
            commands_of_version_2(),
            vec![crate::hook_formats::command()],
            crate::class_load_formats::new_commands(),
            vec![Command::Library(crate::library_formats::save())],
            crate::queue_formats::commands(),
            crate::schedule_formats::commands(),
            vec![crate::row_formats::command(0)],
            vec![crate::webhook_formats::command(), crate::notice_formats::command()],
            vec![crate::lease_formats::command()],
            crate::enrollment_formats::commands(),
        ]
        .concat(),
    );
    let records = records();
    let written: Vec<_> = records
        .iter()
        .enumerate()
        .map(|(at, record)| (format!("{at}-{}", name_of(&record.command)), record.to_bytes()))
        .collect();
    for ((name, bytes), record) in crate::golden::compare("records", &written).iter().zip(&records) {
        let read = Record::from_bytes(bytes).unwrap_or_else(|error| panic!("{name} of an earlier build: {error}"));
        crate::golden::assert_same(name, &read, record);
    }

    assert_eq!(STATES.last(), Some(&records.len()), "there is no sample of the last state");
    let states = STATES.map(|count| applied(records.iter().take(count).cloned()));
    let written: Vec<_> =
        STATES.iter().zip(&states).map(|(count, state)| (format!("after-{count}"), state.to_bytes())).collect();
    for ((name, bytes), state) in crate::golden::compare("snapshot", &written).iter().zip(&states) {
        crate::golden::assert_same(name, &ClusterState::from_bytes(bytes).unwrap(), state);
    }
}

/// `akrida run` reads views from masters of another version.
#[test]
fn the_view_of_a_run_keeps_its_fields() {
    let state = applied(records());
    let view = |run| RunView::from_run(state.find_run(run).unwrap());
    let runs = [("closed-model", RUN), ("open-model", OPEN_RUN), ("hosted", HOSTED_RUN), ("unclaimed", UNCLAIMED_RUN)];
    assert_fields_kept("run-view", &runs.map(|(name, run)| (name, view(run))));
}
