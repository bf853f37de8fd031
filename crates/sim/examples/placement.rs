//! Measures how long it takes to place 100 queued runs on 1000 workers.

use std::hint::black_box;
use std::io::Write;
use std::time::Instant;

use akrida_model::ids::{Incarnation, LogIndex, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_state::command::{Command, QueuePolicy, RunSpec};
use akrida_state::requirements::{Requirements, Server, Support};
use akrida_state::worker::WorkerProfile;
use akrida_state::{ClusterState, Entry, cluster_version};

fn build_state(groups: u64) -> ClusterState {
    let tags = |number: u64| vec![format!("group:{}", number % groups).into()];
    let servers = || vec![Server { host: "shop.example.com".into(), port: Some(443) }];
    let runs = (0..100).map(|number| {
        let mut spec = RunSpec::of_one_class("shop", "User", Plan::new(5_000, SpawnRate::ONE_PER_SECOND, None));
        let policy = &mut spec.distribution;
        (policy.workers, policy.select_tags) = (Some(8), tags(number));
        policy.queue = Some(QueuePolicy { max_wait_ms: 1, is_detached: true });
        policy.requirements = Some(Requirements { kind: "scenario".into(), servers: servers() });
        Command::StartRun { run: RunId(number), spec: Box::new(spec) }
    });
    let workers = (0..1_000).map(|number| {
        let support = Support {
            kinds: vec!["locustfile".into(), "scenario".into()],
            has_own_copy: false,
            allowed_servers: servers(),
        };
        let profile = WorkerProfile {
            tags: tags(number),
            users_max: Some(500 << (number % 3)),
            support: Some(Box::new(support)),
            ..WorkerProfile::default()
        };
        Command::RegisterWorker {
            worker: WorkerId(format!("worker-{number}").into()),
            incarnation: Incarnation(1),
            profile,
        }
    });
    let mut state = ClusterState::default();
    for (index, command) in
        (1..).zip([Command::RaiseVersion(cluster_version::NEWEST)].into_iter().chain(runs).chain(workers))
    {
        state.apply(&Entry { index: LogIndex(index), time_ms: 0, request: None, command }).reply.expect("it is valid");
    }
    state
}

#[allow(clippy::disallowed_methods, reason = "a benchmark needs a real clock")]
fn main() -> std::io::Result<()> {
    for groups in [1, 10, 100] {
        let state = build_state(groups);
        let mut times = [(); 101].map(|()| {
            let began = Instant::now();
            black_box(state.queue_with_obstacles());
            began.elapsed()
        });
        times.sort_unstable();
        writeln!(std::io::stdout(), "{groups} groups: median {:?}", times[50])?;
    }
    Ok(())
}
