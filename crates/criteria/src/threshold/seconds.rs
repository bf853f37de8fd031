//! Keeps the last seconds of a run for threshold evaluation.
//!
//! Requests are summed per threshold target, so that a window is a few sums regardless of the number of endpoints.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use akrida_model::stats::run::{MergedIntervals, RunStats};
use serde::{Deserialize, Serialize};

use super::Threshold;
use super::measure::Sample;

/// What ended in each second of plan time, by the target of thresholds. A target is missing as long as its name has not
/// occurred.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Seconds(BTreeMap<u64, BTreeMap<Option<Arc<str>>, Sample>>);

impl Seconds {
    /// Adds intervals that `stats` has just merged.
    pub(super) fn add(&mut self, thresholds: &[Threshold], stats: &RunStats, intervals: &MergedIntervals) {
        let per_second = thresholds.iter().filter(|threshold| threshold.needs_seconds());
        // Several thresholds may have the same target.
        let by_target: BTreeMap<_, _> = per_second.map(|threshold| (&threshold.target, threshold)).collect();
        for (&(segment, second), interval) in &intervals.seconds {
            if segment != stats.segment {
                continue;
            }
            // Counts of a widened interval are spread over its seconds, so that a window has those of its own length.
            let width_s = (interval.to_us / 1_000_000).saturating_sub(second);
            let width_s = width_s.min(interval.measurements.resolution.interval_s.into());
            for (&target, threshold) in &by_target {
                let Some(mut sample) = threshold.sample(stats, &interval.measurements) else { continue };
                for later_s in (1..width_s).rev() {
                    self.of_target(second + later_s, target).merge(&sample.take_counts(later_s + 1));
                }
                self.of_target(second, target).merge(&sample);
            }
        }
    }

    fn of_target(&mut self, second: u64, target: &Option<Arc<str>>) -> &mut Sample {
        self.0.entry(second).or_default().entry(target.clone()).or_default()
    }

    /// The per-second samples of a threshold's target within `seconds`.
    pub(super) fn select<'s>(
        &'s self,
        threshold: &'s Threshold,
        seconds: Range<u64>,
    ) -> impl Iterator<Item = &'s Sample> {
        self.0.range(seconds).filter_map(move |(_, samples)| samples.get(&threshold.target))
    }

    /// Forgets the seconds before one, and the latencies before another: what waits for long only counts.
    pub(super) fn forget(&mut self, before_s: u64, latencies_before_s: u64) {
        self.0 = self.0.split_off(&before_s);
        let old = self.0.range_mut(..latencies_before_s).flat_map(|(_, samples)| samples.values_mut());
        old.for_each(Sample::forget_latencies);
    }
}
