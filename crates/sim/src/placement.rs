//! Unequal workers, and W: a queued run for which fitting workers are free starts.

use akrida_state::ClusterState;
use akrida_state::command::WorkerPolicy;
use akrida_state::requirements::{Requirements, Support};
use akrida_state::worker::WorkerProfile;

use crate::clock::SECOND;
use crate::invariants::report::Invariant;
use crate::world::World;

const KINDS: [&str; 2] = ["common", "special"];

/// Links that a fault has broken may take this long to be replaced.
const START_US_MAX: u64 = 30 * SECOND;

impl World {
    pub(crate) fn vary_workers(&mut self) {
        for worker in &mut self.workers {
            let kinds = KINDS[..self.random.usize(1..=2)].iter().map(|kind| (*kind).into()).collect();
            worker.profile.support = Some(Box::new(Support { kinds, ..Support::default() }));
        }
        for worker in self.workers.iter_mut().skip(2).step_by(3) {
            worker.profile.users_max = Some(self.pace.users_max / 2);
        }
    }

    /// The other runs are placed as in 0.2.0.
    pub(crate) fn add_requirements(&mut self, policy: &mut WorkerPolicy) {
        if self.random.u32(..4) > 0 {
            policy.requirements =
                Some(Requirements { kind: KINDS[self.random.usize(..3) / 2].into(), servers: Vec::new() });
            // It may wait for workers that never come, and must expire while the cluster heals.
            policy.queue.iter_mut().for_each(|queue| queue.max_wait_ms = queue.max_wait_ms.min(90_000));
        }
    }

    /// Call it after the faults have ended, when all workers are healthy.
    pub(crate) fn check_free_workers_are_used(&mut self) {
        let now_us = self.schedule.now_us();
        let is_stuck = self.state().is_some_and(|state| self.could_start_first(state));
        let since_us = self.oracle.startable_since_us.take().unwrap_or(now_us);
        self.oracle.startable_since_us = is_stuck.then_some(since_us);
        if now_us - since_us > START_US_MAX {
            self.oracle.fail(Invariant::W, "the first queued run waits although its workers are free".to_owned());
        }
    }

    fn could_start_first(&self, state: &ClusterState) -> bool {
        let Some(first) = state.queue().next().filter(|first| first.policy().is_detached) else { return false };
        let policy = &first.spec.distribution;
        let fits = |profile: &WorkerProfile| {
            let kinds = policy.requirements.as_ref().zip(profile.support.as_ref());
            profile.has_tags(&policy.select_tags) && kinds.is_none_or(|(run, worker)| worker.kinds.contains(&run.kind))
        };
        !state.has_active_run()
            && self.workers.iter().filter(|worker| fits(&worker.profile)).count()
                >= policy.workers.unwrap_or(1) as usize
    }
}
