//! Runs whose load is divided into fixed parts: each worker has one segment, which no other can take over after the launch.

use akrida_model::ids::WorkerId;
use akrida_model::script_rules::{self, ScriptRules};
use akrida_model::settings::SEGMENTED;

use crate::Run;
use crate::command::Refusal;
use crate::run_spec::RunSpec;

impl RunSpec {
    /// Whether a script drives the load. The plan then only holds its peak, for placement.
    #[must_use]
    pub fn is_segmented(&self) -> bool {
        self.script_rules().is_some()
    }

    /// The rules of its kind, if a script drives the load.
    #[must_use]
    pub fn script_rules(&self) -> Option<&'static ScriptRules> {
        self.settings.get(SEGMENTED)?.then_some(script_rules::STORED)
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
