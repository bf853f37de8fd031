//! The user actor: one user from its start to its end.

use std::any::Any;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::rc::Rc;

use actix::fut::wrap_future;
use actix::{
    Actor, ActorContext as _, ActorFutureExt as _, Addr, AsyncContext as _, Context, Handler, Message, Recipient,
};
use akrida_model::ids::UserIndex;
use futures_util::FutureExt as _;

use crate::limits;
use crate::runner::Runner;
use crate::session::stop::{Phase, StopSignal};
use crate::shared::context::SharedContext;
use crate::shared::ledger::End;
use crate::shared::remote::RemoteUserTask;
use crate::shared::user_spec::{StopMode, UserSpec};
use crate::steps::program::Program;

/// Stops a user. A second command may bring the stop forward, but never delays it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub struct Stop(pub StopMode);

/// A user has ended, in whatever way, and is no longer counted in `ArbiterContext::ledger`.
#[derive(Clone, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub struct UserEnded {
    /// Its place in the plan, which may have a new user by now.
    pub index: UserIndex,
    pub user: Addr<UserActor>,
}

/// One user. Its work is one long future in the actor's context, so that nothing but orders goes through the mailbox.
#[derive(Debug)]
pub struct UserActor {
    stop: Rc<StopSignal>,
}

/// Starts a user on the current arbiter. It counts as live from now until it exits. Then `ended` is notified once, even
/// if its mailbox is full, and the actor stops.
///
/// # Panics
/// When the class of the user is not one of the program's.
#[must_use]
pub fn start_user(
    context: &SharedContext,
    program: &Rc<Program>,
    spec: UserSpec,
    ended: Recipient<UserEnded>,
) -> Addr<UserActor> {
    let program = Rc::clone(program);
    UserActor::create(|ctx| {
        ctx.set_mailbox_capacity(ORDERS_WAITING_MAX);
        let live = LiveUser::new(context, spec, ctx.address(), ended);
        let stop = Rc::new(StopSignal::default());
        let work = run_user(live, program, Rc::clone(&stop));
        ctx.spawn(wrap_future::<_, UserActor>(work).map(|(), _, ctx| ctx.stop()));
        UserActor { stop }
    })
}

/// Orders that wait for one user; they are taken at its next poll.
const ORDERS_WAITING_MAX: usize = 4;

impl Actor for UserActor {
    type Context = Context<Self>;
}

impl Handler<Stop> for UserActor {
    type Result = ();

    fn handle(&mut self, Stop(mode): Stop, _: &mut Self::Context) {
        self.stop.order(mode);
    }
}

/// On drop, removes a user from the live users and notifies `ended`. This covers every way in which a user can exit.
struct LiveUser {
    context: SharedContext,
    spec: UserSpec,
    address: Addr<UserActor>,
    ended: Recipient<UserEnded>,
    /// Set if it has ended by itself, while the plan still has it.
    end: Option<End>,
}

impl LiveUser {
    fn new(context: &SharedContext, spec: UserSpec, address: Addr<UserActor>, ended: Recipient<UserEnded>) -> Self {
        context.ledger.borrow_mut().start(spec);
        Self { context: Rc::clone(context), spec, address, ended, end: None }
    }
}

impl Drop for LiveUser {
    fn drop(&mut self) {
        self.context.ledger.borrow_mut().exit(self.spec, self.end);
        self.ended.do_send(UserEnded { index: self.spec.index, user: self.address.clone() });
    }
}

async fn run_user(mut live: LiveUser, program: Rc<Program>, stop: Rc<StopSignal>) {
    let (context, spec) = (&live.context, live.spec);
    // In an open model arrivals are planned and not users: how late the host was is recorded there.
    if context.dispatcher.is_none() {
        let lag_us = context.clock.now_us().saturating_sub(spec.intended_start_us);
        context.recorder.borrow_mut().record_schedule_lag(lag_us);
        if context.side.is_some() && stop.unless(Phase::Finishing, Box::pin(stagger()).as_mut()).await.is_none() {
            return;
        }
    }
    let end = stop.unless(Phase::Dead, pin!(run_with_restarts(context, &program, spec, &stop))).await;
    // In an open model, the next arrival gets another user.
    live.end = end.flatten().filter(|_| stop.phase() == Phase::Running && context.dispatcher.is_none());
    if let Some(iterations) = &context.iterations {
        iterations.change(|stock| stock.end_user(spec.index.0, stop.phase() == Phase::Running, context.clock.now_us()));
    }
}

/// Two users with the same seed would send in step, and on a shared machine the second would always be slower.
async fn stagger() {
    tokio::time::sleep(limits::STAGGER_MAX.mul_f64(fastrand::f64())).await;
}

/// Runs a user, and restarts it after a panic.
async fn run_with_restarts(
    context: &SharedContext,
    program: &Rc<Program>,
    spec: UserSpec,
    stop: &Rc<StopSignal>,
) -> Option<End> {
    if let (Some(users), Some(dispatcher)) = (&context.remote_users, &context.dispatcher) {
        // Boxed, so that other users do not grow by it.
        Box::pin(async { RemoteUserTask { context, dispatcher, spec, stop }.run(&**users).await }).await;
        return None;
    }
    loop {
        let mut runner = Runner::new(Rc::clone(context), Rc::clone(program), spec, Rc::clone(stop));
        // A runner that panicked is discarded. What outlives it is changed only in single steps.
        let Err(panic) = AssertUnwindSafe(runner.run()).catch_unwind().await else { return Some(runner.end) };
        drop(runner);
        let class = &program.classes[spec.class].name;
        let message = format!("panic: {}", panic_text(&*panic));
        tracing::error!(user = spec.index.0, class = %class, "{}", context.mask(&message));
        context.recorder.borrow_mut().record_exception(&message, &format!("in user class {class}"));
        tokio::select! {
            biased;
            () = stop.reaches(Phase::Finishing) => return None,
            () = tokio::time::sleep(limits::PANIC_PAUSE) => {}
        }
    }
}

pub(crate) fn panic_text(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<&str>().copied();
    text.or_else(|| panic.downcast_ref::<String>().map(String::as_str)).unwrap_or("(no message)")
}
