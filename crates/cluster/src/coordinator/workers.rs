//! The list of workers, as this leader sees them.

use std::cell::LazyCell;

use akrida_model::ids::{Incarnation, WorkerId};
use akrida_state::ClusterState;
use akrida_state::participant::{Participant, ParticipantState};
use akrida_state::run::{Run, RunPhase};
use akrida_state::worker::{Worker, WorkerProfile};
use akrida_state::worker_view::{WorkerState, WorkerView};

use super::{At, Coordinator, Now};

impl Coordinator {
    /// All known workers, by name, with what they have reported to this leader.
    #[must_use]
    pub fn workers_view(&self, now: Now, state: &ClusterState) -> Vec<WorkerView> {
        let at = At { now, state };

        let occupancy = state.occupancy();
        let view = |(id, worker): (&WorkerId, &Worker)| {
            let session = self.sessions.get(id).filter(|session| session.incarnation == worker.incarnation);
            let heard = session.filter(|session| session.was_heard);
            let holder = occupancy.holder(id, worker);
            let place = holder
                .and_then(|run| at.run(run))
                .and_then(|run| Some((run, run.participant(id, worker.incarnation)?.1)));

            WorkerView {
                worker: id.clone(),
                incarnation: worker.incarnation,
                profile: worker.profile.clone(),
                state: self.state_of(worker, place),
                heard_ms_ago: heard.map(|session| now.mono_us.saturating_sub(session.heard_us) / 1_000),
                vitals: session.and_then(|session| session.vitals),

                losses: worker.losses,
                run: holder,
            }
        };
        state.workers().map(view).collect()
    }

    /// The workers that are present and have contacted this leader.
    pub(crate) fn heard_workers<'a>(&'a self, state: &'a ClusterState) -> impl Iterator<Item = &'a WorkerProfile> {
        state.workers().filter_map(|(id, worker)| {
            let session = self.sessions.get(id).filter(|session| session.incarnation == worker.incarnation)?;
            (worker.is_present && session.was_heard).then(|| session.profile.as_ref().unwrap_or(&worker.profile))
        })
    }

    /// The workers that can run one user outside any run. One that is in a run must not disturb it.
    #[must_use]
    pub fn list_debug_workers(&self, state: &ClusterState) -> Vec<(WorkerId, Incarnation)> {
        let occupancy = state.occupancy();
        let is_able = |(id, worker): &(&WorkerId, &Worker)| {
            let session = self.sessions.get(*id).filter(|session| session.incarnation == worker.incarnation);
            worker.is_present
                && occupancy.is_free(id, worker)
                && session.is_some_and(|session| !session.link_has_ended && session.capabilities.has_debug_user())
        };
        state.workers().filter(is_able).map(|(id, worker)| (id.clone(), worker.incarnation)).collect()
    }

    /// Whether free workers that registered under an earlier leader may still make contact. Until then the candidates
    /// for a new run are unknown. An active run does not wait for them.
    #[must_use]
    pub fn awaits_workers(&self, state: &ClusterState) -> bool {
        let occupancy = LazyCell::new(|| state.occupancy());
        state.workers().any(|(id, worker)| self.is_awaited(id, worker) && occupancy.is_free(id, worker))
    }

    /// Whether a worker is registered as present but has not found this leader. One that has found it, but has been
    /// silent since this leader stalled, has until its next heartbeats.
    pub(super) fn is_awaited(&self, id: &WorkerId, worker: &Worker) -> bool {
        let session = self.sessions.get(id).filter(|session| session.incarnation == worker.incarnation);
        worker.is_present && session.is_some_and(|session| !session.was_heard && !session.is_linked)
    }

    fn state_of(&self, worker: &Worker, place: Option<(&Run, &Participant)>) -> WorkerState {
        if !worker.is_present {
            let is_out = worker.losses > self.settings.losses_max;
            return if is_out { WorkerState::Quarantined } else { WorkerState::Gone };
        }
        let Some((run, participant)) = place else { return WorkerState::Idle };
        match participant.state {
            ParticipantState::Joining => WorkerState::Preparing,
            ParticipantState::Live if run.phase() == RunPhase::Preparing => WorkerState::Preparing,
            ParticipantState::Live => WorkerState::Running,
            ParticipantState::Finished => WorkerState::Finished,
            _ => WorkerState::Idle,
        }
    }
}
