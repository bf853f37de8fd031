//! The warnings of the run that a worker is in. They are repeated, since any message to a leader may be lost.

use std::sync::Arc;

use actix::Message;
use akrida_model::ids::RunId;
use akrida_state::limits::WARNINGS_PER_SOURCE_MAX;
use akrida_text::one_line::one_line;
use akrida_wire::FromWorker;

/// A warning for the output and the report of a run. Duplicates, and those past a limit, are dropped.
#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub struct RunWarning {
    pub run: RunId,
    /// The text, without the worker's name. It is cut to one line.
    pub text: String,
}

/// The warnings of one run.
#[derive(Debug, Default)]
pub(super) struct Warnings(Vec<Arc<str>>);

impl Warnings {
    /// The message for a warning, if that is new and there is room for it.
    pub(super) fn add(&mut self, RunWarning { run, text }: RunWarning) -> Option<FromWorker> {
        let text = one_line(&text);
        if self.0.contains(&text) || self.0.len() >= WARNINGS_PER_SOURCE_MAX {
            return None;
        }
        self.0.push(Arc::clone(&text));
        Some(FromWorker::Warning { run, text })
    }

    /// The messages for all of them.
    pub(super) fn all(&self, run: RunId) -> impl Iterator<Item = FromWorker> {
        self.0.iter().map(move |text| FromWorker::Warning { run, text: Arc::clone(text) })
    }
}
