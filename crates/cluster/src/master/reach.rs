//! Counts the workers that a master serves, or would serve as the leader. Raft moves leadership to where most are.

use std::collections::BTreeMap;

use akrida_model::ids::WorkerId;
use akrida_replica::reach::Reach;
use akrida_state::limits::WORKERS_MAX;

use super::{Master, Role};
use crate::coordinator::Now;
use crate::limits;

const LASTING_US: u64 = limits::NO_LEADER_FOR.as_micros() as u64;

/// The workers that reach this follower but not its leader, with when they first and last reported that.
#[derive(Debug, Default)]
pub(super) struct CutOffWorkers(BTreeMap<WorkerId, (u64, u64)>);

impl CutOffWorkers {
    pub(super) fn note(&mut self, worker: WorkerId, now: Now) {
        if self.0.len() < WORKERS_MAX {
            self.0.entry(worker).or_insert((now.mono_us, 0)).1 = now.mono_us;
        }
    }

    pub(super) fn expire(&mut self, now: Now) {
        self.0.retain(|_, (_, last_us)| now.mono_us.saturating_sub(*last_us) < LASTING_US);
    }

    fn count(&self) -> usize {
        self.0.values().filter(|(first_us, last_us)| last_us.saturating_sub(*first_us) >= LASTING_US).count()
    }
}

impl<A> Master<A> {
    /// The reachability to report to the log after each tick.
    #[must_use]
    pub fn reach(&self, now: Now) -> Reach {
        match &self.role {
            Role::Leads { term, core } => Reach { term: *term, workers: core.count_reaching(now) as u64 },
            Role::Follows { term, leader: Some(_) } => Reach { term: *term, workers: self.cut_off.count() as u64 },
            Role::Follows { leader: None, .. } => Reach::default(),
        }
    }
}
