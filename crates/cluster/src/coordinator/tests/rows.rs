use akrida_model::rows::ranges::RowRange;
use akrida_state::command::UniqueFeeder;

use super::*;
use crate::limits::LAST_ROWS_WAIT;

fn with_unique_rows() -> Leader {
    let mut unique = spec(endless());
    unique.distribution.unique_rows = vec![
        Some(UniqueFeeder { rows: 100, recycles: false, ends_with_last_row: true }),
        Some(UniqueFeeder { rows: 100, recycles: true, ends_with_last_row: false }),
    ];
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), unique);
    ["a", "b"].iter().for_each(|name| leader.say(name, FromWorker::Ready { run: RUN }));
    leader.commit_all();
    leader.sent.clear();
    leader
}

fn wish(request: u64) -> FromWorker {
    FromWorker::LeaseRows { run: RUN, feeder: 0, request, used: Vec::new(), want: 10 }
}

/// A worker wants more rows than there are for two.
fn want_most(leader: &mut Leader, name: &str, request: u64) {
    leader.say(name, FromWorker::LeaseRows { run: RUN, feeder: 0, request, used: Vec::new(), want: 60 });
    leader.commit_all();
}

/// Both workers have rows, and the first one finds none left.
fn with_last_rows_leased() -> Leader {
    let mut leader = with_unique_rows();
    [("a", 1), ("b", 1), ("a", 2)].into_iter().for_each(|(name, request)| want_most(&mut leader, name, request));
    leader
}

fn exhausted(at_us: u64) -> FromWorker {
    FromWorker::StopRun { run: RUN, at_us, reason: StopReason::DataExhausted }
}

#[test]
fn rows_are_leased_once_however_often_they_are_asked_for() {
    let mut leader = with_unique_rows();
    leader.say("a", wish(1));
    leader.say("a", wish(1));
    assert_eq!(leader.proposals.len(), 1);
    leader.drop_all();
    leader.say("a", wish(1));
    leader.commit_all();
    let rows = vec![RowRange { low: 0, high: 10 }];
    let answer = ToWorker::Rows { run: RUN, feeder: 0, request: 1, rows };
    assert_eq!(leader.told("a"), std::slice::from_ref(&answer));
    leader.say("a", wish(1));
    leader.commit_all();
    assert_eq!(leader.told("a"), [answer], "the answer was lost");
}

#[test]
fn a_repeat_that_crossed_its_answer_does_not_hold_up_the_next_request() {
    let mut leader = with_unique_rows();
    leader.say("a", wish(1));
    leader.commit_all();
    (1..=3).for_each(|request| leader.say("a", wish(request)));
    leader.commit_all();
    let told = leader.told("a");
    assert!(matches!(told.last(), Some(ToWorker::Rows { request: 2, .. })), "{told:?}");
}

#[test]
fn what_was_not_used_goes_to_others() {
    let mut leader = with_unique_rows();
    leader.say("a", wish(1));
    leader.commit_all();
    leader.say("a", FromWorker::CloseRows { run: RUN, feeder: 0, unused: vec![RowRange { low: 4, high: 10 }] });
    leader.say("b", wish(1));
    leader.commit_all();
    let told = leader.told("b");
    let lowest = RowRange { low: 4, high: 14 };
    assert!(matches!(&told[..], [ToWorker::Rows { rows, .. }] if *rows == [lowest]), "{told:?}");
}

#[test]
fn a_run_ends_with_the_last_row_and_not_when_the_first_worker_finds_none() {
    let mut leader = with_last_rows_leased();
    leader.say("a", exhausted(3_000_000));
    assert!(leader.proposals.is_empty(), "the other one has rows left");
    leader.fail_over();
    ["a", "b"].iter().for_each(|name| leader.hello(name, 1, in_run(Some(5_000_000))));
    want_most(&mut leader, "b", 2);
    leader.say("b", exhausted(5_000_000));
    assert!(leader.proposals.is_empty(), "a new leader has heard of one only");
    leader.say("a", exhausted(3_000_000));
    leader.commit_all();
    assert_eq!(
        (leader.run().phase(), leader.run().stop_reason()),
        (RunPhase::Stopping, Some(StopReason::DataExhausted))
    );
}

#[test]
fn rows_that_went_with_a_worker_are_not_waited_for() {
    let mut leader = with_last_rows_leased();
    leader.say("a", exhausted(3_000_000));
    leader.step(Input::Unlinked { worker: worker("b"), incarnation: Incarnation(1), died: true });
    leader.commit_all();
    leader.say("a", exhausted(3_000_000));
    leader.commit_all();
    assert_eq!(leader.run().phase(), RunPhase::Stopping);
}

#[test]
fn a_worker_that_draws_none_of_its_rows_does_not_keep_a_run_for_ever() {
    let mut leader = with_last_rows_leased();
    leader.say("a", exhausted(1_000_000));
    let wait_s = LAST_ROWS_WAIT.as_secs();
    for second in 1..wait_s {
        if second % 10 == 0 {
            // Of other data, it goes on drawing rows.
            let (request, used) = (second / 10, Vec::new());
            leader.say("b", FromWorker::LeaseRows { run: RUN, feeder: 1, request, used, want: 10 });
        }
        leader.advance_with(&["a", "b"], 1);
    }
    leader.say("a", exhausted(1_000_000));
    assert!(leader.proposals.is_empty(), "it may still draw them");
    leader.advance_with(&["a", "b"], 1);
    leader.say("a", exhausted(1_000_000));
    leader.commit_all();
    assert_eq!(leader.run().phase(), RunPhase::Stopping);
    assert!(leader.run().plan().ends_at_us() > Some(20_000_000), "not in the past: {:?}", leader.run().plan());
}
