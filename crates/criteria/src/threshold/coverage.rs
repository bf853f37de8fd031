//! Which failures the thresholds of a run cover.

use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::{EndpointMeasurements, Measurements};

use super::Threshold;

/// The endpoints with failed requests that no threshold on failures counts.
pub fn find_uncovered<'a>(
    measured: &'a Measurements,
    thresholds: &[Threshold],
) -> impl Iterator<Item = (&'a EndpointKey, &'a EndpointMeasurements)> {
    let failing = measured
        .endpoints
        .iter()
        .filter(|(key, endpoint)| key.kind == EndpointKind::Request && endpoint.failures() > 0);
    failing.filter(|(key, _)| {
        !thresholds.iter().any(|threshold| threshold.metric.is_of_failures() && threshold.applies_to(key))
    })
}
