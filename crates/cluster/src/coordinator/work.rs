//! Counts the work of a leader, for monitoring.

use akrida_state::command::Command;
use akrida_state::run::{Run, RunPhase};
use akrida_state::{Applied, ClusterState, Effect};

use super::{At, Coordinator, Now};

/// The work of a leader, since it became leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeaderWork {
    /// Deltas that came once more after they had been taken. They count once.
    pub repeated_deltas: u64,
    /// How often users had to move from one worker to another while a run went on.
    pub rebalances: u64,
    /// How far the statistics of the slowest worker are behind plan time, in microseconds; 0 without load.
    pub merge_lag_us: u64,
}

impl Coordinator {
    /// The work of this leader so far.
    #[must_use]
    pub fn work(&self, now: Now, state: &ClusterState) -> LeaderWork {
        let at = At { now, state };
        let lags = at.runs().filter(|run| run.phase() == RunPhase::Active).map(|run| self.merge_lag_us(run, at));
        LeaderWork { merge_lag_us: lags.max().unwrap_or(0), ..self.work }
    }

    fn merge_lag_us(&self, run: &Run, at: At<'_>) -> u64 {
        let Some(now_us) = self.plan_now_us(run.id(), at) else { return 0 };
        let stats = run.stats();
        // A worker that has just joined has no statistics yet.
        let told = run.live().filter_map(|(_, participant)| stats.workers.get(&participant.worker));
        let slowest_us = told.map(|worker| worker.until_s.saturating_mul(1_000_000)).min();
        now_us.saturating_sub(slowest_us.unwrap_or(stats.until_us))
    }

    /// Takes note of slots that move because of a command. That their old owners have given them up is the end of a move.
    pub(super) fn count_moves(&mut self, command: &Command, applied: &Applied, at: At<'_>) {
        let is_launched = |run| at.run(run).is_some_and(Run::was_launched);
        let moves = applied.effects.iter().any(|effect| matches!(effect, Effect::Slots(run, _) if is_launched(*run)));
        let is_end = matches!(command, Command::ReleaseSlots { .. });
        self.work.rebalances += u64::from(moves && !is_end);
    }
}
