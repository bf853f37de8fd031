//! The orders to the host of an arbiter's users, and how it executes them.

use std::sync::Arc;

use actix::{Context, Handler, Message, ResponseFuture};
use akrida_model::ids::UserIndex;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::slots::SlotSet;
use akrida_users::clock::PlanClock;
use akrida_users::shared::user_spec::{StopMode, UserSpec};

use super::host::UserHost;

/// Starts the clock, and in an open model the arrivals.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct Launch {
    /// The clock of the run.
    pub(super) clock: PlanClock,
    /// The worker's slots.
    pub(super) slots: SlotSet,
    /// Arrivals that are due earlier are not served.
    pub(super) from_us: u64,
}

#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct StartUsers(pub(super) Vec<UserSpec>);

/// Stops some users, as far as they are this arbiter's.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct StopUsers {
    pub(super) users: Arc<[UserIndex]>,
    pub(super) mode: StopMode,
}

/// Changes the worker's slots; answered when no user is left in others.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct MoveSlots {
    /// All slots of the worker.
    pub(super) slots: SlotSet,
    /// Arrivals that are due from then on are those of these slots.
    pub(super) at_us: u64,
    /// How users stop that are no longer the worker's.
    pub(super) mode: StopMode,
}

/// Changes the arrivals of an open model.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct ChangeArrivals {
    /// The edited plan.
    pub(super) arrivals: Arc<ArrivalPlan>,
    /// Arrivals that are due from then on are those of this plan.
    pub(super) at_us: u64,
    /// How users stop that are too many from then on.
    pub(super) mode: StopMode,
}

/// Stops all users and lets no arrivals in; answered when none is left.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct SuspendUsers(pub(super) StopMode);

/// Lets arrivals in again.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct Resume {
    /// Those that are due earlier are not served.
    pub(super) from_us: u64,
}

/// Stops all users for good; answered when none is left.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(super) struct StopAllUsers(pub(super) StopMode);

impl Handler<Launch> for UserHost {
    type Result = ();

    fn handle(&mut self, Launch { clock, slots, from_us }: Launch, context: &mut Context<Self>) {
        self.context.clock.anchor(clock);
        if let Some(load) = &mut self.load {
            load.move_to(slots, from_us);
        }
        self.arm(context);
    }
}

impl Handler<StartUsers> for UserHost {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, order: StartUsers, context: &mut Context<Self>) -> Self::Result {
        order.0.into_iter().for_each(|spec| self.start_user(spec, context));
        // The answer is a task behind theirs. So they have taken their memory before the worker starts more.
        Box::pin(std::future::ready(()))
    }
}

impl Handler<StopUsers> for UserHost {
    type Result = ();

    fn handle(&mut self, order: StopUsers, _: &mut Context<Self>) {
        order.users.iter().for_each(|user| self.context.ledger.borrow_mut().forget(*user));
        let users = order.users.iter().filter_map(|user| self.users.get(user));
        users.for_each(|user| Self::stop(user, order.mode));
    }
}

impl Handler<MoveSlots> for UserHost {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, MoveSlots { slots, at_us, mode }: MoveSlots, context: &mut Context<Self>) -> Self::Result {
        if self.context.dispatcher.is_none() {
            self.context.ledger.borrow_mut().retain(|user| slots.owns_user(user.0));
            let all = self.users.iter().chain(self.replaced.iter().map(|(index, user)| (index, user)));
            let others = all.clone().filter(|(index, _)| !slots.owns_user(index.0));
            others.for_each(|(_, user)| Self::stop(user, mode));
            let indices: Vec<UserIndex> = all.map(|(index, _)| *index).collect();
            return self.waiting.for_others(slots, indices.into_iter());
        }
        let has_room = self.waiting.for_room();
        self.trim_mode = mode;
        match &mut self.load {
            Some(load) => load.move_to(slots, at_us),
            None => self.waiting.has_room(),
        }
        if let Some(load) = self.load.as_mut().filter(|_| self.is_suspended) {
            load.change_now();
            self.make_users_fit();
        }
        self.arm(context);
        has_room
    }
}

impl Handler<ChangeArrivals> for UserHost {
    type Result = ();

    fn handle(&mut self, ChangeArrivals { arrivals, at_us, mode }: ChangeArrivals, context: &mut Context<Self>) {
        let Some(load) = &mut self.load else { return };
        self.trim_mode = mode;
        load.take_plan(Arc::unwrap_or_clone(arrivals), at_us);
        if self.is_suspended {
            load.change_now();
        }
        self.make_users_fit();
        self.arm(context);
    }
}

impl Handler<SuspendUsers> for UserHost {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, SuspendUsers(mode): SuspendUsers, context: &mut Context<Self>) -> Self::Result {
        self.is_suspended = true;
        if let Some(load) = &mut self.load {
            load.change_now();
        }
        self.arm(context);
        self.drop_waiting_arrivals();
        let none_left = self.waiting.for_none();
        self.stop_all(mode);
        self.make_users_fit();
        self.notify_if_none_is_left();
        none_left
    }
}

impl Handler<Resume> for UserHost {
    type Result = ();

    fn handle(&mut self, Resume { from_us }: Resume, context: &mut Context<Self>) {
        self.is_suspended = false;
        if let Some(load) = &mut self.load {
            load.skip_to(from_us);
        }
        self.arm(context);
    }
}

impl Handler<StopAllUsers> for UserHost {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, order: StopAllUsers, context: &mut Context<Self>) -> Self::Result {
        let none_left = self.waiting.for_none();
        self.end_arrivals(context);
        let mode = match (order.0, &self.context.dispatcher) {
            // What was due before the end is still served, in the time that requests in flight get.
            (StopMode::Now, Some(_)) => StopMode::AfterTask(akrida_users::limits::STOP_GRACE),
            (mode, _) => mode,
        };
        self.stop_all(mode);
        self.notify_if_none_is_left();
        none_left
    }
}
