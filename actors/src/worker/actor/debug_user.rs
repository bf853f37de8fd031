//! Runs one user outside any run, when the leader asks for it.

use std::sync::Arc;

use actix::{ActorFutureExt, AsyncContext, Context, WrapFuture};
use akrida_wire::FromWorker;
use akrida_wire::debug_user::{DebugOrder, DebugReport};
use futures_util::future::BoxFuture;

use super::WorkerActor;

/// Runs the user of an order on another thread.
pub type RunDebugUser = Arc<dyn Fn(DebugOrder) -> BoxFuture<'static, DebugReport> + Send + Sync>;

impl WorkerActor {
    /// Sets what runs such a user.
    #[must_use]
    pub fn with_debug_user(self, run: RunDebugUser) -> Self {
        Self { run_debug_user: Some(run), ..self }
    }

    /// The function is away while its user runs, so there is one at a time.
    pub(super) fn debug_user(&mut self, order: DebugOrder, context: &mut Context<Self>) {
        let Some(run) = self.run_debug_user.take() else {
            return self.send_debug_report(DebugReport::from_error(order.id, "the worker is trying another user"));
        };
        let ended = run(order);
        context.spawn(ended.into_actor(self).map(|report, actor, _| {
            actor.run_debug_user = Some(run);
            actor.send_debug_report(report);
        }));
    }

    fn send_debug_report(&self, report: DebugReport) {
        self.masters.send(&self.id, self.incarnation, FromWorker::DebugReport(report));
    }
}
