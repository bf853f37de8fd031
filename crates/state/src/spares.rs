//! Adds free workers to a run that has started: those that connect later, and spares for those that leave it.

use akrida_model::ids::{RunId, Seq, WorkerId};
use akrida_notice::{Code, Notice};

use crate::command::LossPolicy;
use crate::participant::{Participant, ParticipantState};
use crate::placement::ranking;
use crate::run::{Run, RunPhase};
use crate::worker::LossReason;
use crate::{ClusterState, Effect, limits};

impl Run {
    pub(super) fn held_workers(&self) -> usize {
        self.participants.iter().filter(|known| known.is_held()).count()
    }

    /// A test that no worker can prepare must not be tried on all of them.
    fn has_tried_enough(&self) -> bool {
        let (policy, held) = (&self.spec.distribution, self.held_workers());
        let failed = if self.was_launched() { self.excluded().count() } else { self.participants.len() - held };
        policy.requirements.is_some()
            && failed >= limits::SPARES_PER_WORKER_MAX * policy.workers.map_or(held, |wanted| wanted as usize).max(1)
    }

    /// A test that crashes its workers must end before it has put them in quarantine.
    fn may_be_crashing(&self, worker: &WorkerId) -> bool {
        let crashes = || self.losses.iter().filter(|loss| loss.reason != LossReason::Goodbye);
        crashes().count() >= limits::SPARES_PER_WORKER_MAX * self.held_workers()
            || crashes().filter(|loss| loss.worker == *worker).count() > 1
    }
}

impl ClusterState {
    /// Whether a worker could join a run that is not to wait for the next rebalance: it has fewer than it asked for, or
    /// would end with the loss of one more.
    #[must_use]
    pub fn needs_spare(&self, run: &Run) -> bool {
        let is_short = || run.spec.distribution.workers.is_some_and(|wanted| run.held_workers() < wanted as usize);
        let is_at_risk = || !run.losses().is_empty() && run.live().count() <= 1;
        run.phase() == RunPhase::Active && (is_short() || is_at_risk()) && !self.find_joiners(run, 0).is_empty()
    }

    /// The workers that could join a run once so many participants have left it.
    pub(super) fn find_joiners(&self, run: &Run, leaving: usize) -> Vec<WorkerId> {
        let (policy, occupancy) = (&run.spec.distribution, self.occupancy());
        let free = self.select_workers(&policy.select_tags).filter(|(id, worker)| {
            let known = run.participant(id, worker.incarnation).map(|(_, participant)| &participant.state);
            matches!(known, None | Some(ParticipantState::Lost(_)))
                && worker.unavailability.is_none()
                && (leaving == 0 || !run.may_be_crashing(id))
                && occupancy.is_available_to(run, id, worker)
        });
        let mut free: Vec<_> = free.collect();
        if policy.requirements.is_some() {
            let rank = ranking(&run.spec);
            free.sort_by_cached_key(|(_, worker)| rank(worker));
        }
        let lacking = match policy.workers {
            _ if run.spec.is_segmented() && run.was_launched() => 0,
            None if run.was_launched() => usize::MAX,
            _ if run.has_tried_enough() => 0,
            None => leaving,
            Some(wanted) => (wanted as usize + leaving).saturating_sub(run.held_workers()),
        };
        let room = limits::PARTICIPANTS_MAX.saturating_sub(run.participants.len()).min(lacking);
        free.into_iter().map(|(id, _)| id.clone()).take(room).collect()
    }

    /// Call it before the participant at this position departs, so that the run does not end for lack of workers.
    pub(super) fn add_spares(&mut self, id: RunId, position: usize) -> Option<Effect> {
        let run = self.open_run(id).filter(|run| run.spec.distribution.requirements.is_some())?;
        match (run.phase(), run.spec.distribution.on_loss) {
            (RunPhase::Preparing, _) | (RunPhase::Active, LossPolicy::Replace) => self.add_joiners(id, Some(position)),
            _ => None,
        }
    }

    pub(super) fn add_joiners(&mut self, id: RunId, leaving: Option<usize>) -> Option<Effect> {
        let run = self.open_run(id)?;
        let state = if run.was_launched() { ParticipantState::Joining } else { ParticipantState::Live };
        let mut replaces = leaving;
        let joined: Vec<_> = self
            .find_joiners(run, leaving.iter().len())
            .iter()
            .filter_map(|id| {
                let worker = self.workers.get_mut(id)?;
                worker.last_seq = Seq::default();
                Some(Participant { replaces: replaces.take(), ..Participant::new(id, worker, state.clone()) })
            })
            .collect();
        let run = self.active_run(id).ok()?;
        if let Some(spare) =
            joined.iter().find(|one| one.replaces.is_some() && !one.is_live() && run.master_side().is_some())
        {
            let text = "it took over in mid-run, without the master's earlier messages";
            run.raise(Some(&spare.worker), Notice::new(Code::MessageUndelivered, text));
        }
        let participants = &mut run.participants;
        let positions = participants.len()..participants.len() + joined.len();
        participants.extend(joined);
        (!positions.is_empty()).then(|| Effect::BeginRun(id, positions.collect()))
    }
}
