//! The line of a run in a list.

use akrida_criteria::threshold::result::ThresholdResult;

use super::{RunInfo, RunView, Status, validity};
use crate::run::Run;
use crate::verdict::Verdict;

/// What of a [`RunView`] fits in a line. It is made without merging the latencies of all endpoints.
#[derive(Clone, Debug, PartialEq)]
pub struct RunLine {
    /// Which run and how it was started.
    pub run: RunInfo,
    /// Where it stands.
    pub status: Status,
    /// Users that exist.
    pub user_count: u64,
    /// Requests, failed ones included.
    pub requests: u64,
    /// Failed requests.
    pub failures: u64,
    /// Thresholds that were not kept.
    pub thresholds_missed: u64,
    /// Whether the generator spoiled the run.
    pub validity: validity::Verdict,
    /// Whether it has passed.
    pub verdict: Verdict,
}

impl RunLine {
    /// What there is to say of a run.
    #[must_use]
    pub fn from_run(run: &Run) -> Self {
        Self::from(&RunView::outline(run))
    }
}

impl From<&RunView> for RunLine {
    fn from(view: &RunView) -> Self {
        Self {
            run: view.run.clone(),
            status: view.status,
            user_count: view.user_count,
            requests: view.total.requests,
            failures: view.total.failures,
            thresholds_missed: missed(&view.thresholds),
            validity: view.validity.verdict,
            verdict: view.verdict.clone(),
        }
    }
}

fn missed(thresholds: &[ThresholdResult]) -> u64 {
    thresholds.iter().filter(|result| !result.verdict.is_kept()).count() as u64
}
