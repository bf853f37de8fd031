//! The version of a cluster: what its masters may write to the log while they are of different builds.
//!
//! A master that ignores a command or a field diverges from the others. So a leader writes none that the cluster's version
//! lacks, and raises that version, by a command, once every master has announced a higher one.

use crate::ClusterState;

/// The highest version that this build knows.
pub const NEWEST: u32 = RELEASE_0_5;

/// The lowest version of a master that can connect to this build. Logs and snapshots of earlier ones are only read.
pub const OLDEST: u32 = RELEASE_0_2;

/// The version of release 0.2.0. Below it, a cluster has one run at a time, no queue and no named scenarios.
pub const RELEASE_0_2: u32 = 5;

/// The version of release 0.3.0.
pub const RELEASE_0_3: u32 = 6;

/// The version of release 0.4.0.
pub const RELEASE_0_4: u32 = 7;

/// The version that has all that release 0.5.0 adds. It may change until that release.
pub const RELEASE_0_5: u32 = 8;

/// The highest version that all masters know, of what each has announced. One that is away may come back with the oldest.
#[must_use]
pub fn find_common(announced: impl IntoIterator<Item = Option<u32>>) -> u32 {
    announced.into_iter().min().flatten().unwrap_or(OLDEST)
}

impl ClusterState {
    /// What may be used in this cluster.
    #[must_use]
    pub fn cluster_version(&self) -> u32 {
        self.cluster_version
    }

    /// It is never lowered: what is in the log and in snapshots stays there.
    pub(super) fn raise_version(&mut self, to: u32) {
        self.cluster_version = self.cluster_version.max(to);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_build_decides_and_one_that_is_away_may_be_it() {
        assert_eq!(find_common([Some(7), Some(6), Some(7)]), 6);
        assert_eq!(find_common([Some(6), None, Some(6)]), OLDEST);
    }

    #[test]
    fn a_version_is_never_lowered() {
        let mut state = ClusterState::default();
        state.raise_version(2);
        state.raise_version(1);
        assert_eq!(state.cluster_version(), 2);
    }
}
