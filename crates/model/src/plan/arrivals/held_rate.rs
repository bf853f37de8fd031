//! A rate of arrivals that was set by hand while the run went on.

use serde::{Deserialize, Serialize};

use super::{ARRIVAL, ArrivalRate};

/// A rate that holds from an instant on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct HeldRate {
    pub(super) from_us: u64,
    pub(super) rate: ArrivalRate,
    /// The integral of all rates up to its start: whole arrivals, and the rest in 10⁻¹² arrivals.
    arrivals: u64,
    rest: u64,
}

impl HeldRate {
    /// A rate from an instant on at which the integral is `level`.
    pub(super) fn new(from_us: u64, rate: ArrivalRate, level: u128) -> Self {
        Self { from_us, rate, arrivals: (level / ARRIVAL) as u64, rest: (level % ARRIVAL) as u64 }
    }

    /// The integral at its start.
    pub(super) fn level(&self) -> u128 {
        u128::from(self.arrivals) * ARRIVAL + u128::from(self.rest)
    }

    /// The integral at an instant that is not before its start.
    pub(super) fn level_at(&self, at_us: u64) -> u128 {
        self.level() + u128::from(self.rate.per_million_s) * u128::from(at_us.saturating_sub(self.from_us))
    }

    /// The first instant at which the integral reaches a level above that at its start; `None` if it never does.
    pub(super) fn instant_of(&self, level: u128) -> Option<u64> {
        let more = level.saturating_sub(self.level());
        let rate = Some(u128::from(self.rate.per_million_s)).filter(|rate| *rate > 0)?;
        self.from_us.checked_add(u64::try_from(more.div_ceil(rate)).ok()?)
    }
}
