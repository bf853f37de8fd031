use super::*;
use crate::coordinator::plan_clock::PlanClock;
use crate::coordinator::plan_clock::Reading::{Confirmed, Estimated, Unknown};
use crate::coordinator::plan_clock::StoredTimes;

fn now(mono_us: u64) -> Now {
    Now { mono_us, unix_ms: 0 }
}

fn known(live: usize, until_us: u64) -> StoredTimes {
    StoredTimes { live, until_us, has_lost_workers: false, is_launch_recent: true }
}

#[test]
fn a_clock_begins_a_little_before_0_at_the_launch() {
    let clock = PlanClock::launched(RUN, now(1_000_000));
    assert_eq!(clock.read(RUN, 1_000_000), Confirmed(-200_000));
    assert_eq!(clock.read(RUN, 2_200_000), Confirmed(1_000_000));
    assert_eq!(clock.read(RunId(9), 2_200_000), Unknown);
}

#[test]
fn a_majority_decides_by_its_median() {
    let mut clock = PlanClock::unknown(RUN, now(0));
    clock.report(&worker("a"), RUN, Some(5_000_000), now(100_000));
    clock.settle(known(3, 0), now(100_000));
    assert_eq!(clock.read(RUN, 100_000), Unknown, "one of three is too few");
    clock.report(&worker("b"), RUN, Some(90_000_000), now(100_000));
    clock.report(&worker("c"), RUN, Some(5_200_000), now(200_000));
    clock.settle(known(3, 0), now(200_000));
    assert_eq!(clock.read(RUN, 200_000), Confirmed(5_200_000));
    clock.report(&worker("a"), RUN, Some(1), now(300_000));
    clock.settle(known(3, 0), now(300_000));
    assert_eq!(clock.read(RUN, 300_000), Confirmed(5_300_000), "it stays");
}

#[test]
fn a_majority_that_is_ahead_corrects_a_clock_made_of_delayed_reports() {
    let mut clock = PlanClock::unknown(RUN, now(0));
    let mut report = |name, plan_s: u64, mono_s: u64| {
        clock.report(&worker(name), RUN, Some(plan_s * 1_000_000), now(mono_s * 1_000_000));
        clock.settle(known(3, 0), now(mono_s * 1_000_000));
        clock.read(RUN, mono_s * 1_000_000).lower_bound_us().map(|plan_us| plan_us / 1_000_000)
    };
    report("a", 10, 0);
    assert_eq!(report("b", 10, 0), Some(10));
    assert_eq!(report("a", 25, 2), Some(12), "one of three is too few");
    assert_eq!(report("b", 25, 2), Some(25));
}

#[test]
fn a_worker_that_was_lost_before_the_launch_says_nothing_about_it() {
    let mut leader = Leader::preparing(&["a", "b"], Settings::default(), spec(endless()));
    leader.step(Input::Unlinked { worker: worker("b"), incarnation: Incarnation(1), died: true });
    leader.say("a", FromWorker::Ready { run: RUN });
    leader.commit_all();
    leader.fail_over();
    leader.hello("b", 1, Some(Running { run: RUN, plan_us: None }));
    assert_eq!(leader.coordinator.plan_us(RUN, leader.now.mono_us), None);
    leader.hello("a", 1, Some(Running { run: RUN, plan_us: Some(8_000_000) }));
    assert_eq!(leader.coordinator.plan_us(RUN, leader.now.mono_us), Some(8_000_000));
}

#[test]
fn after_a_second_one_report_is_enough() {
    let mut clock = PlanClock::unknown(RUN, now(0));
    clock.report(&worker("a"), RUN, Some(5_000_000), now(0));
    clock.settle(known(9, 0), now(999_999));
    assert_eq!(clock.read(RUN, 999_999), Unknown);
    clock.settle(known(9, 0), now(1_000_000));
    assert_eq!(clock.read(RUN, 1_000_000), Confirmed(6_000_000));
}

#[test]
fn without_any_report_time_goes_on_from_the_statistics_until_there_is_one() {
    let mut clock = PlanClock::unknown(RUN, now(0));
    clock.settle(known(2, 7_000_000), now(9_000_000));
    assert_eq!(clock.read(RUN, 9_000_000), Unknown);
    clock.settle(known(2, 7_000_000), now(10_000_000));
    clock.settle(known(2, 7_000_000), now(11_000_000));
    assert_eq!(clock.read(RUN, 12_000_000), Estimated(9_000_000));
    clock.report(&worker("a"), RUN, Some(20_000_000), now(13_000_000));
    clock.settle(known(2, 7_000_000), now(13_000_000));
    assert_eq!(clock.read(RUN, 13_000_000), Confirmed(20_000_000));
}

#[test]
fn when_all_wait_for_the_launch_it_is_now() {
    let mut clock = PlanClock::unknown(RUN, now(0));
    clock.report(&worker("a"), RUN, None, now(50_000));
    clock.report(&worker("b"), RUN, None, now(50_000));
    clock.settle(known(3, 0), now(50_000));
    assert_eq!(clock.read(RUN, 50_000), Confirmed(-200_000));
}

#[test]
fn a_newcomer_does_not_begin_a_run_again_whose_first_statistics_an_outage_has_lost() {
    let mut leader = Leader::running(&["a"], endless());
    leader.hello("b", 1, None);
    leader.commit_all();
    leader.advance_with(&["a", "b"], akrida_state::limits::REBALANCE_EVERY.as_secs());
    leader.commit_all();
    leader.say("b", FromWorker::Ready { run: RUN });
    leader.commit_all();
    assert_eq!((leader.run().live().count(), leader.run().stats().until_us), (2, 0));
    leader.now.unix_ms += 600_000;
    leader.fail_over();
    leader.hello("b", 1, Some(Running { run: RUN, plan_us: None }));
    leader.advance(limits::PLAN_TIME_WAIT);
    let at = At { now: leader.now, state: &leader.state };
    assert_eq!(leader.coordinator.plan_time(RUN, at), None, "the first worker may still have plan time");
    leader.hello("a", 2, None);
    leader.commit_all();
    let at = At { now: leader.now, state: &leader.state };
    assert_eq!(leader.coordinator.plan_time(RUN, at).map(|time| time.plan_us / 60_000_000), Some(10));
}

/// A new leader with statistics of 3 s, whose wall clock puts plan time at `wall_s`.
fn after_outage(wall_s: i64) -> Leader {
    let mut leader = Leader::running(&["a"], endless());
    for seq in 1..=3 {
        leader.say("a", delta("a", seq, false));
    }
    leader.commit_all();
    leader.now.unix_ms = leader.now.unix_ms.saturating_add_signed(wall_s * 1_000);
    leader.fail_over();
    leader
}

#[test]
fn an_edit_after_an_outage_waits_for_plan_time_and_keeps_its_ramp() {
    let mut leader = after_outage(0);
    let edit = OperatorCommand::Edit { users: 20, rate: SpawnRate::ONE_PER_SECOND };
    for wait in [Duration::ZERO, limits::PLAN_TIME_GUESS_AFTER] {
        leader.advance(wait);
        for order in [edit.clone(), OperatorCommand::Reset] {
            let decision = leader.coordinator.order(order, leader.now, &leader.state);
            assert!(matches!(decision, Ok(Decision::Hold(OperatorCommand::To(RUN, _)))), "{decision:?}");
        }
    }
    leader.hello("a", 1, in_run(Some(40_000_000)));
    leader.order(edit).expect("active");
    leader.commit_all();
    assert_eq!([40, 45, 60].map(|second| leader.run().plan().users_at(second * 1_000_000)), [1, 6, 20]);
}

#[test]
fn a_stop_without_workers_goes_by_the_wall_clock_and_never_prolongs_the_load() {
    for (wall_s, estimated_s, corrected_s) in [(37, 40, 40), (-500, 3, 3), (97, 100, 45), (9_999_999, 3_603, 45)] {
        let mut leader = after_outage(wall_s);
        leader.advance(limits::COMMAND_HOLD);
        leader.order(OperatorCommand::Stop).expect("active");
        leader.commit_all();
        assert_eq!(leader.run().plan().ends_at_us(), Some(estimated_s * 1_000_000));
        leader.fail_over();
        leader.hello("a", 1, in_run(Some(45_000_000)));
        leader.advance(Duration::ZERO);
        leader.commit_all();
        assert_eq!(leader.run().plan().ends_at_us(), Some(corrected_s * 1_000_000));
    }
}

#[test]
fn after_an_outage_of_all_workers_a_new_one_launches_by_the_wall_clock() {
    for (wall_s, expected_s) in [(7_200, 7_210), (-12, 3)] {
        let mut leader = after_outage(wall_s);
        leader.advance(limits::PLAN_TIME_GUESS_AFTER);
        let at = At { now: leader.now, state: &leader.state };
        assert_eq!(leader.coordinator.plan_time(RUN, at), None, "its worker may still have plan time");
        leader.hello("a", 1, Some(Running { run: RUN, plan_us: None }));
        let at = At { now: leader.now, state: &leader.state };
        let plan_s = leader.coordinator.plan_time(RUN, at).map(|time| time.plan_us / 1_000_000);
        assert!(plan_s.is_some_and(|plan_s| plan_s.abs_diff(expected_s) <= 1), "{plan_s:?}");
    }
}

#[test]
fn a_run_ends_if_only_a_clock_that_is_behind_its_statistics_could_measure_the_outage() {
    let mut leader = after_outage(-500);
    leader.advance(limits::PLAN_TIME_GUESS_AFTER);
    leader.told("a");
    leader.hello("a", 1, Some(Running { run: RUN, plan_us: None }));
    leader.say("a", FromWorker::Ready { run: RUN });
    leader.commit_all();
    assert!(!leader.told("a").iter().any(|message| matches!(message, ToWorker::Launch { .. })));
    assert_eq!(leader.run().stop_reason(), Some(StopReason::WorkerLost));
}

#[test]
fn a_wall_clock_decides_nothing() {
    let mut leader = Leader::running(&["a"], ends_after(5));
    leader.now.unix_ms += 1_000_000;
    leader.advance(SECOND);
    assert!(leader.proposals.is_empty());
    leader.now.unix_ms = 0;
    leader.advance(4 * SECOND);
    assert!(matches!(leader.proposals[0], Command::StopRun { at_us: 5_000_000, reason: StopReason::RunTime, .. }));
}
