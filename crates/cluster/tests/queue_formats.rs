//! The queue and concurrent runs keep their bytes, in the log and in snapshots.

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_state::cluster_version::RELEASE_0_2;
use akrida_state::command::{Command, QueuePolicy, RunSpec};
use akrida_state::queue::DequeueReason;
use akrida_state::worker::WorkerProfile;

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::{sample_of, samples_of};

fn start(run: u64) -> Command {
    let mut spec = RunSpec::of_one_class("shop.yml", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    spec.distribution.workers = Some(1);
    spec.distribution.queue = Some(QueuePolicy { max_wait_ms: 60_000, is_detached: true });
    Command::StartRun { run: RunId(run), spec: Box::new(spec) }
}

/// They leave an archived run, two active ones, a cancelled one and a queued one.
pub(crate) fn commands() -> Vec<Command> {
    let register = |name: &str| Command::RegisterWorker {
        worker: WorkerId(name.into()),
        incarnation: Incarnation(1),
        profile: WorkerProfile::default(),
    };
    let mut commands = vec![Command::RaiseVersion(RELEASE_0_2), register("w1"), register("w2")];
    commands.extend((1..=5).map(start));
    commands.extend([
        Command::Dequeue { run: RunId(3), reason: DequeueReason::Cancelled },
        Command::StopRun { run: RunId(2), at_us: 0, reason: StopReason::Requested },
        Command::StartQueued { run: RunId(4) },
    ]);
    commands
}

#[test]
fn the_queue_keeps_its_bytes() {
    use DequeueReason::{Cancelled, ClientGone, Restored, TimedOut, WorkersGone};
    let state = state_after(commands());
    assert_eq!((state.runs().count(), state.active_runs().count(), state.queue().count()), (3, 2, 1));
    let mut samples = vec![sample_of("commands", &commands()), sample_of("state", &state)];
    samples.extend(samples_of("dequeue-reason", &[Cancelled, ClientGone, TimedOut, WorkersGone, Restored]));
    compare("queue", &samples);
}
