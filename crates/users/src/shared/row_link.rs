//! The way from feeders and iterations to the worker, which passes their requests on to the leader.

use actix::{Message, Recipient};
use akrida_feeders::WorkerLink;
use akrida_model::ids::RunId;
use akrida_model::rows::request::RowRequest;
use akrida_model::stop_reason::StopReason;

use super::exhausted::ExhaustedNotice;

/// A request for rows or iterations.
#[derive(Clone, Debug, PartialEq, Message)]
#[rtype(result = "()")]
pub struct AskRows {
    pub run: RunId,
    pub request: RowRequest,
}

/// The worker, as the feeders of one run see it.
#[derive(Debug)]
pub struct RowLink {
    /// Takes requests for rows.
    pub rows: Recipient<AskRows>,
    /// Ends the run.
    pub exhausted: ExhaustedNotice,
}

impl WorkerLink for RowLink {
    fn send(&self, request: RowRequest) {
        // One request of each feeder at a time waits for its answer, so a full mailbox is no reason to lose it.
        self.rows.do_send(AskRows { run: self.exhausted.run, request });
    }

    fn stop_run(&self) {
        self.exhausted.report(StopReason::DataExhausted);
    }
}
