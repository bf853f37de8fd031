//! Notices as cluster versions before 8 store them: texts without a code, in three places.

use std::sync::Arc;

use akrida_model::ids::WorkerId;
use akrida_notice::{Code, Notice};

use crate::command::RunSpec;
use crate::limits;
use crate::raised_notice::Warning;
use crate::run::Run;

impl RunSpec {
    /// Moves its notices to the fields that earlier masters know. Those without such a field are dropped.
    pub fn downgrade_notices(&mut self) {
        for notice in std::mem::take(&mut self.notices) {
            match (notice.code(), &mut self.gate) {
                (Code::PartUnchecked, Some(gate)) => gate.scenario_gaps.push(notice.text),
                (Code::SecretsInPlainText, _) => self.storage_warning = Some(notice.text),
                _ => {}
            }
        }
    }
}

impl Run {
    /// Its warnings, oldest first.
    #[must_use]
    pub fn warnings(&self) -> &[Warning] {
        &self.extension.warnings
    }

    /// Whether a warning is new and within the limits. Workers cannot use up the room of the master side.
    pub(crate) fn accepts_warning(&self, worker: Option<&WorkerId>, text: &str) -> bool {
        let of_source = || self.warnings().iter().filter(|warning| warning.worker.as_ref() == worker);
        let has_room = of_source().count() < limits::WARNINGS_PER_SOURCE_MAX
            && (worker.is_none() || self.warnings().len() < limits::WARNINGS_MAX);
        // The verdict depends on that of a late reset.
        let is_needed = self.keeps_evidence()
            && Notice::from_released_text(text, worker.is_some()).code() == Code::ResetLate
            && self.warnings().iter().all(|warning| warning.to_notice().code() != Code::ResetLate);
        (has_room || is_needed) && of_source().all(|warning| *warning.text != *text)
    }

    pub(crate) fn add_warning(&mut self, worker: Option<&WorkerId>, notice: Notice) {
        if notice.code() == Code::PartUnchecked {
            self.spec.gate.iter_mut().for_each(|gate| gate.scenario_gaps.push(Arc::clone(&notice.text)));
        } else if self.accepts_warning(worker, &notice.text) {
            self.extension.warnings.push(Warning { worker: worker.cloned(), text: notice.text });
        }
    }
}
