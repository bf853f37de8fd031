//! A worker that says it is not in a run of which it has reported figures.
//!
//! That proves nothing: the message may have been sent before the run, to this master in an earlier term, and have been
//! held up by the network while the worker began under another leader. So it counts as not heard. A worker that is in the
//! run says so next; one that is not cannot go on where it was, and is given up for its silence, after its lease.

use akrida_model::ids::{Incarnation, Seq, WorkerId};
use akrida_wire::{FromWorker, Greeting};

use super::At;

/// Whether a message says that.
pub(super) fn denies_its_run(worker: &WorkerId, incarnation: Incarnation, message: &FromWorker, at: At<'_>) -> bool {
    let (FromWorker::Hello(Greeting { running, .. }) | FromWorker::Heartbeat { running, .. }) = message else {
        return false;
    };
    let Some((run, _, participant)) = at.place(worker, incarnation) else { return false };
    let has_reported = at.state.worker(worker).is_some_and(|known| known.last_seq > Seq::default());
    participant.is_live() && has_reported && running.is_none_or(|running| running.run != run.id())
}
