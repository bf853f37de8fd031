//! Starts the autostart run exactly once, however many masters are configured with it and whichever is leader.
//!
//! Each such master polls two state machines with an [`Observation`]:
//!
//! - [`IntentKeeper`] records in the replicated state that the run is to be started, and which masters take part
//! - [`Starter`] starts it once its workers are there, or waits for the leader to do so

mod intent;
mod starter;

use akrida_state::ClusterState;
use akrida_state::intended::IntendedRun;

use crate::coordinator::Coordinator;
pub use intent::{ABSENT_MAX, IntentKeeper, IntentStep};
pub use starter::{StartOutcome, StartStep, Starter, may_retry};

/// What autostart needs to know of a master.
#[derive(Clone, Debug)]
pub struct Observation {
    leads: bool,
    intended: Option<IntendedRun>,
    /// Workers that have contacted this leader. Stale entries that a crash left in the state do not count.
    pub workers: usize,
}

impl Observation {
    /// Reads it from the applied state, and from the coordinator if this master leads.
    #[must_use]
    pub fn new(state: &ClusterState, coordinator: Option<&Coordinator>) -> Self {
        Self {
            leads: coordinator.is_some(),
            intended: state.intended().cloned(),
            workers: coordinator.map_or(0, |coordinator| coordinator.heard_workers(state).count()),
        }
    }

    /// The same, where each process of a worker counts as one worker, as in Locust.
    #[must_use]
    pub fn counting_processes(state: &ClusterState, coordinator: Option<&Coordinator>) -> Self {
        let heard = coordinator.into_iter().flat_map(|coordinator| coordinator.heard_workers(state));
        Self {
            workers: heard.map(|profile| profile.processes.unwrap_or(1) as usize).sum(),
            ..Self::new(state, coordinator)
        }
    }
}
