//! What the thresholds of a step leave unchecked. A strict search fails the step for it.

use akrida_model::stats::measurements::Measurements;

use super::Criteria;
use crate::threshold::result::{Reason, ThresholdResult, Verdict};

/// Takes the pass from thresholds that could not have failed: without requests, or because the step is too short.
pub(super) fn fail_untested(results: &mut [ThresholdResult], measured: &Measurements, criteria: Criteria<'_>) {
    for (threshold, result) in criteria.thresholds.iter().zip(results).filter(|(_, result)| result.verdict.is_kept()) {
        let reason = if measured.requests() == 0 {
            "no requests"
        } else if criteria.spec.check_threshold(threshold).is_err() {
            "`for` and `after` exceed `step_for`"
        } else {
            continue;
        };
        (result.verdict, result.observed, result.reason) = (Verdict::NoData, None, Some(Reason::Other(reason.into())));
    }
}
