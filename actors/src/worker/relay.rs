//! Carries the segments of a run's master side between its users and the leader, past the worker's core.

use std::sync::{Arc, Mutex, PoisonError};

use actix::{Message, Recipient};
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_transport::{SendToMaster, Uplink};
use akrida_wire::FromWorker;
use akrida_wire::master_side::Segment;
use tokio::sync::{mpsc, watch};

use super::masters::Way;
use crate::limits;

/// A segment from the host of the run's master-side code.
#[derive(Clone, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub struct MasterSideSegment {
    /// The host's epoch.
    pub epoch: u64,
    pub segment: Segment,
}

/// A worker's link to the master side of one run. It works from the preparation of the run until that of the next.
#[derive(Clone, Debug)]
pub struct MasterSideLink {
    run: RunId,
    outgoing: mpsc::Sender<FromWorker>,
    subscriber: Arc<Mutex<Option<Recipient<MasterSideSegment>>>>,
}

impl MasterSideLink {
    /// A link, and the messages that it sends to the leader.
    #[must_use]
    pub fn open(run: RunId) -> (Self, mpsc::Receiver<FromWorker>) {
        let (outgoing, messages) = mpsc::channel(limits::WORKER_SEGMENTS_MAX);
        (Self { run, outgoing, subscriber: Arc::default() }, messages)
    }

    /// Sends a segment to the host of this epoch. Never waits; the segment may be lost.
    pub fn send(&self, epoch: u64, segment: Segment) {
        let _ = self.outgoing.try_send(FromWorker::MasterSide { run: self.run, epoch, segment });
    }

    /// Has the host's segments delivered there from now on. Those that find its mailbox full are dropped.
    pub fn subscribe(&self, subscriber: Recipient<MasterSideSegment>) {
        *self.subscriber.lock().unwrap_or_else(PoisonError::into_inner) = Some(subscriber);
    }

    /// Gives the subscriber a segment, if it belongs to this run.
    pub fn deliver(&self, run: RunId, segment: MasterSideSegment) {
        let subscriber = self.subscriber.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(subscriber) = subscriber.as_ref().filter(|_| run == self.run) {
            let _ = subscriber.try_send(segment);
        }
    }

    /// Drops the subscriber, which may hold this link and would never stop otherwise.
    pub(super) fn unsubscribe(&self) {
        self.subscriber.lock().unwrap_or_else(PoisonError::into_inner).take();
    }
}

/// Sends segments to the master that leads, until their link is dropped. Only one is in the leader's mailbox at a time,
/// which leaves the rest of it to deltas and heartbeats.
pub(super) async fn forward(
    mut messages: mpsc::Receiver<FromWorker>,
    leader: watch::Receiver<Option<Way>>,
    worker: WorkerId,
    incarnation: Incarnation,
) {
    while let Some(message) = messages.recv().await {
        let way = leader.borrow().clone();
        // The sender retransmits what is lost.
        let _ = match way {
            Some(Way::Link(uplink)) => uplink.send(SendToMaster(message)).await,
            Some(Way::Local(uplink)) => uplink.send(Uplink { worker: worker.clone(), incarnation, message }).await,
            None => Ok(()),
        };
    }
}
