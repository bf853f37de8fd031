//! The warnings of a run: what its workers and its master side want its reader to know.

use std::sync::Arc;

use akrida_model::ids::WorkerId;
use serde::{Deserialize, Serialize};

use crate::limits;
use crate::run::Run;

/// A warning. Only that of a late reset changes the verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Warning {
    /// The worker that it comes from; `None` for the master side.
    pub worker: Option<WorkerId>,
    /// One line.
    pub text: Arc<str>,
}

/// How the warning of a late reset begins. Stored runs have it, and their verdicts depend on it.
pub const LATE_RESET: &str = "the locustfile's reset of the statistics took effect";

impl Warning {
    #[must_use]
    pub fn is_of_late_reset(&self) -> bool {
        self.worker.is_none() && self.text.starts_with(LATE_RESET)
    }
}

impl Run {
    /// Its warnings, oldest first.
    #[must_use]
    pub fn warnings(&self) -> &[Warning] {
        &self.extension.warnings
    }

    /// Whether a warning is new and within the limits. Workers cannot use up the room of the master side.
    #[must_use]
    pub fn accepts_warning(&self, worker: Option<&WorkerId>, text: &str) -> bool {
        let of_source = || self.warnings().iter().filter(|warning| warning.worker.as_ref() == worker);
        let has_room = of_source().count() < limits::WARNINGS_PER_SOURCE_MAX
            && (worker.is_none() || self.warnings().len() < limits::WARNINGS_MAX);
        // The verdict depends on that of a late reset.
        let is_needed = self.keeps_evidence()
            && worker.is_none()
            && text.starts_with(LATE_RESET)
            && !self.warnings().iter().any(Warning::is_of_late_reset);
        (has_room || is_needed) && of_source().all(|warning| *warning.text != *text)
    }

    pub(super) fn warn(&mut self, worker: Option<&WorkerId>, text: &Arc<str>) {
        if self.accepts_warning(worker, text) {
            self.extension.warnings.push(Warning { worker: worker.cloned(), text: Arc::clone(text) });
        }
    }
}
