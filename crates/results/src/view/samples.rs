//! The samples of a run, as reports and pages get them.

use akrida_model::samples::{CaptureSettings, Samples};
use akrida_state::run::Run;
use serde::{Deserialize, Serialize};

use super::failures::FailureRows;

/// The samples of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SamplesView {
    /// Whether it keeps any, and how they link to traces.
    pub settings: CaptureSettings,
    /// Those since the start of the statistics.
    pub kept: Samples,
}

impl SamplesView {
    pub(super) fn from_run(run: &Run, rows: &FailureRows) -> Self {
        Self { settings: run.spec().capture.clone(), kept: rows.assign(&run.stats().total.samples) }
    }

    /// Whether there is nothing to report.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.kept.is_empty() && !self.settings.no_samples
    }
}
