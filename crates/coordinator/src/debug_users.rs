//! The single users that this leader has had workers run, and their reports. They are kept only in memory.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use actix::{Context, Handler, Message};
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_wire::ToWorker;
use akrida_wire::debug_user::{DebugOrder, DebugReport};

use crate::actor::CoordinatorActor;

const KEPT_MAX: usize = 32;

/// Longer than a worker gives the hooks and the user together.
const REPORT_WAIT: Duration = Duration::from_secs(150);

/// Has an idle worker run one user. The reply is whether there was such a worker.
#[derive(Debug, Message)]
#[rtype(result = "bool")]
pub struct StartDebugUser(pub DebugOrder);

/// Asks what has become of the order with this id.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "Option<DebugUser>")]
pub struct FindDebugUser(pub u64);

#[derive(Clone, Debug)]
pub struct DebugUser {
    pub worker: WorkerId,
    /// `None` while it runs.
    pub report: Option<DebugReport>,
    id: u64,
    incarnation: Incarnation,
    started: Instant,
}

/// The oldest first.
#[derive(Debug, Default)]
pub(crate) struct DebugUsers(VecDeque<DebugUser>);

impl DebugUsers {
    pub(crate) fn keep_report(&mut self, worker: &WorkerId, report: DebugReport) {
        if let Some(user) = self.0.iter_mut().find(|user| user.id == report.id && user.worker == *worker) {
            user.report = Some(report);
        }
    }

    fn count_running(&self, worker: &WorkerId) -> usize {
        let is_running = |user: &&DebugUser| user.report.is_none() && user.started.elapsed() < REPORT_WAIT;
        self.0.iter().filter(is_running).filter(|user| user.worker == *worker).count()
    }
}

impl Handler<StartDebugUser> for CoordinatorActor {
    type Result = bool;

    fn handle(&mut self, StartDebugUser(order): StartDebugUser, _: &mut Context<Self>) -> bool {
        let master = self.master();
        let idle = master.coordinator().map(|core| core.list_debug_workers(master.state())).unwrap_or_default();
        let chosen = idle.into_iter().min_by_key(|(worker, _)| self.debug_users.count_running(worker));
        let Some((worker, incarnation)) = chosen else { return false };
        let id = order.id;
        self.wiring.send(&mut self.host, &worker, incarnation, ToWorker::DebugUser(order));
        let kept = &mut self.debug_users.0;
        kept.retain(|user| user.id != id);
        kept.drain(..kept.len().saturating_sub(KEPT_MAX - 1));
        kept.push_back(DebugUser { worker, report: None, id, incarnation, started: Instant::now() });
        true
    }
}

impl Handler<FindDebugUser> for CoordinatorActor {
    type Result = Option<DebugUser>;

    fn handle(&mut self, FindDebugUser(id): FindDebugUser, _: &mut Context<Self>) -> Option<DebugUser> {
        let mut user = self.debug_users.0.iter().find(|user| user.id == id)?.clone();
        let known = self.master().state().worker(&user.worker);
        let is_present = known.is_some_and(|known| known.is_present && known.incarnation == user.incarnation);
        if user.report.is_none() && (!is_present || user.started.elapsed() >= REPORT_WAIT) {
            user.report = Some(DebugReport::from_error(id, "the worker was lost before it reported"));
        }
        Some(user)
    }
}
