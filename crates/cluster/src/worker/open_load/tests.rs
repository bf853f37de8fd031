use std::collections::BTreeSet;

use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::{ArrivalRate, Distribution, RateStage};
use akrida_model::plan::classes::ClassShare;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::SlotAssignment;

use super::*;

fn assignment(users_max: u64, position: usize, workers: usize) -> Assignment {
    let rate = ArrivalRate::per_second(100.0).expect("valid");
    let stage = RateStage { from: rate, to: rate, length_us: Some(1_000_000) };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Uniform, users_max, LatePolicy::Queue);
    Assignment {
        run: RunId(1),
        bundle: None,
        plan: Plan::open(arrivals.expect("valid"), None),
        shares: vec![ClassShare { fixed_count: 0, weight_milli: 1_000 }],
        slots: SlotAssignment::round_robin(workers).set_of(position),
        epoch: 1,
        position,
        workers,
        segment: 0,
        stop_timeout_ms: 0,
        shares_rows: false,
        keeps_unsent_apart: false,
        warm_up_end_us: None,
        processes: None,
        has_hooks: false,
        max_names: None,
        settings: Default::default(),
        capture: Default::default(),
        is_hosted: false,
    }
}

fn load(users_max: u64, position: usize, workers: usize, place: ArbiterPosition) -> OpenLoad {
    let assignment = assignment(users_max, position, workers);
    let mut load = OpenLoad::new(&assignment, place, 1).expect("an open model");
    load.move_to(assignment.slots, 0);
    load
}

fn loads(users_max: u64, workers: usize, arbiters: u64) -> Vec<OpenLoad> {
    let places = (0..workers).flat_map(|worker| (0..arbiters).map(move |arbiter| (worker, arbiter)));
    places.map(|(worker, arbiter)| load(users_max, worker, workers, ArbiterPosition { arbiter, arbiters })).collect()
}

fn due_by(load: &mut OpenLoad, now_us: u64) -> Vec<u64> {
    std::iter::from_fn(|| load.take_due(now_us)).map(|(arrival, _)| arrival.index).collect()
}

#[test]
fn all_arbiters_together_serve_every_arrival_with_no_more_users_than_allowed_and_one_a_worker_at_least() {
    for (users_max, workers, arbiters) in [(10, 1, 1), (7, 2, 3), (2, 1, 4), (100, 3, 2), (1, 3, 1)] {
        let mut loads = loads(users_max, workers, arbiters);
        let due: usize = loads.iter_mut().map(|load| due_by(load, 2_000_000).len()).sum();
        assert_eq!(due, 100, "the one that is due at the end does not arrive");
        assert_eq!(loads.iter().map(|load| load.users_max).sum::<u64>(), users_max.max(workers as u64));
    }
}

#[test]
fn users_of_different_arbiters_have_different_indices_however_many_workers_come() {
    let early = loads(100, 2, 2);
    let late = load(100, 7, 8, ArbiterPosition { arbiter: 0, arbiters: 2 });
    let mut users = BTreeSet::new();
    for mut load in early.into_iter().chain([late]) {
        assert!(users.insert(load.new_user()) && users.insert(load.new_user()));
    }
    assert_eq!(users.len(), 10);
    assert_eq!(users.iter().take(4).map(|user| user.0).collect::<Vec<_>>(), [0, 1, 2, 3]);
}

#[test]
fn arrivals_change_hands_at_the_instant_of_a_move_whenever_an_arbiter_hears_of_it() {
    let mut loads = loads(100, 2, 2);
    let mut served = Vec::new();
    served.extend(loads.iter_mut().flat_map(|load| due_by(load, 300_000)));
    let (all, none) = (SlotSet::all(), SlotSet::from_fn(|_| false));
    for (at, load) in loads.iter_mut().enumerate() {
        load.move_to(if at < 2 { all.clone() } else { none.clone() }, 500_000);
    }
    served.extend(loads.iter_mut().flat_map(|load| due_by(load, 499_999)));
    assert_eq!(served.len(), 50);
    assert_eq!(loads.iter().map(|load| load.next_due_us()).max(), Some(Some(500_000)));
    assert_eq!(due_by(&mut loads[3], 2_000_000), [0_u64; 0]);
    served.extend(loads.iter_mut().flat_map(|load| due_by(load, 2_000_000)));
    served.sort_unstable();
    assert_eq!(served, (0..100).collect::<Vec<_>>());
    assert_eq!(loads.iter().map(OpenLoad::users_max).collect::<Vec<_>>(), [50, 50, 0, 0]);
}

#[test]
fn an_arbiter_that_hears_of_a_move_too_late_gives_nothing_out_twice() {
    let mut load = load(100, 0, 1, ArbiterPosition { arbiter: 0, arbiters: 1 });
    let before = due_by(&mut load, 600_000);
    load.move_to(SlotSet::all(), 500_000);
    let after = due_by(&mut load, 2_000_000);
    assert_eq!(before.into_iter().chain(after).collect::<Vec<_>>(), (0..100).collect::<Vec<_>>());
}

#[test]
fn an_edit_changes_rate_and_users_and_no_arrival_is_missed_or_served_twice() {
    let mut loads = loads(100, 2, 2);
    let mut served: Vec<u64> = loads.iter_mut().flat_map(|load| due_by(load, 399_999)).collect();
    let edited = assignment(100, 0, 2).plan.edited(500_000, 3, SpawnRate::per_second(200.0).expect("valid"));
    let arrivals = edited.arrivals().expect("an open model");
    loads.iter_mut().for_each(|load| load.take_plan(arrivals.clone(), 500_000));
    served.extend(loads.iter_mut().flat_map(|load| due_by(load, 2_000_000)));
    assert_eq!(loads.iter().map(OpenLoad::users_max).sum::<u64>(), 3);
    served.sort_unstable();
    assert_eq!(served, (0..150).collect::<Vec<_>>(), "50 in the first half of the second, 100 in the other");
}

#[test]
fn an_edit_for_the_start_that_brings_more_arbiters_leaves_each_arrival_to_one_of_them() {
    let prepared = assignment(1, 0, 1);
    let edited = prepared.plan.edited(0, 7, SpawnRate::per_second(100.0).expect("valid"));
    let arrivals = edited.arrivals().expect("an open model");
    for is_launched_before in [false, true] {
        let mut served = Vec::new();
        for arbiter in 0..2 {
            let place = ArbiterPosition { arbiter, arbiters: 2 };
            let mut load = OpenLoad::new(&prepared, place, 1).expect("an open model");
            if is_launched_before {
                load.move_to(SlotSet::all(), 0);
                load.take_plan(arrivals.clone(), 0);
            } else {
                load.take_plan(arrivals.clone(), 0);
                load.move_to(SlotSet::all(), 0);
            }
            served.extend(due_by(&mut load, 2_000_000));
        }
        served.sort_unstable();
        assert_eq!(served, (0..100).collect::<Vec<_>>());
    }
}

#[test]
fn an_edit_heard_of_late_that_brings_more_or_fewer_arbiters_leaves_each_arrival_to_one_of_them() {
    for (before, after) in [(1, 7), (7, 1)] {
        let mut loads = loads(before, 1, 2);
        let edited = assignment(before, 0, 1).plan.edited(300_000, after, SpawnRate::per_second(100.0).expect("valid"));
        let arrivals = edited.arrivals().expect("an open model");
        let mut served = Vec::new();
        for (load, heard_us) in loads.iter_mut().zip([600_000, 640_000]) {
            served.extend(due_by(load, heard_us));
            load.take_plan(arrivals.clone(), 700_000);
        }
        served.extend(loads.iter_mut().flat_map(|load| due_by(load, 2_000_000)));
        served.sort_unstable();
        assert_eq!(served, (0..100).collect::<Vec<_>>(), "from {before} to {after} users");
    }
}

#[test]
fn an_edit_that_is_to_come_when_a_break_ends_leaves_nothing_out() {
    let mut load = load(100, 0, 1, ArbiterPosition { arbiter: 0, arbiters: 1 });
    assert_eq!(due_by(&mut load, 99_999).len(), 10);
    let edited = assignment(100, 0, 1).plan.edited(500_000, 7, SpawnRate::per_second(100.0).expect("valid"));
    load.take_plan(edited.arrivals().expect("an open model").clone(), 500_000);
    load.change_now();
    load.skip_to(200_000);
    assert_eq!(due_by(&mut load, 2_000_000), (20..100).collect::<Vec<_>>());
}

#[test]
fn an_arbiter_that_hears_late_of_a_lower_rate_goes_on_at_that_rate() {
    let mut load = load(100, 0, 1, ArbiterPosition { arbiter: 0, arbiters: 1 });
    assert_eq!(due_by(&mut load, 600_000).len(), 61);
    let edited = assignment(100, 0, 1).plan.edited(100_000, 100, SpawnRate::per_second(10.0).expect("valid"));
    load.take_plan(edited.arrivals().expect("an open model").clone(), 100_000);
    let due: Vec<_> = std::iter::from_fn(|| load.take_due(2_000_000)).map(|(arrival, _)| arrival.due_us).collect();
    assert_eq!(due, [700_000, 800_000, 900_000]);
}

#[test]
fn an_edit_brings_nothing_back_that_was_due_before_a_worker_joined() {
    let place = ArbiterPosition { arbiter: 0, arbiters: 1 };
    let mut load = OpenLoad::new(&assignment(100, 0, 1), place, 1).expect("an open model");
    load.move_to(SlotSet::all(), 500_000);
    assert!(load.take_due(500_000).is_some());
    load.take_plan(assignment(100, 0, 1).plan.arrivals().expect("an open model").clone(), 0);
    assert_eq!(due_by(&mut load, 2_000_000), (51..100).collect::<Vec<_>>());
}

#[test]
fn what_was_due_during_a_break_is_left_out() {
    let mut load = load(100, 0, 1, ArbiterPosition { arbiter: 0, arbiters: 1 });
    assert_eq!(due_by(&mut load, 99_999).len(), 10);
    load.skip_to(500_000);
    assert_eq!(due_by(&mut load, 2_000_000), (50..100).collect::<Vec<_>>());
}

#[test]
fn who_launches_with_the_run_serves_all_and_who_joins_leaves_what_is_due_to_others() {
    for (epoch, late_max_us) in [(1, 1_000_000), (2, HANDOVER_US)] {
        let served = [0, late_max_us, late_max_us + 1].map(|now_us| served_from_us(now_us, epoch));
        assert_eq!(served, [0, 0, late_max_us + 1 + HANDOVER_US]);
    }
}

fn list_staggered_us(assignment: &Assignment, side: Side) -> Vec<u64> {
    let place = ArbiterPosition { arbiter: 0, arbiters: 1 };
    let mut load = OpenLoad::new(assignment, place, 1).expect("an open model").staggered(side, assignment.run);
    load.move_to(assignment.slots.clone(), 0);
    std::iter::from_fn(|| load.take_due(u64::MAX)).map(|(arrival, _)| arrival.due_us).collect()
}

#[test]
fn the_sides_of_a_paired_run_take_turns_at_coming_half_a_gap_later() {
    let [new, old] = [Side::New, Side::Old].map(|side| list_staggered_us(&assignment(10, 0, 1), side));
    assert!(new.len() == 100 && old.len() == 100 && new.iter().zip(&old).all(|(new, old)| new.abs_diff(*old) == 5_000));
    assert!((48..=52).contains(&new.iter().zip(&old).filter(|(new, old)| new > old).count()));
}

#[test]
fn with_random_gaps_the_sides_take_turns_too_and_no_arrival_holds_up_another() {
    let rate = ArrivalRate::per_second(100.0).expect("valid");
    let stage = RateStage { from: rate, to: rate, length_us: Some(10_000_000) };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Poisson, 10, LatePolicy::Queue).expect("valid");
    let assignment = Assignment { plan: Plan::open(arrivals, None), ..assignment(10, 0, 1) };
    let [new, old] = [Side::New, Side::Old].map(|side| list_staggered_us(&assignment, side));
    assert!(new.len() == old.len() && new.is_sorted() && old.is_sorted());
    let pairs = || new.iter().zip(&old).take(900);
    assert!(pairs().all(|(new, old)| new.abs_diff(*old) == 5_000));
    assert!((440..=460).contains(&pairs().filter(|(new, old)| new > old).count()));
}

#[test]
fn each_side_is_the_later_one_in_half_of_a_few_bursts() {
    let assignment = assignment(10, 0, 1);
    let plan = assignment.plan.arrivals().expect("an open model");
    for run in (0..100).map(RunId) {
        let mut stagger = Stagger::new(Side::New, run);
        let is_delayed = |&index: &u64| {
            let arrival = Arrival { index, due_us: index / 40 * 200_000 + index, stagger_us: 0 };
            stagger.advance(arrival, plan);
            stagger.delay(arrival, u64::MAX).stagger_us > 0
        };
        assert_eq!((0..160).filter(is_delayed).count(), 80);
    }
}

#[test]
fn a_delayed_arrival_is_due_when_the_load_ends_and_its_delay_is_no_lag() {
    let assignment = assignment(10, 0, 1);
    let list_us = |side| {
        let place = ArbiterPosition { arbiter: 0, arbiters: 1 };
        let mut load = OpenLoad::new(&assignment, place, 1).expect("an open model").staggered(side, assignment.run);
        load.move_to(assignment.slots.clone(), 0);
        load.end_staggering(3_000);
        std::iter::from_fn(move || load.take_due(3_000)).map(|(arrival, _)| arrival.due_us)
    };
    let mut due_us = Vec::from_iter([Side::New, Side::Old].into_iter().flat_map(list_us));
    due_us.sort_unstable();
    assert_eq!(due_us, [0, 3_000]);
}

#[test]
fn two_paired_runs_that_start_together_meet_both_sides_of_each_other() {
    let list_us = |run| list_staggered_us(&Assignment { run: RunId(run), ..assignment(10, 0, 1) }, Side::New);
    let count_common = |run| list_us(run).into_iter().zip(list_us(run + 1)).filter(|(one, other)| one == other).count();
    let mut percentages = Vec::from_iter((0..100).map(count_common));
    percentages.sort_unstable();
    assert!(percentages[10] >= 25 && percentages[89] <= 75, "{percentages:?}");
}

#[test]
fn a_staggered_arrival_holds_up_no_other_at_a_step_of_the_rate() {
    let stage = |per_s, length_us| {
        let rate = ArrivalRate::per_second(per_s).expect("valid");
        RateStage { from: rate, to: rate, length_us: Some(length_us) }
    };
    let stages = vec![stage(1.0, 1_100_000), stage(100.0, 1_000_000)];
    let arrivals = ArrivalPlan::new(stages, Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
    let assignment = Assignment { plan: Plan::open(arrivals, None), ..assignment(10, 0, 1) };
    assert!([Side::New, Side::Old].into_iter().all(|side| list_staggered_us(&assignment, side).is_sorted()));
}
