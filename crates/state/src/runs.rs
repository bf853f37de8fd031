//! The runs of the cluster: the active one, and those of the past.

use std::sync::Arc;

use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::rows::iterations::IterationPool;
use akrida_model::rows::ranges::RowRange;

use crate::command::{Refusal, RunSpec, RunWords};
use crate::packed_size::packed_size;
use crate::participant::{Participant, ParticipantState};
use crate::run::{Run, RunPhase};
use crate::{ClusterState, Effect, limits};

impl ClusterState {
    /// The active run, or the last one.
    #[must_use]
    pub fn run(&self) -> Option<&Run> {
        self.run.as_deref()
    }

    /// The runs that are kept, newest first; at most `limits::RUNS_KEPT_MAX`. A clone costs nothing and stays as it is.
    pub fn runs(&self) -> impl Iterator<Item = &Arc<Run>> {
        self.run.iter().chain(&self.history)
    }

    /// The run of an id, if it is kept.
    #[must_use]
    pub fn find_run(&self, id: RunId) -> Option<&Arc<Run>> {
        self.runs().find(|run| run.id() == id)
    }

    pub(super) fn start_run(&mut self, id: RunId, spec: &RunSpec) -> Result<Vec<Effect>, Refusal> {
        if self.has_active_run() {
            return Err(Refusal::RunIsActive);
        }
        self.may_start_intended(id)?;
        let selected = self.selected(&spec.distribution.select_tags).take(limits::PARTICIPANTS_MAX);
        let participants: Vec<_> =
            selected.map(|(id, worker)| Participant::new(id, worker, ParticipantState::Live)).collect();
        if participants.is_empty() {
            return Err(Refusal::NoWorkers);
        }
        self.forget_leavers_of_last_run();
        for worker in self.workers.values_mut() {
            worker.last_seq = Seq::default();
        }
        self.note_started(id);
        let positions = (0..participants.len()).collect();
        let run = Run::new(id, spec.clone(), participants, self.clock_ms);
        if let Some(mut last) = self.run.replace(Arc::new(run)) {
            Arc::make_mut(&mut last).thin();
            self.history.push_front(last);
            self.history.truncate(limits::RUNS_KEPT_MAX - 1);
            self.keep_history_small();
        }
        Ok(vec![Effect::BeginRun(positions)])
    }

    /// Gives a run that is kept another label, other notes, or both.
    pub(super) fn describe_run(&mut self, id: RunId, words: &RunWords) -> Result<Vec<Effect>, Refusal> {
        let found = self.run.iter_mut().chain(&mut self.history).find(|run| run.id == id);
        let run = found.map(Arc::make_mut).ok_or(Refusal::NoSuchRun)?;
        if let Some(label) = &words.label {
            run.spec.profile = (!label.is_empty()).then(|| Arc::clone(label));
        }
        if let Some(notes) = &words.notes {
            run.notes = Arc::clone(notes);
        }
        if run.kept_bytes > 0 {
            run.kept_bytes = packed_size(run);
        }
        Ok(Vec::new())
    }

    /// Forgets the oldest runs, so that every master has memory for the others. The newest one stays however large it is: the
    /// result of a long run must not be gone because another one starts.
    fn keep_history_small(&mut self) {
        let mut bytes = 0;
        let fit = self.history.iter().take_while(|run| {
            bytes += run.kept_bytes;
            bytes <= limits::HISTORY_BYTES_MAX as u64
        });
        let fit = fit.count().max(1);
        self.history.truncate(fit);
    }

    pub(super) fn end_run(&mut self, run: RunId, missing: &[WorkerId]) -> Result<Vec<Effect>, Refusal> {
        let time_ms = self.clock_ms;
        let active = self.active_run(run)?;
        if !missing.is_empty() {
            active.fail_by_late_loss();
        }
        let effects = active.end(time_ms, missing);
        self.honour_the_finished();
        Ok(effects)
    }

    /// Leases rows of a `unique` feeder to a worker. What it asked for before is answered as before.
    pub(super) fn lease_rows(&mut self, wish: &RowRequest<'_>) -> Result<Vec<Effect>, Refusal> {
        let RowRequest { run, worker, incarnation, feeder, request, used, want } = *wish;
        let active = self.active_run(run)?;
        if let Some(pool) = IterationPool::of_feeder(feeder) {
            return active.lease_iterations(pool, wish);
        }
        active.position_of(worker, incarnation, Participant::is_live)?;
        let rows = active.rows.get_mut(feeder as usize).and_then(Option::as_mut).ok_or(Refusal::NoSuchFeeder)?;
        let answer = rows.lease(worker, request, used, want)?;
        let effect = |rows| Effect::Rows { run, worker: worker.clone(), feeder, request, rows };
        Ok(answer.map(effect).into_iter().collect())
    }

    pub(super) fn close_rows(
        &mut self,
        run: RunId,
        worker: &WorkerId,
        incarnation: Incarnation,
        feeder: u32,
        unused: &[RowRange],
    ) -> Result<Vec<Effect>, Refusal> {
        let active = self.active_run(run)?;
        let there = |known: &Participant| known.is_live() || known.state == ParticipantState::Finished;
        active.position_of(worker, incarnation, there)?;
        let rows = active.rows.get_mut(feeder as usize).and_then(Option::as_mut).ok_or(Refusal::NoSuchFeeder)?;
        rows.close(worker, unused)?;
        Ok(Vec::new())
    }

    /// Whether a run has been started and has not ended, teardown included.
    #[must_use]
    pub fn has_active_run(&self) -> bool {
        self.run.as_ref().is_some_and(|run| !run.is_over())
    }

    pub(super) fn unfinished_run(&mut self) -> Option<&mut Run> {
        self.run.as_mut().filter(|run| run.phase() != RunPhase::Ended).map(Arc::make_mut)
    }

    pub(super) fn active_run(&mut self, id: RunId) -> Result<&mut Run, Refusal> {
        self.unfinished_run().filter(|run| run.id == id).ok_or(Refusal::NoSuchRun)
    }
}

/// A worker's request for rows.
#[derive(Clone, Copy, Debug)]
pub(super) struct RowRequest<'a> {
    pub(super) run: RunId,
    pub(super) worker: &'a WorkerId,
    pub(super) incarnation: Incarnation,
    pub(super) feeder: u32,
    pub(super) request: u64,
    pub(super) used: &'a [RowRange],
    pub(super) want: u64,
}
