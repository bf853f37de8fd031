//! Loads that count iterations, on a simulated worker. Its stocks are those of the program; an iteration lasts from one
//! request of a user to the next.

use std::collections::BTreeMap;

use akrida_cluster::worker::{LoadOrder, RunEvent};
use akrida_model::assignment::Assignment;
use akrida_model::plan::loads::ClassLoad;
use akrida_model::rows::iterations::{IterationGrant, IterationPool, IterationStock, IterationTally};
use akrida_model::rows::request::RowRequest;

use crate::bugs::Bug;
use crate::event::WorkerEvent;
use crate::world::World;

/// The iterations of a run on a worker.
#[derive(Debug, Default)]
pub(crate) struct Iterations {
    loads: Vec<ClassLoad>,
    stocks: Vec<Option<IterationStock>>,
    /// By token: what users got that last wanted an iteration.
    turns: BTreeMap<u64, IterationGrant>,
    /// With a known bug: how many of those that each stock gave back it has kept.
    kept: BTreeMap<usize, u64>,
}

impl Iterations {
    pub(super) fn new(assignment: &Assignment) -> Self {
        let loads = assignment.plan.loads().to_vec();
        let stocks = loads.iter().map(|load| load.iterations.map(IterationStock::new)).collect();
        Self { loads, stocks, ..Self::default() }
    }

    /// The load of a user and its stock, if it counts iterations.
    fn stock_of(&mut self, user: u64) -> Option<(usize, &mut IterationStock)> {
        let is_of =
            |load: &ClassLoad| (load.first_user()..load.first_user() + load.template().users_max()).contains(&user);
        let at = self.loads.iter().position(is_of)?;
        Some((at, self.stocks[at].as_mut()?))
    }

    /// Ends what a user is at.
    fn end_turn(&mut self, token: u64, user: u64, is_complete: bool, plan_us: u64) -> Option<IterationGrant> {
        let turn = self.turns.remove(&token)?;
        let (_, stock) = self.stock_of(user)?;
        match turn {
            IterationGrant::Granted => stock.finish(is_complete, plan_us),
            IterationGrant::Wait => stock.waiting -= 1,
            IterationGrant::Done => {}
        }
        Some(turn)
    }

    pub(super) fn end_user(&mut self, token: u64, user: u64, plan_us: u64) {
        let is_for_good = self.end_turn(token, user, false, plan_us) == Some(IterationGrant::Done);
        self.stock_of(user).into_iter().for_each(|(_, stock)| stock.end_user(user, is_for_good, plan_us));
    }

    pub(super) fn receive(&mut self, load: usize, count: u64) {
        self.stocks[load].iter_mut().for_each(|stock| stock.receive(count));
    }

    pub(super) fn seal(&mut self, bug: Option<Bug>) -> Vec<Option<IterationTally>> {
        let seal = |(at, stock): (usize, &mut Option<IterationStock>)| {
            let tally = stock.as_mut()?.seal();
            let kept = self.kept.insert(at, tally.returned).unwrap_or(0);
            if bug == Some(Bug::KeepReturnedIterations) && tally.returned > kept {
                stock.as_mut()?.receive(tally.returned - kept);
            }
            Some(tally)
        };
        self.stocks.iter_mut().enumerate().map(seal).collect()
    }
}

impl World {
    pub(super) fn order_load(&mut self, at: usize, number: usize, order: LoadOrder) {
        match order {
            LoadOrder::Schedule { arrivals, at_us } => self.change_arrivals(at, &arrivals, at_us),
            LoadOrder::End => self.end_arrivals(at),
            LoadOrder::Ration => {
                let stock = self.load_at(at).and_then(|load| load.iterations.stocks[number].as_mut());
                stock.into_iter().for_each(|stock| stock.is_scarce = true);
            }
        }
        self.deliver_due_events(at);
    }

    /// A user that may send completes its iteration and begins the next, unless it was ordered to stop.
    pub(super) fn iterate(&mut self, at: usize, token: u64) {
        let now_us = self.schedule.now_us();
        let Some(process) = &mut self.workers[at].process else { return };
        let mono_us = process.mono.at(now_us);
        let Some(load) = process.load() else { return };
        let (run, position, Some(user)) = (load.run, load.position, load.index_of(token)) else { return };
        let (plan_us, is_stopping) = (load.plan_us(mono_us), load.is_stopping(token));
        load.iterations.end_turn(token, user, true, plan_us);
        let Some((number, stock)) = load.iterations.stock_of(user).filter(|_| !is_stopping) else { return };
        let turn = stock.take(user);
        stock.waiting += u64::from(turn == IterationGrant::Wait);
        let feeder = IterationPool { load: number, position }.feeder();
        let wanted = stock.demand().map(|want| RunEvent::Rows(RowRequest::Lease { feeder, used: Vec::new(), want }));
        load.iterations.turns.insert(token, turn);
        let planned = load.iterations.loads[number].clone();
        wanted.into_iter().for_each(|wanted| self.plan_at_worker(at, 1, WorkerEvent::OfRun(run, wanted)));
        match turn {
            IterationGrant::Granted => {
                self.oracle.at_us(now_us);
                self.oracle.counts.iterations += 1;
                let begun = self.oracle.iterations.begun(run, (number, &planned), user);
                self.oracle.check(begun);
            }
            IterationGrant::Wait => {}
            IterationGrant::Done => self.leave(at, token),
        }
    }
}
