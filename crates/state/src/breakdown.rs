//! Keeps the time series of a run's endpoints and workers.

use std::sync::Arc;

use akrida_model::ids::Seq;
use akrida_model::stats::breakdown::Breakdown;
use akrida_model::stats::run::MergedIntervals;

use crate::ClusterState;
use crate::cluster_version::RELEASE_0_5;
use crate::command::DeltaBatch;
use crate::run::Run;

impl ClusterState {
    /// Begins the breakdown with the first batch of a run, and records the tags of workers that report for the first time.
    /// Only batches of cluster version 5 count the requests of each worker. If the first one does not, the run has no
    /// breakdown: it could never add up to the totals.
    pub(super) fn prepare_breakdown(&mut self, batch: &DeltaBatch) {
        let Some(run) = self.find_run(batch.run) else { return };
        let begins = run.breakdown().is_none() && run.stats.workers.is_empty() && batch.intervals.has_worker_counts();
        let newcomers = batch.parts.iter().filter(|part| begins || part.first == Seq(1));
        let tags: Vec<_> = newcomers
            .filter_map(|part| Some((&part.worker, self.worker(&part.worker)?.profile.tags.clone())))
            .collect();
        let Ok(run) = self.active_run(batch.run) else { return };
        if begins {
            // A short warm-up may be over before its first batch arrives.
            let breakdown = Breakdown::new(run.stats.series_since_segment, run.stats.segment);
            run.extension.breakdown =
                Some(Arc::new(if run.spec.gate.is_some() { breakdown.with_windows() } else { breakdown }));
        }
        if let Some(breakdown) = run.breakdown_mut() {
            tags.iter().for_each(|(worker, tags)| breakdown.set_tags(worker, tags));
        }
    }
}

impl Run {
    /// The time series of its endpoints and workers; `None` before its first statistics, and if those were merged below
    /// cluster version 5.
    #[must_use]
    pub fn breakdown(&self) -> Option<&Arc<Breakdown>> {
        self.extension.breakdown.as_ref()
    }

    pub(super) fn breakdown_mut(&mut self) -> Option<&mut Breakdown> {
        self.extension.breakdown.as_mut().map(Arc::make_mut)
    }

    /// Adds intervals that the totals already have.
    pub(super) fn add_to_breakdown(&mut self, intervals: &MergedIntervals) {
        if let Some(breakdown) = &mut self.extension.breakdown {
            Arc::make_mut(breakdown).add(intervals, &self.stats.total);
        }
    }

    pub(super) fn reset_breakdown(&mut self, segment: u32, keep_series: bool) {
        if let Some(breakdown) = self.breakdown_mut() {
            breakdown.reset(segment, keep_series);
        }
    }

    pub(super) fn finish_breakdown(&mut self) {
        let finish =
            if self.rules_version() >= RELEASE_0_5 { Breakdown::finish_with_fine_windows } else { Breakdown::finish };
        self.breakdown_mut().into_iter().for_each(finish);
    }
}
