//! Sets up what a worker captures of single requests in a run.

use std::sync::Arc;

use akrida_model::environment::EnvironmentVariable;
use akrida_model::ids::WorkerId;
use akrida_samples::capture::RunCapture;
use akrida_samples::mask::Masker;
use akrida_wire::Assignment;

use super::Engine;

impl Engine {
    /// The capture of a run. It masks secret variables of this process, and those that came with the scenario.
    pub(crate) fn capture(&self, worker: &WorkerId, assignment: &Assignment) -> Arc<RunCapture> {
        let own = std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let sent = assignment.bundle.iter().flat_map(|bundle| &bundle.files).filter_map(|(key, content)| {
            Some((EnvironmentVariable::parse(key)?.name.to_owned(), String::from_utf8_lossy(&content.0).into_owned()))
        });
        let place = (assignment.run, &*worker.0, assignment.workers);
        Arc::new(RunCapture::new(&self.options.capture, &assignment.capture, place, Masker::new(own.chain(sent))))
    }
}
