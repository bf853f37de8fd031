//! The host: starts and stops the users of its arbiter.

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use actix::{Actor, Addr, AsyncContext, Context, Handler, SpawnHandle};
use akrida_cluster::worker::open_load::OpenLoad;
use akrida_model::ids::UserIndex;
use akrida_users::lifecycle::actor::{Stop, UserActor, UserEnded, start_user};
use akrida_users::shared::context::SharedContext;
use akrida_users::shared::user_spec::{StopMode, UserSpec};
use akrida_users::steps::program::Program;

use super::lazy_timer::LazyTimer;
use super::waiting::StopWaiters;
use crate::limits;

/// Knows the users of one arbiter, and in an open model starts them when arrivals need them.
pub(super) struct UserHost {
    pub(super) context: SharedContext,
    program: Rc<Program>,
    pub(super) users: HashMap<UserIndex, Addr<UserActor>>,
    /// Users that are stopping because they exceed the user limit.
    leaving: HashSet<UserIndex>,
    pub(super) load: Option<OpenLoad>,
    /// Whether no arrivals are admitted for now.
    pub(super) is_suspended: bool,
    pub(super) precise_timer: Rc<LazyTimer>,
    /// Waits for the alarm, which goes off when the next arrival is due.
    pub(super) timer: Option<SpawnHandle>,
    /// How busy users stop for which a move of slots or an edit leaves no room.
    pub(super) trim_mode: StopMode,
    /// Users that are stopping and have been replaced already. In an open model a slot move does not wait for them:
    /// while classes take turns there are always some.
    pub(super) replaced: Vec<(UserIndex, Addr<UserActor>)>,
    pub(super) waiting: StopWaiters,
}

impl UserHost {
    /// A host without users.
    pub(super) fn new(context: SharedContext, load: Option<OpenLoad>) -> Self {
        let program = Rc::new(Program::new(&context));
        Self {
            context,
            program,
            users: HashMap::new(),
            leaving: HashSet::new(),
            load,
            is_suspended: false,
            precise_timer: Rc::default(),
            timer: None,
            trim_mode: StopMode::Now,
            replaced: Vec::new(),
            waiting: StopWaiters::default(),
        }
    }

    pub(super) fn start_user(&mut self, spec: UserSpec, context: &mut Context<Self>) {
        if let Some(dispatcher) = &self.context.dispatcher {
            dispatcher.expect(spec.class, spec.index);
        }
        let ended = context.address().recipient();
        let address = start_user(&self.context, &self.program, spec, ended);
        self.replaced.extend(self.users.insert(spec.index, address).map(|before| (spec.index, before)));
    }

    /// The number of users that are not stopping.
    pub(super) fn staying(&self) -> u64 {
        (self.users.len() - self.leaving.len()) as u64
    }

    /// Stops a user that a new one replaces immediately.
    pub(super) fn replace(&mut self, user: UserIndex) {
        self.let_go(user, StopMode::Now);
        self.leaving.remove(&user);
        self.replaced.extend(self.users.remove(&user).map(|address| (user, address)));
    }

    /// Stops a user. Its place is available to other users from now on.
    fn let_go(&mut self, user: UserIndex, mode: StopMode) {
        let Some(address) = self.users.get(&user) else { return };
        Self::stop(address, mode);
        self.leaving.insert(user);
        self.context.dispatcher.iter().for_each(|dispatcher| dispatcher.expect_no_more(user));
    }

    /// Stops the users that exceed the limit after slots were lost, idle ones first. Notifies the waiters once the
    /// remaining users fit.
    pub(super) fn make_users_fit(&mut self) {
        let Some(users_max) = self.load.as_ref().filter(|load| !load.is_changing()).map(OpenLoad::users_max) else {
            return;
        };
        let shared = Rc::clone(&self.context);
        while self.staying() > users_max
            && let Some(user) = shared.dispatcher.as_ref().and_then(|dispatcher| dispatcher.spare(None))
        {
            self.let_go(user, StopMode::Now);
        }
        let excess = self.staying().saturating_sub(users_max) as usize;
        let busy = self.users.keys().filter(|user| !self.leaving.contains(user)).take(excess);
        for user in busy.copied().collect::<Vec<_>>() {
            self.let_go(user, self.trim_mode);
        }
        if users_max == 0 {
            // No user is left to serve the waiting arrivals.
            self.drop_waiting_arrivals();
        }
        if self.users.len() as u64 <= users_max {
            self.waiting.has_room();
        }
    }

    pub(super) fn stop(user: &Addr<UserActor>, mode: StopMode) {
        if let Err(error) = user.try_send(Stop(mode)) {
            tracing::debug!(%error, "the user is already stopping");
        }
    }

    pub(super) fn stop_all(&self, mode: StopMode) {
        self.context.ledger.borrow_mut().retain(|_| false);
        self.users.values().for_each(|user| Self::stop(user, mode));
        self.replaced.iter().for_each(|(_, user)| Self::stop(user, mode));
    }

    pub(super) fn notify_if_none_is_left(&mut self) {
        if self.users.is_empty() && self.replaced.is_empty() {
            if self.waiting.is_for_none() {
                self.drop_waiting_arrivals();
            }
            self.waiting.none_is_left();
        }
    }
}

impl Actor for UserHost {
    type Context = Context<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        context.set_mailbox_capacity(limits::HOST_MAILBOX);
    }
}

impl Handler<UserEnded> for UserHost {
    type Result = ();

    fn handle(&mut self, ended: UserEnded, context: &mut Self::Context) {
        if self.users.get(&ended.index) == Some(&ended.user) {
            self.users.remove(&ended.index);
            self.leaving.remove(&ended.index);
        } else {
            self.replaced.retain(|(_, user)| *user != ended.user);
        }
        let left_its_place = self.context.dispatcher.as_ref().is_some_and(|dispatcher| dispatcher.ended(ended.index));
        // A user that gets a place that was left for it needs no more memory than there was.
        self.start_for_waiting(left_its_place || self.context.permit.may_start(), context);
        self.waiting.user_ended(ended.index);
        self.make_users_fit();
        self.notify_if_none_is_left();
    }
}
