//! The runs that should have started and did not. Webhooks report them.

use std::sync::Arc;

use akrida_model::ids::RunId;
use serde::{Deserialize, Serialize};

use crate::command::RunSpec;
use crate::owner::Owner;
use crate::webhooks::WebhookEvent;
use crate::{ClusterState, limits};

/// An expired entry of the queue, or a missed occurrence of a schedule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnstartedRun {
    /// The id that it would have had.
    pub id: RunId,
    /// The name of its scenario.
    pub scenario: Arc<str>,
    /// Who asked for it.
    pub owner: Option<Owner>,
    /// The name of its schedule.
    pub schedule: Option<Arc<str>>,
    /// Why it did not start.
    pub reason: Arc<str>,
    /// When it was given up, in milliseconds since the Unix epoch.
    pub unix_ms: u64,
}

impl UnstartedRun {
    /// The event that reports it.
    #[must_use]
    pub fn event(&self) -> WebhookEvent {
        if self.schedule.is_some() { WebhookEvent::ScheduleMissed } else { WebhookEvent::RunNotStarted }
    }
}

impl ClusterState {
    /// A recent run that did not start.
    #[must_use]
    pub fn find_unstarted(&self, id: RunId) -> Option<&UnstartedRun> {
        self.unstarted.iter().find(|run| run.id == id)
    }

    pub(super) fn note_expiry(&mut self, id: RunId, spec: &RunSpec, reason: Arc<str>) {
        let schedule = self.miss_queued_occurrence(id, &reason);
        let (scenario, owner) = (Arc::clone(&spec.scenario), spec.owner().cloned());
        self.note_unstarted(UnstartedRun { id, scenario, owner, schedule, reason, unix_ms: self.clock_ms });
    }

    pub(super) fn note_unstarted(&mut self, run: UnstartedRun) {
        self.unstarted.push_front(run);
        self.unstarted.truncate(limits::DEQUEUED_KEPT_MAX);
    }
}
