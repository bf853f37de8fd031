//! Runs of k6 scripts: each worker has one segment, which no other can take over after the launch.

use akrida_model::settings::SEGMENTED;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::script::SEGMENT_FAILED;

use crate::Run;
use crate::command::Refusal;
use crate::run_spec::RunSpec;
use crate::view::validity::Verdict;

impl RunSpec {
    /// Whether a script drives the load. The plan then only holds its peak, for placement.
    #[must_use]
    pub fn is_segmented(&self) -> bool {
        self.settings.get(SEGMENTED).unwrap_or(false)
    }
}

impl Run {
    pub(super) fn refuse_if_segmented(&self) -> Result<(), Refusal> {
        if self.spec.is_segmented() { Err(Refusal::RunIsSegmented) } else { Ok(()) }
    }

    /// Whether the participant that has left had a segment, and no spare has taken it.
    pub(super) fn lacks_segment_of(&self, position: usize) -> bool {
        self.spec.is_segmented() && self.participants.iter().all(|other| other.replaces != Some(position))
    }

    /// The script's load that was not generated.
    pub(super) fn find_segment_shortfalls(&self) -> Vec<(Verdict, String)> {
        if !self.spec.is_segmented() {
            return Vec::new();
        }
        let (total, limits) = (&self.stats.total, self.spec.validity);
        let segments = self.participants.iter().filter(|one| one.replaces.is_none()).count();
        let weight = if limits.accepted.worker_losses { Verdict::Valid } else { Verdict::Invalid };
        let lost = self.losses.iter().map(|loss| {
            let from_s = loss.reported_until_us / 1_000_000;
            (
                weight,
                format!(
                    "1 of {segments} segments of the load is missing from {from_s} s on: that of worker {}",
                    loss.worker
                ),
            )
        });
        let failed = total.script.exits.get(&SEGMENT_FAILED).filter(|reason| !reason.is_empty());
        let [dropped, done] = ["dropped_iterations", "iterations"]
            .map(|name| total.metrics.0.get(name).map_or(0, |values| values.sum().0 / Fixed::SCALE));
        let due = dropped + done;
        let weight = if dropped * 1_000_000 > due.saturating_mul(limits.invalid_lost_ppm.into()) {
            Verdict::Invalid
        } else {
            Verdict::Degraded
        };
        let dropped =
            (dropped > 0).then(|| (weight, format!("k6 dropped {dropped} of {due} iterations: it lacked VUs or time")));
        lost.chain(failed.map(|reason| (Verdict::Invalid, reason.to_string()))).chain(dropped).collect()
    }
}
