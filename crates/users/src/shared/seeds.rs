//! A seed for each user: the same whenever a run has the same seed, and never the same for two users of a run.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use akrida_model::assignment::Assignment;
use akrida_model::ids::UserIndex;
use akrida_model::plan::arrivals::Arrival;
use akrida_model::plan::mixed::finalised;
use akrida_model::plan::slots::SlotSet;
use akrida_model::settings::SEED;

/// The seeds of one worker in one run.
#[derive(Debug)]
pub struct UserSeeds {
    run_seed: u64,
    position: u64,
    /// No other worker has had users in these before.
    first_slots: SlotSet,
    /// How many users of a closed model each index has had here.
    starts: Mutex<HashMap<UserIndex, u64>>,
}

impl UserSeeds {
    /// Those of a process that has all users.
    #[must_use]
    pub fn new(run_seed: u64) -> Self {
        Self { run_seed, position: 0, first_slots: SlotSet::all(), starts: Mutex::default() }
    }

    /// Those of one worker's part of a run.
    #[must_use]
    pub fn from_assignment(assignment: &Assignment) -> Self {
        let run_seed = assignment.settings.get(SEED).unwrap_or(assignment.run.default_seed());
        Self { position: assignment.position as u64, first_slots: assignment.slots.clone(), ..Self::new(run_seed) }
    }

    /// The seed of the next user with this index in a closed model.
    pub(crate) fn take_for_closed(&self, user: UserIndex) -> u64 {
        let mut starts = self.starts.lock().unwrap_or_else(PoisonError::into_inner);
        let number = *starts.entry(user).and_modify(|starts| *starts += 1).or_insert(1);
        let worker = if self.first_slots.owns_user(user.0) { 0 } else { self.position + 1 };
        self.derive(&[user.0, number, worker])
    }

    /// In an open model, each user has a new index.
    pub(crate) fn for_open(&self, user: UserIndex) -> u64 {
        self.derive(&[user.0, 0, self.position])
    }

    /// The same on both sides of a paired run, whichever user serves the arrival. Its index alone can repeat after an edit.
    pub(crate) fn for_paired_task(&self, class: usize, arrival: Arrival) -> u64 {
        self.derive(&[self.position, class as u64, arrival.index, arrival.due_us - arrival.stagger_us])
    }

    /// The seed of the gaps between the arrivals of an arbiter.
    pub fn for_arrivals(&self, arbiter: u64) -> u64 {
        self.derive(&[self.position, arbiter])
    }

    fn derive(&self, parts: &[u64]) -> u64 {
        let mix = |seed: u64| finalised(seed.wrapping_add(0x9e37_79b9_7f4a_7c15));
        parts.iter().fold(mix(self.run_seed), |seed, part| mix(seed ^ part))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn worker(run_seed: u64, position: u64) -> UserSeeds {
        let first_slots = SlotSet::from_fn(|slot| u64::from(slot) % 3 == position);
        UserSeeds { position, first_slots, ..UserSeeds::new(run_seed) }
    }

    #[test]
    fn seeds_differ_between_runs_workers_and_successive_users() {
        let mut seen = BTreeSet::new();
        for seeds in (0..4).flat_map(|run_seed| (0..3).map(move |position| worker(run_seed, position))) {
            for user in (0..50).map(UserIndex) {
                let (first, second) = (seeds.take_for_closed(user), seeds.take_for_closed(user));
                seen.extend([first, second, seeds.for_open(user), seeds.for_arrivals(user.0)]);
            }
        }
        assert_eq!(seen.len(), 4 * 3 * 50 * 4);
    }

    #[test]
    fn a_user_has_the_same_seed_on_one_machine_and_on_its_first_worker() {
        for user in (0..9).map(UserIndex) {
            assert_eq!(UserSeeds::new(7).take_for_closed(user), worker(7, user.0 % 3).take_for_closed(user));
        }
    }
}
