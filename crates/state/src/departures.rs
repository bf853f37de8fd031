//! Removes workers from a run: those that were lost, and those that are left out.

use std::sync::Arc;

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::limits::INTERVAL;
use akrida_model::stop_reason::StopReason;

use crate::command::{LossPolicy, Refusal};
use crate::participant::{LateReport, Participant, ParticipantState, WorkerLoss};
use crate::run::{Run, RunPhase};
use crate::worker::LossReason;
use crate::{ClusterState, Effect, limits};

impl ClusterState {
    pub(super) fn lose_worker(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        reason: LossReason,
    ) -> Result<Vec<Effect>, Refusal> {
        let present = |known: &&mut crate::Worker| known.incarnation == incarnation && known.is_present;
        let Some(known) = self.workers.get_mut(worker).filter(present) else {
            return Err(Refusal::UnknownWorker { worker: worker.clone() });
        };
        known.is_present = false;
        self.remove_from_run(worker, incarnation, reason)
    }

    pub(super) fn remove_from_run(
        &mut self,
        worker: &WorkerId,
        incarnation: Incarnation,
        reason: LossReason,
    ) -> Result<Vec<Effect>, Refusal> {
        self.lose_hook_worker(worker, incarnation, reason);
        let time_ms = self.clock_ms;
        let position = |run: &Run| run.position_of(worker, incarnation, Participant::is_in).ok();
        let found = self
            .open_runs()
            .filter(|run| run.phase() != RunPhase::Ended)
            .find_map(|run| Some((position(run)?, run.id)));
        let Some((position, id)) = found else {
            if reason == LossReason::Goodbye {
                self.forget_leaver(worker);
            }
            return Ok(Vec::new());
        };
        let mut effects = Vec::from_iter(self.add_spares(id, position));
        let run = self.active_run(id)?;
        let was_under_load = run.was_launched() && run.participants[position].is_live();
        let takes_late_deltas = reason == LossReason::Silence && run.keeps_evidence();
        effects.extend(run.lose(position, reason, time_ms));
        if let Some(known) = self.workers.get_mut(worker).filter(|_| was_under_load && reason != LossReason::Goodbye) {
            known.losses = known.losses.saturating_add(1);
            known.timed_out_in = takes_late_deltas.then_some(id);
        }
        self.honour_the_finished(id);
        Ok(effects)
    }

    pub(super) fn exclude_worker(
        &mut self,
        run: RunId,
        worker: &WorkerId,
        reason: &Arc<str>,
    ) -> Result<Vec<Effect>, Refusal> {
        let time_ms = self.clock_ms;
        let active = self.active_run(run)?;
        let is_it = |(_, known): &(usize, &Participant)| known.worker == *worker && known.is_in();
        let found = active.participants.iter().enumerate().rev().find(is_it).map(|(position, _)| position);
        let position = found.ok_or_else(|| Refusal::UnknownWorker { worker: worker.clone() })?;
        let mut effects = vec![Effect::Leave { run, worker: worker.clone() }];
        effects.extend(self.add_spares(run, position));
        effects.extend(self.active_run(run)?.depart(position, ParticipantState::Excluded(Arc::clone(reason)), time_ms));
        self.honour_the_finished(run);
        Ok(effects)
    }

    /// Who ended a run gracefully is trusted again.
    pub(super) fn honour_the_finished(&mut self, id: RunId) {
        let Some(run) = self.open_runs().find(|run| run.id == id && run.phase() == RunPhase::Ended).cloned() else {
            return;
        };
        for participant in run.participants.iter().filter(|known| known.state == ParticipantState::Finished) {
            let same_life = |known: &&mut crate::Worker| known.incarnation == participant.incarnation;
            if let Some(known) = self.workers.get_mut(&participant.worker).filter(same_life) {
                known.losses = 0;
            }
        }
    }
}

impl Run {
    fn lose(&mut self, position: usize, reason: LossReason, time_ms: u64) -> Vec<Effect> {
        let participant = &self.participants[position];
        if self.was_launched() && participant.is_live() {
            let loss = WorkerLoss {
                worker: participant.worker.clone(),
                at_us: self.stats.until_us,
                reported_until_us: self.reported_until_us(&participant.worker),
                reason,
                late: None,
            };
            if self.losses.len() < limits::INCIDENTS_KEPT_MAX {
                self.losses.push(loss);
            }
        }
        self.depart(position, ParticipantState::Lost(reason), time_ms)
    }

    /// Records that deltas of a lost worker were merged.
    pub(super) fn note_late_report(&mut self, worker: &WorkerId, is_complete: bool) {
        // It may be cut off again before it has reported that its users have stopped.
        self.forget_users_of(worker);
        let until_us = self.reported_until_us(worker);
        if let Some(loss) = self.losses.iter_mut().rfind(|loss| loss.worker == *worker) {
            loss.late = Some(LateReport { until_us, is_complete });
        }
    }

    /// A participant goes: its users are gone, and its slots pass on.
    fn depart(&mut self, position: usize, state: ParticipantState, time_ms: u64) -> Vec<Effect> {
        let participant = &mut self.participants[position];
        let was_live = participant.is_live();
        participant.state = state;
        let worker = participant.worker.clone();
        self.forget_users_of(&worker);
        self.rows.iter_mut().flatten().for_each(|feeder| feeder.lose(&worker));
        let mut effects = Vec::new();
        if was_live {
            effects.extend(self.replace(position, time_ms));
        }
        effects.extend(self.end_if_nobody_is_left(time_ms));
        if self.participants[position].replaces.is_some() {
            // Until now, they were left to this spare.
            self.note_idle_users();
        }
        effects
    }

    fn replace(&mut self, position: usize, time_ms: u64) -> Vec<Effect> {
        match (self.phase(), self.spec.distribution.on_loss) {
            (RunPhase::Preparing, _) if self.lacks_segment_of(position) => {
                self.stop(0, StopReason::NoWorkerReady, time_ms)
            }
            (RunPhase::Preparing, _) => self.deal_afresh(),
            (RunPhase::Active, LossPolicy::Replace) => self.pass_on(position, true),
            (RunPhase::Active, LossPolicy::Fail) => {
                let mut effects = self.pass_on(position, false);
                effects.extend(self.stop(self.stats.until_us, StopReason::WorkerLost, time_ms));
                effects
            }
            (RunPhase::Stopping, _) => {
                self.fail_by_late_loss();
                self.pass_on(position, false)
            }
            (RunPhase::Active, LossPolicy::Continue) => self.pass_on(position, false),
            (RunPhase::Ended, _) => Vec::new(),
        }
    }

    /// A worker is missing after the run time. It may have been gone for long, and its silence has only now lasted long
    /// enough.
    pub(super) fn fail_by_late_loss(&mut self) {
        if self.has_reached_its_end() && matches!(self.spec.distribution.on_loss, LossPolicy::Fail) {
            self.stop_reason = Some(StopReason::WorkerLost);
        }
    }

    fn has_reached_its_end(&self) -> bool {
        matches!(self.stop_reason, Some(StopReason::RunTime | StopReason::DataExhausted | StopReason::Iterations))
    }

    fn pass_on(&mut self, position: usize, to_others: bool) -> Vec<Effect> {
        let shares = if to_others { self.shares() } else { Vec::new() };
        let concerned = self.slots.pass_on(position, &shares, &self.planned_users());
        self.slots_changed(concerned)
    }

    /// Ends the run when it has no participants left. A worker that is still preparing takes over the load, unless a
    /// participant has run it to its end.
    pub(super) fn end_if_nobody_is_left(&mut self, time_ms: u64) -> Vec<Effect> {
        let is_through = self.participants.iter().any(|known| known.state == ParticipantState::Finished);
        let awaits_joiners = self.phase() == RunPhase::Active && !is_through;
        let goes_on = |known: &Participant| known.is_live() || (awaits_joiners && known.is_in());
        if self.participants.iter().any(goes_on) || self.phase() == RunPhase::Ended {
            return Vec::new();
        }
        let has_lost_last_worker =
            !is_through && self.losses.last().is_some_and(|loss| loss.reason != LossReason::Goodbye);
        match self.phase() {
            RunPhase::Preparing => _ = self.stop_reason.get_or_insert(StopReason::NoWorkerReady),
            RunPhase::Active if !is_through => _ = self.stop_reason.get_or_insert(StopReason::WorkerLost),
            // The verdict must not depend on whether the timeout expires before or after the run time.
            RunPhase::Stopping if has_lost_last_worker && self.has_reached_its_end() && self.keeps_evidence() => {
                self.stop_reason = Some(StopReason::WorkerLost);
            }
            RunPhase::Active | RunPhase::Stopping | RunPhase::Ended => {}
        }
        self.end(time_ms, &[])
    }

    fn forget_users_of(&mut self, worker: &WorkerId) {
        self.stats.forget_users_of(worker);
        self.extension.old_side.iter_mut().for_each(|old| old.stats.forget_users_of(worker));
    }

    /// The plan time up to which the statistics include this worker's measurements.
    fn reported_until_us(&self, worker: &WorkerId) -> u64 {
        let second_us = INTERVAL.as_micros() as u64;
        self.stats.workers.get(worker).map_or(0, |stats| stats.until_s.saturating_mul(second_us))
    }
}
