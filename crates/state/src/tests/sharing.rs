use akrida_model::hooks::{Hook, HookPlan};
use akrida_model::stop_reason::StopReason;

use super::*;
use crate::cluster_version::RELEASE_0_2;
use crate::command::QueuePolicy;
use crate::hooks::{HookChange, HookJob};
use crate::master_side::{HostAction, HostId, HostKind};
use crate::queue::DequeueReason;

impl Log {
    fn shared(names: &[&str]) -> Self {
        let mut log = Self::with_workers(names);
        log.apply(Command::RaiseVersion(RELEASE_0_2)).expect("rises");
        log
    }

    pub(super) fn submit(&mut self, run: u64, spec: RunSpec) -> Result<Vec<Effect>, Refusal> {
        self.apply(Command::StartRun { run: RunId(run), spec: Box::new(spec) })
    }

    pub(super) fn launch(&mut self, run: u64, spec: RunSpec) {
        self.submit(run, spec).expect("starts");
        self.apply(Command::LaunchRun { run: RunId(run) }).expect("launches");
    }

    pub(super) fn end(&mut self, run: u64) {
        self.apply(Command::EndRun { run: RunId(run), missing: Vec::new() }).expect("is active");
    }

    pub(super) fn start_queued(&mut self, run: u64) -> Result<Vec<Effect>, Refusal> {
        self.apply(Command::StartQueued { run: RunId(run) })
    }

    pub(super) fn workers_of(&self, run: u64) -> Vec<&str> {
        let participants = self.state.open_run(RunId(run)).expect("is open").participants().iter();
        participants.filter(|known| known.is_in()).map(|known| &*known.worker.0).collect()
    }
}

pub(super) fn sized(workers: u32) -> RunSpec {
    let mut spec = spec(LossPolicy::Replace);
    spec.distribution.workers = Some(workers);
    spec
}

pub(super) fn waiting(mut spec: RunSpec) -> RunSpec {
    spec.distribution.queue = Some(QueuePolicy { max_wait_ms: 1_000, is_detached: true });
    spec
}

fn tagged(tag: &str) -> RunSpec {
    let mut spec = spec(LossPolicy::Replace);
    spec.distribution.select_tags = vec![tag.into()];
    spec
}

fn with_tag(tag: &str) -> WorkerProfile {
    WorkerProfile { tags: vec![tag.into()], ..WorkerProfile::default() }
}

#[test]
fn runs_own_their_workers_alone_and_a_start_leaves_the_deltas_of_others_in_order() {
    let mut log = Log::shared(&["a", "b", "c"]);
    log.launch(RUN.0, sized(2));
    log.apply(batch(vec![part("a", 1, 2)])).expect("merges");
    assert_eq!(log.submit(8, sized(2)), Err(Refusal::WorkersBusy { needed: 2, free: 1 }));
    assert_eq!(log.submit(8, spec(LossPolicy::Replace)), Err(Refusal::WorkersBusy { needed: 3, free: 1 }));
    assert_eq!(log.submit(8, waiting(sized(4))), Err(Refusal::TooFewWorkers { needed: 4, connected: 3 }));
    log.launch(8, sized(1));
    assert_eq!((log.workers_of(RUN.0), log.workers_of(8)), (vec!["a", "b"], vec!["c"]));
    assert!(matches!(log.apply(batch(vec![part("a", 1, 1)])), Err(Refusal::OutOfOrder { .. })));
    assert!(matches!(log.apply(batch(vec![part("c", 1, 1)])), Err(Refusal::UnknownWorker { .. })));
    log.apply(batch(vec![part("a", 3, 3)])).expect("continues");
    assert_eq!((log.run().id(), log.requests()), (RUN, 3), "the oldest active run is the default");
}

#[test]
fn a_lost_worker_is_replaced_by_a_free_one_and_by_no_other() {
    let mut log = Log::shared(&["a", "b", "c", "d", "e"]);
    log.launch(RUN.0, sized(2));
    log.launch(8, sized(1));
    assert!(!log.state.needs_rebalance(log.run()), "it has its two workers");
    let other = log.state.open_run(RunId(8)).cloned();
    log.lose("a", LossReason::Died);
    log.apply(Command::Rebalance { run: RUN }).expect("is active");
    assert_eq!(log.workers_of(RUN.0), ["b", "d"]);
    assert_eq!(log.state.open_run(RunId(8)).cloned(), other);
}

#[test]
fn a_run_without_a_number_claims_workers_that_come_later() {
    let mut log = Log::shared(&["a"]);
    log.launch(RUN.0, spec(LossPolicy::Replace));
    log.register("b", 1);
    assert_eq!(log.submit(8, spec(LossPolicy::Replace)), Err(Refusal::RunIsActive));
    assert_eq!(log.submit(8, sized(1)), Err(Refusal::WorkersBusy { needed: 1, free: 0 }));
}

#[test]
fn small_runs_do_not_overtake_a_large_one_but_another_group_does() {
    let mut log = Log::shared(&[]);
    ["a", "b"].iter().for_each(|name| log.register_as(name, 1, with_tag("eu")));
    log.register_as("c", 1, with_tag("us"));
    let one_in_eu =
        || RunSpec { distribution: WorkerPolicy { workers: Some(1), ..tagged("eu").distribution }, ..sized(1) };
    log.launch(1, one_in_eu());
    assert_eq!(log.submit(2, waiting(tagged("eu"))), Ok(Vec::new()));
    assert_eq!(log.submit(3, one_in_eu()), Err(Refusal::WorkersBusy { needed: 1, free: 0 }));
    assert_eq!(log.submit(3, waiting(one_in_eu())), Ok(Vec::new()));
    assert_eq!(log.submit(4, waiting(tagged("us"))), Ok(vec![Effect::BeginRun(RunId(4), vec![0])]));
    assert_eq!(log.state.runs().map(|run| run.id().0).collect::<Vec<_>>(), [4, 1], "queued runs are not listed");
    log.end(1);
    assert!(log.start_queued(3).is_err_and(|refusal| refusal.is_busy()));
    log.start_queued(2).expect("its turn");
    assert_eq!(log.start_queued(2), Err(Refusal::RunWasStarted));
    assert_eq!(log.workers_of(2), ["a", "b"]);
}

#[test]
fn a_queued_run_is_cancelled_by_a_stop_and_the_queue_is_bounded() {
    let mut log = Log::shared(&["a"]);
    log.has_twin = false;
    log.launch(RUN.0, sized(1));
    for run in 0..limits::QUEUED_RUNS_MAX as u64 {
        log.submit(100 + run, waiting(sized(1))).expect("is queued");
    }
    assert_eq!(log.submit(8, waiting(sized(1))), Err(Refusal::QueueIsFull));
    log.apply(Command::StopRun { run: RunId(100), at_us: 0, reason: StopReason::Requested }).expect("cancels");
    assert_eq!(log.state.dequeue_reason(RunId(100)), Some(DequeueReason::Cancelled));
    assert_eq!((log.start_queued(100), log.run().phase()), (Err(Refusal::RunIsCancelled), RunPhase::Active));
    log.submit(8, waiting(sized(1))).expect("has room");
}

#[test]
fn below_version_5_there_is_one_run_and_no_queue() {
    let mut log = Log::with_workers(&[]);
    log.apply(Command::RaiseVersion(RELEASE_0_2 - 1)).expect("rises");
    log.register_as("a", 1, with_tag("eu"));
    log.register_as("b", 1, with_tag("us"));
    log.launch(1, tagged("eu"));
    assert_eq!(log.submit(2, tagged("us")), Err(Refusal::RunIsActive));
    for spec in [sized(1), waiting(tagged("us"))] {
        assert_eq!(log.state.check_start(&spec), Err(Refusal::NotKnownToAll));
    }
}

#[test]
fn a_teardown_keeps_the_workers_of_its_run_and_takes_none_of_another() {
    let mut log = Log::shared(&["a", "b"]);
    log.launch(RUN.0, RunSpec { hooks: HookPlan { teardown_timeout_ms: Some(1), ..HookPlan::default() }, ..sized(1) });
    log.launch(8, sized(1));
    log.end(RUN.0);
    assert!(log.submit(9, sized(1)).is_err_and(|refusal| refusal.is_busy()));
    let job =
        |name| HookJob { seq: 1, hook: Hook::Teardown, worker: worker(name), incarnation: Incarnation(1), at_us: 0 };
    assert!(log.apply(Command::Hook { run: RUN, change: HookChange::Assign(job("b")) }).is_err());
    log.apply(Command::Hook { run: RUN, change: HookChange::Assign(job("a")) }).expect("is its own");
}

#[test]
fn masters_host_one_run_at_a_time_and_a_host_finishes_after_the_next_start() {
    let mut log = Log::shared(&["a", "b"]);
    let mut hosted = sized(1);
    hosted.distribution.master_side = Some(HostKind::Master);
    log.submit(RUN.0, hosted.clone()).expect("starts");
    assert_eq!(log.submit(8, hosted), Err(Refusal::HostIsBusy));
    let host = HostId { kind: HostKind::Master, name: "m".into(), incarnation: Incarnation(1) };
    log.apply(Command::ClaimHost { run: RUN, host, after_epoch: 0, at_us: 0 }).expect("has none");
    log.end(RUN.0);
    log.launch(8, sized(2));
    let action = HostAction::Finish { exit_code: Some(7) };
    log.apply(Command::HostAct { run: RUN, epoch: 1, seq: 1, at_us: 0, action }).expect("is still open");
}

#[test]
fn a_restore_ends_all_runs_and_empties_the_queue() {
    let mut log = Log::shared(&["a", "b"]);
    (1..=3).for_each(|run| _ = log.submit(run, waiting(sized(1))).expect("starts or waits"));
    let (name, host) = ("m".into(), "h".into());
    let id = akrida_model::ids::RaftId(1);
    log.state.restart_with_founder(member::Member { id, name, host, port: 1, web_port: 2, priority: 0 }, 0);
    assert!(!log.state.has_active_run() && log.state.queue().next().is_none());
    assert_eq!(log.state.dequeue_reason(RunId(3)), Some(DequeueReason::Restored));
}

mod extended {
    use super::*;

    #[test]
    fn a_long_run_outlasts_the_history_and_stays_in_it_after_its_end() {
        let mut log = Log::shared(&["a", "b"]);
        log.has_twin = false;
        log.launch(RUN.0, sized(1));
        let short_runs = |log: &mut Log, runs: std::ops::Range<u64>| {
            for run in runs {
                log.launch(run, sized(1));
                log.end(run);
            }
        };
        short_runs(&mut log, 1_000..1_010 + limits::RUNS_KEPT_DEFAULT as u64);
        // A run ends no earlier than its launch, which is shortly after its entry.
        log.time_ms += 1_000;
        log.end(RUN.0);
        assert_eq!(log.run().id(), RUN, "it ended last");
        short_runs(&mut log, 5_000..5_010);
        assert_eq!((log.state.runs().count(), log.state.open_runs().count()), (limits::RUNS_KEPT_DEFAULT as usize, 1));
        assert!(log.state.find_run(RUN).is_some());
    }
}
