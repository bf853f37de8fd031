//! Data feeders at run time: which row a user draws, over all arbiters of the process and all workers of the run.
//!
//! - [`RunFeeders`]: the feeders of one run, each a [`RunFeeder`]
//! - [`stock`]: the rows that a worker has leased; `shared_stock`: its lock, and the users that wait
//! - `round_robin`: how workers divide one sequence of draws
//! - [`RowHolder`]: the rows of a user in another process

mod feeder;
mod holder;
mod limits;
mod round_robin;
mod shared_stock;
pub mod stock;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use akrida_model::assignment::Assignment;
use akrida_model::rows::exchange::RowReply;
use akrida_model::rows::ranges::RowRange;
use akrida_model::rows::request::RowRequest;
use akrida_model::side::Side;
use akrida_model::stats::load_report::UsersOutOfRows;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::INTERVALS_WITHOUT_USER_ROWS;
use akrida_scenario::data::{Feeder, Pick};
use akrida_scenario::model::Scenario;
pub use feeder::RunFeeder;
pub use holder::{CallSite, NoRow, RowHolder};
use round_robin::DrawPlan;
use shared_stock::SharedStock;
use stock::Source;

/// The way from feeders to their worker.
pub trait WorkerLink: fmt::Debug + Send + Sync {
    /// Queues a request for rows. It must not block.
    fn send(&self, request: RowRequest);

    /// Stops the run, since its data is exhausted. It must not block.
    fn stop_run(&self);
}

/// The feeders of a run, in the order of `Scenario::feeders`; shared by all arbiters of the process.
#[derive(Debug, Default)]
pub struct RunFeeders {
    feeders: Box<[Arc<RunFeeder>]>,
    /// Whether they are those of one side of a paired run, which leaves closing to their owner.
    is_lent: bool,
}

impl RunFeeders {
    /// Feeders that only this process draws from.
    #[must_use]
    pub fn local(feeders: &[Feeder], worker: Option<&Arc<dyn WorkerLink>>) -> Self {
        let new =
            |(number, feeder)| RunFeeder::new(number, feeder, Source::Local, DrawPlan::alone(feeder), worker.cloned());
        Self { feeders: feeders.iter().enumerate().map(new).map(Arc::new).collect(), is_lent: false }
    }

    /// Feeders that the workers of a cluster share.
    #[must_use]
    pub fn on_cluster(scenario: &Scenario, assignment: &Assignment, worker: &Arc<dyn WorkerLink>) -> Self {
        let new = |(number, feeder)| {
            let plan = DrawPlan::new(scenario, number, assignment);
            RunFeeder::new(number, feeder, Source::from_assignment(assignment), plan, Some(Arc::clone(worker)))
        };
        Self { feeders: scenario.feeders.iter().enumerate().map(new).map(Arc::new).collect(), is_lent: false }
    }

    /// Those of one side of a paired run. Both draw `unique` rows from one stock. Each goes through `round_robin` rows by
    /// itself: taking turns, they could get different ones for good.
    #[must_use]
    pub fn lend(&self, side: Side, scenario: &Scenario, assignment: &Assignment) -> Self {
        let lend = |(number, own): (usize, &Arc<RunFeeder>)| match (side, own.feeder.pick) {
            (Side::Old, Pick::RoundRobin) => {
                let plan = DrawPlan { leased_draws: None, ..DrawPlan::new(scenario, number, assignment) };
                Arc::new(RunFeeder::new(number, &own.feeder, Source::Local, plan, None))
            }
            _ => Arc::clone(own),
        };
        Self { feeders: self.feeders.iter().enumerate().map(lend).collect(), is_lent: true }
    }

    /// A feeder by its number in the scenario.
    #[inline]
    #[must_use]
    pub fn get(&self, feeder: usize) -> &RunFeeder {
        &self.feeders[feeder]
    }

    /// Takes a message of the leader.
    pub fn receive(&self, reply: RowReply) {
        if let Some(stock) = self.stock(reply.id.feeder) {
            stock.update(|stock, now_us| stock.receive(reply, now_us));
        }
    }

    /// Takes the answer of a cluster before version 6: no rows if none is left.
    pub fn receive_lease(&self, feeder: u32, rows: &[RowRange]) {
        if let Some(stock) = self.stock(feeder) {
            stock.update(|stock, now_us| stock.receive_lease(rows, now_us));
        }
    }

    /// Returns what was not drawn. For the end of the run, when no user is left.
    pub fn close(&self) {
        let own = self.feeders.iter().filter(|_| !self.is_lent);
        own.filter_map(|feeder| feeder.stock.as_ref()).for_each(SharedStock::close);
    }

    /// Takes the users that ended for lack of rows since the last call, and marks the interval if users lack rows of their
    /// own. Every later one is marked too, so that a reset does not hide it.
    pub fn take_users_out_of_rows(&self, interval: &mut Measurements) -> UsersOutOfRows {
        let are_missing = self.feeders.iter().any(|feeder| feeder.lacks_user_rows.load(Ordering::Relaxed));
        interval.add(&INTERVALS_WITHOUT_USER_ROWS, u64::from(are_missing));
        let take = |of: &Arc<RunFeeder>| (Arc::clone(&of.feeder.name), of.users_out_of_rows.swap(0, Ordering::Relaxed));
        UsersOutOfRows(self.feeders.iter().map(take).filter(|(_, users)| *users > 0).collect())
    }

    /// Counts a user that is not started because a feeder has run out.
    pub fn count_user_without_draw(&self) {
        self.feeders
            .iter()
            .find(|feeder| feeder.has_run_out())
            .into_iter()
            .for_each(|one| one.count_user_out_of_rows());
    }

    fn stock(&self, feeder: u32) -> Option<&SharedStock> {
        self.feeders.get(feeder as usize)?.stock.as_ref()
    }
}

#[cfg(test)]
mod tests;
