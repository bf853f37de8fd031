//! Users of an open model whose code runs in another process.
//!
//! Each has an actor here that takes its arrivals, so the pool, the backlog and the counts are those of any other user.

use std::fmt;
use std::time::Duration;

use akrida_model::plan::arrivals::Arrival;
use futures_util::future::LocalBoxFuture;

use super::context::SharedContext;
use super::dispatcher::ArrivalDispatcher;
use super::user_spec::{StopMode, UserSpec};
use crate::session::stop::{Phase, StopSignal};

/// The processes that run users.
pub trait RemoteUsers: fmt::Debug + Send + Sync {
    /// Starts a user of a class, as soon as a process takes users.
    fn start(&self, class: usize) -> LocalBoxFuture<'_, Box<dyn RemoteUser>>;
}

/// One user. It is stopped when this is dropped.
pub trait RemoteUser {
    /// Has it run one task, which was due this long ago.
    fn serve(&self, lag: Duration);

    /// Has it end.
    fn stop(&self);

    /// Its next change. Cancel safe.
    fn next_status(&mut self) -> LocalBoxFuture<'_, RemoteStatus>;
}

/// What a user has come to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemoteStatus {
    /// It has finished `on_start` or a task.
    Idle,
    Ended,
    /// It has ended because no row of data was left for it.
    OutOfRows,
    /// Its process is gone, or takes no users any more.
    Lost,
}

/// The incarnation of one user.
pub(crate) struct RemoteUserTask<'a> {
    pub(crate) context: &'a SharedContext,
    pub(crate) dispatcher: &'a ArrivalDispatcher,
    pub(crate) spec: UserSpec,
    pub(crate) stop: &'a StopSignal,
}

impl RemoteUserTask<'_> {
    /// Runs until the user exits by itself or is stopped.
    pub(crate) async fn run(&self, users: &dyn RemoteUsers) {
        // It would log in only to find no row.
        if self.dispatcher.is_out_of_rows(self.spec.class) {
            self.context.feeders.count_user_without_draw();
            return self.end_early(RemoteStatus::OutOfRows);
        }
        let mut user = tokio::select! {
            biased;
            () = self.is_to_leave() => return,
            user = users.start(self.spec.class) => user,
        };
        let mut status = self.finish_work(&mut *user).await;
        if let Some(status) = status.filter(|status| *status != RemoteStatus::Idle) {
            return self.end_early(status);
        }
        while status == Some(RemoteStatus::Idle) {
            status = tokio::select! {
                biased;
                status = user.next_status() => Some(status),
                arrival = self.next_arrival() => match arrival {
                    Some(arrival) => self.serve(&mut *user, arrival).await,
                    None => None,
                },
            };
        }
        if status == Some(RemoteStatus::OutOfRows) {
            self.dispatcher.has_no_rows(self.spec.class);
        } else if status.is_none() {
            user.stop();
            while user.next_status().await == RemoteStatus::Idle {}
        }
    }

    /// A user that ends in `on_start` takes its arrival along: otherwise one after the other would be started for it.
    fn end_early(&self, status: RemoteStatus) {
        let UserSpec { class, index, .. } = self.spec;
        let mut recorder = self.context.recorder.borrow_mut();
        match status {
            RemoteStatus::Ended if self.dispatcher.take_along(class, index) => recorder.count_arrival_started(),
            RemoteStatus::OutOfRows => {
                self.dispatcher.has_no_rows(class);
                recorder.count_arrivals_dropped(u64::from(self.dispatcher.take_along(class, index)));
            }
            RemoteStatus::Ended | RemoteStatus::Idle | RemoteStatus::Lost => {}
        }
    }

    /// `None` if the user is to stop.
    async fn serve(&self, user: &mut dyn RemoteUser, arrival: Arrival) -> Option<RemoteStatus> {
        if !self.context.permit.holds() {
            // The lease has ended, so the worker is about to stop its users.
            self.context.recorder.borrow_mut().count_arrivals_dropped(1);
            self.stop.reaches(Phase::Finishing).await;
            return None;
        }
        self.context.recorder.borrow_mut().count_arrival_started();
        user.serve(Duration::from_micros(self.context.clock.now_us().saturating_sub(arrival.due_us)));
        let status = self.finish_work(user).await;
        let UserSpec { class, index, .. } = self.spec;
        let is_free = status == Some(RemoteStatus::Idle) && self.stop.phase() == Phase::Running;
        if is_free && self.dispatcher.lets_leave(class, index, self.context.clock.now_us()) {
            self.stop.order(StopMode::Now);
        }
        status
    }

    /// Waits for the end of `on_start` or of a task; `None` if its time is over first.
    async fn finish_work(&self, user: &mut dyn RemoteUser) -> Option<RemoteStatus> {
        tokio::select! {
            biased;
            status = user.next_status() => Some(status),
            () = self.stop.reaches(Phase::Cut) => None,
        }
    }

    /// `None` once the user is to stop.
    async fn next_arrival(&self) -> Option<Arrival> {
        tokio::select! {
            biased;
            () = self.is_to_leave() => None,
            arrival = self.dispatcher.next(self.spec.class, self.spec.index) => Some(arrival),
            // The load is over, and nothing waits.
            () = self.stop.reaches(Phase::Finishing) => None,
        }
    }

    /// At the end of the load, arrivals that were due before it are still served in the time that is left.
    async fn is_to_leave(&self) {
        self.stop.reaches(Phase::Finishing).await;
        if self.dispatcher.is_closed() {
            self.stop.reaches(Phase::Cut).await;
        }
    }
}
