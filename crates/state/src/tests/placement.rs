//! Placement by requirements, spares, and workers on demand.

use super::sharing::{sized, waiting};
use super::*;
use crate::cluster_version::RELEASE_0_3;
use crate::requirements::{Requirements, Server, Support};
use crate::worker::{AvailabilityChange, Unavailability};

fn server(host: &str, port: Option<u16>) -> Vec<Server> {
    vec![Server { host: host.into(), port }]
}

/// A run of 1000 users.
pub(super) fn requiring(kind: &str, workers: u32) -> RunSpec {
    let mut spec = sized(workers);
    spec.distribution.requirements = Some(Requirements { kind: kind.into(), servers: server("shop", Some(80)) });
    spec
}

fn supporting(kinds: &[&str], allowed_servers: Vec<Server>) -> WorkerProfile {
    let support =
        Support { kinds: kinds.iter().map(|kind| (*kind).into()).collect(), allowed_servers, has_own_copy: false };
    WorkerProfile { support: Some(Box::new(support)), ..WorkerProfile::default() }
}

pub(super) fn plain() -> WorkerProfile {
    supporting(&["yaml"], Vec::new())
}

fn holding(users: u64) -> WorkerProfile {
    WorkerProfile { users_max: Some(users), ..plain() }
}

/// Its workers are named a, b, c and so on.
pub(super) fn cluster(profiles: impl IntoIterator<Item = WorkerProfile>) -> Log {
    let mut log = Log::new();
    log.apply(Command::RaiseVersion(RELEASE_0_3)).unwrap();
    ('a'..).zip(profiles).for_each(|(name, profile)| log.register_as(&name.to_string(), 1, profile));
    log
}

fn mark(log: &mut Log, name: &str, unavailability: Option<Unavailability>) {
    log.apply(Command::SetAvailability(vec![AvailabilityChange {
        worker: worker(name),
        incarnation: Incarnation(1),
        unavailability,
    }]))
    .unwrap();
}

fn exclude_first(log: &mut Log) {
    let worker = worker(log.workers_of(1)[0]);
    log.apply(Command::ExcludeWorker { run: RunId(1), worker, reason: "broken".into() }).unwrap();
}

#[test]
fn a_run_gets_the_plainest_worker_that_fits() {
    let (other_port, any_port) = (server("shop", Some(81)), server("shop", None));
    let mut log = cluster([
        supporting(&["python"], Vec::new()),
        supporting(&["yaml"], other_port),
        holding(999),
        plain(),
        supporting(&["python", "yaml"], Vec::new()),
        supporting(&["yaml"], any_port),
    ]);
    mark(&mut log, "d", Some(Unavailability::Unresponsive));
    (1..=2).for_each(|run| log.launch(run, requiring("yaml", 1)));
    assert_eq!([log.workers_of(1), log.workers_of(2)], [["f"], ["e"]]);
    assert_eq!(log.submit(3, requiring("yaml", 1)), Err(Refusal::WorkersTooSmall { users: 1_000 }));
}

#[test]
fn unequal_workers_add_up_and_the_largest_do_if_nothing_is_enough() {
    for (sizes, expected) in
        [([100, 300, 700], ["b", "c"]), ([30, 10, 20], ["a", "c"]), ([9_000, 500, 500], ["b", "c"])]
    {
        let mut log = cluster(sizes.map(holding));
        log.launch(1, waiting(requiring("yaml", 2)));
        assert_eq!(log.workers_of(1), expected);
    }
}

#[test]
fn a_run_waits_for_workers_that_are_not_there_without_blocking_others() {
    let mut log = cluster([plain(), plain(), supporting(&["python"], Vec::new())]);
    mark(&mut log, "b", Some(Unavailability::LowMemory));
    log.submit(1, waiting(requiring("yaml", 2))).unwrap();
    let reason = "waiting for workers: 1 of 2 found, 1 not set up for this kind of test, 1 low on memory";
    assert_eq!(log.start_queued(1).unwrap_err().to_string(), reason);
    log.launch(2, requiring("yaml", 1));
    assert_eq!(log.state.workers_wanted(), [("default".to_owned(), 3)].into());
    mark(&mut log, "b", None);
    assert!(log.submit(3, requiring("yaml", 1)).unwrap_err().is_busy(), "now it reserves");
    log.end(2);
    log.start_queued(1).unwrap();
}

#[test]
fn a_spare_replaces_the_only_worker_before_and_after_the_launch() {
    let mut log = cluster([plain(), plain(), plain()]);
    log.submit(1, requiring("yaml", 1)).unwrap();
    exclude_first(&mut log);
    log.apply(Command::LaunchRun { run: RunId(1) }).unwrap();
    assert_eq!(log.kept(), [0, 65_536]);
    assert_eq!(log.run().excluded().count(), 1, "the replaced one is named");
    assert!(log.lose("b", LossReason::Died).contains(&Effect::BeginRun(RunId(1), vec![2])));
    log.register_as("c", 2, plain());
    assert_eq!((log.workers_of(1), log.run().losses().len()), (vec!["c"], 1), "a restarted worker is its own spare");
}

#[test]
fn a_broken_test_is_not_tried_on_every_worker() {
    let mut log = cluster(vec![plain(); 20]);
    log.submit(1, requiring("yaml", 1)).unwrap();
    while log.state.has_active_run() {
        exclude_first(&mut log);
    }
    assert_eq!(log.run().excluded().count(), 1 + limits::SPARES_PER_WORKER_MAX);
}

#[test]
fn a_test_that_crashes_its_worker_again_and_again_ends() {
    let mut log = cluster([plain()]);
    log.launch(RUN.0, requiring("yaml", 1));
    for incarnation in 2..=3 {
        log.register_as("a", incarnation, plain());
        log.admit("a", incarnation);
    }
    log.register_as("a", 4, plain());
    assert_eq!((log.state.has_active_run(), log.run().losses().len()), (false, 3));
}
