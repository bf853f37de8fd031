//! Ends a run that has nothing left to do. Workers report that repeatedly, so a new leader learns it too.

use akrida_model::ids::WorkerId;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::{Command, LossPolicy};
use akrida_state::run::{Run, RunPhase};

use super::due::is_over;
use super::{At, Coordinator, Output};
use crate::limits;

impl Coordinator {
    /// The users of a worker have nothing left to do since this plan time.
    pub(super) fn handle_exhaustion(
        &mut self,
        (run, worker): (&Run, &WorkerId),
        at_us: u64,
        reason: StopReason,
        at: At<'_>,
    ) -> Vec<Output> {
        if run.phase() != RunPhase::Active {
            return Vec::new();
        }
        if let Some(session) = self.sessions.get_mut(worker) {
            let is_new = session.idle_since_us(run.id()).is_none();
            session.idle = Some((run.id(), at_us));
            if is_new {
                self.control(run.id(), at).rows_moved_us = at.now.mono_us;
            }
        }
        let ends_at_us = match reason {
            // A script that aborts on one worker stops all.
            StopReason::Quit if run.spec().is_segmented() => Some(at_us),
            StopReason::Iterations => self.idle_everywhere(run, at_us),
            StopReason::Quit => self.idle_everywhere(run, at_us),
            // A search would blame the target for the arrivals that this worker cannot serve.
            StopReason::DataExhausted if run.search().is_some() => Some(at_us.max(self.lower_bound_us(run, at))),
            StopReason::DataExhausted if !self.rows_used_up(worker, run, at) => None,
            // Other users may have gone on until now.
            StopReason::DataExhausted => self.instant_us(run, at).map(|now_us| now_us.max(at_us)),
            _ => Some(at_us),
        };
        match ends_at_us {
            Some(at_us) => self.propose(Command::StopRun { run: run.id(), at_us, reason }),
            None if reason == StopReason::Quit => self.leave_to_others(worker, run, at_us),
            None => Vec::new(),
        }
    }

    /// Takes a worker whose users have ended by themselves out of the run, so that others have its part of the load. That
    /// waits until all that it measured is safe. A run that fails without one of its workers does so then.
    fn leave_to_others(&mut self, worker: &WorkerId, run: &Run, at_us: u64) -> Vec<Output> {
        let until_s = run.stats().workers.get(worker).map_or(0, |stats| stats.until_s);
        let wait_s = match run.spec().distribution.on_loss {
            // A locustfile that ends its run does so in one worker after the other.
            LossPolicy::Fail => limits::OTHERS_END_WAIT.as_secs(),
            LossPolicy::Replace | LossPolicy::Continue => 0,
        };
        // A second may be in two deltas.
        if until_s <= at_us / 1_000_000 + 1 + wait_s {
            return Vec::new();
        }
        self.exclude(run.id(), worker, "its locustfile has ended its users".into())
    }

    /// Since when the users of all workers have ended by themselves, if those of one have at this time. `None` as long as
    /// a worker goes on.
    fn idle_everywhere(&self, run: &Run, at_us: u64) -> Option<u64> {
        let mut since = run.live().map(|(_, participant)| self.idle_since_us(&participant.worker, run));
        since.try_fold(at_us, |latest, at_us| Some(latest.max(at_us?)))
    }

    /// Whether no other worker has rows left of the data that this one finds exhausted. One that neither draws them nor
    /// asks for more is not waited for without end: its users may not want any.
    fn rows_used_up(&self, worker: &WorkerId, run: &Run, at: At<'_>) -> bool {
        let mut others = run.live().map(|(_, participant)| &participant.worker);
        let goes_on = |other: &WorkerId| self.idle_since_us(other, run).is_none() && run.has_last_rows(other, worker);
        let moved_us = self.runs.get(&run.id()).map_or(0, |control| control.rows_moved_us);
        is_over(moved_us, limits::LAST_ROWS_WAIT, at) || !others.any(goes_on)
    }

    fn idle_since_us(&self, worker: &WorkerId, run: &Run) -> Option<u64> {
        self.sessions.get(worker)?.idle_since_us(run.id())
    }
}
