//! The level of detail of measurements: how many names they keep apart, and what an overloaded leader coarsened.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::endpoint::{EndpointKey, EndpointKind};
use super::measurements::EndpointMeasurements;
use crate::limits;

/// The level of detail. All zero below cluster version 5.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resolution {
    /// The run's limit of names, which the leader sets; 0 stands for `limits::ENDPOINTS_LEGACY`.
    pub max_names: u32,
    /// Requests whose latencies the leader rounded to `limits::ROUNDED_LATENCY_DIGITS`.
    pub rounded_requests: u64,
    /// The widest interval that a worker sealed on the leader's order; 0 without such an order.
    pub interval_s: u32,
}

impl Resolution {
    /// Adds that of other measurements.
    pub fn merge(&mut self, other: Self) {
        self.max_names = self.max_names.max(other.max_names);
        self.rounded_requests = self.rounded_requests.saturating_add(other.rounded_requests);
        self.interval_s = self.interval_s.max(other.interval_s);
    }

    /// The significant digits that workers round latencies to in intervals this wide. Width alone saves the leader
    /// little: at three digits, a few hundred latencies share hardly any buckets.
    #[must_use]
    pub fn interval_digits(self) -> u8 {
        match self.interval_s {
            0 | 1 => limits::LATENCY_DIGITS,
            2..10 => limits::ROUNDED_LATENCY_DIGITS,
            _ => 1,
        }
    }

    /// The number of names of each kind that are kept apart.
    #[must_use]
    pub fn names_limit(self) -> usize {
        if self.max_names == 0 { limits::ENDPOINTS_LEGACY } else { self.max_names as usize }
    }
}

/// Decides which new names a table has room for.
#[derive(Clone, Copy, Debug)]
pub struct NameQuota {
    /// By kind.
    left: [usize; 2],
    /// Below cluster version 5, "(other)" takes up a place.
    counts_other: bool,
}

impl NameQuota {
    /// The room left beside the `known` names.
    #[must_use]
    pub fn new(resolution: Resolution, known: &BTreeMap<EndpointKey, EndpointMeasurements>) -> Self {
        let mut quota = Self { left: [resolution.names_limit(); 2], counts_other: resolution.max_names == 0 };
        known.keys().for_each(|key| _ = quota.take(key));
        quota
    }

    /// The row for a name that is not in the table: its own, or "(other)".
    pub fn admit(&mut self, key: &EndpointKey) -> EndpointKey {
        if self.take(key) { key.clone() } else { EndpointKey::other(key.kind) }
    }

    fn take(&mut self, key: &EndpointKey) -> bool {
        let left = &mut self.left[usize::from(key.kind == EndpointKind::Group)];
        let has_room = *left > 0;
        *left -= usize::from(has_room && (self.counts_other || !key.is_other()));
        has_room
    }
}
