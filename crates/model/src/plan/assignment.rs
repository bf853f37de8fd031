//! Deals slots to workers, in whole numbers, so that every master deals alike.
//!
//! Slots are dealt in ascending order, so that the users of any plan, of which the first ones live in the lowest slots,
//! are shared as evenly as the slots are.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;

use super::class_mix::{CLASS_IMPORTANCE, Group, GroupCounts, SlotClasses};
use super::slots::SLOTS_U64;

/// A worker that takes slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlotRecipient {
    /// Its number.
    pub position: u16,
    /// Its share beside others; more than 0.
    pub weight: u64,
    /// How many slots it takes at most.
    pub slots_max: u64,
    /// How many more users it takes at most; any number if `None`.
    pub users_max: Option<u64>,
}

/// Users of a plan with `users` users that live in a slot.
#[must_use]
pub fn users_in(slot: u16, users: u64) -> u64 {
    users / SLOTS_U64 + u64::from(u64::from(slot) < users % SLOTS_U64)
}

/// The slots that contain any user of a plan with `users` users, ascending. Most plans occupy only a few slots.
pub fn with_users(users: u64) -> impl Iterator<Item = u16> {
    (0..users.min(SLOTS_U64)).map(|slot| slot as u16)
}

/// Assigns slots, given in ascending order, by the recipients' weights: after any number of slots, each recipient has
/// its share to within about one. For a plan with `users` users, no recipient gets more than its capacity; a slot that
/// none can take is assigned to `None`. Each assignment reduces the recipient's remaining capacity.
#[must_use]
pub fn deal(slots: &[u16], takers: &mut [SlotRecipient], users: u64) -> Vec<(u16, Option<u16>)> {
    if takers.first().is_some_and(|first| takers.iter().all(|taker| taker.takes_any_like(first))) {
        return in_turn(slots, takers);
    }
    let mut dealt = vec![0_u64; takers.len()];
    let mut turns: BinaryHeap<_> = (0..takers.len()).map(|at| Reverse((turn(0, takers[at].weight), at))).collect();
    let mut passed_over = Vec::new();
    let mut owners = Vec::with_capacity(slots.len());
    for &slot in slots {
        let load = users_in(slot, users);
        let mut owner = None;
        while let Some(mut next) = turns.peek_mut() {
            let Reverse((_, at)) = *next;
            let taker = &mut takers[at];
            if taker.slots_max == 0 {
                PeekMut::pop(next);
            } else if taker.users_max.is_some_and(|room| load > room) {
                passed_over.push(PeekMut::pop(next));
            } else {
                taker.slots_max -= 1;
                taker.users_max = taker.users_max.map(|room| room - load);
                dealt[at] += 1;
                *next = Reverse((turn(dealt[at], taker.weight), at));
                owner = Some(taker.position);
                break;
            }
        }
        while let Some(turn) = passed_over.pop() {
            turns.push(turn);
        }
        owners.push((slot, owner));
    }
    owners
}

impl SlotRecipient {
    /// Whether it takes any slots at all, and as many as another one.
    fn takes_any_like(&self, other: &Self) -> bool {
        self.weight == other.weight && self.slots_max == u64::MAX && self.users_max.is_none()
    }
}

/// Deals to takers that all take the same: what comes of it is what [`deal`] would come to, sooner.
fn in_turn(slots: &[u16], takers: &[SlotRecipient]) -> Vec<(u16, Option<u16>)> {
    let positions = takers.iter().map(|taker| Some(taker.position)).cycle();
    slots.iter().copied().zip(positions).collect()
}

/// When it is the turn of a taker that has so many slots: the smaller, the sooner.
fn turn(dealt: u64, weight: u64) -> u64 {
    ((2 * dealt + 1) << 40) / weight.max(1)
}

/// Shares of a total by weight, which add up to it; all 0 when there are no weights.
#[must_use]
pub fn quotas(total: u64, weights: &[u64]) -> Vec<u64> {
    let sum: u128 = weights.iter().map(|weight| u128::from(*weight)).sum();
    if sum == 0 {
        return vec![0; weights.len()];
    }
    let exact = |weight: &u64| u128::from(total) * u128::from(*weight);
    let mut shares: Vec<u64> = weights.iter().map(|weight| (exact(weight) / sum) as u64).collect();
    let mut by_rest: Vec<usize> = (0..weights.len()).collect();
    by_rest.sort_by_key(|at| Reverse(exact(&weights[*at]) % sum));
    let left = total - shares.iter().sum::<u64>();
    by_rest.iter().take(left as usize).for_each(|at| shares[*at] += 1);
    shares
}

/// A worker that has more slots than its share.
#[derive(Clone, Debug)]
pub struct Donor {
    /// The slots that it has, ascending.
    pub slots: Vec<u16>,
    pub keeps: u64,
}

/// What givers give up, ascending. Of any number of the lowest slots, each giver keeps its share and the worker that
/// gets the others has its own, to within a few: so the users of small plans are shared as evenly as those of large ones.
/// With `classes`, that holds for each class too.
#[must_use]
pub fn given_up(givers: &[Donor], classes: Option<&SlotClasses>) -> Vec<u16> {
    let beyond = |giver: &Donor| (giver.slots.len() as u64).saturating_sub(giver.keeps);
    let mut beyond: Vec<u64> = givers.iter().map(beyond).collect();
    let total = beyond.iter().sum::<u64>() as i64;
    let all = Group { index: classes.map_or(0, SlotClasses::groups), importance: CLASS_IMPORTANCE };
    // After those of the givers come the counts of what is given, and of all slots so far.
    let (taken, so_far) = (givers.len(), givers.len() + 1);
    let mut counts = GroupCounts::new(givers.len() + 2, all.index + 1);
    let (mut given, mut groups) = (Vec::new(), Vec::new());
    for (slot, giver) in (0..=u16::MAX).zip(by_slot(givers)) {
        groups.clear();
        groups.push(all);
        if let Some(classes) = classes {
            groups.extend(classes.groups_of(slot));
        }
        counts.add(so_far, &groups, 1);
        let Some(at) = giver.map(usize::from) else { continue };
        let keeps = givers[at].keeps as i64;
        // How much further the giver is beyond its share than the takers are, in slots times all slots.
        let lead = |group: &Group| {
            let held = counts.get(at, *group) - counts.get(taken, *group);
            group.importance * (held * SLOTS_U64 as i64 - (keeps - total) * counts.get(so_far, *group))
        };
        if beyond[at] > 0 && (groups.iter().map(lead).sum::<i64>() >= 0 || counts.get(at, all) == keeps) {
            beyond[at] -= 1;
            given.push(slot);
            counts.add(taken, &groups, 1);
        } else {
            counts.add(at, &groups, 1);
        }
    }
    given
}

/// The place of the giver of each slot, up to the highest that has one. No two givers have the same slot.
fn by_slot(givers: &[Donor]) -> Vec<Option<u16>> {
    let highest = givers.iter().filter_map(|giver| giver.slots.last()).max();
    let mut places = vec![None; highest.map_or(0, |slot| usize::from(*slot) + 1)];
    for (at, giver) in givers.iter().enumerate() {
        giver.slots.iter().for_each(|slot| places[usize::from(*slot)] = Some(at as u16));
    }
    places
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn all_slots() -> Vec<u16> {
        (0..=u16::MAX).collect()
    }

    fn takers(weights: &[u64]) -> Vec<SlotRecipient> {
        let taker = |(position, weight): (usize, &u64)| SlotRecipient {
            position: position as u16,
            weight: *weight,
            slots_max: u64::MAX,
            users_max: None,
        };
        weights.iter().enumerate().map(taker).collect()
    }

    fn counts(owners: &[(u16, Option<u16>)], takers: usize) -> Vec<u64> {
        let mut counts = vec![0; takers];
        owners.iter().filter_map(|(_, owner)| *owner).for_each(|owner| counts[usize::from(owner)] += 1);
        counts
    }

    #[test]
    fn equal_takers_take_turns() {
        let owners: Vec<_> = deal(&[0, 1, 2, 3, 4], &mut takers(&[7, 7]), 0).iter().map(|(_, owner)| *owner).collect();
        assert_eq!(owners, [Some(0), Some(1), Some(0), Some(1), Some(0)]);
    }

    #[test]
    fn nobody_gets_more_users_than_it_takes_and_what_is_too_many_goes_to_nobody() {
        let mut few = takers(&[1, 1]);
        (few[0].users_max, few[1].users_max) = (Some(3), Some(10));
        let owners = deal(&all_slots(), &mut few, 20);
        let users = |position| owners[..20].iter().filter(|(_, owner)| *owner == position).count();
        assert_eq!((users(Some(0)), users(Some(1)), users(None)), (3, 10, 7));
        assert!(owners[20..].iter().all(|(_, owner)| owner.is_some()), "slots without users cost nothing");
    }

    #[test]
    fn equal_takers_are_dealt_to_as_all_others() {
        for count in [1, 2, 7] {
            let mut bounded = takers(&vec![3; count]);
            bounded[0].slots_max -= 1;
            assert_eq!(deal(&all_slots(), &mut takers(&vec![3; count]), 0), deal(&all_slots(), &mut bounded, 0));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn any_number_of_users_is_shared_by_weight(
            weights in prop::collection::vec(1_u64..2_000, 1..20), users in 1_usize..65_536,
        ) {
            let owners = deal(&all_slots(), &mut takers(&weights), 0);
            let sum = weights.iter().sum::<u64>() as f64;
            for (count, weight) in counts(&owners[..users], weights.len()).iter().zip(&weights) {
                let exact = users as f64 * *weight as f64 / sum;
                prop_assert!((*count as f64 - exact).abs() <= 1.0 + weights.len() as f64 / 2.0, "{count} of {exact}");
            }
        }

        #[test]
        fn quotas_add_up_and_are_exact_to_within_one(
            total in 0_u64..100_000, weights in prop::collection::vec(0_u64..1_000, 1..20),
        ) {
            let sum = weights.iter().sum::<u64>();
            let shares = quotas(total, &weights);
            prop_assert_eq!(shares.iter().sum::<u64>(), if sum == 0 { 0 } else { total });
            for (share, weight) in shares.iter().zip(&weights) {
                let exact = total as f64 * *weight as f64 / sum.max(1) as f64;
                prop_assert!((*share as f64 - exact).abs() < 1.0);
            }
        }

        #[test]
        fn of_any_first_slots_givers_keep_their_share_and_give_the_rest(
            givers in 1_usize..40, joined in 1_usize..4, first in 1_usize..65_536,
        ) {
            let owners = in_turn(&all_slots(), &takers(&vec![1; givers]));
            let keeps = quotas(SLOTS_U64, &vec![1; givers + joined])[givers];
            let of = |giver| owners.iter().filter(move |(_, owner)| *owner == Some(giver as u16)).map(|(slot, _)| *slot);
            let given = given_up(&(0..givers).map(|giver| Donor { slots: of(giver).collect(), keeps }).collect::<Vec<_>>(), None);
            prop_assert_eq!(given.len() as u64, SLOTS_U64 - keeps * givers as u64);
            let part = first as f64 / SLOTS_U64 as f64;
            let is_near = |count: usize, of_all: u64| (count as f64 - part * of_all as f64).abs() <= 3.0;
            let given_first = given.partition_point(|slot| usize::from(*slot) < first);
            prop_assert!(is_near(given_first, given.len() as u64), "{given_first} of {first} are given");
            for giver in 0..givers {
                let kept = of(giver).filter(|slot| usize::from(*slot) < first && given.binary_search(slot).is_err()).count();
                prop_assert!(is_near(kept, keeps), "{kept} of {first} stay with one of {givers}");
            }
        }
    }
}
