//! Watches the room on a disk that holds files which can be fetched again: the log of a master must be able to grow, or
//! the master ends.

use std::path::Path;
use std::time::Duration;

use akrida_os::disk::{Space, read_space};

use crate::limits;

/// What is left on a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FreeSpace {
    free_bytes: u64,
    /// What such files leave free.
    pub(super) reserve_bytes: u64,
}

impl FreeSpace {
    /// The free space under this directory; `None` if the system does not report it.
    pub(super) fn under(directory: &Path) -> Option<Self> {
        let Space { free_bytes, size_bytes } = read_space(directory)?;
        (size_bytes > 0).then(|| Self::new(size_bytes, free_bytes))
    }

    fn new(size_bytes: u64, free_bytes: u64) -> Self {
        Self { free_bytes, reserve_bytes: limits::disk_reserve_bytes(size_bytes) }
    }

    /// Whether so much more may be written.
    pub(super) fn has(self, bytes: u64) -> bool {
        self.free_bytes >= self.reserve_bytes + bytes
    }

    /// How long files are kept that nothing needs. When the reserve is nearly reached, long enough for an upload that
    /// goes on; when something else has begun to take it, not at all.
    pub(super) fn keeps_unused_for(self) -> Duration {
        if !self.has(0) {
            Duration::ZERO
        } else if !self.has(self.reserve_bytes) {
            limits::CHUNKS_KEPT_UNUSED_SHORT_OF_ROOM
        } else {
            limits::CHUNKS_KEPT_UNUSED
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1024 * 1024;

    #[test]
    fn a_small_disk_has_a_small_reserve() {
        let reserve_of = |size_mib| FreeSpace::new(size_mib * MIB, 0).reserve_bytes / MIB;
        assert_eq!([64, 4_096, 10_240, 4_194_304].map(reserve_of), [16, 1_024, 2_048, 2_048]);
    }

    #[test]
    fn the_less_room_the_sooner_goes_what_nothing_needs() {
        let room = |free_mib| FreeSpace::new(64 * MIB, free_mib * MIB);
        assert_eq!([15, 16, 17].map(|free| room(free).has(MIB)), [false, false, true]);
        let kept = [limits::CHUNKS_KEPT_UNUSED, limits::CHUNKS_KEPT_UNUSED_SHORT_OF_ROOM, Duration::ZERO];
        assert_eq!([32, 31, 15].map(|free| room(free).keeps_unused_for()), kept);
    }
}
