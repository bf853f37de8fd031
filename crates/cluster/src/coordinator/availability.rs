//! Replicates which workers can take further runs, so that placement needs nothing but the state.

use std::cell::LazyCell;

use akrida_state::cluster_version::RELEASE_0_3;
use akrida_state::command::Command;
use akrida_state::worker::{AvailabilityChange, Unavailability, Worker};
use akrida_wire::ToWorker;

use super::{At, Coordinator, Now, Output, Session, to};
use crate::limits;

impl Coordinator {
    pub(super) fn update_availability(&mut self, at: At<'_>) -> Vec<Output> {
        if at.state.cluster_version() < RELEASE_0_3 {
            return Vec::new();
        }
        let (mut changes, mut outputs, occupancy) = (Vec::new(), Vec::new(), LazyCell::new(|| at.state.occupancy()));
        for (id, worker) in at.state.select_workers(&[]) {
            let Some(session) = self.sessions.get(id).filter(|session| session.incarnation == worker.incarnation)
            else {
                continue;
            };
            let unavailability = self.observe(session, worker, at.now);
            if unavailability != worker.unavailability {
                changes.push(AvailabilityChange {
                    worker: id.clone(),
                    incarnation: worker.incarnation,
                    unavailability,
                });
            } else if unavailability == Some(Unavailability::Draining) && occupancy.holder(id, worker).is_none() {
                // Only now is it certain that no run is on its way to the worker.
                outputs.push(to(id, ToWorker::Quit));
            }
        }
        if !changes.is_empty() {
            outputs.extend(self.propose(Command::SetAvailability(changes)));
        }
        outputs
    }

    fn observe(&self, session: &Session, worker: &Worker, now: Now) -> Option<Unavailability> {
        if !self.has_recent_heartbeat(session, now) {
            return Some(Unavailability::Unresponsive);
        }
        session.vitals.filter(|_| session.was_heard).map_or(worker.unavailability, |vitals| vitals.unavailability())
    }

    fn has_recent_heartbeat(&self, session: &Session, now: Now) -> bool {
        let overdue = self.leases.heartbeat() + limits::HEARTBEAT_GRACE;
        !session.link_has_ended && now.mono_us.saturating_sub(session.heard_us) < overdue.as_micros() as u64
    }

    /// How many workers reach this leader. One that waits for its name does: a handover would restart its wait.
    pub(crate) fn count_reaching(&self, now: Now) -> usize {
        let retry_us = (limits::NOT_NOW_RETRY + limits::HEARTBEAT_GRACE).as_micros() as u64;
        let is_waiting = |put_off_us| now.mono_us.saturating_sub(put_off_us) < retry_us;
        let reaches =
            |one: &&Session| self.has_recent_heartbeat(one, now) || one.rival_put_off_us.is_some_and(is_waiting);
        self.sessions.values().filter(reaches).count()
    }
}
