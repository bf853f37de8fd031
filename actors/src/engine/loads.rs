//! The users of a plan that has several loads. Each load has hosts of its own, as if it were a run.

use std::future::ready;
use std::sync::Arc;

use actix::ArbiterHandle;
use akrida_cluster::worker::{LoadOrder, Sealed};
use akrida_model::ids::UserIndex;
use akrida_model::plan::loads::ClassLoad;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::exchange::RowReply;
use akrida_model::rows::iterations::{IterationPool, IterationStock};
use akrida_model::rows::ranges::RowRange;
use akrida_users::clock::PlanClock;
use akrida_users::shared::iterations::SharedIterations;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, join_all};

use super::running::RunningUsers;
use super::user_pool::{Acknowledgement, UserPool};
use super::{Preparation, RunLinks};

/// What the hosts of one load know of their place among the others.
#[derive(Clone, Debug)]
pub(super) struct LoadPlace {
    pub(super) number: usize,
    pub(super) iterations: Option<Arc<SharedIterations>>,
    /// Whether any load of the run is open.
    pub(super) has_arrivals: bool,
    /// Whether the run has other loads.
    pub(super) has_siblings: bool,
}

/// The users of all loads.
#[derive(Debug)]
pub(super) struct LoadPools {
    /// The hosts of all loads, for what concerns them alike.
    all: RunningUsers,
    each: Vec<LoadPool>,
}

#[derive(Debug)]
struct LoadPool {
    load: ClassLoad,
    users: RunningUsers,
    iterations: Option<Arc<SharedIterations>>,
}

impl LoadPool {
    /// Hosts know users by their index in the run, and arrivals by their number in the load.
    fn slots(&self, slots: &SlotSet) -> SlotSet {
        if self.load.template().arrivals().is_some() { self.load.own_slots(slots) } else { slots.clone() }
    }
}

impl LoadPools {
    /// Gets all arbiters ready for each load.
    pub(super) async fn prepare(
        preparation: &Preparation,
        arbiters: &[ArbiterHandle],
        links: &RunLinks,
    ) -> Result<Box<dyn UserPool>, Arc<str>> {
        let assignment = &preparation.assignment;
        let has_arrivals = assignment.plan.distribution().is_some();
        let has_siblings = assignment.plan.loads().len() > 1;
        let (mut all, mut each) = (Vec::new(), Vec::new());
        for (number, load) in assignment.plan.loads().iter().enumerate() {
            let pool = IterationPool { load: number, position: assignment.position };
            let share = |count| SharedIterations::new(count, assignment.run, pool, links.rows.clone());
            let iterations = load.iterations.map(share);
            let place = Some(LoadPlace { number, iterations: iterations.clone(), has_arrivals, has_siblings });
            let own =
                Preparation { assignment: Arc::new(assignment.for_load(load)), load: place, ..preparation.clone() };
            let actors = own.on_all(arbiters).await?;
            all.extend(actors.iter().cloned());
            let users = RunningUsers::new(actors, Arc::default(), assignment.slots.clone());
            each.push(LoadPool { load: load.clone(), users, iterations });
        }
        let all = RunningUsers::new(all, Arc::clone(&preparation.feeders), assignment.slots.clone());
        Ok(Box::new(Self { all, each }))
    }
}

fn joined(taken: impl Iterator<Item = Acknowledgement>) -> Acknowledgement {
    join_all(taken).map(drop).boxed_local()
}

impl UserPool for LoadPools {
    fn launch(&mut self, clock: PlanClock, slots: SlotSet, from_us: u64) -> Acknowledgement {
        joined(self.each.iter_mut().map(|pool| pool.users.launch(clock, pool.slots(&slots), from_us)))
    }

    fn start(&self, specs: Vec<UserSpec>) -> Acknowledgement {
        joined(self.each.iter().filter_map(|pool| {
            let own: Vec<_> = specs.iter().copied().filter(|spec| pool.load.classes.contains(&spec.class)).collect();
            (!own.is_empty()).then(|| pool.users.start(own))
        }))
    }

    fn stop(&self, users: Vec<UserIndex>, mode: StopMode) -> Acknowledgement {
        self.all.stop(users, mode)
    }

    fn move_slots(&mut self, slots: SlotSet, at_us: u64, mode: StopMode) -> Acknowledgement {
        let moving = self.each.iter_mut().filter(|pool| pool.iterations.is_none());
        joined(moving.map(|pool| pool.users.move_slots(pool.slots(&slots), at_us, mode)))
    }

    fn order_load(&self, load: usize, order: LoadOrder, mode: StopMode) -> Acknowledgement {
        let pool = &self.each[load];
        match order {
            LoadOrder::Schedule { arrivals, at_us } => pool.users.change_arrivals(arrivals, at_us, mode),
            LoadOrder::End => pool.users.stop_all(mode),
            LoadOrder::Ration => {
                pool.iterations.iter().for_each(|iterations| iterations.change(|stock| stock.is_scarce = true));
                Box::pin(ready(()))
            }
        }
    }

    fn suspend(&self, mode: StopMode) -> Acknowledgement {
        self.all.suspend(mode)
    }

    fn resume(&self, from_us: u64) -> Acknowledgement {
        self.all.resume(from_us)
    }

    fn stop_all(&self, mode: StopMode) -> Acknowledgement {
        self.all.stop_all(mode)
    }

    fn receive_row_reply(&self, reply: RowReply) {
        self.all.receive_row_reply(reply);
    }

    fn give_rows(&self, feeder: u32, rows: &[RowRange]) {
        match IterationPool::of_feeder(feeder).and_then(|pool| self.each.get(pool.load)?.iterations.as_ref()) {
            Some(iterations) => iterations.receive(rows.iter().map(|range| range.count()).sum()),
            None => self.all.give_rows(feeder, rows),
        }
    }

    fn drain(&self, segment: u32) -> LocalBoxFuture<'static, Sealed> {
        // First, so that the requests of every iteration that is counted are in this delta or an earlier one.
        let tally = |pool: &LoadPool| Some(pool.iterations.as_ref()?.change(IterationStock::seal));
        let iterations = self.each.iter().map(tally).collect();
        self.all.drain(segment).map(|sealed| Sealed { iterations, ..sealed }).boxed_local()
    }
}
