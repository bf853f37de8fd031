//! Handles a worker that claims not to be in a run for which it has reported statistics.
//!
//! The claim proves nothing: the message may have been sent to this master in an earlier term, before the run, and
//! delayed by the network while the worker started under another leader. So it is ignored. A worker that is in the run
//! reports that in its next message. One that is not cannot resume, and is declared lost for silence after its lease
//! expires.

use akrida_model::ids::{Incarnation, Seq, WorkerId};
use akrida_wire::{FromWorker, Greeting};

use super::At;

/// Whether `message` makes that claim.
pub(super) fn denies_its_run(worker: &WorkerId, incarnation: Incarnation, message: &FromWorker, at: At<'_>) -> bool {
    let (FromWorker::Hello(Greeting { running, .. }) | FromWorker::Heartbeat { running, .. }) = message else {
        return false;
    };
    let Some((run, _, participant)) = at.place(worker, incarnation) else { return false };
    let has_reported = at.state.worker(worker).is_some_and(|known| known.last_seq > Seq::default());
    participant.is_live() && has_reported && running.is_none_or(|running| running.run != run.id())
}
