//! A stock that all arbiters of the process draw from, behind a lock that is held for the change of a few numbers.
//!
//! With a stock for each arbiter, users would end for lack of a row while other arbiters still have some.

use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use crate::WorkerLink;
use crate::stock::{Draw, RowStock, StockKind, StockSpec};

#[derive(Debug)]
pub(crate) struct SharedStock {
    stock: Mutex<RowStock>,
    kind: StockKind,
    repeat_after: Duration,
    /// Wakes waiting users: all when the leader has replied, one when a row is released.
    changed: Notify,
    worker: Option<Arc<dyn WorkerLink>>,
    created: Instant,
}

impl SharedStock {
    pub(crate) fn new(spec: StockSpec, repeat_after: Duration, worker: Option<Arc<dyn WorkerLink>>) -> Self {
        let stock = Mutex::new(RowStock::new(spec));
        Self { stock, kind: spec.kind, repeat_after, changed: Notify::new(), worker, created: Instant::now() }
    }

    /// Changes the stock, and sends the request that is due then.
    pub(crate) fn change<T>(&self, change: impl FnOnce(&mut RowStock) -> T) -> T {
        let now_us = self.now_us();
        let mut stock = self.stock.lock().unwrap_or_else(PoisonError::into_inner);
        let result = change(&mut stock);
        if let Some((request, worker)) = stock.request(now_us).zip(self.worker.as_ref()) {
            worker.send(request);
        }
        result
    }

    /// Changes the stock, given the time, and wakes all waiting users.
    pub(crate) fn update(&self, change: impl FnOnce(&mut RowStock, u64)) {
        self.change(|stock| change(stock, self.now_us()));
        self.changed.notify_waiters();
    }

    pub(crate) fn release(&self, row: u64) {
        if self.kind != StockKind::DrawNumbers {
            self.stock.lock().unwrap_or_else(PoisonError::into_inner).release(row);
        }
        if self.kind == StockKind::Recycled {
            self.changed.notify_one();
        }
    }

    pub(crate) fn close(&self) {
        if let Some((request, worker)) = self.change(RowStock::close).zip(self.worker.as_ref()) {
            worker.send(request);
        }
    }

    /// Draws until the result is one that the user does not wait on; `None` once it needs no row any more.
    pub(crate) async fn wait(&self, waits_on: impl Fn(Draw) -> bool, is_needed: impl Fn() -> bool) -> Option<Draw> {
        let mut waiter = Waiter { stock: self, is_counted: false };
        let mut deadline = (self.kind != StockKind::Unique).then(|| Instant::now() + self.repeat_after);
        while is_needed() {
            let mut changed = pin!(self.changed.notified());
            // From here on no change is missed.
            changed.as_mut().enable();
            // In one step, or a row would be requested for a user that has one.
            let drawn = self.change(|stock| {
                let drawn = stock.draw();
                waiter.count(stock, waits_on(drawn));
                drawn
            });
            if !waiter.is_counted {
                return Some(drawn);
            }
            let Some(until) = deadline.filter(|_| drawn == Draw::Pending) else {
                changed.await;
                continue;
            };
            if timeout_at(until, changed).await.is_err() {
                deadline = Some(Instant::now() + self.repeat_after);
                self.update(|stock, _| stock.time_out());
            }
        }
        // It may have been woken for a released row.
        self.changed.notify_one();
        None
    }

    fn now_us(&self) -> u64 {
        self.created.elapsed().as_micros() as u64
    }
}

/// Keeps the count of waiting users right, in whatever way a user ends.
struct Waiter<'a> {
    stock: &'a SharedStock,
    is_counted: bool,
}

impl Waiter<'_> {
    fn count(&mut self, stock: &mut RowStock, waits: bool) {
        stock.waiting = stock.waiting + u64::from(waits) - u64::from(self.is_counted);
        self.is_counted = waits;
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        if self.is_counted {
            self.stock.change(|stock| stock.waiting -= 1);
        }
    }
}
