//! The iterations of one load, as all arbiters of the process take them.

use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};

use actix::Recipient;
use akrida_model::ids::{RunId, UserIndex};
use akrida_model::plan::loads::IterationCount;
use akrida_model::rows::iterations::{IterationGrant, IterationPool, IterationStock};
use akrida_model::rows::request::RowRequest;
use tokio::sync::Notify;

use super::row_link::AskRows;

/// A worker's stock of iterations, and the way to more.
#[derive(Debug)]
pub struct SharedIterations {
    stock: Mutex<IterationStock>,
    refilled: Notify,
    run: RunId,
    pool: IterationPool,
    worker: Recipient<AskRows>,
}

impl SharedIterations {
    /// Nothing is leased yet.
    #[must_use]
    pub fn new(count: IterationCount, run: RunId, pool: IterationPool, worker: Recipient<AskRows>) -> Arc<Self> {
        Arc::new(Self { stock: Mutex::new(IterationStock::new(count)), refilled: Notify::new(), run, pool, worker })
    }

    /// Changes the stock, and asks the leader for more if it is time.
    pub fn change<T>(&self, change: impl FnOnce(&mut IterationStock) -> T) -> T {
        let mut stock = self.stock.lock().unwrap_or_else(PoisonError::into_inner);
        let changed = change(&mut stock);
        if let Some(want) = stock.demand() {
            // One request at a time waits for its answer, so a full mailbox is no reason to lose it.
            let request = RowRequest::Lease { feeder: self.pool.feeder(), used: Vec::new(), want };
            self.worker.do_send(AskRows { run: self.run, request });
        }
        changed
    }

    /// The answer of the leader.
    pub fn receive(&self, count: u64) {
        let waiting = self.change(|stock| {
            stock.receive(count);
            stock.waiting
        });
        (0..count.min(waiting)).for_each(|_| self.refilled.notify_one());
    }

    /// Takes an iteration as soon as there is one; false if the user has had all of its own.
    pub(crate) async fn take(&self, user: UserIndex) -> bool {
        let mut turn = self.change(|stock| stock.take(user.0));
        while turn == IterationGrant::Wait {
            let mut refilled = pin!(self.refilled.notified());
            // From here on no refill is missed.
            refilled.as_mut().enable();
            turn = self.change(|stock| {
                let turn = stock.take(user.0);
                stock.waiting += u64::from(turn == IterationGrant::Wait);
                turn
            });
            if turn == IterationGrant::Wait {
                let _waiting = WaitGuard(self);
                refilled.await;
            }
        }
        turn == IterationGrant::Granted
    }

    /// An iteration that was taken has not group.
    pub(crate) fn put_back(&self, user: UserIndex) {
        self.change(|stock| stock.put_back(user.0));
        self.refilled.notify_one();
    }
}

/// A user that is counted as waiting.
struct WaitGuard<'a>(&'a SharedIterations);

impl Drop for WaitGuard<'_> {
    fn drop(&mut self) {
        self.0.change(|stock| stock.waiting -= 1);
    }
}
