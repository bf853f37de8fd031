//! Arrivals that begin later than the run.

use super::{ArrivalPlan, ArrivalRate, RateStage};

const NO_RATE: ArrivalRate = ArrivalRate { per_million_s: 0 };

impl ArrivalPlan {
    /// A plan that was never edited, so much later.
    pub(in crate::plan) fn delayed(&self, by_us: u64) -> Self {
        let mut delayed = self.clone();
        delayed.stages.insert(0, RateStage { from: NO_RATE, to: NO_RATE, length_us: Some(by_us) });
        delayed
    }

    /// The same settings, without any arrival.
    pub(in crate::plan) fn idle(&self) -> Self {
        Self { stages: vec![RateStage { from: NO_RATE, to: NO_RATE, length_us: None }], ..self.clone() }
    }
}

impl ArrivalRate {
    pub(in crate::plan) fn saturating_add(self, other: Self) -> Self {
        Self { per_million_s: self.per_million_s.saturating_add(other.per_million_s) }
    }
}
