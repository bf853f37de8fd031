//! The line of a run in a list.

use akrida_criteria::threshold::result::{self, ThresholdResult};
use akrida_state::run::Run;

use super::{RunInfo, RunView, Status};
use crate::headline::Headline;
use crate::validity;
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
    /// That of a compared run, once its verdict is final.
    pub headline: Option<Headline>,
    /// That of any run.
    pub result: Headline,
}

impl RunLine {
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
            thresholds_missed: count_missed(view),
            validity: view.validity.verdict,
            verdict: view.verdict.clone(),
            headline: view.verdict.exit_code.and_then(|_| Headline::from_view(view)),
            result: Headline::conclude(view),
        }
    }
}

/// A threshold without data is missed only if the run ends like that.
fn count_missed(view: &RunView) -> u64 {
    let is_pending = |one: &ThresholdResult| one.verdict == result::Verdict::NoData && view.status != Status::Stopped;
    view.thresholds.iter().filter(|one| !one.verdict.is_kept() && !is_pending(one)).count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_threshold_without_data_is_missed_only_at_the_end() {
        let result =
            |verdict| ThresholdResult { text: "".into(), verdict, observed: None, violation: None, reason: None };
        let thresholds = [result::Verdict::NoData, result::Verdict::Failed, result::Verdict::Passed].map(result);
        let count =
            |status| count_missed(&RunView { status, thresholds: thresholds.to_vec(), ..RunView::before_the_first() });
        assert_eq!([Status::Spawning, Status::Stopped].map(count), [1, 2]);
    }
}
