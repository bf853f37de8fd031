//! Runs hooks, each on a thread of its own so that it delays no user, and gives their values to the arbiters.

use std::sync::{Arc, OnceLock};

use actix::Arbiter;
use akrida_model::hooks::{HookEnd, HookOutcome, HookValues};
use akrida_model::ids::RunId;
use akrida_users::lifecycle::hook::HookRunner;
use akrida_users::shared::permit::SendPermit;
use akrida_users::shared::setup_values::SetupValues;
use akrida_wire::hooks::HookOrder;
use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use tokio::sync::oneshot;

use super::{Engine, Prepared};

/// What the engine keeps of its run for hooks.
#[derive(Debug)]
pub(super) struct RunHooks {
    run: RunId,
    /// Spares a hook compiling the scenario again.
    pub(super) prepared: OnceLock<Prepared>,
    /// One copy for each arbiter.
    pub(super) values: Vec<Arc<SetupValues>>,
    /// The first values, as they came, for an external runner.
    pub(super) first_values: Arc<OnceLock<HookValues>>,
}

impl Engine {
    /// Starts keeping what the hooks of a run need, if it has any.
    pub(super) fn begin_hooks(&self, run: RunId, has_hooks: bool) -> Option<Arc<RunHooks>> {
        let values = self.arbiters.iter().map(|_| Arc::default());
        let hooks = has_hooks.then(|| {
            Arc::new(RunHooks {
                run,
                prepared: OnceLock::new(),
                values: values.collect(),
                first_values: Arc::default(),
            })
        });
        self.hooks.replace(hooks.clone());
        hooks
    }

    /// Drops the scenario and the values of the run.
    pub fn forget_hooks(&self) {
        self.hooks.take();
    }

    /// The users of the run read these values from now on.
    pub fn set_values(&self, values: &HookValues) {
        if let Some(hooks) = &*self.hooks.borrow() {
            hooks.first_values.get_or_init(|| values.clone());
            hooks.values.iter().for_each(|copy| copy.replace(values));
        }
    }

    /// Runs a hook. Dropping the sender of `cancelled` interrupts it.
    pub fn run_hook(
        &self,
        order: HookOrder,
        permit: Arc<SendPermit>,
        cancelled: oneshot::Receiver<()>,
    ) -> LocalBoxFuture<'static, HookOutcome> {
        let of_run = self.hooks.borrow().clone().filter(|hooks| hooks.run == order.job.run);
        let (known, options) = (of_run.and_then(|hooks| hooks.prepared.get().cloned()), self.options.clone());
        Box::pin(async move {
            let prepared = match known {
                Some(prepared) => Ok(prepared),
                None => options.prepared(order.bundle.as_ref()).await,
            };
            let Prepared { scenario, http, .. } = match prepared {
                Ok(Prepared { external_runner: Some(runner), .. }) => {
                    return runner.run_hook(order.hook, order.values, cancelled.map(drop).boxed_local()).await;
                }
                Ok(prepared) => prepared,
                Err(reason) => return HookEnd::Failed(reason).into(),
            };
            let runner = HookRunner { scenario, natives: options.natives, http, permit, values: Arc::default() };
            runner.values.replace(&order.values);
            let (arbiter, (sender, outcome)) = (Arbiter::new(), oneshot::channel());
            arbiter.spawn_fn(move || {
                actix::spawn(async move { sender.send(runner.run(order.hook, None, cancelled.map(drop)).await) });
            });
            let outcome = outcome.await;
            arbiter.stop();
            outcome.unwrap_or_else(|_| HookEnd::Failed("its thread panicked".into()).into())
        })
    }
}
