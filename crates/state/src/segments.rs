//! Runs of k6 scripts: each worker has one segment, which no other can take over after the launch.

use akrida_model::ids::WorkerId;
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

    /// Segments are numbered in the order of the first participants, and a spare inherits its number.
    fn has_ended_segment(&self, worker: &WorkerId) -> bool {
        let position = self.participants.iter().rposition(|one| one.worker == *worker);
        let first = std::iter::successors(position, |at| self.participants[*at].replaces).last();
        first.is_some_and(|at| {
            let number = self.participants[..at].iter().filter(|one| one.replaces.is_none()).count();
            u16::try_from(number).is_ok_and(|number| self.stats.total.script.ended_segments.contains(&number))
        })
    }

    /// The script's load that was not generated.
    pub(super) fn find_segment_shortfalls(&self) -> Vec<(Verdict, String)> {
        if !self.spec.is_segmented() {
            return Vec::new();
        }
        let (total, limits) = (&self.stats.total, self.spec.validity);
        let segments = self.participants.iter().filter(|one| one.replaces.is_none()).count();
        let lost = self.losses.iter().filter(|loss| !self.has_ended_segment(&loss.worker)).map(|loss| {
            let (from_s, worker) = (loss.reported_until_us / 1_000_000, &loss.worker);
            format!("1 of {segments} segments of the load is missing from {from_s} s on: that of worker {worker}")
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
        lost.chain(failed.map(ToString::to_string)).map(|reason| (Verdict::Invalid, reason)).chain(dropped).collect()
    }
}
