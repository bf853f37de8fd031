//! Sets up what a worker captures of single requests in a run.

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::ids::WorkerId;
use akrida_samples::capture::RunCapture;
use akrida_samples::mask::Masker;

use super::Engine;

impl Engine {
    /// The capture of a run. It masks secret variables of this process.
    pub(crate) fn capture(&self, worker: &WorkerId, assignment: &Assignment) -> Arc<RunCapture> {
        let place = (assignment.run, &*worker.0, assignment.workers);
        Arc::new(RunCapture::new(&self.options.capture, &assignment.capture, place, Masker::from_environment([])))
    }
}
