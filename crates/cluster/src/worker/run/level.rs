//! How much of its share of the plan a worker runs.

use super::{ActiveRun, Phase};
use crate::worker::meter::Level;

impl ActiveRun {
    /// Counts the load up to now. Called before anything changes it.
    pub(in crate::worker) fn measure_load(&mut self, now_us: u64) {
        if let Some(plan_us) = self.plan_us(now_us).filter(|_| self.is_launched()) {
            let level = self.level(plan_us);
            self.sealing.meter.advance(plan_us, level);
        }
    }

    fn level(&self, plan_us: u64) -> Level {
        let slots = self.plan.arrivals().map(|_| self.users.slots().len());
        match self.phase {
            Phase::Running => slots.map_or_else(|| self.users.level(), |delivered| Level { delivered, suspended: 0 }),
            Phase::Draining | Phase::Drained => {
                Level { delivered: 0, suspended: slots.unwrap_or_else(|| self.users.owed_at(&self.plan, plan_us)) }
            }
            Phase::Preparing | Phase::Failed(_) | Phase::Ready | Phase::Stopping | Phase::Stopped => Level::default(),
        }
    }
}
