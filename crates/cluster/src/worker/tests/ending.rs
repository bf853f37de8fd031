//! The end of a run for a worker, and the end of a worker.

use akrida_model::stop_reason::StopReason;
use akrida_wire::Greeting;

use super::*;
use crate::limits::{RETIRE_STOP_MAX, RETIRE_WAIT};

/// What a worker that leaves has its users do.
const LEAVES: Output = Output::EndLoad { within_us: Some(RETIRE_STOP_MAX.as_micros() as u64) };

#[test]
fn the_end_of_the_plan_stops_all_users_then_seals_the_last_delta_and_forgets_the_run_once_it_is_safe() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), Some(500_000)), None);
    rig.ends_at_once = false;
    rig.pass(612_000, true);
    assert!(rig.take_outputs().contains(&Output::EndLoad { within_us: None }));
    rig.event(RunEvent::UsersStopped);
    let deltas = rig.take_deltas();
    assert!(deltas[0].last);
    assert_eq!((deltas[0].interval.from_us, deltas[0].interval.to_us), (0, 612_000));
    assert!(rig.hear(acknowledge(1)).contains(&Output::Finished(RUN)));
    assert_eq!(
        rig.worker.hello(),
        Output::Send(FromWorker::Hello(Greeting {
            profile: WorkerProfile::default(),
            running: None,
            greeted_us: 0,
            capabilities: Capabilities::own()
        }))
    );
}

#[test]
fn users_that_stop_while_a_seal_is_under_way_still_get_their_last_delta() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), Some(SECOND)), None);
    rig.pass(0, true);
    let ticked = rig.worker.step(Input::Tick, SECOND);
    assert!(ticked.contains(&Output::Seal) && ticked.contains(&Output::EndLoad { within_us: None }), "{ticked:?}");
    let of_run = |event| Input::OfRun { run: RUN, event };
    assert_eq!(rig.worker.step(of_run(RunEvent::UsersStopped), SECOND + 500), []);
    rig.now_us = SECOND + 500;
    let sealed = Sealed { users: vec![0], ..Sealed::default() };
    rig.event(RunEvent::Sealed(Box::new(sealed)));
    let last: Vec<bool> = rig.take_deltas().iter().map(|delta| delta.last).collect();
    assert_eq!(last.iter().filter(|last| **last).count(), 1, "{last:?}");
}

#[test]
fn a_plan_that_ends_in_the_past_ends_even_without_users() {
    let plan = Plan::new(0, rate(1.0), None);
    let mut rig = Rig::running(plan.clone(), None);
    rig.pass(300_000, true);
    rig.hear(ToWorker::Update { run: RUN, plan: plan.ended_at(100_000), segment: 0 });
    rig.pass(0, true);
    assert!(rig.take_outputs().contains(&Output::EndLoad { within_us: None }));
}

#[test]
fn a_run_that_has_nothing_left_to_do_stops_and_that_is_told_again_until_the_plan_has_an_end() {
    let plan = Plan::new(1, rate(1.0), None);
    let mut rig = Rig::running(plan.clone(), None);
    rig.pass(400_000, true);
    let stop = FromWorker::StopRun { run: RUN, at_us: 400_000, reason: StopReason::DataExhausted };
    let exhausted = || RunEvent::Exhausted(StopReason::DataExhausted);
    let of_another = Input::OfRun { run: RunId(7), event: exhausted() };
    assert_eq!(rig.give(of_another), []);
    assert_eq!(rig.event(exhausted()), [Output::Send(stop.clone())]);
    assert_eq!(rig.event(RunEvent::Exhausted(StopReason::Quit)), [], "it was told");
    rig.take_said();
    rig.pass(SECOND, true);
    assert!(rig.take_said().contains(&stop), "the leader may not have heard it");
    rig.hear(ToWorker::Update { run: RUN, plan: plan.ended_at(400_000), segment: 0 });
    rig.pass(SECOND, true);
    assert!(!rig.take_said().contains(&stop));
}

#[test]
fn another_run_takes_the_place_of_one_that_the_cluster_has_given_up() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    rig.measured = 1;
    rig.pass(2 * SECOND, true);
    let next = Assignment { run: RunId(2), ..assignment(Plan::new(1, rate(1.0), None), SlotSet::all()) };
    let outputs = rig.hear(ToWorker::Begin(Box::new(next)));
    assert!(matches!(outputs[..], [Output::Abandon { run: RUN, lost_deltas: 2 }, Output::Prepare(_)]), "{outputs:?}");
    assert_eq!(rig.event(RunEvent::UsersStopped), [], "what happens in the old one means nothing");
}

#[test]
fn a_run_to_leave_is_forgotten_and_another_one_is_not_touched() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    rig.pass(SECOND, true);
    assert_eq!(rig.hear(ToWorker::Leave { run: RunId(7) }), []);
    let left = rig.hear(ToWorker::Leave { run: RUN });
    assert_eq!(left, [Output::Abandon { run: RUN, lost_deltas: 0 }], "nothing was measured");
    rig.take_outputs();
    rig.pass(10 * SECOND, true);
    assert!(rig.take_outputs().iter().all(|output| matches!(output, Output::Heartbeat { running: None, .. })));
}

#[test]
fn a_worker_that_leaves_says_goodbye_when_its_last_delta_is_safe() {
    let mut rig = Rig::running(Plan::new(5, rate(100.0), None), None);
    rig.pass(SECOND + 500_000, true);
    rig.hear(acknowledge(1));
    rig.take_said();
    assert_eq!(rig.give(Input::Retire), [LEAVES]);
    let deltas = rig.take_deltas();
    assert_eq!((deltas.len(), deltas[0].last), (1, false), "the run goes on elsewhere");
    let outputs = rig.hear(acknowledge(2));
    let goodbye = Output::Send(FromWorker::Goodbye);
    assert_eq!(outputs, [Output::Finished(RUN), goodbye, Output::Retired { lost_deltas: 0 }]);
    assert_eq!(rig.hear(begin(Plan::new(1, rate(1.0), None))), [], "it is gone");
    assert_eq!(rig.worker.next_tick_us(), None);
}

#[test]
fn users_stop_early_enough_for_the_last_delta_of_a_worker_that_leaves_however_long_they_may_take() {
    for run_time_us in [None, Some(SECOND)] {
        let mut rig = Rig::running(Plan::new(5, rate(100.0), run_time_us), None);
        rig.ends_at_once = false;
        rig.pass(SECOND + 500_000, true);
        rig.take_outputs();
        let told = rig.give(Input::Retire);
        let [Output::EndLoad { within_us: Some(within_us) }] = told[..] else { panic!("{told:?}") };
        // They are at tasks that take as long as the stop timeout of the run.
        rig.pass(within_us.min(60 * SECOND), true);
        rig.event(RunEvent::UsersStopped);
        let newest = rig.take_deltas().iter().map(|delta| delta.seq.0).max().expect("what was measured");
        assert!(rig.hear(acknowledge(newest)).contains(&Output::Send(FromWorker::Goodbye)));
        let outputs = rig.take_outputs();
        assert!(outputs.contains(&Output::Retired { lost_deltas: 0 }), "{outputs:?}");
        assert!(!outputs.iter().any(|output| matches!(output, Output::Abandon { .. })), "{outputs:?}");
    }
}

#[test]
fn a_worker_that_leaves_does_not_wait_for_ever() {
    let mut rig = Rig::running(Plan::new(5, rate(100.0), None), None);
    rig.measured = 1;
    rig.pass(SECOND + 500_000, true);
    rig.give(Input::LeaderLost);
    rig.give(Input::Retire);
    rig.take_outputs();
    rig.pass(RETIRE_WAIT.as_micros() as u64, false);
    assert_eq!(rig.take_outputs(), [Output::Abandon { run: RUN, lost_deltas: 2 }, Output::Retired { lost_deltas: 2 }]);
}

#[test]
fn an_idle_worker_leaves_at_once() {
    let mut rig = Rig::welcomed(None);
    assert_eq!(rig.give(Input::Retire), [Output::Send(FromWorker::Goodbye), Output::Retired { lost_deltas: 0 }]);
}

#[test]
fn a_worker_leaves_in_good_order_when_its_masters_say_that_they_end() {
    let mut rig = Rig::welcomed(None);
    assert_eq!(rig.hear(ToWorker::Quit), [Output::Send(FromWorker::Goodbye), Output::Retired { lost_deltas: 0 }]);
    assert_eq!(rig.hear(ToWorker::Quit), [], "said again");
    let mut rig = Rig::running(Plan::new(5, rate(100.0), None), None);
    rig.pass(500_000, true);
    assert_eq!(rig.hear(ToWorker::Quit), [LEAVES], "its users stop first");
}

#[test]
fn a_worker_that_is_not_wanted_stops_its_users_and_ends() {
    let mut rig = Rig::running(Plan::new(5, rate(100.0), None), None);
    rig.pass(500_000, true);
    let refused = rig.hear(ToWorker::Refused { reason: "quarantine".into() });
    let rejected = Output::Rejected { reason: "quarantine".into() };
    assert_eq!(refused, [Output::Abandon { run: RUN, lost_deltas: 0 }, rejected]);
    assert_eq!(rig.hear(begin(Plan::new(1, rate(1.0), None))), []);
}

#[test]
fn a_worker_without_any_master_runs_as_long_as_its_lease_lasts() {
    let mut rig = Rig::running(Plan::new(5, rate(100.0), None), Some(10_000));
    rig.pass(SECOND, true);
    rig.give(Input::LeaderLost);
    let rejected = Output::Rejected { reason: "no master".into() };
    rig.give(Input::Unreachable { reason: "no master".into() });
    rig.pass(9 * SECOND, false);
    assert!(!rig.outputs.contains(&rejected));
    rig.pass(10 * SECOND, false);
    assert!(rig.outputs.contains(&rejected));
}

#[test]
fn only_a_worker_that_something_starts_again_is_killed_by_a_drill() {
    for is_supervised in [false, true] {
        let profile = WorkerProfile { is_supervised, ..WorkerProfile::default() };
        let mut worker = WorkerCore::new(WorkerId("w".into()), Incarnation(1), profile);
        worker.step(Input::LeaderFound, 0);
        let outputs = worker.step(Input::Message(ToWorker::Die), 0);
        assert_eq!(outputs.contains(&Output::Die), is_supervised, "{outputs:?}");
    }
}
