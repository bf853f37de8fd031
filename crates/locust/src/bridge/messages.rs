//! The messages that a worker sends to its bridge.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use actix::{ActorFutureExt, AsyncContext, Context, Handler, Message, ResponseActFuture, ResponseFuture, WrapFuture};
use akrida_actors::worker::{MasterSideLink, NoticeSender};
use akrida_cluster::worker::Sealed;
use akrida_model::ids::UserIndex;
use akrida_model::plan::classes::FixedOrder;
use akrida_model::plan::slots::SlotSet;
use akrida_notice::Notices;
use akrida_samples::capture::RunCapture;
use akrida_users::clock::PlanClock;
use akrida_users::shared::exhausted::ExhaustedNotice;
use akrida_users::shared::user_spec::UserSpec;
use tokio::sync::oneshot;

use super::master_side::MasterSide;
use super::{Awaited, Bridge};
use crate::limits;
use crate::python::templates::Templates;
use crate::python::worker::Launch;
use crate::session::Run;
use crate::zmtp::router::Router;

/// Opens the port for Locust processes; answered with where it is.
#[derive(Clone, Debug, Message)]
#[rtype(result = "io::Result<SocketAddr>")]
pub struct Listen {
    /// Address and port; port 0 takes a free one.
    pub address: String,
}

/// Starts Locust processes for the runs to come. The port is open.
#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub struct StartProcesses {
    /// What they run.
    pub launch: Launch,
    /// Has the process that they are forked from.
    pub templates: Templates,
    pub count: usize,
    /// Is kept at their resident memory, in bytes.
    pub memory_bytes: Arc<AtomicU64>,
    /// Takes their samples and log lines.
    pub capture: Arc<RunCapture>,
}

/// A run is to come; answered when so many processes are ready for it, or with the reason why they never will be.
#[derive(Clone, Debug, Message)]
#[rtype(result = "Result<(), Arc<str>>")]
pub struct Begin {
    /// The run's settings, as sent to the processes.
    pub run: Run,
    /// When all users of the run exist.
    pub spawned: Spawned,
    /// How many there must be.
    pub processes: usize,
    /// Notified when all processes that were started for the run have quit.
    pub exhausted: ExhaustedNotice,
    pub notices: NoticeSender,
    /// The way to the run's master-side code, if that has a host.
    pub master_side: Option<MasterSideLink>,
    /// For the classes that the master-side code chooses.
    pub fixed_order: FixedOrder,
}

/// When the plan has started its first users, those of all workers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Spawned {
    /// In plan time.
    pub at_us: u64,
    /// How many there are then.
    pub users: u64,
    /// Whether arrivals start the users, so that the plan has none.
    pub is_open: bool,
}

/// The run has this clock.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct SetClock(pub PlanClock);

/// These users are to run, too.
#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub struct StartUsers(pub Vec<UserSpec>);

#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub struct StopUsers {
    pub users: Leaving,
    /// Time for the task that they are at.
    pub stop_timeout: Duration,
    /// Whether the answer comes only when they are gone.
    pub is_awaited: bool,
}

/// Which users are to stop.
#[derive(Clone, Debug)]
pub enum Leaving {
    Users(Vec<UserIndex>),
    /// Those of all slots but these.
    OutsideOf(SlotSet),
    All,
}

/// The run is over; answered when all users have stopped, everything that was measured is here, and the processes that
/// end with the run have done so.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct EndRun;

/// Takes what was measured since the last time.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "Sealed")]
pub struct Drain;

/// Ends the bridge, and the processes that it has started.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct Dismiss;

impl Handler<Listen> for Bridge {
    type Result = ResponseActFuture<Self, io::Result<SocketAddr>>;

    fn handle(&mut self, Listen { address }: Listen, context: &mut Context<Self>) -> Self::Result {
        let events = context.address().recipient();
        let opening = async move { Router::open(&address, events).await };
        Box::pin(opening.into_actor(self).map(|opened, bridge, _| {
            let router = opened?;
            let address = router.address();
            bridge.router = Some(router);
            Ok(address)
        }))
    }
}

impl Handler<StartProcesses> for Bridge {
    type Result = ();

    fn handle(&mut self, order: StartProcesses, context: &mut Context<Self>) {
        let StartProcesses { launch, templates, count, memory_bytes, capture } = order;
        self.capture = capture;
        self.processes.memory_bytes = memory_bytes;
        if let Some(address) = self.router.as_ref().map(Router::address) {
            self.start_processes((launch, templates), address, count, context);
        }
    }
}

impl Handler<Begin> for Bridge {
    type Result = ResponseActFuture<Self, Result<(), Arc<str>>>;

    fn handle(&mut self, begin: Begin, context: &mut Context<Self>) -> Self::Result {
        let Begin { run, spawned, processes, exhausted, notices, master_side, fixed_order } = begin;
        self.notices = Some((notices, Notices::default()));
        self.exhausted = Some(exhausted);
        self.master_side =
            master_side.map(|link| MasterSide::subscribe(link, fixed_order, context.address().recipient()));
        self.classes.clone_from(&run.classes);
        self.users.clear();
        self.spawned = spawned;
        self.session.begin(run);
        let within = match self.processes.count() {
            0 if self.session.is_deserted() => limits::FIRST_WAIT,
            0 => limits::READY_WAIT.max(self.session.remaining_pause(self.now())),
            _ => limits::START_WAIT,
        };
        let ready = self.wait_for(Awaited::Ready(processes), within);
        self.go_on(context);
        let gone = || Err("the bridge to Locust has ended".into());
        let ready = async move { ready.await.unwrap_or_else(|_| gone()) };
        Box::pin(ready.into_actor(self).map(|outcome, bridge, _| {
            bridge.processes.are_kept = outcome.is_ok();
            outcome
        }))
    }
}

impl Handler<SetClock> for Bridge {
    type Result = ();

    fn handle(&mut self, SetClock(clock): SetClock, context: &mut Context<Self>) {
        self.clock = clock;
        self.session.launched(Duration::from_micros(clock.now_us()) > self.now());
        let Spawned { at_us, users, is_open } = self.spawned;
        if is_open {
            self.session.start_without_users(self.now());
        }
        // The spawn command for the last users reaches the processes a little later.
        let at = clock.instant_of(at_us) + 2 * limits::SPAWN_EVERY;
        let at = at.saturating_duration_since(self.began);
        match &self.master_side {
            None => self.session.all_exist_from(at, users),
            Some(master_side) if master_side.has_announced_ramp_end => {}
            // Users may wait for it, so it cannot depend on the master side alone.
            Some(_) => self.session.all_exist_from(at + 2 * limits::MASTER_SIDE_WAIT, users),
        }
        self.go_on(context);
    }
}

impl Handler<StartUsers> for Bridge {
    type Result = ();

    fn handle(&mut self, StartUsers(specs): StartUsers, context: &mut Context<Self>) {
        let chosen = self.master_side.as_ref().and_then(|master_side| master_side.classes.as_ref());
        let class = |spec: &UserSpec| chosen.and_then(|classes| classes.class_of(spec.index.0)).unwrap_or(spec.class);
        self.users.extend(specs.iter().map(|spec| (spec.index.0, class(spec))));
        self.want(None);
        self.go_on(context);
    }
}

impl Handler<StopUsers> for Bridge {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, order: StopUsers, context: &mut Context<Self>) -> Self::Result {
        let StopUsers { users, stop_timeout, is_awaited } = order;
        match users {
            Leaving::Users(users) => users.iter().for_each(|user| _ = self.users.remove(&user.0)),
            Leaving::OutsideOf(slots) => self.users.retain(|user, _| slots.owns_user(*user)),
            Leaving::All => self.users.clear(),
        }
        self.want(Some(stop_timeout));
        let stopped = is_awaited.then(|| self.wait_for(Awaited::Stopped, stop_timeout + limits::LAST_REPORT_WAIT));
        self.go_on(context);
        done(stopped)
    }
}

impl Handler<EndRun> for Bridge {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: EndRun, context: &mut Context<Self>) -> Self::Result {
        self.processes.give_up();
        let sends = self.session.end(self.now());
        self.deliver(sends);
        let over = self.wait_for(Awaited::Over, self.session.end_wait());
        self.go_on(context);
        done(Some(over))
    }
}

impl Handler<Drain> for Bridge {
    type Result = ResponseActFuture<Self, Sealed>;

    fn handle(&mut self, _: Drain, context: &mut Context<Self>) -> Self::Result {
        let reported = done(self.pass_on_reset(context));
        Box::pin(reported.into_actor(self).map(|(), bridge, _| Sealed {
            users: bridge.session.users(),
            cpu_permille: bridge.session.cpu_permille(),
            measurements: bridge.session.drain(bridge.now()),
            not_started_us: bridge.session.take_not_started_us(bridge.now()),
            ..Sealed::default()
        }))
    }
}

impl Handler<Dismiss> for Bridge {
    type Result = ();

    fn handle(&mut self, _: Dismiss, context: &mut Context<Self>) {
        self.processes.give_up();
        actix::ActorContext::stop(context);
    }
}

fn done(waited: Option<oneshot::Receiver<Result<(), Arc<str>>>>) -> ResponseFuture<()> {
    Box::pin(async move {
        if let Some(waited) = waited {
            // An error means that the actor is gone, and the processes with it.
            let _ = waited.await;
        }
    })
}
