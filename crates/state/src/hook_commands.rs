//! Applies the commands about a run's hooks.

use akrida_model::hooks::{Hook, HookEnd};
use akrida_model::ids::{Incarnation, RunId, WorkerId};

use crate::command::Refusal;
use crate::hooks::{HookChange, HookJob};
use crate::run::{Run, RunPhase};
use crate::worker::LossReason;
use crate::{ClusterState, Effect};

impl ClusterState {
    pub(super) fn change_hooks(&mut self, id: RunId, change: &HookChange) -> Result<Vec<Effect>, Refusal> {
        if let HookChange::Assign(HookJob { worker, incarnation, .. }) = change {
            let known = self.workers.get(worker).filter(|known| known.is_present && known.incarnation == *incarnation);
            // Another run may have taken it since the leader chose it.
            if known.is_none_or(|known| self.occupancy().holder(worker, known).is_some_and(|holder| holder != id)) {
                return Err(Refusal::UnknownWorker { worker: worker.clone() });
            }
        }
        let run = self.open_runs_mut(|run| run.id == id && run.has_pending_hooks()).next().ok_or(Refusal::NoSuchRun)?;
        let next = run.next_hook();
        let hooks = run.extension.hooks.as_mut().ok_or(Refusal::NoSuchRun)?;
        match change {
            HookChange::Assign(job) if next == Some(job.hook) && job.seq == hooks.last_seq + 1 => {
                (hooks.last_seq, hooks.job) = (job.seq, Some(job.clone()));
            }
            HookChange::Finish { seq, outcome } if hooks.job.as_ref().is_some_and(|job| job.seq == *seq) => {
                run.finish_job(outcome.clone());
            }
            HookChange::SkipTeardown if next == Some(Hook::Teardown) => _ = run.skip_teardown(),
            _ => return Err(Refusal::NoSuchRun),
        }
        Ok(Vec::new())
    }

    /// Ends the job of a lost worker. A worker sends `Goodbye` only when all of its results are applied, so such a
    /// worker never started the job, and another may.
    pub(super) fn lose_hook_worker(&mut self, worker: &WorkerId, incarnation: Incarnation, reason: LossReason) {
        let is_its_job = |job: &HookJob| job.worker == *worker && job.incarnation == incarnation;
        for run in self.open_runs_mut(|run| run.hooks().and_then(|hooks| hooks.job.as_ref()).is_some_and(is_its_job)) {
            match &mut run.extension.hooks {
                Some(hooks) if reason == LossReason::Goodbye => hooks.job = None,
                _ => run.finish_job(HookEnd::Lost.into()),
            }
        }
    }

    /// Follows every command: stops a run whose setup failed, and erases the values once no hook is left.
    pub(super) fn advance_hooks(&mut self) -> Vec<Effect> {
        let time_ms = self.clock_ms;
        let may_advance =
            |run: &Run| run.has_pending_hooks() && matches!(run.phase(), RunPhase::Preparing | RunPhase::Ended);
        self.open_runs_mut(may_advance).flat_map(|run| run.advance_hooks(time_ms)).collect()
    }

    /// A restored cluster runs no teardown: the lost one may have run it after the backup.
    pub(super) fn abandon_hooks(&mut self) {
        for run in self.open_runs_mut(Run::has_pending_hooks) {
            run.skip_teardown();
        }
        self.advance_hooks();
    }
}
