//! The register of the cluster's workers.

use std::sync::Arc;

use akrida_model::ids::{Incarnation, Seq, WorkerId};

use crate::command::Refusal;
use crate::participant::Participant;
use crate::worker::{AvailabilityChange, LossReason, Worker, WorkerProfile};
use crate::{ClusterState, Effect, limits};

impl ClusterState {
    /// A worker is there. A new incarnation of it proves that the one before is dead.
    pub(super) fn register(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        profile: &WorkerProfile,
    ) -> Result<Vec<Effect>, Refusal> {
        let mut effects = Vec::new();
        let before = self.workers.get(worker).map(|known| (known.incarnation, known.is_present));

        let unavailability = self
            .workers
            .get(worker)
            .filter(|_| before == Some((incarnation, true)))
            .and_then(|known| known.unavailability);
        let losses = self.workers.get(worker).map_or(0, |known| known.losses);
        let last_seq = match before {
            Some((earlier, true)) if earlier == incarnation => {
                self.workers.get(worker).map_or(Seq::default(), |known| known.last_seq)
            }
            Some(_) | None => Seq::default(),
        };
        let profile = profile.clone();
        let known =
            Worker { incarnation, profile, last_seq, is_present: true, losses, unavailability, timed_out_in: None };
        self.workers.insert(worker.clone(), known);
        // After that, so that it can be its own spare.
        if let Some((earlier, true)) = before.filter(|(earlier, _)| *earlier != incarnation) {
            effects.extend(self.remove_from_run(worker, earlier, LossReason::Died)?);
        }
        self.forget_one_too_many(worker);
        effects.push(Effect::Welcome { worker: worker.clone(), last_seq });
        Ok(effects)
    }

    pub(super) fn set_availability(&mut self, changes: &[AvailabilityChange]) -> Vec<Effect> {
        for AvailabilityChange { worker, incarnation, unavailability } in changes {
            if let Some(known) = self.workers.get_mut(worker).filter(|known| known.incarnation == *incarnation) {
                known.unavailability = *unavailability;
            }
        }
        Vec::new()
    }

    /// A worker is trusted again, however often it was lost.
    pub(super) fn readmit(&mut self, worker: &WorkerId) -> Result<Vec<Effect>, Refusal> {
        let known = self.workers.get_mut(worker).ok_or_else(|| Refusal::NoSuchWorker { worker: worker.clone() })?;
        known.losses = 0;
        Ok(Vec::new())
    }

    /// Present workers with all these tags, in the order of their names.
    pub fn select_workers<'a>(&'a self, tags: &'a [Arc<str>]) -> impl Iterator<Item = (&'a WorkerId, &'a Worker)> {
        self.workers.iter().filter(move |(_, worker)| worker.is_present && worker.profile.has_tags(tags))
    }

    /// A worker that left gracefully is not missing, and its name may never come back: new pods have new names. One
    /// that was lost before is remembered.
    pub(super) fn forget_leaver(&mut self, worker: &WorkerId) {
        if self.workers.get(worker).is_some_and(|known| !known.is_present && known.losses == 0) {
            self.workers.remove(worker);
        }
    }

    fn forget_one_too_many(&mut self, but_not: &WorkerId) {
        if self.workers.len() <= limits::WORKERS_MAX {
            return;
        }
        let needed = |id: &WorkerId| {
            self.open_runs().any(|run| run.participants.iter().any(|known: &Participant| known.worker == *id))
        };
        let gone = self.workers.iter().filter(|(id, known)| !known.is_present && *id != but_not);
        // One that was lost often is remembered as long as possible.
        let found = gone.min_by_key(|(id, known)| (needed(id), known.losses)).map(|(id, _)| id.clone());
        if let Some(id) = found {
            self.workers.remove(&id);
        }
    }
}
