use akrida_state::cluster_version::RELEASE_0_2;
use akrida_state::command::QueuePolicy;
use akrida_state::limits::{QUEUE_CLIENT_TIMEOUT, QUEUE_WORKERS_TIMEOUT};
use akrida_state::queue::DequeueReason;

use super::*;

const NEXT: RunId = RunId(2);
const HOUR: Duration = Duration::from_secs(3_600);

impl Leader {
    /// One of two workers prepares [`RUN`] for as long as a test takes.
    fn sharing() -> Self {
        let mut leader = Self::new(Settings { lost_after: HOUR, ready_wait: HOUR, ..Settings::default() });
        leader.proposals.push_back(Command::RaiseVersion(RELEASE_0_2));
        ["a", "b"].iter().for_each(|name| leader.hello(name, 1, None));
        leader.commit_all();
        leader.submit(RUN, 1, None);
        leader
    }

    fn submit(&mut self, run: RunId, workers: u32, queue: Option<(Duration, bool)>) {
        let mut spec = spec(endless());
        spec.distribution.workers = Some(workers);
        spec.distribution.queue =
            queue.map(|(wait, is_detached)| QueuePolicy { max_wait_ms: wait.as_millis() as u64, is_detached });
        self.order(OperatorCommand::Start(run, spec)).expect("starts or waits");
        self.commit_all();
        self.elapse(limits::QUEUE_CHECK_EVERY);
    }

    fn elapse(&mut self, time: Duration) {
        self.now.mono_us += time.as_micros() as u64;
        self.now.unix_ms += time.as_millis() as u64;
        self.step(Input::Tick);
        self.commit_all();
    }

    fn stop(&mut self, run: RunId) {
        self.order(OperatorCommand::To(run, Box::new(OperatorCommand::Stop))).expect("is known");
        self.commit_all();
    }
}

#[test]
fn a_queued_run_starts_at_the_next_tick_after_its_workers_are_free() {
    let mut leader = Leader::sharing();
    leader.submit(NEXT, 2, Some((HOUR, true)));
    leader.stop(RUN);
    leader.elapse(Duration::ZERO);
    assert_eq!(leader.run().id(), NEXT);
    assert_eq!(leader.order(OperatorCommand::Cancel(NEXT)), Err(Refusal::RunWasStarted));
}

#[test]
fn a_run_whose_client_is_silent_keeps_its_place_without_starting_and_then_expires() {
    let mut leader = Leader::sharing();
    leader.submit(NEXT, 2, Some((HOUR, false)));
    leader.submit(RunId(3), 1, Some((HOUR, false)));
    leader.stop(RUN);
    leader.elapse(QUEUE_CLIENT_TIMEOUT - 2 * SECOND);
    leader.step(Input::RenewQueued(RunId(3)));
    leader.elapse(SECOND);
    assert_eq!((leader.state.queue().count(), leader.state.has_active_run()), (2, false));
    leader.elapse(SECOND);
    assert_eq!(leader.state.dequeue_reason(NEXT), Some(DequeueReason::ClientGone));
    leader.elapse(Duration::ZERO);
    assert_eq!(leader.run().id(), RunId(3));
}

#[test]
fn a_new_leader_gives_clients_their_time_again_and_keeps_the_deadline() {
    let mut leader = Leader::sharing();
    leader.submit(NEXT, 2, Some((HOUR, false)));
    leader.submit(RunId(3), 2, Some((QUEUE_CLIENT_TIMEOUT, true)));
    leader.elapse(QUEUE_CLIENT_TIMEOUT / 2);
    leader.fail_over();
    leader.hello("b", 1, None);
    leader.elapse(Duration::ZERO);
    leader.elapse(QUEUE_CLIENT_TIMEOUT - SECOND);
    assert!(leader.state.queued(NEXT).is_some());
    assert_eq!(leader.state.dequeue_reason(RunId(3)), Some(DequeueReason::TimedOut));
}

#[test]
fn a_run_for_which_the_cluster_has_become_too_small_does_not_block_the_queue_for_ever() {
    let mut leader = Leader::sharing();
    leader.submit(NEXT, 2, Some((HOUR, true)));
    leader.say("b", FromWorker::Goodbye);
    leader.commit_all();
    leader.elapse(QUEUE_WORKERS_TIMEOUT - SECOND);
    assert!(leader.state.queued(NEXT).is_some());
    leader.elapse(SECOND);
    assert_eq!(leader.state.dequeue_reason(NEXT), Some(DequeueReason::WorkersGone));
}

#[test]
fn an_order_that_names_no_run_is_refused_while_several_are_active() {
    let mut leader = Leader::sharing();
    leader.submit(NEXT, 1, None);
    let edit = OperatorCommand::Edit { users: 1, rate: SpawnRate::ONE_PER_SECOND };
    for order in [OperatorCommand::Stop, OperatorCommand::Reset, edit] {
        assert_eq!(leader.order(order), Err(Refusal::several_runs([NEXT, RUN].into_iter())));
    }
    leader.stop(NEXT);
    assert_eq!(leader.state.active_runs().map(|run| run.id()).collect::<Vec<_>>(), [RUN]);
    assert_eq!(leader.order(OperatorCommand::Stop), Ok(()));
}
