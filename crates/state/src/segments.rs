//! Runs of k6 scripts: each worker has one segment, which no other can take over after the launch.

use akrida_model::ids::WorkerId;
use akrida_model::settings::SEGMENTED;

use crate::Run;
use crate::command::Refusal;
use crate::run_spec::RunSpec;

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
    #[must_use]
    pub fn has_ended_segment(&self, worker: &WorkerId) -> bool {
        let position = self.participants.iter().rposition(|one| one.worker == *worker);
        let first = std::iter::successors(position, |at| self.participants[*at].replaces).last();
        first.is_some_and(|at| {
            let number = self.participants[..at].iter().filter(|one| one.replaces.is_none()).count();
            u16::try_from(number).is_ok_and(|number| self.stats.total.script.ended_segments.contains(&number))
        })
    }
}
