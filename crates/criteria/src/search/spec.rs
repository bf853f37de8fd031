//! The specification of a capacity search.

use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use serde::Deserialize;

use super::SECOND_US;
use crate::threshold::{Judged, Threshold};

/// What `load.search` of a scenario asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct SearchSpec {
    /// The first rate, above 0.
    pub lowest: ArrivalRate,
    /// The highest rate that is tried, above `lowest`.
    pub highest: ArrivalRate,
    /// How long a step is measured; at least 2.
    pub step_s: u64,
    /// How long a step runs before it is measured.
    pub settle_s: u64,
    /// How far the lowest rate that fails may be above the result, in millionths of the result.
    pub precision_ppm: u64,
    /// How long after a step the target may take to recover.
    pub recovery_s: u64,
    /// Whether a step also fails on a gap in its thresholds. From cluster version 6 on.
    #[serde(default)]
    pub is_strict: bool,
}

akrida_model::layout!(SearchSpec { lowest, highest, step_s, settle_s, precision_ppm, recovery_s } since 6 { is_strict });

impl SearchSpec {
    /// The arrivals with which the run starts: the first step, and then none.
    #[must_use]
    pub fn first_plan(&self, distribution: Distribution, users_max: u64, late: LatePolicy) -> Option<ArrivalPlan> {
        let stage = RateStage { from: self.lowest, to: self.lowest, length_us: None };
        let plan = ArrivalPlan::new(vec![stage], distribution, users_max, late)?;
        Some(plan.edited((self.settle_s + self.step_s) * SECOND_US, ArrivalRate::ZERO, users_max))
    }

    /// Checks that a threshold can fail within a step.
    ///
    /// # Errors
    /// The reason why it cannot.
    pub fn check_threshold(&self, threshold: &Threshold) -> Result<(), String> {
        let Judged::Sustained { violated_s } = threshold.judged else { return Ok(()) };
        let (needed_s, step_s) = (u64::from(violated_s) + u64::from(threshold.after_s), self.step_s);
        if needed_s <= step_s {
            return Ok(());
        }
        Err(format!("the threshold `{threshold}` takes {needed_s}s to fail, but `step_for` of the search is {step_s}s"))
    }
}
