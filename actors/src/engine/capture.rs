//! Sets up what a worker captures of single requests in a run.

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::ids::WorkerId;
use akrida_model::settings::PAIRED;
use akrida_samples::capture::RunCapture;
use akrida_samples::mask::Masker;

use super::Engine;

impl Engine {
    /// The capture of a run. It masks secret variables of this process.
    pub(crate) fn capture(&self, worker: &WorkerId, assignment: &Assignment) -> Arc<RunCapture> {
        let place = (assignment.run, &*worker.0, assignment.workers);
        let mut capture =
            RunCapture::new(&self.options.capture, &assignment.capture, place, Masker::from_environment([]));
        capture.is_paired = assignment.settings.get(PAIRED).is_some();
        Arc::new(capture)
    }
}
