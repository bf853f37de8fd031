//! The old side of a paired run.

use akrida_analysis::figure_change::FigureChange;
use akrida_results::view::old_side::{OldSideView, PairPoint};
use schemars::JsonSchema;
use serde::Serialize;

use super::figures::Failure;
use crate::numbers::finite;

/// The build that a paired run has loaded beside its host. All other figures of the summary are those of the host.
#[derive(Serialize, JsonSchema)]
pub(super) struct OldSide<'v> {
    /// The URL of --against, without its login.
    host: &'v str,
    /// Requests, failed ones included.
    requests: u64,
    /// Failed requests.
    failures: u64,
    /// The ten most frequent kinds of failures.
    errors: Vec<Failure>,
    /// The median of all requests on both sides; null without requests.
    median: Option<&'v FigureChange>,
    /// Both sides over time, oldest first, in at most 120 points.
    series: Vec<PairedPoint>,
}

/// The medians of both sides in a span; null where no request ended.
#[derive(Serialize, JsonSchema)]
struct PairedPoint {
    unix_ms: u64,
    width_s: f64,
    old_p50_us: Option<u64>,
    new_p50_us: Option<u64>,
}

impl<'v> OldSide<'v> {
    pub(super) fn new(old: &'v OldSideView) -> Self {
        let point = |&PairPoint { unix_ms, width_s, medians_us: [old_p50_us, new_p50_us] }| PairedPoint {
            unix_ms,
            width_s: finite(width_s),
            old_p50_us,
            new_p50_us,
        };
        Self {
            host: &old.host,
            requests: old.requests,
            failures: old.failures,
            errors: old.errors.iter().map(Failure::new).collect(),
            median: old.median.as_ref(),
            series: old.points.iter().map(point).collect(),
        }
    }
}
