//! The status of a worker, for monitoring.

use std::sync::Arc;

use actix::{Context, Handler, Message, MessageResult};
use akrida_model::ids::RunId;
use akrida_state::worker::WorkerHealth;

use super::actor::WorkerActor;
use super::measured::WorkerTotals;

/// Asks the worker for its status.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "WorkerSnapshot")]
pub struct Inspect;

/// The status of a worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkerSnapshot {
    /// Whether a leader knows it and listens to it.
    pub is_welcomed: bool,
    pub masters_linked: usize,
    /// How often a link to a master came up again after it had been up.
    pub reconnects: u64,
    /// Its users, and what it takes of the machine.
    pub vitals: WorkerHealth,
    /// Sealed deltas that are not known to be safe.
    pub unsafe_deltas: usize,
    /// Whether nothing is lost if it ends now: no leader listens, no user may run any more, and all that was measured is
    /// safe.
    pub may_give_up: bool,
    /// The run that it has got ready, or runs.
    pub run: Option<RunId>,
    /// What it has measured since it started.
    pub measured: Arc<WorkerTotals>,
    /// Whether it has neither a run nor a hook.
    pub is_idle: bool,
}

impl Handler<Inspect> for WorkerActor {
    type Result = MessageResult<Inspect>;

    fn handle(&mut self, _: Inspect, _: &mut Context<Self>) -> Self::Result {
        MessageResult(self.snapshot())
    }
}
