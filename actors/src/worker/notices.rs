//! The notices of the run that a worker is in. They are repeated, since any message to a leader may be lost.

use actix::{Message, Recipient};
use akrida_model::ids::RunId;
use akrida_notice::{Code, Level, Notice};

/// Counts a notice for a run.
#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub struct RaiseNotice {
    pub run: RunId,
    /// Its text is without the worker's name, and not yet masked.
    pub notice: Notice,
}

/// Where the users of one run raise notices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoticeSender {
    pub run: RunId,
    pub to: Recipient<RaiseNotice>,
}

impl NoticeSender {
    /// For one that is raised a bounded number of times.
    pub fn raise(&self, notice: Notice) {
        self.to.do_send(RaiseNotice { run: self.run, notice });
    }

    /// For further occurrences, of which there may be thousands a second. Those that find no room go uncounted.
    pub fn repeat(&self, notice: Notice) {
        let _ = self.to.try_send(RaiseNotice { run: self.run, notice });
    }
}

/// Writes a notice to the log of this process.
pub fn log_notice(code: Code, text: &str) {
    if code.row().level == Level::Note {
        tracing::info!(code = %code.as_str(), "{text}");
    } else {
        tracing::warn!(code = %code.as_str(), "{text}");
    }
}
