//! The longest lease that a worker may still hold, which every later leader honours.

use serde::{Deserialize, Serialize};

use crate::ClusterState;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Leases {
    pub longest_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseChange {
    SetLongest { ms: u64 },
}

impl ClusterState {
    #[must_use]
    pub fn leases(&self) -> Leases {
        self.leases
    }

    pub(super) fn change_leases(&mut self, change: &LeaseChange) {
        let LeaseChange::SetLongest { ms } = *change;
        self.leases.longest_ms = ms;
    }
}
