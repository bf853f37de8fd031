//! Keeps the chunks that the state names on a master's disk, and no others for long.

use std::collections::BTreeSet;
use std::time::Duration;

use akrida_model::chunks::ChunkHash;

use crate::limits::CHUNKS_TIDY_EVERY;

/// Decides when chunks are fetched and removed. Times count from its creation.
#[derive(Debug, Default)]
pub struct Reconciler {
    /// What was last found complete. It stays on disk while it is needed, unless it is damaged.
    complete: Inventory,
    tidied_at: Duration,
}

/// Chunks that a disk is to hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inventory {
    pub chunks: Vec<ChunkHash>,
    /// Counted before the search, so that a chunk that is removed during it causes another one.
    damaged: u64,
}

impl Reconciler {
    /// What to gather, if anything may be missing. `damaged` is how many damaged chunks the disk has removed so far.
    #[must_use]
    pub fn plan(&self, needed: &BTreeSet<ChunkHash>, damaged: u64) -> Option<Inventory> {
        let wanted = Inventory { chunks: needed.iter().copied().collect(), damaged };
        (wanted != self.complete).then_some(wanted)
    }

    /// Takes note that all of a plan is on disk.
    pub fn confirm(&mut self, inventory: Inventory) {
        self.complete = inventory;
    }

    /// Whether to remove unneeded chunks now. If so, the interval begins again.
    pub fn poll_tidy(&mut self, now: Duration) -> bool {
        let is_due = now.saturating_sub(self.tidied_at) >= CHUNKS_TIDY_EVERY;
        if is_due {
            self.tidied_at = now;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunks_are_gathered_until_that_succeeds_and_again_after_damage() {
        let (mut reconciler, needed) = (Reconciler::default(), BTreeSet::from([ChunkHash::compute(b"x")]));
        assert_eq!(reconciler.plan(&BTreeSet::new(), 0), None);
        let plan = reconciler.plan(&needed, 0).unwrap();
        assert_eq!(reconciler.plan(&needed, 0), Some(plan.clone()));
        reconciler.confirm(plan);
        assert_eq!(reconciler.plan(&needed, 0), None);
        assert!(reconciler.plan(&needed, 1).is_some());
    }

    #[test]
    fn the_disk_is_tidied_once_an_interval() {
        let mut reconciler = Reconciler::default();
        let due = [0, 1, 1, 2].map(|intervals| reconciler.poll_tidy(CHUNKS_TIDY_EVERY * intervals));
        assert_eq!(due, [false, true, false, true]);
    }
}
