//! When the log has grown enough for a snapshot. A master holds it in memory and applies it again at each start, so it
//! should be short; but each snapshot costs as much as the state is large.

use crate::limits;

/// What was applied since the latest snapshot.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogGrowth {
    pub(super) entries: u64,
    pub(super) bytes: usize,
}

impl LogGrowth {
    /// Whether to take the next snapshot. The size of the latest one, 0 if there is none, stands for what it will cost.
    pub(super) fn is_worth_a_snapshot(self, snapshot_bytes: usize, entries_max: u64) -> bool {
        let outweighs_state = self.entries >= limits::RAFT_SNAPSHOT_ENTRIES_MIN
            && self.bytes >= snapshot_bytes.saturating_mul(limits::RAFT_SNAPSHOT_EXPANSION);
        outweighs_state || self.entries >= entries_max || self.bytes >= limits::RAFT_SNAPSHOT_BYTES_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KB: usize = 1024;
    const MB: usize = 1024 * KB;

    /// After how many entries of this size the next snapshot is taken.
    fn entries_until_snapshot(entry_bytes: usize, snapshot_bytes: usize) -> Option<u64> {
        (1..100_000).find(|&entries| {
            let growth = LogGrowth { entries, bytes: entries as usize * entry_bytes };
            growth.is_worth_a_snapshot(snapshot_bytes, limits::RAFT_SNAPSHOT_ENTRIES_MAX)
        })
    }

    #[test]
    fn a_small_state_keeps_a_short_log() {
        assert_eq!(entries_until_snapshot(KB, 0), Some(1_000));
        assert_eq!(entries_until_snapshot(KB, 200 * KB), Some(1_000));
    }

    #[test]
    fn a_larger_state_is_written_when_the_log_is_twice_as_large() {
        assert_eq!(entries_until_snapshot(KB, 3 * MB), Some(6 * 1_024));
    }

    #[test]
    fn the_log_has_bounds_however_large_the_state_is() {
        assert_eq!(entries_until_snapshot(KB, 500 * MB), Some(20_000));
        assert_eq!(entries_until_snapshot(MB, 500 * MB), Some(64));
    }
}
