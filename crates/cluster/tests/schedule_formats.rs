//! Placement and schedules keep their bytes, in the log and in snapshots.

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_state::command::{Command, QueuePolicy, RunSpec};
use akrida_state::owner::Owner;
use akrida_state::queue::DequeueReason;
use akrida_state::requirements::{Requirements, Server, Support};
use akrida_state::schedules::{DueSpan, ScheduleChange, ScheduleSpec};
use akrida_state::worker::{AvailabilityChange, Unavailability, WorkerHealth, WorkerProfile};
use akrida_wire::FromWorker;

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::{sample_of, samples_of};

fn servers() -> Vec<Server> {
    vec![Server { host: "shop.test".into(), port: Some(443) }]
}

fn spec(workers: u32) -> Box<RunSpec> {
    let mut spec = RunSpec::of_one_class("shop", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    let policy = &mut spec.distribution;
    (policy.workers, policy.is_detached) = (Some(workers), true);
    policy.queue = Some(QueuePolicy { max_wait_ms: 60_000, is_detached: true });
    policy.requirements = Some(Requirements { kind: "scenario".into(), servers: servers() });
    Box::new(spec)
}

fn add() -> ScheduleChange {
    let owner = Owner { name: "ci".into(), address: None };
    ScheduleChange::Add(ScheduleSpec {
        scenario: "shop".into(),
        cron: "0 2 * * *".into(),
        timezone: "UTC".into(),
        load: "{}".into(),
        owner,
    })
}

fn settle(after_unix_ms: u64) -> ScheduleChange {
    ScheduleChange::Settle {
        span: DueSpan { after_unix_ms, due_unix_ms: after_unix_ms + 9, count: 1 },
        run: RunId(4),
        start: Ok(spec(1)),
    }
}

pub(crate) fn commands() -> Vec<Command> {
    let support = Support { kinds: vec!["scenario".into()], has_own_copy: true, allowed_servers: servers() };
    let profile =
        WorkerProfile { support: Some(Box::new(support)), cpu_limit_millis: Some(500), ..WorkerProfile::default() };
    let (first, incarnation) = (WorkerId("a".into()), Incarnation(1));
    let mut commands = vec![Command::RaiseVersion(6), Command::Library(crate::library_formats::save())];
    commands.extend(["a", "b", "c"].map(|name| Command::RegisterWorker {
        worker: WorkerId(name.into()),
        incarnation,
        profile: profile.clone(),
    }));
    commands.extend(
        [(1, 1), (2, 9), (3, 9)].map(|(run, workers)| Command::StartRun { run: RunId(run), spec: spec(workers) }),
    );
    commands.extend([
        Command::ExcludeWorker { run: RunId(1), worker: first.clone(), reason: "no".into() },
        Command::SetAvailability(vec![AvailabilityChange {
            worker: first,
            incarnation,
            unavailability: Some(Unavailability::LowMemory),
        }]),
        Command::Dequeue { run: RunId(3), reason: DequeueReason::TimedOut },
        Command::Schedule { name: "nightly".into(), change: add() },
    ]);
    let change = settle(state_after(commands.clone()).schedules()["nightly"].settled_unix_ms);
    commands.push(Command::Schedule { name: "nightly".into(), change });
    commands
}

#[test]
fn placement_and_schedules_keep_their_bytes() {
    let state = state_after(commands());
    assert_eq!((state.active_runs().count(), state.queue().count()), (2, 1));
    let vitals = WorkerHealth { cpu_millis: 700, is_draining: true, ..WorkerHealth::default() };
    let samples = [
        vec![
            sample_of("commands", &commands()),
            sample_of("state", &state),
            sample_of("vitals", &vitals),
            sample_of("no-leader", &FromWorker::NoLeader),
        ],
        samples_of("change", &[add(), ScheduleChange::SetPaused(true), ScheduleChange::Delete, settle(1)]),
        samples_of(
            "unavailability",
            &[Unavailability::Unresponsive, Unavailability::LowMemory, Unavailability::Draining],
        ),
    ];
    compare("schedules", &samples.concat());
}
