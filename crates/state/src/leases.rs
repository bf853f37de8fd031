//! The longest lease that a worker may still hold, which every later leader honours.

use akrida_model::layout;
use serde::{Deserialize, Serialize};

/// A lease, and the timers that go with it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct LeaseTerms {
    pub lease_ms: u64,
    /// The interval of the heartbeats that renew it.
    pub heartbeat_ms: u64,
    /// The silence after which a worker with this lease has surely stopped its users.
    pub lost_after_ms: u64,
}

layout!(LeaseTerms { lease_ms, heartbeat_ms, lost_after_ms });

impl LeaseTerms {
    /// The longer of each timer.
    #[must_use]
    pub fn max_each(self, other: Self) -> Self {
        self.combine(other, u64::max)
    }

    /// The shorter of each timer.
    #[must_use]
    pub fn min_each(self, other: Self) -> Self {
        self.combine(other, u64::min)
    }

    fn combine(self, other: Self, pick: fn(u64, u64) -> u64) -> Self {
        Self {
            lease_ms: pick(self.lease_ms, other.lease_ms),
            heartbeat_ms: pick(self.heartbeat_ms, other.heartbeat_ms),
            lost_after_ms: pick(self.lost_after_ms, other.lost_after_ms),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Leases {
    /// Counts the changes.
    pub revision: u64,
    /// `None` until a leader has recorded any.
    pub longest: Option<LeaseTerms>,
}

layout!(Leases { revision, longest });

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseChange {
    /// Has no effect unless the revision is still `seen`: a proposal that had timed out must not undo a later one.
    SetLongest { seen: u64, terms: LeaseTerms },
}
