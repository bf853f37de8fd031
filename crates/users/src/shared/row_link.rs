//! The way from feeders and iterations to the worker, which passes their requests on to the leader.

use actix::{Message, Recipient};
use akrida_cluster::worker::RunEvent;
use akrida_feeders::WorkerLink;
use akrida_model::ids::RunId;

use super::exhausted::ExhaustedNotice;

/// A request for rows or iterations.
#[derive(Clone, Debug, PartialEq, Message)]
#[rtype(result = "()")]
pub struct AskRows {
    /// Which run.
    pub run: RunId,
    /// The request.
    pub event: RunEvent,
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
    fn send(&self, event: RunEvent) {
        match event {
            RunEvent::Exhausted(reason) => self.exhausted.tell(reason),
            // One request of each feeder at a time waits for its answer, so a full mailbox is no reason to lose it.
            event => self.rows.do_send(AskRows { run: self.exhausted.run, event }),
        }
    }
}
