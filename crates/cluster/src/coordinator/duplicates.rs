//! Processes with the same name: the one that is there keeps it.

use akrida_model::ids::{Incarnation, WorkerId};
use akrida_wire::ToWorker;

use super::{At, Coordinator, Now, Output};
use crate::limits;

/// A process that was turned away because another one has its name.
#[derive(Clone, Copy, Debug)]
pub(super) struct DuplicateWorker {
    turned_away_us: u64,
}

impl Coordinator {
    /// Rejects an incarnation of a worker while another one is live: its link is up and it sent a message within two
    /// heartbeats. A new leader gives the registered incarnation the same time to make contact. A process restarted
    /// after a kill finds its predecessor's link closed, and is admitted at once.
    pub(super) fn reject_duplicate(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        at: At<'_>,
    ) -> Option<Vec<Output>> {
        let other = self.sessions.get(worker).filter(|session| session.incarnation != incarnation)?;
        let silent_us = at.now.mono_us.saturating_sub(other.heard_us);
        let wait_max = self.leases.heartbeat() * limits::RIVAL_HEARTBEATS;
        let is_present = at.state.worker(worker).is_some_and(|known| known.is_present);
        let was_given_up = !other.was_heard && !is_present;
        if was_given_up || other.link_has_ended || silent_us >= wait_max.as_micros() as u64 {
            return None;
        }
        let reason = if other.was_heard {
            self.note_rival(worker, at.now);
            format!("node id {:?} is in use by another process", worker.0)
        } else {
            format!("the process that had node id {:?} before may still be running", worker.0)
        };
        self.sessions.entry(worker.clone()).and_modify(|other| other.rival_put_off_us = Some(at.now.mono_us));
        let refused = ToWorker::NotNow { reason: reason.into() };
        Some(vec![Output::SendTo(worker.clone(), incarnation, refused)])
    }

    fn note_rival(&mut self, worker: &WorkerId, now: Now) {
        self.duplicates.retain(|_, rival| rival.is_recent(now));
        if self.duplicates.len() < limits::RIVALS_MAX || self.duplicates.contains_key(worker) {
            self.duplicates.insert(worker.clone(), DuplicateWorker { turned_away_us: now.mono_us });
        }
    }

    /// Names for which a process was turned away recently, because another one has it.
    pub fn contested_names(&self, now: Now) -> impl Iterator<Item = &WorkerId> {
        self.duplicates.iter().filter(move |(_, rival)| rival.is_recent(now)).map(|(worker, _)| worker)
    }
}

impl DuplicateWorker {
    fn is_recent(self, now: Now) -> bool {
        now.mono_us.saturating_sub(self.turned_away_us) < limits::RIVAL_REMEMBERED.as_micros() as u64
    }
}
