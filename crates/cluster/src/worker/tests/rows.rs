//! Rows that only one user may have are asked for until the leader answers.

use akrida_model::rows::ranges::RowRange;
use akrida_model::rows::request::RowRequest;

use super::*;
use crate::limits::SAY_AGAIN;

fn range(low: u64, high: u64) -> RowRange {
    RowRange { low, high }
}

fn wanted(want: u64) -> RunEvent {
    RunEvent::Rows(RowRequest::Lease { feeder: 2, used: vec![range(0, 3)], want })
}

fn request(request: u64, want: u64) -> FromWorker {
    FromWorker::LeaseRows { run: RUN, feeder: 2, request, used: vec![range(0, 3)], want }
}

fn rows(request: u64) -> ToWorker {
    ToWorker::Rows { run: RUN, feeder: 2, request, rows: vec![range(3, 9)] }
}

#[test]
fn a_request_is_said_again_with_its_number_until_it_is_answered_and_an_answer_counts_once() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    assert_eq!(rig.event(wanted(10)), [Output::Send(request(1, 10))]);
    rig.take_said();
    rig.pass(SAY_AGAIN.as_micros() as u64, true);
    assert!(rig.take_said().contains(&request(1, 10)));
    rig.give(Input::LeaderFound);
    assert!(rig.hear(welcome(0, None)).contains(&Output::Send(request(1, 10))));
    assert_eq!(rig.hear(rows(2)), []);
    assert_eq!(rig.hear(rows(1)), [Output::GiveRows { feeder: 2, rows: vec![range(3, 9)] }]);
    assert_eq!(rig.hear(rows(1)), []);
    rig.take_said();
    rig.pass(10 * SECOND, true);
    assert!(!rig.take_said().contains(&request(1, 10)));
    assert_eq!(rig.event(wanted(7)), [Output::Send(request(2, 7))]);
}

#[test]
fn a_request_without_a_leader_waits_for_the_next() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    rig.give(Input::LeaderLost);
    assert_eq!(rig.event(wanted(10)), []);
    rig.give(Input::LeaderFound);
    assert!(rig.hear(welcome(0, None)).contains(&Output::Send(request(1, 10))));
}

#[test]
fn what_was_not_used_is_given_back_to_whoever_leads() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    rig.event(wanted(10));
    let close = FromWorker::CloseRows { run: RUN, feeder: 2, unused: vec![range(5, 9)] };
    let closed = rig.event(RunEvent::Rows(RowRequest::Close { feeder: 2, unused: vec![range(5, 9)] }));
    assert_eq!(closed, [Output::Send(close.clone())]);
    rig.give(Input::LeaderFound);
    let outputs = rig.hear(welcome(0, None));
    assert!(outputs.contains(&Output::Send(close)) && !outputs.contains(&Output::Send(request(1, 10))));
}

#[test]
fn what_was_not_used_is_said_as_it_was_although_users_are_stopped_twice() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    let close = FromWorker::CloseRows { run: RUN, feeder: 2, unused: vec![range(5, 9)] };
    rig.event(RunEvent::Rows(RowRequest::Close { feeder: 2, unused: vec![range(5, 9)] }));
    let again = rig.event(RunEvent::Rows(RowRequest::Close { feeder: 2, unused: Vec::new() }));
    assert_eq!(again, [Output::Send(close)]);
}

#[test]
fn users_of_a_run_that_was_given_up_have_no_say_in_the_rows_when_the_worker_joins_it_again() {
    let mut rig = Rig::running(Plan::new(1, rate(1.0), None), None);
    rig.event(wanted(10));
    rig.prepares_at_once = false;
    rig.hear(ToWorker::Leave { run: RUN });
    rig.hear(begin(Plan::new(1, rate(1.0), None)));
    assert_eq!(rig.event(wanted(10)), []);
    assert_eq!(rig.event(RunEvent::Rows(RowRequest::Close { feeder: 2, unused: vec![range(5, 9)] })), []);
    rig.event(RunEvent::Prepared(Ok(())));
    rig.hear(launch(0));
    // A request from before may be applied only now, and whatever has a lower number gets no answer then.
    assert_eq!(rig.event(wanted(10)), [Output::Send(request(2, 10))]);
    rig.give(Input::LeaderFound);
    assert!(rig.hear(welcome(0, None)).contains(&Output::Send(request(2, 10))), "it is said until it is answered");
}
