//! Archives the runs that nothing refers to any more, and forgets the oldest of them.

use std::cmp::Reverse;
use std::sync::Arc;

use akrida_model::ids::RunId;

use crate::ClusterState;
use crate::cluster_version::RELEASE_0_2;
use crate::command::Refusal;
use crate::master_side::MasterSide;
use crate::participant::ParticipantState;
use crate::retention::Retention;
use crate::run::Run;
use crate::worker::LossReason;

impl Run {
    pub(super) fn is_archived(&self) -> bool {
        self.kept_bytes > 0
    }

    /// Whether its master-side code may still choose the exit code. A run with a gate also waits for a host to take over,
    /// so that its verdict never changes.
    fn awaits_host(&self) -> bool {
        let may_get_host = |side: &MasterSide| self.spec.gate.is_some() && side.failure.is_none();
        self.master_side().is_some_and(|side| side.finished.is_none() && (side.owner.is_some() || may_get_host(side)))
    }

    /// Whether its verdict is final.
    #[must_use]
    pub fn is_judged(&self) -> bool {
        self.is_over() && !self.awaits_host()
    }
}

impl ClusterState {
    /// Adds the newest run.
    pub(super) fn push_run(&mut self, run: Run) {
        self.is_last_alone_deleted &= run.is_concurrent();
        if let Some(last) = self.run.replace(Arc::new(run)) {
            self.history.push_front(last);
            self.sharing.open_in_history += 1;
        }
        self.archive_ended_runs();
        self.forget_old_runs();
    }

    /// The last run that began with no other one active. An older one never takes its place: its counters would jump.
    #[must_use]
    pub fn last_alone(&self) -> Option<RunId> {
        self.runs().find(|run| !run.is_concurrent()).filter(|_| !self.is_last_alone_deleted).map(|run| run.id)
    }

    pub(super) fn delete_run(&mut self, id: RunId) -> Result<(), Refusal> {
        if self.spec_of(id).is_none() {
            return if self.trends.remove_run(id) { Ok(()) } else { Err(Refusal::NoSuchRun) };
        }
        let run = self.find_run(id).filter(|run| run.is_judged()).ok_or(Refusal::RunIsNotOver)?;
        if run.is_baseline() {
            return Err(Refusal::RunIsBaseline);
        }
        let is_open = !run.is_archived();
        self.trends.remove_run(id);
        self.is_last_alone_deleted |= self.last_alone() == Some(id);
        if self.run.take_if(|newest| newest.id == id).is_none() {
            self.history.retain(|run| run.id != id);
            self.sharing.open_in_history -= usize::from(is_open);
        }
        Ok(())
    }

    fn archive_ended_runs(&mut self) {
        let is_shared = self.cluster_version >= RELEASE_0_2;
        let number = if is_shared { self.last_archive_number() + 1 } else { 0 };
        let open = self.history.iter_mut().filter(|run| !run.is_archived()).take(self.sharing.open_in_history);
        let mut leavers = Vec::new();
        for run in open.filter(|run| run.is_over() && !(is_shared && run.awaits_host())).map(Arc::make_mut) {
            let left =
                run.participants.iter().filter(|known| known.state == ParticipantState::Lost(LossReason::Goodbye));
            leavers.extend(left.map(|known| known.worker.clone()));
            run.extension.archive_number = number;
            run.thin();
            self.sharing.open_in_history -= 1;
        }
        // Until now, their run had to name them.
        leavers.iter().for_each(|worker| self.forget_leaver(worker));
    }

    fn last_archive_number(&self) -> u64 {
        self.history.iter().map(|run| run.extension.archive_number).max().unwrap_or(0)
    }

    #[must_use]
    pub fn retention(&self) -> Retention {
        self.retention
    }

    /// The size of the runs that [`Retention::bytes`] limits.
    #[must_use]
    pub fn history_bytes(&self) -> u64 {
        self.history.iter().filter(|run| !run.is_baseline()).map(|run| run.kept_bytes).sum()
    }

    pub(super) fn set_retention(&mut self, retention: Retention) {
        self.retention = retention;
        self.trends.truncate(retention.trend_runs as usize);
        self.forget_old_runs();
    }

    /// Forgets the runs that were archived first, so that every master has memory for the others. The last ones stay however
    /// large they are: the result of a long run must not be gone because another one starts.
    pub(super) fn forget_old_runs(&mut self) {
        let is_protected = |run: &Run| !run.is_archived() || run.is_baseline();
        let mut candidates: Vec<_> = self.history.iter().enumerate().filter(|(_, run)| !is_protected(run)).collect();
        candidates.sort_by_key(|(_, run)| Reverse(run.extension.archive_number));
        let room = (self.retention.runs as usize).saturating_sub(1 + self.history.len() - candidates.len());
        let mut bytes = 0;
        let fitting = candidates.iter().take(room).take_while(|(_, run)| {
            bytes += run.kept_bytes;
            bytes <= self.retention.bytes
        });
        let last_number = self.last_archive_number().max(1);
        let last = candidates.iter().take_while(|(_, run)| run.extension.archive_number == last_number);
        let kept = fitting.count().max(last.count()).max(1);
        let evicted = candidates.iter().skip(kept).filter(|(_, run)| !self.lacks_trend_record(run));
        let mut forgotten: Vec<usize> = evicted.map(|(position, _)| *position).collect();
        forgotten.sort_unstable();
        for position in forgotten.into_iter().rev() {
            self.history.remove(position);
        }
    }
}
