//! What the thresholds of a step leave unchecked. A strict search fails the step for it.

use super::Criteria;
use crate::stats::endpoint::{EndpointKey, EndpointKind};
use crate::stats::measurements::Measurements;
use crate::threshold::Threshold;
use crate::threshold::measure::names;
use crate::threshold::result::{ThresholdResult, Verdict};

/// Whether requests have failed that no threshold on failures counts.
pub(super) fn has_uncovered_failures(measured: &Measurements, thresholds: &[Threshold]) -> bool {
    let is_covered = |key: &EndpointKey| {
        let mut on_failures = thresholds.iter().filter(|threshold| threshold.metric.is_of_failures());
        on_failures.any(|threshold| threshold.target.as_deref().is_none_or(|target| names(key, target)))
    };
    let mut requests = measured.endpoints.iter().filter(|(key, _)| key.kind == EndpointKind::Request);
    requests.any(|(key, endpoint)| endpoint.failures() > 0 && !is_covered(key))
}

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
        (result.verdict, result.observed, result.reason) = (Verdict::NoData, None, Some(reason.into()));
    }
}
