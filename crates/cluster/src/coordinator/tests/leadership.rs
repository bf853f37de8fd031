use akrida_state::limits::{LAUNCH_AHEAD, LOST_AFTER};

use super::*;
use crate::limits::AWAITED_WORKERS_WAIT;

#[test]
fn a_failover_looks_like_no_loss_and_is_noted_once() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.advance_with(&["a", "b"], 10);
    leader.fail_over();
    leader.advance_with(&[], LOST_AFTER.as_secs() - 1);
    assert!(leader.run().losses().is_empty());
    assert_eq!(leader.run().elections_us().len(), 1);
    leader.advance(SECOND / 2);
    assert!(leader.proposals.is_empty());
    assert_eq!(leader.verdict().0, Verdict::Degraded);
}

#[test]
fn the_note_says_when_the_leader_changed_and_survives_a_lost_proposal() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.fail_over();
    leader.advance(SECOND / 4);
    ["a", "b"].iter().for_each(|name| leader.hello(name, 1, in_run(Some(9_250_000))));
    leader.advance(Duration::from_millis(50));
    leader.drop_all();
    leader.advance(Duration::from_millis(50));
    leader.commit_all();
    assert_eq!(leader.run().elections_us(), [9_000_000]);
}

#[test]
fn without_workers_the_note_is_dated_by_the_wall_clock() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.advance(10 * SECOND);
    leader.fail_over();
    leader.advance(LOST_AFTER / 3);
    leader.commit_all();
    assert_eq!(Vec::from_iter(leader.run().elections_us().iter().map(|at_us| at_us / 1_000_000)), [10]);
}

#[test]
fn known_workers_are_welcomed_without_an_entry_and_go_on_where_they_were() {
    let mut leader = Leader::running(&["a", "b"], endless());
    leader.say("a", delta("a", 1, false));
    leader.commit_all();
    leader.fail_over();
    leader.hello("a", 1, in_run(Some(5_000_000)));
    assert!(leader.proposals.is_empty());
    let told = leader.told("a");
    assert!(matches!(told[0], ToWorker::Welcome { last_seq: Seq(1), .. }), "{told:?}");
    assert!(told.iter().any(|message| matches!(message, ToWorker::Slots { .. })), "{told:?}");
    assert!(told.iter().any(|message| matches!(message, ToWorker::Update { .. })), "{told:?}");
    assert!(!told.iter().any(|message| matches!(message, ToWorker::Begin(_) | ToWorker::Launch { .. })), "{told:?}");
    leader.say("a", delta("a", 2, false));
    leader.commit_all();
    assert_eq!(leader.requests(), 2);
}

#[test]
fn a_run_that_was_being_prepared_is_prepared_by_the_next_leader() {
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), spec(endless()));
    leader.say("a", FromWorker::Ready { run: RUN });
    leader.fail_over();
    leader.hello("a", 1, Some(Running { run: RUN, plan_us: None }));
    leader.hello("b", 1, None);
    let begins = |messages: Vec<ToWorker>| messages.iter().any(|message| matches!(message, ToWorker::Begin(_)));
    assert!(begins(leader.told("a")) && begins(leader.told("b")));
    ["a", "b"].iter().for_each(|name| leader.say(name, FromWorker::Ready { run: RUN }));
    leader.commit_all();
    assert_eq!(leader.run().phase(), RunPhase::Active);
    assert!(leader.run().elections_us().is_empty(), "nothing was measured then");
}

#[test]
fn a_launch_that_was_committed_and_not_said_is_said_by_the_next_leader() {
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), spec(endless()));
    ["a", "b"].iter().for_each(|name| leader.say(name, FromWorker::Ready { run: RUN }));
    leader.commit_all();
    leader.fail_over();
    let waits = Some(Running { run: RUN, plan_us: None });
    ["a", "b"].iter().for_each(|name| leader.hello(name, 1, waits));
    ["a", "b"].iter().for_each(|name| leader.say(name, FromWorker::Ready { run: RUN }));
    let launch = |messages: Vec<ToWorker>| {
        messages.iter().find_map(|message| match message {
            ToWorker::Launch { plan_us, .. } => Some(*plan_us),
            _ => None,
        })
    };
    let ahead_us = -(LAUNCH_AHEAD.as_micros() as i64);
    assert_eq!((launch(leader.told("a")), launch(leader.told("b"))), (Some(ahead_us), Some(ahead_us)));
}

#[test]
fn a_run_ends_although_nobody_comes_back_after_a_failover() {
    let mut leader = Leader::running(&["a", "b"], ends_after(5));
    leader.fail_over();
    for _ in 0..LOST_AFTER.as_secs() + 5 {
        leader.advance(SECOND);
        leader.commit_all();
    }
    assert!(leader.has_ended());
}

#[test]
fn a_leader_that_stood_still_waits_for_its_workers_as_a_new_one_does() {
    let names = ["a", "b"];
    let settings = Settings { lease: Some(10 * SECOND), ..Settings::default() };
    let mut leader = Leader::running_with(&names, settings, ends_after(60));
    leader.advance_with(&names, 5);
    leader.advance(10 * LOST_AFTER);
    leader.commit_all();
    assert_eq!((leader.run().losses().len(), leader.run().elections_us().len()), (0, 1));
    assert_eq!(leader.run().phase(), RunPhase::Stopping, "its time is over");
    leader.advance(SECOND);
    leader.commit_all();
    names.iter().for_each(|name| leader.say(name, delta(name, 1, true)));
    leader.commit_all();
    assert!(leader.has_ended());
    assert_eq!(leader.run().missing(), []);
}

#[test]
fn without_a_run_a_new_leader_soon_gives_up_the_workers_that_it_does_not_hear() {
    let mut leader = Leader::new(Settings::default());
    ["a", "b"].iter().for_each(|name| leader.hello(name, 1, None));
    leader.commit_all();
    let awaits = |leader: &Leader| leader.coordinator.awaits_workers(&leader.state);
    assert!(!awaits(&leader), "it has heard both");
    leader.fail_over();
    leader.hello("a", 1, None);
    assert!(awaits(&leader), "b may come yet");
    leader.advance(AWAITED_WORKERS_WAIT);
    leader.commit_all();
    let is_present = |name| leader.state.worker(&worker(name)).is_some_and(|known| known.is_present);
    assert_eq!((is_present("a"), is_present("b"), awaits(&leader)), (true, false, false));
    assert_eq!(leader.order(OperatorCommand::Start(RUN, spec(endless()))), Ok(()));
    leader.commit_all();
    leader.fail_over();
    assert!(!awaits(&leader), "a run that goes on waits for nobody");
}

#[test]
fn a_leader_that_stood_still_waits_for_the_next_heartbeat_of_workers_without_a_run() {
    let mut leader = Leader::new(Settings { heartbeat: 2 * AWAITED_WORKERS_WAIT, ..Settings::default() });
    leader.hello("a", 1, None);
    leader.commit_all();
    for time in [10 * LOST_AFTER, AWAITED_WORKERS_WAIT] {
        leader.advance(time);
        leader.commit_all();
    }
    assert!(leader.state.worker(&worker("a")).is_some_and(|known| known.is_present));
}
