use proptest::prelude::*;

use super::super::slots::{SlotAssignment, SlotSet};
use super::*;

fn rate(per_s: f64) -> ArrivalRate {
    ArrivalRate::per_second(per_s).expect("valid")
}

fn stage(from: f64, to: f64, length_us: Option<u64>) -> RateStage {
    RateStage { from: rate(from), to: rate(to), length_us }
}

fn plan(stages: Vec<RateStage>, distribution: Distribution) -> ArrivalPlan {
    ArrivalPlan::new(stages, distribution, 10, LatePolicy::Queue).expect("valid")
}

fn all_of(plan: &ArrivalPlan, workers: usize, arbiters: u64, until_us: u64) -> Vec<Arrival> {
    let mut all = Vec::new();
    for (worker, slots) in SlotAssignment::round_robin(workers).sets().into_iter().enumerate() {
        for arbiter in 0..arbiters {
            let share = ArrivalShare { slots: slots.clone(), arbiter, arbiters };
            let mut source = ArrivalSource::new(plan.clone(), share, 0, 0);
            let mut random = fastrand::Rng::with_seed((worker as u64) << 8 | arbiter);
            let arrivals = std::iter::from_fn(|| source.next(&mut random));
            all.extend(arrivals.take_while(|arrival| arrival.due_us < until_us));
        }
    }
    all.sort_by_key(|arrival| (arrival.due_us, arrival.index));
    all
}

#[test]
fn a_constant_rate_is_even() {
    let plan = plan(vec![stage(4.0, 4.0, None)], Distribution::Uniform);
    let due: Vec<_> = all_of(&plan, 1, 1, 1_000_001).iter().map(|arrival| arrival.due_us).collect();
    assert_eq!(due, [0, 250_000, 500_000, 750_000, 1_000_000]);
    assert_eq!((plan.due_before(1_000_000), plan.due_before(1_000_001)), (4, 5));
    assert_eq!(plan.length(), None);
}

#[test]
fn a_ramp_has_the_area_under_it() {
    let plan = plan(vec![stage(0.0, 100.0, Some(10_000_000))], Distribution::Uniform);
    assert_eq!(plan.due_before(10_000_000), 500);
    assert_eq!(all_of(&plan, 1, 1, 10_000_000).len(), 500);
    let at_half = all_of(&plan, 1, 1, 5_000_000).len();
    assert_eq!(at_half, 125, "a quarter of the area lies in the first half");
}

#[test]
fn stages_follow_each_other_without_a_gap() {
    let stages = vec![stage(10.0, 10.0, Some(1_000_000)), stage(10.0, 30.0, Some(1_000_000)), stage(30.0, 30.0, None)];
    let plan = plan(stages, Distribution::Uniform);
    let instants = [0, 1_000_000, 1_500_000, 2_000_000, 9_000_000];
    assert_eq!(instants.map(|at_us| plan.rate_at(at_us)), [10.0, 10.0, 20.0, 30.0, 30.0].map(rate));
    let due: Vec<_> = all_of(&plan, 1, 1, 3_000_000).iter().map(|arrival| arrival.due_us).collect();
    assert_eq!(due.len(), 10 + 20 + 30);
    assert!(due.windows(2).all(|pair| pair[0] < pair[1]));
}

#[test]
fn an_edit_holds_another_rate_from_its_instant_on() {
    let plan = plan(vec![stage(4.0, 4.0, Some(3_000_000))], Distribution::Uniform);
    let edited = plan.edited(1_100_000, rate(9.0), 5).edited(1_100_000, rate(2.0), 7);
    let due: Vec<_> = all_of(&edited, 1, 1, 3_000_000).iter().map(|arrival| arrival.due_us).collect();
    assert_eq!(due, [0, 250_000, 500_000, 750_000, 1_000_000, 1_400_000, 1_900_000, 2_400_000, 2_900_000]);
    assert_eq!((edited.users_max, edited.length(), edited.peak()), (7, None, rate(4.0)));
    assert_eq!([1_099_999, 1_100_000, 9_000_000].map(|at_us| edited.rate_at(at_us)), [4.0, 2.0, 2.0].map(rate));
}

#[test]
fn many_edits_make_no_endless_plan_and_lose_no_arrival() {
    let mut plan = plan(vec![stage(100.0, 100.0, None)], Distribution::Uniform);
    let (edits, mut due) = (2 * limits::LOAD_STAGES_MAX as u64, 1);
    for edit in 1..=edits {
        let per_s = edit % 7;
        plan = plan.edited(edit * 1_000_000, rate(per_s as f64), 10);
        due += if edit == 1 { 100 } else { (edit - 1) % 7 };
    }
    assert_eq!(plan.held.len(), limits::LOAD_STAGES_MAX);
    let end_us = edits * 1_000_000;
    assert_eq!(plan.due_before(end_us + 1), due);
    assert!((0..end_us).step_by(500_000).all(|at_us| plan.due_before(at_us) <= plan.due_before(at_us + 500_000)));
    let share = ArrivalShare { slots: SlotSet::all(), arbiter: 0, arbiters: 1 };
    let mut source = ArrivalSource::new(plan.edited(end_us, rate(1.0), 10), share, end_us + 1, 0);
    let next = source.next(&mut fastrand::Rng::with_seed(1));
    assert_eq!(next, Some(Arrival { index: due, due_us: end_us + 1_000_000, stagger_us: 0 }));
}

fn instants(plan: &ArrivalPlan, until_us: u64) -> Vec<u64> {
    all_of(plan, 1, 1, until_us).iter().map(|arrival| arrival.due_us).collect()
}

#[test]
fn nothing_is_due_before_there_is_a_rate() {
    let silence = stage(0.0, 0.0, Some(60_000_000));
    let silent = plan(vec![silence], Distribution::Uniform);
    assert_eq!((instants(&silent, u64::MAX), silent.due_before(u64::MAX)), (vec![], 0));
    for next in [stage(2.0, 2.0, None), stage(0.0, 4.0, Some(1_000_000)), stage(4.0, 0.0, Some(1_000_000))] {
        let plan = plan(vec![silence, silence, next], Distribution::Uniform);
        assert_eq!(instants(&plan, 120_100_000), [120_000_000]);
        assert_eq!([0, 1, 120_000_000, 120_000_001].map(|at_us| plan.due_before(at_us)), [0, 0, 0, 1]);
    }
}

#[test]
fn the_first_arrival_of_a_silent_plan_is_due_at_the_first_edit_that_brings_a_rate() {
    let stages = vec![stage(0.0, 0.0, Some(5_000_000)), stage(9.0, 9.0, None)];
    let mut silent = plan(stages, Distribution::Uniform);
    for edit in 1..=2 * limits::LOAD_STAGES_MAX as u64 {
        silent = silent.edited(edit * 1_000_000, rate(0.0), 10);
    }
    assert_eq!((instants(&silent, u64::MAX), silent.due_before(u64::MAX)), (vec![], 0));
    let at_us = silent.edited_at_us() + 1_000_000;
    let edited = silent.edited(at_us, rate(2.0), 10).edited(at_us + 900_000, rate(0.0), 10);
    assert_eq!(instants(&edited, u64::MAX), [at_us, at_us + 500_000]);
    assert_eq!([at_us, at_us + 1, u64::MAX].map(|at_us| edited.due_before(at_us)), [0, 1, 2]);
}

#[test]
fn an_edit_just_after_the_start_of_a_ramp_leaves_its_first_arrival() {
    let ramp = plan(vec![stage(0.0, 1.0, Some(3_600_000_000))], Distribution::Uniform);
    assert_eq!(instants(&ramp.edited(10, rate(0.0), 10), u64::MAX), [0]);
    assert_eq!(instants(&ramp.edited(10, rate(1.0), 10), 2_000_000), [0, 1_000_010]);
}

#[test]
fn impossible_plans_are_refused() {
    let build = |stages| ArrivalPlan::new(stages, Distribution::Uniform, 1, LatePolicy::Drop);
    assert_eq!(build(Vec::new()), None);
    assert_eq!(build(vec![stage(1.0, 1.0, None), stage(1.0, 1.0, None)]), None);
    assert_eq!(build(vec![stage(1.0, 2.0, None)]), None, "a ramp needs a length");
    assert!([-1.0, f64::NAN, f64::INFINITY].iter().all(|rate| ArrivalRate::per_second(*rate).is_none()));
}

#[test]
fn a_poisson_process_has_the_rate_and_the_spread_of_one() {
    let plan = plan(vec![stage(1_000.0, 1_000.0, Some(20_000_000))], Distribution::Poisson);
    let all = all_of(&plan, 2, 2, 20_000_000);
    let expected = 20_000.0_f64;
    assert!((all.len() as f64 - expected).abs() < 5.0 * expected.sqrt(), "{}", all.len());
    let mut windows = vec![0.0_f64; 2_000];
    all.iter().for_each(|arrival| windows[(arrival.due_us / 10_000) as usize] += 1.0);
    let mean = windows.iter().sum::<f64>() / windows.len() as f64;
    let variance = windows.iter().map(|count| (count - mean).powi(2)).sum::<f64>() / windows.len() as f64;
    assert!((0.8..1.25).contains(&(variance / mean)), "variance {variance} of a mean of {mean}");
}

/// What two workers of two arbiters each serve when slots move between them at this instant.
fn all_with_a_move(plan: &ArrivalPlan, moves: impl Fn(u16) -> bool, at_us: u64, end_us: u64) -> Vec<Arrival> {
    let first = SlotSet::from_fn(|slot| slot % 2 == 0);
    let owns = |worker: bool, slot: u16| slot.is_multiple_of(2) == worker;
    let mut all = Vec::new();
    for (worker, arbiter) in [(true, 0), (true, 1), (false, 0), (false, 1)] {
        let before = if worker { first.clone() } else { SlotSet::from_fn(|slot| slot % 2 == 1) };
        let after = SlotSet::from_fn(|slot| owns(worker, slot) != moves(slot));
        let share = |slots| ArrivalShare { slots, arbiter, arbiters: 2 };
        let mut source = ArrivalSource::new(plan.clone(), share(before), 0, 0);
        let mut random = fastrand::Rng::with_seed(u64::from(worker) << 8 | arbiter);
        let mut next = source.next(&mut random);
        while let Some(arrival) = next.filter(|arrival| arrival.due_us < at_us) {
            all.push(arrival);
            next = source.next(&mut random);
        }
        source.change(share(after), at_us);
        let rest = std::iter::from_fn(|| source.next(&mut random));
        all.extend(rest.take_while(|arrival| arrival.due_us < end_us));
    }
    all.sort_by_key(|arrival| (arrival.due_us, arrival.index));
    all
}

#[test]
fn a_poisson_process_keeps_its_rate_when_slots_move() {
    let plan = plan(vec![stage(1_000.0, 1_000.0, Some(20_000_000))], Distribution::Poisson);
    let all = all_with_a_move(&plan, |slot| slot % 4 == 0, 10_000_000, 20_000_000);
    for half in [0..10_000_000, 10_000_000..20_000_000] {
        let count = all.iter().filter(|arrival| half.contains(&arrival.due_us)).count() as f64;
        assert!((count - 10_000.0).abs() < 500.0, "{count} in {half:?}");
    }
}

#[test]
fn the_arbiters_of_a_worker_are_evenly_loaded_whatever_its_slots() {
    let plan = plan(vec![stage(1_000.0, 1_000.0, Some(8_000_000))], Distribution::Uniform);
    for (modulus, rest) in [(1, 0), (2, 1), (3, 0), (4, 2), (8, 5)] {
        let slots = SlotSet::from_fn(|slot| slot % modulus == rest);
        let expected = 8_000.0 / f64::from(modulus) / 4.0;
        for arbiter in 0..4 {
            let share = ArrivalShare { slots: slots.clone(), arbiter, arbiters: 4 };
            let mut source = ArrivalSource::new(plan.clone(), share, 0, 0);
            let count = std::iter::from_fn(|| source.next(&mut fastrand::Rng::with_seed(1))).count() as f64;
            assert!((count - expected).abs() < 5.0 * expected.sqrt(), "{count} of {expected} with {modulus}");
        }
    }
}

/// What two workers of two arbiters each serve when an edit takes effect, on each arbiter so much later than it should.
fn all_with_an_edit(before: &ArrivalPlan, after: &ArrivalPlan, late_us: [u64; 4], end_us: u64) -> Vec<Arrival> {
    let at_us = after.edited_at_us();
    let mut all = Vec::new();
    for (place, late_us) in (0_u64..).zip(late_us) {
        let slots = SlotSet::from_fn(|slot| u64::from(slot) % 2 == place / 2);
        let share = ArrivalShare { slots, arbiter: place % 2, arbiters: 2 };
        let mut source = ArrivalSource::new(before.clone(), share.clone(), 0, 0);
        let mut random = fastrand::Rng::with_seed(place);
        let mut next = source.next(&mut random);
        let mut given_until_us = 0;
        while let Some(arrival) = next.filter(|arrival| arrival.due_us < at_us + late_us) {
            all.push(arrival);
            given_until_us = arrival.due_us + 1;
            next = source.next(&mut random);
        }
        source.take_plan(after.clone());
        source.change(share, given_until_us.max(at_us));
        let rest = std::iter::from_fn(|| source.next(&mut random));
        all.extend(rest.take_while(|arrival| arrival.due_us < end_us));
    }
    all.sort_by_key(|arrival| arrival.index);
    all
}

#[test]
fn a_poisson_process_takes_the_rate_of_an_edit() {
    let before = plan(vec![stage(1_000.0, 1_000.0, None)], Distribution::Poisson);
    let after = before.edited(10_000_000, rate(100.0), 10);
    let all = all_with_an_edit(&before, &after, [0; 4], 110_000_000);
    for part in [0..10_000_000, 10_000_000..110_000_000] {
        let count = all.iter().filter(|arrival| part.contains(&arrival.due_us)).count() as f64;
        assert!((count - 10_000.0).abs() < 500.0, "{count} in {part:?}");
    }
}

/// A rate per second, often none.
fn per_s() -> impl Strategy<Value = u32> {
    prop_oneof![Just(0_u32), 0_u32..2_000]
}

fn edits() -> impl Strategy<Value = Vec<(u64, u32)>> {
    prop::collection::vec((0_u64..8_000_000, per_s()), 1..4)
}

fn stages() -> impl Strategy<Value = Vec<RateStage>> {
    let one = (per_s(), per_s(), 1_u64..5_000_000);
    let one = one.prop_map(|(from, to, length)| stage(f64::from(from), f64::from(to), Some(length)));
    prop::collection::vec(one, 1..4)
}

proptest! {
    #[test]
    fn the_shares_of_all_arbiters_are_the_plan(stages in stages(), workers in 1_usize..5, arbiters in 1_u64..4) {
        let plan = plan(stages, Distribution::Uniform);
        let end_us = plan.length().expect("ends").as_micros() as u64;
        let all = all_of(&plan, workers, arbiters, end_us);
        prop_assert_eq!(all.len() as u64, plan.due_before(end_us));
        prop_assert!(all.iter().enumerate().all(|(at, arrival)| at as u64 == arrival.index));
    }

    #[test]
    fn an_arrival_is_due_when_the_count_says_so(stages in stages(), at_us in 0_u64..10_000_000) {
        let plan = plan(stages, Distribution::Uniform);
        let end_us = plan.length().expect("ends").as_micros() as u64;
        let at_us = at_us.min(end_us);
        prop_assert_eq!(all_of(&plan, 1, 1, at_us).len() as u64, plan.due_before(at_us));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_shares_of_all_arbiters_are_the_edited_plan(
        stages in stages(), edits in edits(), workers in 1_usize..5, arbiters in 1_u64..4,
    ) {
        let first = plan(stages, Distribution::Uniform);
        let edit = |plan: ArrivalPlan, &(at_us, per_s): &(u64, u32)| plan.edited(at_us, rate(f64::from(per_s)), 10);
        let plan = edits.iter().fold(first, edit);
        let all = all_of(&plan, workers, arbiters, 9_000_000);
        prop_assert_eq!(all.len() as u64, plan.due_before(9_000_000));
        prop_assert!(all.iter().enumerate().all(|(at, arrival)| at as u64 == arrival.index));
    }

    #[test]
    fn an_arrival_of_an_edited_plan_is_due_when_the_count_says_so(
        stages in stages(), edits in edits(), at_us in 0_u64..9_000_000,
    ) {
        let first = plan(stages, Distribution::Uniform);
        let edit = |plan: ArrivalPlan, &(at_us, per_s): &(u64, u32)| plan.edited(at_us, rate(f64::from(per_s)), 10);
        let plan = edits.iter().fold(first, edit);
        prop_assert_eq!(instants(&plan, at_us).len() as u64, plan.due_before(at_us));
        let first_us = instants(&plan, 9_000_000).first().copied();
        let counts = first_us.map(|first_us| [first_us, first_us + 1].map(|at_us| plan.due_before(at_us)));
        prop_assert!(counts.is_none_or(|counts| counts == [0, 1]), "{counts:?} around {first_us:?}");
    }

    #[test]
    fn an_edit_changes_nothing_that_was_due_before_it(
        stages in stages(), (at_us, per_s) in (0_u64..8_000_000, per_s()),
    ) {
        let plan = plan(stages, Distribution::Uniform);
        let edited = plan.edited(at_us, rate(f64::from(per_s)), 10);
        prop_assert_eq!(all_of(&plan, 1, 1, at_us), all_of(&edited, 1, 1, at_us));
        let due_in_ten_s = edited.due_before(at_us + 10_000_001) - edited.due_before(at_us + 1);
        prop_assert_eq!(due_in_ten_s, u64::from(per_s) * 10);
    }

    #[test]
    fn no_arrival_is_served_twice_or_missed_when_slots_move(
        stages in stages(), modulus in 1_u16..100, at_us in 0_u64..10_000_000,
    ) {
        let plan = plan(stages, Distribution::Uniform);
        let end_us = plan.length().expect("ends").as_micros() as u64;
        let all = all_with_a_move(&plan, |slot| slot % modulus == 0, at_us.min(end_us), end_us);
        prop_assert_eq!(all.len() as u64, plan.due_before(end_us));
        prop_assert!(all.iter().enumerate().all(|(at, arrival)| at as u64 == arrival.index));
    }

    #[test]
    fn no_arrival_is_missed_at_an_edit_and_those_who_hear_of_it_late_go_on_as_it_says(
        stages in stages(), (at_us, per_s) in (0_u64..8_000_000, per_s()), late in any::<[u16; 4]>(),
    ) {
        let before = plan(stages, Distribution::Uniform);
        let after = before.edited(at_us, rate(f64::from(per_s)), 10);
        let all = all_with_an_edit(&before, &after, [0; 4], 9_000_000);
        prop_assert_eq!(all.len() as u64, after.due_before(9_000_000));
        prop_assert!(all.iter().enumerate().all(|(at, arrival)| at as u64 == arrival.index));
        let all = all_with_an_edit(&before, &after, late.map(|late| u64::from(late) * 10), 9_000_000);
        let heard_us = at_us + u64::from(u16::MAX) * 10;
        let since = |all: Vec<Arrival>| all.into_iter().filter(|arrival| arrival.due_us > heard_us).collect::<Vec<_>>();
        prop_assert_eq!(since(all), since(all_of(&after, 2, 2, 9_000_000)));
    }

    #[test]
    fn what_is_due_before_an_instant_is_left_out(stages in stages(), from_us in 0_u64..10_000_000) {
        let plan = plan(stages, Distribution::Uniform);
        let end_us = plan.length().expect("ends").as_micros() as u64;
        let share = ArrivalShare { slots: SlotSet::all(), arbiter: 0, arbiters: 1 };
        let mut source = ArrivalSource::new(plan.clone(), share, from_us, 0);
        let rest = std::iter::from_fn(|| source.next(&mut fastrand::Rng::with_seed(1)));
        let rest: Vec<_> = rest.take_while(|arrival| arrival.due_us < end_us).collect();
        let expected: Vec<_> =
            all_of(&plan, 1, 1, end_us).into_iter().filter(|arrival| arrival.due_us >= from_us).collect();
        prop_assert_eq!(rest, expected);
    }
}

#[test]
fn a_ramp_down_to_zero_has_as_many_arrivals_as_one_up_from_it() {
    let [zero, four] = [0, 4_000_000].map(ArrivalRate::from_millionths);
    for (from, to) in [(zero, four), (four, zero)] {
        let stages = vec![RateStage { from, to, length_us: Some(6_000_000) }];
        let plan = ArrivalPlan::new(stages, Distribution::Uniform, 1, LatePolicy::Queue).expect("valid");
        assert_eq!(plan.due_before(6_000_000), 12);
    }
}
