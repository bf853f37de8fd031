//! Decides which slots must move, as few as possible, so that every worker has its share.

use std::collections::BTreeSet;

use akrida_model::limits::SLOTS;
use akrida_model::plan::assignment::{Donor, SlotRecipient, deal, given_up, quotas, users_in, with_users};
use akrida_model::plan::class_mix::{SlotClasses, exchange};

use super::{NOBODY, STAYS, Slots};
use crate::limits::REBALANCE_SLOTS_DIVISOR;

/// What a participant should have beside the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share {
    /// Which participant.
    pub position: u16,
    /// Its share of the slots.
    pub weight: u64,
    /// The most users that it may run.
    pub users_max: Option<u64>,
    /// Whether it has no memory for all the users that it has: it gets no more slots as long as others have room.
    pub is_full: bool,
}

/// The users that live in the slots.
#[derive(Clone, Debug)]
pub struct PlannedUsers {
    /// The most that the plan has.
    pub count: u64,
    /// Their classes, if every worker is to have the same mix of them.
    pub classes: Option<SlotClasses>,
}

/// Which workers take unassigned slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdoptionPolicy {
    /// A worker that has less than its share, and then one that has room for their users.
    Everybody,
    /// Only this participant, up to its share.
    Only(u16),
    /// No worker: the slots stay unused.
    Nobody,
}

/// Slots that are to change hands.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moves {
    /// From a live owner to a next owner, or to none.
    pub(super) inherited: Vec<(u16, Option<u16>)>,
    /// From unassigned to an owner.
    pub(super) adopted: Vec<(u16, u16)>,
    /// Whether some slots have to move: they are too much for their owner.
    must: bool,
}

impl Moves {
    /// How many slots change hands.
    #[must_use]
    pub fn len(&self) -> usize {
        self.inherited.len() + self.adopted.len()
    }

    /// Whether none does.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Whether they are worth that users stop here and start there.
    #[must_use]
    pub fn are_worth_it(&self) -> bool {
        self.must || !self.adopted.is_empty() || self.len() as u64 >= SLOTS as u64 / REBALANCE_SLOTS_DIVISOR
    }
}

impl Slots {
    /// The fewest moves that give every worker its share of the slots and none too many users. Moves in progress are
    /// left alone.
    #[must_use]
    pub fn moves(&self, shares: &[Share], adopts: AdoptionPolicy, users: &PlannedUsers) -> Moves {
        let held = self.held(shares);
        let in_use = held.iter().map(Vec::len).sum::<usize>();
        let total = if adopts == AdoptionPolicy::Nobody { in_use } else { SLOTS };
        let quotas = quotas_of(total as u64, shares, &held);
        let too_much = self.too_much(shares, &held, users.count);
        let spare = self.spare(&held, &quotas, &too_much, users);
        let nothing_to_adopt = adopts == AdoptionPolicy::Nobody || in_use == SLOTS;
        if nothing_to_adopt && too_much.is_empty() && spare.is_empty() {
            return Moves::default();
        }
        let mut short = short_of(shares, &held, &quotas);
        let mut placing = Placing::new(self, users);
        let (adopted, ownerless) = self.adopt(&mut placing, &mut short, adopts);
        let mut giving = spare;
        giving.extend(&too_much);
        giving.sort();
        let (inherited, staying) = placing.place(&giving, &mut short);
        let mut moves = Moves { adopted, must: !too_much.is_empty(), ..Moves::default() };
        moves.inherited.extend(inherited.into_iter().map(|(slot, next_owner)| (slot, Some(next_owner))));
        // Beyond its share, a worker that has room for them helps with users that would run nowhere.
        let must: Vec<u16> = staying.into_iter().filter(|slot| too_much.contains(slot)).collect();
        let (helped, homeless) = placing.place_by_share(&must, shares);
        moves.inherited.extend(helped.into_iter().map(|(slot, next_owner)| (slot, Some(next_owner))));
        moves.inherited.extend(homeless.into_iter().map(|slot| (slot, None)));
        if adopts == AdoptionPolicy::Everybody {
            let idle: Vec<u16> = ownerless.into_iter().filter(|slot| users_in(*slot, users.count) > 0).collect();
            moves.adopted.extend(placing.place_by_share(&idle, shares).0);
        }
        moves
    }

    /// Assigns slots that have no owner. Also returns those that remain unassigned.
    fn adopt(
        &self,
        placing: &mut Placing<'_>,
        short: &mut [SlotRecipient],
        adopts: AdoptionPolicy,
    ) -> (Vec<(u16, u16)>, Vec<u16>) {
        let nobodys = |slot: &u16| self.owner(*slot) == NOBODY;
        let ownerless: Vec<u16> = (0..self.owners.0.len()).map(|slot| slot as u16).filter(nobodys).collect();
        match adopts {
            AdoptionPolicy::Everybody => placing.place(&ownerless, short),
            AdoptionPolicy::Only(position) => match short.iter_mut().find(|taker| taker.position == position) {
                Some(taker) => placing.place(&ownerless, std::slice::from_mut(taker)),
                None => (Vec::new(), ownerless),
            },
            AdoptionPolicy::Nobody => (Vec::new(), ownerless),
        }
    }

    /// Slots that must move although their owner is alive, because it has more users than it may run; the highest
    /// first.
    fn too_much(&self, shares: &[Share], held: &[Vec<u16>], users: u64) -> BTreeSet<u16> {
        let mut gone = BTreeSet::new();
        for (share, slots) in shares.iter().zip(held) {
            let Some(users_max) = share.users_max else { continue };
            let mut load: u64 = slots.iter().map(|slot| users_in(*slot, users)).sum();
            let runs = |slot: &&u16| self.runs(usize::from(share.position), **slot) && users_in(**slot, users) > 0;
            for slot in slots.iter().rev().filter(runs) {
                if load <= users_max {
                    break;
                }
                load -= users_in(*slot, users);
                gone.insert(*slot);
            }
        }
        gone
    }

    /// What participants have beyond their share and do not give up anyway, ascending.
    fn spare(&self, held: &[Vec<u16>], quotas: &[u64], but_not: &BTreeSet<u16>, users: &PlannedUsers) -> Vec<u16> {
        let giver = |(held, quota): (&Vec<u16>, &u64)| {
            let stays = held.iter().copied().filter(|slot| !but_not.contains(slot));
            // What is still on its way to it cannot go on to another worker.
            let (slots, coming): (Vec<u16>, Vec<u16>) = stays.partition(|slot| self.next_owner(*slot) == STAYS);
            let keeps = quota.saturating_sub(coming.len() as u64);
            (slots.len() as u64 > keeps).then_some(Donor { slots, keeps })
        };
        let beyond = held.iter().zip(quotas).filter(|(held, quota)| held.len() as u64 > **quota);
        given_up(&beyond.filter_map(giver).collect::<Vec<_>>(), users.classes.as_ref())
    }

    /// The slots that each participant has or is to have, ascending.
    fn held(&self, shares: &[Share]) -> Vec<Vec<u16>> {
        let mut held = vec![Vec::new(); shares.len()];
        let positions = shares.iter().map(|share| usize::from(share.position) + 1).max().unwrap_or(0);
        let mut places = vec![None; positions];
        shares.iter().enumerate().for_each(|(at, share)| places[usize::from(share.position)] = Some(at));
        for slot in 0..self.owners.0.len() {
            let holder = usize::from(self.holder(slot as u16));
            if let Some(Some(at)) = places.get(holder) {
                held[*at].push(slot as u16);
            }
        }
        held
    }
}

/// Deals slots to takers as far as the users that they have leave them room.
#[derive(Debug)]
pub(super) struct Placing<'a> {
    users: &'a PlannedUsers,
    /// Users of each participant, by position.
    loads: Vec<u64>,
}

impl<'a> Placing<'a> {
    pub(super) fn new(slots: &Slots, users: &'a PlannedUsers) -> Self {
        let mut placing = Self { users, loads: Vec::new() };
        for slot in with_users(users.count) {
            let holder = slots.holder(slot);
            if holder != NOBODY {
                placing.add(holder, slot);
            }
        }
        placing
    }

    fn add(&mut self, holder: u16, slot: u16) {
        let holder = usize::from(holder);
        if holder >= self.loads.len() {
            self.loads.resize(holder + 1, 0);
        }
        self.loads[holder] += users_in(slot, self.users.count);
    }

    /// Distributes all of `slots` by share. Returns the assignments and the slots left over. A worker that is full gets
    /// only what the others have no room for.
    pub(super) fn place_by_share(&mut self, slots: &[u16], shares: &[Share]) -> (Vec<(u16, u16)>, Vec<u16>) {
        let (full, others): (Vec<Share>, Vec<Share>) = shares.iter().partition(|share| share.is_full);
        let (mut placed, left) = self.place(slots, &mut takers(&others));
        let (rest, left) = self.place(&left, &mut takers(&full));
        placed.extend(rest);
        (placed, left)
    }

    /// Distributes `slots`, the lowest first. Returns the assignments and the slots left over.
    fn place(&mut self, slots: &[u16], takers: &mut [SlotRecipient]) -> (Vec<(u16, u16)>, Vec<u16>) {
        let mut with_room = takers.to_vec();
        for taker in &mut with_room {
            let load = self.loads.get(usize::from(taker.position)).copied().unwrap_or(0);
            taker.users_max = taker.users_max.map(|most| most.saturating_sub(load));
        }
        let users = self.users.count;
        let mut dealt = deal(slots, &mut with_room, users);
        if let Some(classes) = &self.users.classes {
            exchange(&mut dealt, &mut with_room, users, classes);
        }
        takers.iter_mut().zip(&with_room).for_each(|(taker, after)| taker.slots_max = after.slots_max);
        let (mut placed, mut left) = (Vec::with_capacity(slots.len()), Vec::new());
        for (slot, owner) in dealt {
            match owner {
                Some(owner) => placed.push((slot, owner)),
                None => left.push(slot),
            }
        }
        placed.iter().filter(|(slot, _)| users_in(*slot, users) > 0).for_each(|(slot, owner)| self.add(*owner, *slot));
        (placed, left)
    }
}

/// A worker that takes slots by its share, as many as there are.
fn takers(shares: &[Share]) -> Vec<SlotRecipient> {
    let taker = |share: &Share| SlotRecipient {
        position: share.position,
        weight: share.weight,
        slots_max: u64::MAX,
        users_max: share.users_max,
    };
    shares.iter().map(taker).collect()
}

/// How many of so many slots each is to have: by its share, but a worker that is full no more than it has.
fn quotas_of(total: u64, shares: &[Share], held: &[Vec<u16>]) -> Vec<u64> {
    let by_share = quotas(total, &shares.iter().map(|share| share.weight).collect::<Vec<_>>());
    let of_full = by_share
        .iter()
        .zip(shares)
        .zip(held)
        .map(|((quota, share), held)| if share.is_full { (*quota).min(held.len() as u64) } else { 0 });
    let of_full: Vec<u64> = of_full.collect();
    let others: Vec<u64> = shares.iter().map(|share| if share.is_full { 0 } else { share.weight }).collect();
    let of_others = quotas(total - of_full.iter().sum::<u64>(), &others);
    of_full.iter().zip(of_others).map(|(full, other)| full + other).collect()
}

/// Each worker that has less than its quota, with what it lacks.
fn short_of(shares: &[Share], held: &[Vec<u16>], quotas: &[u64]) -> Vec<SlotRecipient> {
    let lacks = held.iter().zip(quotas).map(|(held, quota)| quota.saturating_sub(held.len() as u64));
    let short = takers(shares).into_iter().zip(lacks).filter(|(_, lack)| *lack > 0);
    short.map(|(taker, lack)| SlotRecipient { weight: lack, slots_max: lack, ..taker }).collect()
}
