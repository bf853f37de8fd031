//! Advances the capacity search of a run as its statistics are merged.

use akrida_criteria::search::bracket::Bracket;
use akrida_criteria::search::{Criteria, Progress, Rules, Search};
use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::result::{Reason, ThresholdResult, Verdict};
use akrida_model::plan::Plan;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;

use crate::Effect;
use crate::cluster_version::RELEASE_0_3;
use crate::command::Refusal;
use crate::run::{Run, RunPhase};

impl Run {
    /// Its capacity search; `None` if its load is given.
    #[must_use]
    pub fn search(&self) -> Option<&Search> {
        self.extension.search.as_ref()
    }

    /// A search owns the plan, and needs the statistics in one piece.
    pub(super) fn refuse_if_searching(&self) -> Result<(), Refusal> {
        self.search().map_or(Ok(()), |_| Err(Refusal::RunIsSearching))
    }

    /// Passes merged intervals to the search, and follows it: with another plan, or by stopping the run.
    pub(super) fn advance_search(&mut self, intervals: &MergedIntervals, complete_s: u64, version: u32) -> Vec<Effect> {
        let ends_at_us = self.spec.plan.ends_at_us();
        let progress = Progress {
            complete_s,
            newest_s: self.stats.newest_s(),
            end_s: ends_at_us.map_or(u64::MAX, |end_us| end_us / 1_000_000),
            workers: self.live().count(),
            losses: self.losses.len(),
        };
        let is_out_of_rows = self.extension.delivery.as_ref().is_some_and(|load| !load.users_out_of_rows.is_empty());
        let is_active = self.phase() == RunPhase::Active;
        let (Some(search), Some(spec), Some(before), true) =
            (&mut self.extension.search, &self.spec.search, self.spec.plan.arrivals(), is_active)
        else {
            return Vec::new();
        };
        if is_out_of_rows {
            // Arrivals that find no row are dropped, which is not the target's fault.
            return self.stop(self.stats.until_us, StopReason::DataExhausted, 0);
        }
        let rules = if version >= RELEASE_0_3 { Rules::Current } else { Rules::Legacy };
        let criteria = Criteria { spec, thresholds: &self.spec.thresholds, validity: self.spec.validity, rules };
        let mut arrivals = before.clone();
        search.advance(intervals, progress, criteria, &mut arrivals);
        if search.activity().is_err() {
            return self.stop(self.stats.until_us, StopReason::SearchEnded, 0);
        }
        if arrivals == *before {
            return Vec::new();
        }
        self.spec.plan = Plan::open(arrivals, ends_at_us);
        self.plan_changed()
    }

    /// The thresholds at the rate that was found, or in the first step if none passed. `None` without a search.
    pub(super) fn search_threshold_results(&self) -> Option<Vec<ThresholdResult>> {
        let unknown = |threshold: &Threshold| ThresholdResult {
            text: threshold.text.clone(),
            verdict: Verdict::NoData,
            observed: None,
            violation: None,
            reason: Some(Reason::Other("no step of the search was completed".into())),
        };
        let step = Bracket::from_steps(self.search()?.steps()).reported();
        Some(step.map_or_else(|| self.spec.thresholds.iter().map(unknown).collect(), |step| step.thresholds.clone()))
    }
}
