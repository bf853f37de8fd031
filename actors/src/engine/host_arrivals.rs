//! The arrivals of an open model on one arbiter: its host hands them to users, and starts users for them.

use std::rc::Rc;
use std::time::Instant;

use actix::fut::{ActorFutureExt, WrapFuture};
use actix::{AsyncContext, Context};
use akrida_cluster::worker::open_load::OpenLoad;
use akrida_model::plan::arrivals::{Arrival, LatePolicy};
use akrida_users::shared::backlog::CLASS_LAG_MAX;
use akrida_users::shared::dispatcher::ArrivalDispatcher;
use akrida_users::shared::user_spec::UserSpec;

use super::host::UserHost;
use crate::limits;

impl UserHost {
    /// Comes back when the next arrival is due, and now and then while others wait.
    pub(super) fn arm(&mut self, context: &mut Context<Self>) {
        if let Some(timer) = self.timer.take() {
            context.cancel_future(timer);
        }
        let Some(load) = self.load.as_ref().filter(|_| !self.is_suspended) else { return };
        // Without a further arrival, too, they are to be dropped in time, or to get a user that has become idle.
        let has_waiting = self.context.dispatcher.as_ref().is_some_and(ArrivalDispatcher::has_waiting);
        let look_us = has_waiting.then(|| self.context.clock.now_us() + CLASS_LAG_MAX.as_micros() as u64);
        if let Some(next_us) = load.next_due_us().into_iter().chain(look_us).min() {
            // Those that come soon after another are handed out together.
            let due = self.context.clock.instant_of(next_us).max(Instant::now() + limits::ARRIVAL_TURN);
            let precise_timer = Rc::clone(&self.precise_timer);
            let rings = async move { precise_timer.wait_until(due).await }.into_actor(self);
            self.timer = Some(context.spawn(rings.map(|(), host, context| host.serve_arrivals(context))));
        }
    }

    /// Hands out the arrivals that are due and comes back for the next one.
    fn serve_arrivals(&mut self, context: &mut Context<Self>) {
        self.hand_out_due(context);
        self.make_users_fit();
        self.start_for_waiting(self.context.permit.may_start(), context);
        self.arm(context);
    }

    fn hand_out_due(&mut self, context: &mut Context<Self>) {
        let shared = Rc::clone(&self.context);
        let Some(dispatcher) = &shared.dispatcher else { return };
        let now_us = shared.clock.now_us();
        shared.recorder.borrow_mut().count_arrivals_dropped(dispatcher.expire(now_us));
        for _ in 0..limits::ARRIVALS_PER_TURN_MAX {
            let due = self.load.as_mut().and_then(|load| load.take_due(now_us));
            let Some((arrival, class)) = due else { break };
            shared.advance_to(&mut shared.recorder.borrow_mut(), arrival.due_us);
            // What comes after this, such as the wait for a free user, is not the generator's lateness.
            shared.recorder.borrow_mut().record_schedule_lag(now_us.saturating_sub(arrival.due_us));
            self.hand_out(arrival, class, dispatcher, context);
        }
    }

    fn hand_out(
        &mut self,
        arrival: Arrival,
        class: usize,
        dispatcher: &ArrivalDispatcher,
        context: &mut Context<Self>,
    ) {
        self.context.recorder.borrow_mut().count_arrival_due();
        if dispatcher.offer(class, arrival) {
            return;
        }
        let has_place = self.context.permit.may_start() && self.has_free_place();
        let gets_user = has_place || self.make_room(class, dispatcher);
        // It waits until its user has started, too; that is part of its latency.
        let may_wait = gets_user || self.load.as_ref().is_some_and(|load| load.late() == LatePolicy::Queue);
        let waits = may_wait && dispatcher.enqueue(class, arrival);
        if gets_user {
            self.start_for(class, arrival.due_us, context);
        } else {
            self.context.recorder.borrow_mut().count_arrival_late();
        }
        if !waits {
            self.context.recorder.borrow_mut().count_arrivals_dropped(1);
        }
    }

    /// Starts a user for arrivals that wait, if there is a place for it: a free one if that may be taken, or, for a class
    /// that is far behind, that of an idle user. One at a time: where memory was short, there may be little of it.
    pub(super) fn start_for_waiting(&mut self, may_take_free: bool, context: &mut Context<Self>) {
        let shared = Rc::clone(&self.context);
        let is_serving = self.load.is_some() && !self.is_suspended;
        let Some(dispatcher) = shared.dispatcher.as_ref().filter(|_| is_serving) else { return };
        let now_us = shared.clock.now_us();
        let class = if may_take_free && self.has_free_place() {
            dispatcher.short_of_users(now_us)
        } else {
            dispatcher.in_need(now_us).filter(|class| self.make_room(*class, dispatcher))
        };
        if let Some(class) = class {
            self.start_for(class, now_us, context);
        }
    }

    fn start_for(&mut self, class: usize, due_us: u64, context: &mut Context<Self>) {
        if let Some(index) = self.load.as_mut().map(OpenLoad::new_user) {
            self.start_user(UserSpec { index, class, intended_start_us: due_us }, context);
        }
    }

    fn has_free_place(&self) -> bool {
        self.load.as_ref().is_some_and(|load| load.may_start(self.staying()))
    }

    /// Lets an idle user of another class go, for a new one that starts at once; false if there is none.
    fn make_room(&mut self, class: usize, dispatcher: &ArrivalDispatcher) -> bool {
        let Some(user) = dispatcher.spare(Some(class)) else { return false };
        self.replace(user);
        true
    }

    /// Hands out what is due, and then nothing more.
    pub(super) fn end_arrivals(&mut self, context: &mut Context<Self>) {
        let now_us = self.context.clock.now_us();
        self.load.iter_mut().for_each(|load| load.end_staggering(now_us));
        while !self.is_suspended && self.load.as_ref().is_some_and(|load| load.has_due(now_us)) {
            self.hand_out_due(context);
        }
        self.load = None;
        if let Some(dispatcher) = &self.context.dispatcher {
            dispatcher.close();
        }
        // Those that serve what was due stop with all others.
        self.waiting.has_room();
    }

    /// Gives up the arrivals that wait.
    pub(super) fn drop_waiting_arrivals(&self) {
        if let Some(dispatcher) = &self.context.dispatcher {
            self.context.recorder.borrow_mut().count_arrivals_dropped(dispatcher.clear());
        }
    }
}
