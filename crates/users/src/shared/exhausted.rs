//! The end of a run that has nothing left to do.

use actix::{Message, Recipient};
use akrida_model::ids::RunId;
use akrida_model::stop_reason::StopReason;

/// Nothing is left for the users of a run to do, and it is to end. Sent once in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub struct RunExhausted {
    pub run: RunId,
    /// Why nothing is left.
    pub reason: StopReason,
}

/// The recipient to notify when a run is exhausted.
#[derive(Clone, Debug)]
pub struct ExhaustedNotice {
    pub run: RunId,
    /// Who takes it.
    pub to: Recipient<RunExhausted>,
}

impl ExhaustedNotice {
    /// Sends the notice with its reason.
    pub fn report(&self, reason: StopReason) {
        // Once in a run, so that a full mailbox is no reason to lose it.
        self.to.do_send(RunExhausted { run: self.run, reason });
    }
}
