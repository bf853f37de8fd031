//! How much of its share of the plan a worker runs.

use akrida_model::plan::Plan;
use akrida_model::rows::iterations::IterationTally;
use akrida_model::stats::delta::Interval;

use super::{ActiveRun, Phase};
use crate::worker::loads::Stage;
use crate::worker::meter::Level;
use crate::worker::users::Users;

impl ActiveRun {
    /// Counts the load up to now. Called before anything changes it.
    pub(in crate::worker) fn measure_load(&mut self, now_us: u64) {
        let Some(plan_us) = self.plan_us(now_us).filter(|_| self.is_launched()) else { return };
        let phase = &self.phase;
        let mut levels =
            self.users.each().zip(self.plan.plain_plans()).map(|(users, plan)| level(phase, users, plan, plan_us));
        // Several loads have a meter each, since users and arrivals do not add up.
        self.sealing.load_meters.iter_mut().zip(&mut levels).for_each(|(meter, level)| meter.advance(plan_us, level));
        self.sealing.meter.advance(plan_us, levels.next().unwrap_or_default());
    }

    /// Adds how far its iterations are to an interval that was just sealed.
    pub(super) fn report_iterations(&self, tallies: &[Option<IterationTally>], interval: &mut Interval) {
        let stage = match self.phase {
            _ if self.sealing.is_over() => Stage::Over,
            Phase::Running => Stage::Running,
            _ => Stage::Stopping,
        };
        if let Some(report) = &mut interval.load {
            report.iterations = self.users.progress(&self.plan, tallies, stage, interval.to_us);
        }
    }
}

fn level(phase: &Phase, users: &Users, plan: &Plan, plan_us: u64) -> Level {
    let slots = plan.arrivals().map(|_| users.slots().len());
    match phase {
        Phase::Running => slots.map_or_else(|| users.level(), |delivered| Level { delivered, suspended: 0 }),
        Phase::Draining | Phase::Drained => {
            Level { delivered: 0, suspended: slots.unwrap_or_else(|| users.owed_at(plan, plan_us)) }
        }
        Phase::Preparing | Phase::Failed(_) | Phase::Ready | Phase::Stopping | Phase::Stopped => Level::default(),
    }
}
