//! The users of a locustfile with rows or arrivals, as a worker sees them.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use akrida_actors::engine::user_pool::{Acknowledgement, UserPool};
use akrida_cluster::worker::Sealed;
use akrida_feeders::RunFeeders;
use akrida_model::ids::UserIndex;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::exchange::RowReply;
use akrida_model::rows::ranges::RowRange;
use akrida_users::clock::PlanClock;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use futures_util::future::{LocalBoxFuture, OptionFuture, join};

use super::processes::Processes;
use super::server::Server;

type SharedPool = Rc<RefCell<Box<dyn UserPool>>>;

/// Locust's processes measure and end the run. In an open model the engine starts and stops their users.
#[derive(Debug)]
pub(super) struct ExtendedPool {
    locust: SharedPool,
    arrivals: Option<SharedPool>,
    feeders: Arc<RunFeeders>,
    processes: Processes,
    _server: Server,
}

impl ExtendedPool {
    pub(super) fn new(
        locust: Box<dyn UserPool>,
        arrivals: Option<Box<dyn UserPool>>,
        feeders: Arc<RunFeeders>,
        processes: Processes,
        server: Server,
    ) -> Self {
        let share = |pool| Rc::new(RefCell::new(pool));
        Self { locust: share(locust), arrivals: arrivals.map(share), feeders, processes, _server: server }
    }

    /// The pool that decides which users exist.
    fn owner(&self) -> &SharedPool {
        self.arrivals.as_ref().unwrap_or(&self.locust)
    }
}

impl UserPool for ExtendedPool {
    fn launch(&mut self, clock: PlanClock, slots: SlotSet, from_us: u64) -> Acknowledgement {
        let locust = self.locust.borrow_mut().launch(clock, slots.clone(), from_us);
        let arrivals = self.arrivals.as_ref().map(|pool| pool.borrow_mut().launch(clock, slots, from_us));
        Box::pin(async move { _ = join(locust, OptionFuture::from(arrivals)).await })
    }

    fn start(&self, specs: Vec<UserSpec>) -> Acknowledgement {
        self.owner().borrow().start(specs)
    }

    fn stop(&self, users: Vec<UserIndex>, mode: StopMode) -> Acknowledgement {
        self.owner().borrow().stop(users, mode)
    }

    fn move_slots(&mut self, slots: SlotSet, at_us: u64, mode: StopMode) -> Acknowledgement {
        self.owner().borrow_mut().move_slots(slots, at_us, mode)
    }

    fn change_arrivals(&self, arrivals: Arc<ArrivalPlan>, at_us: u64, mode: StopMode) -> Acknowledgement {
        self.owner().borrow().change_arrivals(arrivals, at_us, mode)
    }

    fn suspend(&self, mode: StopMode) -> Acknowledgement {
        self.owner().borrow().suspend(mode)
    }

    fn resume(&self, from_us: u64) -> Acknowledgement {
        self.owner().borrow().resume(from_us)
    }

    fn stop_all(&self, mode: StopMode) -> Acknowledgement {
        let served = self.arrivals.as_ref().map(|pool| pool.borrow().stop_all(mode));
        let (locust, feeders, processes) = (Rc::clone(&self.locust), Arc::clone(&self.feeders), self.processes.clone());
        Box::pin(async move {
            OptionFuture::from(served).await;
            processes.finish();
            let stopped = locust.borrow().stop_all(mode);
            stopped.await;
            feeders.close();
        })
    }

    fn receive_row_reply(&self, reply: RowReply) {
        self.feeders.receive(reply);
    }

    fn give_rows(&self, feeder: u32, rows: &[RowRange]) {
        self.feeders.receive_lease(feeder, rows);
    }

    fn memory_bytes(&self) -> u64 {
        self.locust.borrow().memory_bytes()
    }

    fn drain(&self, segment: u32) -> LocalBoxFuture<'static, Sealed> {
        let arrivals = self.arrivals.as_ref().map(|pool| pool.borrow().drain(segment));
        let drained = join(self.locust.borrow().drain(segment), OptionFuture::from(arrivals));
        let feeders = Arc::clone(&self.feeders);
        Box::pin(async move {
            let (mut sealed, arrivals) = drained.await;
            if let Some(arrivals) = arrivals {
                sealed.measurements.merge(&arrivals.measurements);
                sealed.users = arrivals.users;
            }
            sealed.users_out_of_rows = feeders.take_users_out_of_rows(&mut sealed.measurements);
            sealed
        })
    }
}
