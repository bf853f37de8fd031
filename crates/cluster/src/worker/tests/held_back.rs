//! Users for which there is no memory do not start, and the figures say so.

use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::stats::measurements::NO_MEMORY_FOR_USERS;

use super::*;

/// The deltas that say that users were held back, by segment, with how often.
fn told(rig: &mut Rig) -> Vec<(u32, u64)> {
    let count = |delta: &Delta| delta.interval.measurements.generator_errors.get(NO_MEMORY_FOR_USERS).copied();
    rig.take_deltas().iter().filter_map(|delta| Some((delta.interval.segment, count(delta)?))).collect()
}

#[test]
fn users_that_are_due_while_there_is_no_memory_start_at_the_spawn_rate_once_there_is() {
    let mut rig = Rig::running(Plan::new(10, rate(10.0), None), None);
    rig.pass(300_000, true);
    rig.give(Input::MayStart(false));
    rig.pass(5 * SECOND, true);
    assert_eq!(rig.users(), [0, 1, 2, 3], "those that run go on");
    let freed_us = rig.now_us;
    rig.give(Input::MayStart(true));
    rig.pass(SECOND, true);
    let expected: Vec<_> = (4..10).map(|user| (user, freed_us + (user - 4) * 100_000)).collect();
    assert_eq!(rig.starts[4..], expected);
}

#[test]
fn what_is_said_of_memory_holds_for_a_run_that_begins_later() {
    let mut rig = Rig::welcomed(None);
    rig.give(Input::MayStart(false));
    rig.hear(begin(Plan::new(10, rate(10.0), None)));
    rig.hear(launch(0));
    rig.pass(SECOND, true);
    assert_eq!(rig.users(), [0_u64; 0]);
}

#[test]
fn a_plan_that_wants_fewer_users_again_takes_the_missing_ones_first() {
    let mut rig = Rig::running(Plan::new(10, rate(10.0), None), None);
    rig.pass(300_000, true);
    rig.give(Input::MayStart(false));
    rig.pass(SECOND, true);
    let plan = Plan::new(10, rate(10.0), None).edited(1_400_000, 4, rate(1_000.0));
    rig.hear(ToWorker::Update { run: RUN, plan, segment: 0 });
    rig.pass(SECOND, true);
    rig.give(Input::MayStart(true));
    rig.pass(SECOND, true);
    assert_eq!((rig.users(), rig.starts.len()), (vec![0, 1, 2, 3], 4));
}

#[test]
fn the_figures_say_once_in_each_segment_that_users_were_held_back() {
    let plan = Plan::new(10, rate(10.0), None);
    let mut rig = Rig::running(plan.clone(), None);
    rig.pass(SECOND / 2, true);
    assert!(told(&mut rig).is_empty());
    rig.give(Input::MayStart(false));
    rig.pass(2 * SECOND, true);
    assert_eq!(told(&mut rig), [(0, 1)]);
    rig.hear(acknowledge(2));
    rig.hear(ToWorker::Update { run: RUN, plan, segment: 1 });
    rig.pass(SECOND, true);
    assert_eq!(told(&mut rig), [(1, 1)]);
}

#[test]
fn each_delta_says_whether_users_are_held_back() {
    let mut rig = Rig::running(Plan::new(10, rate(10.0), None), None);
    rig.pass(SECOND / 2, true);
    rig.give(Input::MayStart(false));
    rig.pass(SECOND, true);
    rig.give(Input::MayStart(true));
    rig.pass(SECOND, true);
    let told: Vec<_> = rig.take_deltas().iter().map(|delta| delta.interval.is_held_back).collect();
    assert_eq!(told, [true, false]);
}

#[test]
fn arrivals_that_find_no_user_for_lack_of_memory_are_told_of_alike() {
    let per_s = ArrivalRate::per_second(100.0).expect("valid");
    let stage = RateStage { from: per_s, to: per_s, length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
    let mut rig = Rig::running(Plan::open(arrivals, None), None);
    rig.late_arrivals = 3;
    rig.pass(SECOND, true);
    assert!(told(&mut rig).is_empty(), "it may have as many users as it is allowed");
    rig.give(Input::MayStart(false));
    rig.pass(SECOND, true);
    assert_eq!(told(&mut rig), [(0, 1)]);
}
