//! The engine: users on one arbiter per core.
//!
//! Arbiters live as long as the engine. For a run, each gets a host, which starts and stops users, and a stats
//! collector, which drains what they record; both share the arbiter's context and its thread.
//!
//! - [`Engine`]: prepares a run, which may be slow: its scenario is compiled once, and then for each arbiter
//! - [`user_pool`]: a run's users as their worker sees them; `running` implements it for the engine, and `services`
//!   supports other programs that run users
//! - `capture`: sets up the samples and the request log of a run
//! - `hooks`: runs a setup, a refresh or a teardown
//! - `loads`: a user pool for each load of a plan that has several; `pair`: one for each side of a paired run
//! - `host`: runs users on one arbiter; `host_orders` handles its commands, `host_arrivals` serves the arrivals of an
//!   `OpenLoad` in an open model, `timer` wakes it for them on time, `waiting` tracks who waits for users to stop

mod capture;
mod cpu;
mod hooks;
mod host;
mod host_arrivals;
mod host_orders;
mod lazy_timer;
mod loads;
mod options;
mod pair;
mod running;
mod services;
mod stats_collector;
pub mod user_pool;
mod waiting;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use actix::{Actor, Arbiter, ArbiterHandle, Recipient};
use akrida_access_log::Reader;
use akrida_cluster::worker::open_load::{ArbiterPosition, OpenLoad};
use akrida_feeders::{RunFeeders, WorkerLink};
use akrida_model::assignment::Assignment;
use akrida_model::settings::{OBSERVE, PAIRED};
use akrida_model::side::Side;
use akrida_samples::capture::RunCapture;
use akrida_users::auth::SharedTokens;
use akrida_users::clock::PlanClock;
use akrida_users::shared::context::ArbiterContext;
use akrida_users::shared::exhausted::{ExhaustedNotice, RunExhausted};
use akrida_users::shared::permit::SendPermit;
use akrida_users::shared::remote::RemoteUsers;
use akrida_users::shared::row_link::{AskRows, RowLink};
use akrida_users::shared::seeds::UserSeeds;
use futures_util::future::{LocalBoxFuture, join_all};
use hooks::RunHooks;
use host::UserHost;
use loads::{LoadPlace, LoadPools};
pub use options::{Compile, CompileFn, EngineOptions, OldSide, Prepared, RowOrigin};
use pair::PairedPools;
use running::{ArbiterActors, RunningUsers};
pub use services::EngineServices;
use stats_collector::StatsCollector;
use tokio::sync::oneshot;
use user_pool::UserPool;

use crate::observer::Observer;
use crate::observer::pool::ObservedPool;
use crate::worker::{MasterSideLink, NoticeSender, RaiseNotice};

/// Arbiters that wait for users.
#[derive(Debug)]
pub struct Engine {
    options: EngineOptions,
    arbiters: Vec<Arbiter>,
    hooks: RefCell<Option<Arc<RunHooks>>>,
}

/// What the users of a run have to do with the rest of the worker.
#[derive(Clone, Debug)]
pub struct RunLinks {
    /// Notified when users have nothing left to do, such as when a feeder that stops the run is exhausted.
    pub exhausted: Recipient<RunExhausted>,
    /// Is asked for rows that the leader leases.
    pub rows: Recipient<AskRows>,
    /// Until when users may send requests.
    pub permit: Arc<SendPermit>,
    pub notices: NoticeSender,
    /// Carries segments to and from the host of the run's master-side code.
    pub master_side: MasterSideLink,
    /// Whether the run has such a host, or waits for one.
    pub is_hosted: bool,
    /// Takes samples and lines of the request log.
    pub capture: Arc<RunCapture>,
}

/// What each arbiter needs to get ready.
#[derive(Clone)]
struct Preparation {
    options: EngineOptions,
    prepared: Prepared,
    hooks: Option<Arc<RunHooks>>,
    assignment: Arc<Assignment>,
    seeds: Arc<UserSeeds>,
    tokens: Arc<SharedTokens>,
    feeders: Arc<RunFeeders>,
    permit: Arc<SendPermit>,
    capture: Arc<RunCapture>,
    remote_users: Option<Arc<dyn RemoteUsers>>,
    /// Which load, if the plan has several. The assignment is then that of this load.
    load: Option<LoadPlace>,
    /// Which side, if the run is a paired one.
    side: Option<Side>,
}

impl Engine {
    /// Starts the arbiters. Needs a running actix system.
    #[must_use]
    pub fn new(options: EngineOptions) -> Self {
        let arbiters = (0..options.arbiters.max(1)).map(|_| Arbiter::new()).collect();
        Self { options, arbiters, hooks: RefCell::default() }
    }

    /// Gets all arbiters ready for a run: its scenario is compiled, and nothing happens until it is launched.
    ///
    /// # Errors
    /// Why the run cannot be run here.
    pub fn prepare(
        &self,
        assignment: &Assignment,
        links: RunLinks,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        let (options, assignment) = (self.options.clone(), Arc::new(assignment.clone()));
        let arbiters: Vec<ArbiterHandle> = self.arbiters.iter().map(Arbiter::handle).collect();
        let hooks = self.begin_hooks(&assignment);
        Box::pin(async move {
            let mut prepared = options.prepared(assignment.bundle.as_ref()).await?;
            links.capture.add_secrets(&prepared.scenario.secrets.values);
            match &hooks {
                Some(hooks) => _ = hooks.prepared.set(prepared.clone()),
                None if prepared.scenario.hooks.plan.is_empty() => {}
                None => return Err("the run has a setup or a teardown, which needs an upgrade of the masters".into()),
            }
            for notice in prepared.notices.iter().cloned() {
                // Awaited, so that the leader has it before it learns how the preparation went.
                let _ = links.notices.to.send(RaiseNotice { run: assignment.run, notice }).await;
            }
            let feeders = Arc::new(feeders(&prepared, &assignment, options.row_origin, &links));
            let permit = Arc::clone(&links.permit);
            let observe = |spec| Observer::new(spec, prepared.scenario.observe.access.as_ref(), &options.observer);
            let observer = assignment.settings.get(OBSERVE).map(observe).transpose()?;
            let old_side = prepared.old_side.take();
            if old_side.is_some() != assignment.settings.get(PAIRED).is_some() {
                return Err("the run and its test disagree on whether it has an old side".into());
            }
            let preparation = Preparation {
                options,
                prepared,
                hooks,
                seeds: Arc::new(UserSeeds::from_assignment(&assignment)),
                assignment,
                feeders,
                permit,
                capture: Arc::clone(&links.capture),
                remote_users: None,
                tokens: Arc::default(),
                load: None,
                side: None,
            };
            let users = match old_side {
                Some(old_side) => PairedPools::prepare(preparation, *old_side, &arbiters, &links).await?,
                None => preparation.into_pool(&arbiters, &links).await?,
            };
            Ok(match observer {
                Some(observer) => Box::new(ObservedPool { users, observer, clock: None }),
                None => users,
            })
        })
    }
}

/// The feeders of a run, from which nothing was drawn.
fn feeders(prepared: &Prepared, assignment: &Assignment, origin: RowOrigin, links: &RunLinks) -> RunFeeders {
    let exhausted = ExhaustedNotice { run: assignment.run, to: links.exhausted.clone() };
    let worker: Arc<dyn WorkerLink> = Arc::new(RowLink { rows: links.rows.clone(), exhausted });
    match origin {
        RowOrigin::Own => RunFeeders::local(&prepared.scenario.feeders, Some(&worker)),
        RowOrigin::Leader => RunFeeders::on_cluster(&prepared.scenario, assignment, &worker),
    }
}

impl Preparation {
    async fn into_pool(self, arbiters: &[ArbiterHandle], links: &RunLinks) -> Result<Box<dyn UserPool>, Arc<str>> {
        if let Some(external_runner) = &self.prepared.external_runner {
            let services = EngineServices { preparation: self.clone(), arbiter: arbiters[0].clone() };
            let Preparation { prepared, assignment, .. } = &self;
            return external_runner.prepare(&prepared.scenario, assignment, links, services).await;
        }
        if !self.assignment.plan.loads().is_empty() {
            return LoadPools::prepare(&self, arbiters, links).await;
        }
        let arbiters = self.on_all(arbiters).await?;
        Ok(Box::new(RunningUsers::new(arbiters, self.feeders, self.assignment.slots.clone())) as Box<dyn UserPool>)
    }

    /// Gets all arbiters ready.
    async fn on_all(&self, arbiters: &[ArbiterHandle]) -> Result<Vec<ArbiterActors>, Arc<str>> {
        let ready = join_all(arbiters.iter().enumerate().map(|(at, arbiter)| {
            let place = ArbiterPosition { arbiter: at as u64, arbiters: arbiters.len() as u64 };
            self.clone().on(arbiter, place)
        }));
        let actors: Vec<_> = ready.await.into_iter().flatten().collect();
        if actors.is_empty() { Err("no event loop is running".into()) } else { Ok(actors) }
    }

    /// Gets an arbiter ready, on its thread.
    fn on(self, arbiter: &ArbiterHandle, place: ArbiterPosition) -> oneshot::Receiver<ArbiterActors> {
        let (sender, ready) = oneshot::channel();
        let spawned = arbiter.spawn_fn(move || {
            // The run may have been given up meanwhile.
            let _ = sender.send(self.start(place));
        });
        if !spawned {
            tracing::error!("an event loop panicked");
        }
        ready
    }

    fn start(self, place: ArbiterPosition) -> ArbiterActors {
        let Self {
            options,
            prepared,
            hooks,
            assignment,
            seeds,
            tokens,
            feeders,
            permit,
            capture,
            remote_users,
            load: among,
            side,
        } = self;
        // It is anchored at the launch.
        let clock = PlanClock::anchored_at(Instant::now());
        let context = ArbiterContext::new(prepared.scenario, prepared.http, clock, 0).sharing(feeders);
        let context = ArbiterContext { remote_users, ..context.with_natives(options.natives).permitted_by(permit) };
        let setup_values = hooks.and_then(|hooks| hooks.values.get(place.arbiter as usize).cloned());
        let context = ArbiterContext { setup_values, ..context.captured_by(capture) };
        let (iterations, has_arrivals) =
            among.clone().map_or((None, false), |load| (load.iterations, load.has_arrivals));
        let context = ArbiterContext { iterations, has_arrivals, seeds, tokens, side, ..context };
        context.recorder.borrow_mut().max_names = assignment.max_names;
        context.recorder.borrow_mut().keeps_unsent_apart = assignment.keeps_unsent_apart;
        context.recorder.borrow_mut().warm_up_end_us = assignment.warm_up_end_us;
        context.recorder.borrow_mut().load =
            among.as_ref().filter(|load| load.has_siblings).map_or(0, |load| 1 << load.number);
        let is_open = assignment.plan.arrivals().is_some();
        let context = Rc::new(if is_open { context.open() } else { context });
        let load = OpenLoad::new(&assignment, place, context.seeds.for_arrivals(place.arbiter));
        let load = load.map(|load| among.iter().fold(load, |load, among| load.numbered(among.number)));
        // Classes of other loads have no share in this one.
        let is_in_load = |class: usize| {
            assignment.shares.get(class).is_some_and(|share| share.weight_milli > 0 || share.fixed_count > 0)
        };
        let load = match context.scenario.find_replay().filter(|(class, _)| is_in_load(*class)) {
            Some((_, prepared)) => load.map(|load| load.following(Box::new(Reader::new(Arc::clone(prepared))))),
            None => load,
        };
        let load = load.map(|load| side.into_iter().fold(load, |load, side| load.staggered(side, assignment.run)));
        let collector = StatsCollector::new(Rc::clone(&context)).start();
        ArbiterActors { host: UserHost::new(context, load).start(), collector }
    }
}
