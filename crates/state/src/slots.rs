//! The slots of a run: who owns each, and who is to own it next.
//!
//! A slot moves in three steps, each an entry of the log: it gets a next owner; its owner reports that none of its
//! users is left; the next owner becomes its owner. Only an owner whose slot has no next owner may run its users, so no
//! user exists twice. When an owner is dead, its slots are reassigned at once.

mod moves;

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::limits::SLOTS;
use akrida_model::plan::assignment::{users_in, with_users};
use akrida_model::plan::slots::SlotSet;
use akrida_model::plan::spread::Dimension;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use moves::Placing;
pub use moves::{AdoptionPolicy, Moves, PlannedUsers, Share};

/// Whom a slot belongs to that no participant runs.
const NOBODY: u16 = u16::MAX;
/// The next owner of a slot that does not move.
const STAYS: u16 = u16::MAX - 1;

/// The slots of a run. Participants are named by their position.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slots {
    epoch: u64,
    owners: BySlot,
    /// Empty while no slot moves.
    next_owners: BySlot,
    /// In which epoch what a participant may run changed last.
    changed: BTreeMap<u16, u64>,
}

/// A participant for every slot, or nothing at all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct BySlot(Vec<u16>);

impl Slots {
    /// Assigns all slots to participants that run nothing yet. Returns the participants whose slots changed. With
    /// `rotates_rounds`, each round of slots begins with another participant.
    pub(super) fn deal(&mut self, shares: &[Share], users: &PlannedUsers, rotates_rounds: bool) -> Vec<usize> {
        let before: BTreeSet<u16> = self.owners.0.iter().copied().collect();
        (self.owners, self.next_owners) = (BySlot(vec![NOBODY; SLOTS]), BySlot::default());
        let mut all: Vec<u16> = (0..=u16::MAX).collect();
        if rotates_rounds && !shares.is_empty() {
            for round in all.chunks_exact_mut(shares.len()) {
                let first = Dimension::Worker.place(round[0].into(), shares.len());
                round.rotate_right(first);
            }
        }
        let (dealt, _) = Placing::new(self, users).place_by_share(&all, shares);
        dealt.iter().for_each(|(slot, owner)| self.set_owner(*slot, *owner));
        let now = shares.iter().map(|share| share.position);
        self.note_changes(before.into_iter().chain(now).collect())
    }

    /// The number of this distribution.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// In which epoch what a participant may run changed last.
    #[must_use]
    pub fn changed(&self, position: usize) -> u64 {
        self.changed.get(&(position as u16)).copied().unwrap_or(0)
    }

    /// The slots whose users a participant may run.
    #[must_use]
    pub fn kept_by(&self, position: usize) -> SlotSet {
        let Ok(position) = u16::try_from(position) else { return SlotSet::from_bits(Vec::new()) };
        let word = |(word, owners): (usize, &[u16])| {
            // With thousands of participants nearly all words are empty, and this test is vectorised.
            if !owners.iter().fold(false, |found, owner| found | (*owner == position)) {
                return 0;
            }
            let is_kept = |at: &usize| self.runs(position.into(), (word * 64 + at) as u16);
            (0..owners.len()).filter(is_kept).fold(0, |bits, at| bits | (1_u64 << at))
        };
        SlotSet::from_bits(self.owners.0.chunks(64).enumerate().map(word).collect())
    }

    /// Whether a participant may run the users of a slot.
    #[must_use]
    pub fn runs(&self, position: usize, slot: u16) -> bool {
        usize::from(self.owner(slot)) == position && self.next_owner(slot) == STAYS
    }

    /// The participants that have slots which they are to give up.
    #[must_use]
    pub fn givers(&self) -> BTreeSet<usize> {
        if !self.is_moving() {
            return BTreeSet::new();
        }
        self.owned().filter(|(slot, _)| self.next_owner(*slot) != STAYS).map(|(_, owner)| owner).collect()
    }

    /// Whether any slot waits for its owner to give it up.
    #[must_use]
    pub fn is_moving(&self) -> bool {
        !self.next_owners.0.is_empty()
    }

    /// Every slot that a participant owns, with its owner.
    pub fn owned(&self) -> impl Iterator<Item = (u16, usize)> + '_ {
        let owners = self.owners.0.iter().enumerate().filter(|(_, owner)| **owner != NOBODY);
        owners.map(|(slot, owner)| (slot as u16, usize::from(*owner)))
    }

    /// How many of a plan's `users` users no participant runs or is about to run.
    #[must_use]
    pub fn users_of_nobody(&self, users: u64) -> u64 {
        let nobodys = with_users(users).take(self.owners.0.len()).filter(|slot| self.holder(*slot) == NOBODY);
        nobodys.map(|slot| users_in(slot, users)).sum()
    }

    /// Reassigns the slots of a dead participant, whose users are dead too. Moves to it are cancelled. Its slots go to
    /// their next owners, and the rest to the remaining participants by share, or stay unassigned. Returns the
    /// participants whose slots changed.
    pub(super) fn pass_on(&mut self, from: usize, shares: &[Share], users: &PlannedUsers) -> Vec<usize> {
        let from = from as u16;
        let mut concerned = BTreeSet::new();
        let mut ownerless = Vec::new();
        for slot in 0..self.owners.0.len() {
            let slot = slot as u16;
            let (owner, next_owner) = (self.owner(slot), self.next_owner(slot));
            if owner == from && next_owner == STAYS {
                self.set_owner(slot, NOBODY);
                ownerless.push(slot);
            } else if owner == from {
                self.hand_over(slot, next_owner);
                concerned.insert(next_owner);
            } else if next_owner == from {
                self.set_next_owner(slot, STAYS);
                concerned.insert(owner);
            }
        }
        // The first worker gets most of a few users: after another death that is another worker.
        let (before, after) = shares.split_at(shares.partition_point(|share| share.position < from));
        let (dealt, _) = Placing::new(self, users).place_by_share(&ownerless, &[after, before].concat());
        for (slot, owner) in dealt {
            self.set_owner(slot, owner);
            concerned.insert(owner);
        }
        self.note_changes(concerned)
    }

    /// Begins moves. Returns the participants whose slots changed.
    pub(super) fn begin(&mut self, moves: &Moves) -> Vec<usize> {
        let mut concerned = BTreeSet::new();
        for &(slot, next_owner) in &moves.inherited {
            concerned.insert(self.owner(slot));
            self.set_next_owner(slot, next_owner.unwrap_or(NOBODY));
        }
        for &(slot, owner) in &moves.adopted {
            self.set_owner(slot, owner);
            concerned.insert(owner);
        }
        self.note_changes(concerned)
    }

    /// Passes the slots that a participant had to give up as of `epoch`, and in which it has no users left, to their
    /// next owners. Returns the participants whose slots changed; none if `epoch` is outdated.
    pub(super) fn release(&mut self, position: usize, epoch: u64) -> Vec<usize> {
        if epoch < self.changed(position) || !self.is_moving() {
            return Vec::new();
        }
        let mut concerned = BTreeSet::new();
        for slot in 0..self.owners.0.len() {
            let slot = slot as u16;
            let next_owner = self.next_owner(slot);
            if usize::from(self.owner(slot)) == position && next_owner != STAYS {
                self.hand_over(slot, next_owner);
                concerned.insert(next_owner);
            }
        }
        self.note_changes(concerned)
    }

    fn hand_over(&mut self, slot: u16, next_owner: u16) {
        self.set_owner(slot, next_owner);
        self.set_next_owner(slot, STAYS);
    }

    /// Who has a slot, or is to have it.
    pub(super) fn holder(&self, slot: u16) -> u16 {
        match self.next_owner(slot) {
            STAYS => self.owner(slot),
            next_owner => next_owner,
        }
    }

    fn owner(&self, slot: u16) -> u16 {
        self.owners.0.get(usize::from(slot)).copied().unwrap_or(NOBODY)
    }

    fn next_owner(&self, slot: u16) -> u16 {
        self.next_owners.0.get(usize::from(slot)).copied().unwrap_or(STAYS)
    }

    fn set_owner(&mut self, slot: u16, owner: u16) {
        if let Some(entry) = self.owners.0.get_mut(usize::from(slot)) {
            *entry = owner;
        }
    }

    fn set_next_owner(&mut self, slot: u16, next_owner: u16) {
        if self.next_owners.0.is_empty() && next_owner != STAYS {
            self.next_owners.0 = vec![STAYS; SLOTS];
        }
        if let Some(entry) = self.next_owners.0.get_mut(usize::from(slot)) {
            *entry = next_owner;
        }
    }

    fn note_changes(&mut self, mut concerned: BTreeSet<u16>) -> Vec<usize> {
        concerned.remove(&NOBODY);
        if !concerned.is_empty() {
            self.epoch += 1;
        }
        self.changed.extend(concerned.iter().map(|position| (*position, self.epoch)));
        if self.next_owners.0.iter().all(|next_owner| *next_owner == STAYS) {
            self.next_owners.0.clear();
        }
        concerned.into_iter().map(usize::from).collect()
    }
}

impl Serialize for BySlot {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut bytes = vec![0; 2 * self.0.len()];
        for (pair, position) in bytes.chunks_exact_mut(2).zip(&self.0) {
            pair.copy_from_slice(&position.to_le_bytes());
        }
        serializer.serialize_bytes(&bytes)
    }
}

impl<'de> Deserialize<'de> for BySlot {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = serde_bytes::ByteBuf::deserialize(deserializer)?;
        if !bytes.is_empty() && bytes.len() != 2 * SLOTS {
            return Err(serde::de::Error::invalid_length(bytes.len(), &"two bytes for every slot"));
        }
        Ok(Self(bytes.chunks_exact(2).map(|pair| u16::from_le_bytes([pair[0], pair[1]])).collect()))
    }
}

#[cfg(test)]
mod tests;
