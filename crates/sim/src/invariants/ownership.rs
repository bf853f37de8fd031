//! Checks that no user runs on two workers.

use akrida_model::ids::RunId;

use super::report::Invariant;
use crate::world::World;

impl World {
    /// A user runs on a worker: it must not on another one.
    pub(crate) fn check_alone(&mut self, at: usize, run: RunId, user: u64, now_us: u64) {
        let may_send = |other: usize| self.workers[other].process.as_ref().is_some_and(|known| known.may_send(now_us));
        let others = self.oracle.slots.find_runners(run, user).iter().copied().filter(|other| *other != at);
        if let Some(other) = others.into_iter().find(|other| may_send(*other)) {
            self.oracle.at_us(now_us);
            self.oracle.fail(Invariant::D, format!("user {user} of run {run} runs on workers {other} and {at}"));
        }
    }
}
