//! The users that a worker runs: those of its slots, started and stopped as the plan specifies.
//!
//! Users that the plan wanted earlier, and that this worker does not run yet, are *missing*: those of slots that it has
//! just got, all of them when it joins a run, and all of them after its lease had ended; and those that were due while no
//! more could start. They start one after the other, at the worker's share of the spawn rate.

use std::collections::BTreeSet;

use akrida_model::plan::Plan;
use akrida_model::plan::classes::ClassSequence;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::{SLOTS_U64, SlotSet};

use super::meter::Level;
use super::{Output, Ramp, UserStart};
use crate::limits;

/// The users of a worker in a run.
#[derive(Debug)]
pub(super) struct Users {
    classes: ClassSequence,
    slots: SlotSet,
    ramp: Ramp,
    /// Every own user below this index runs, or is missing.
    reached: u64,
    missing: BTreeSet<u64>,
    pace: Option<SpawnSchedule>,
    may_start: bool,
    /// Whether users are still missing that stopped because the lease had ended.
    is_restarting: bool,
}

/// How missing users start.
#[derive(Clone, Copy, Debug)]
struct SpawnSchedule {
    since_us: u64,
    rate: SpawnRate,
    /// The worker's slots: its share of the rate.
    slots: u64,
    started: u64,
}

impl Users {
    /// Starts with no users.
    pub(super) fn none(classes: ClassSequence, slots: SlotSet, ramp: Ramp) -> Self {
        Self {
            classes,
            slots,
            ramp,
            reached: 0,
            missing: BTreeSet::new(),
            pace: None,
            may_start: true,
            is_restarting: false,
        }
    }

    /// The worker's slots.
    pub(super) fn slots(&self) -> &SlotSet {
        &self.slots
    }

    /// Whether more users may start from now on. Those that are due while none may are missing.
    pub(super) fn let_start(&mut self, may_start: bool) {
        self.may_start = may_start;
        self.pace = None;
    }

    /// Whether more users may start.
    pub(super) fn may_start(&self) -> bool {
        self.may_start
    }

    /// Whether users that the plan wants do not run because none may start.
    pub(super) fn are_held_back(&self) -> bool {
        !self.may_start && !self.missing.is_empty()
    }

    /// Whether it has started all of its own among so many users.
    pub(super) fn has_started(&self, users: u64) -> bool {
        self.reached >= users && self.missing.is_empty()
    }

    /// Users that were started, and those that are missing for a reason of this worker's own.
    pub(super) fn level(&self) -> Level {
        let missing = self.missing.len() as u64;
        let suspended = if self.is_restarting || !self.may_start { missing } else { 0 };
        Level { delivered: self.slots.users_below(self.reached).saturating_sub(missing), suspended }
    }

    /// The worker's users in the plan at an instant.
    pub(super) fn owed_at(&self, plan: &Plan, now_us: u64) -> u64 {
        self.slots.users_below(self.wanted_at(plan, now_us))
    }

    /// Starts or stops the users that are due. Missing users stay so unless `catches_up`.
    pub(super) fn follow(&mut self, plan: &Plan, now_us: u64, catches_up: bool) -> Vec<Output> {
        let wanted = self.wanted_at(plan, now_us);
        let mut outputs = Vec::new();
        if wanted >= self.reached {
            outputs.extend(self.start_up_to(wanted, plan, now_us));
        } else {
            outputs.extend(self.stop_down_to(wanted));
        }
        if catches_up && self.may_start {
            outputs.extend(self.start_missing(plan, now_us));
        }
        self.is_restarting &= !self.missing.is_empty();
        outputs
    }

    /// When [`Self::follow`] has something to do next, in plan time.
    pub(super) fn next_change_us(&self, plan: &Plan, now_us: u64, catches_up: bool) -> Option<u64> {
        if self.reached != self.wanted_at(plan, now_us) {
            return Some(now_us);
        }
        let catches_up = catches_up && self.may_start && !self.missing.is_empty();
        let missing = catches_up.then(|| self.pace.map_or(now_us, |pace| pace.next_us()));
        [plan.next_change_us(now_us), missing].into_iter().flatten().min()
    }

    /// All users that the plan wants by now are missing.
    pub(super) fn miss_all(&mut self, plan: &Plan, now_us: u64) {
        self.reached = self.wanted_at(plan, now_us);
        self.missing = (0..self.reached).filter(|user| self.slots.owns_user(*user)).collect();
        self.pace = None;
    }

    /// The same after the lease had ended.
    pub(super) fn restart(&mut self, plan: &Plan, now_us: u64) {
        self.miss_all(plan, now_us);
        self.is_restarting = true;
    }

    /// Takes other slots. The code that calls it stops the users of those that were lost.
    pub(super) fn move_to(&mut self, slots: SlotSet) {
        let before = std::mem::replace(&mut self.slots, slots);
        self.missing.retain(|user| self.slots.owns_user(*user));
        let gained = (0..self.reached).filter(|user| self.slots.owns_user(*user) && !before.owns_user(*user));
        self.missing.extend(gained);
        self.pace = None;
    }

    fn wanted_at(&self, plan: &Plan, now_us: u64) -> u64 {
        let users = self.ramp.count_users(plan, now_us, self.reached);
        self.classes.users_max().map_or(users, |most| users.min(most))
    }

    fn start_up_to(&mut self, wanted: u64, plan: &Plan, now_us: u64) -> Option<Output> {
        let wanted = wanted.min(self.reached + limits::USERS_CHANGED_PER_TICK_MAX);
        let own = (self.reached..wanted).filter(|user| self.slots.owns_user(*user));
        if !self.may_start {
            self.missing.extend(own);
            self.reached = wanted;
            return None;
        }
        let wanted = own.clone().nth(limits::USERS_STARTED_PER_TICK_MAX).unwrap_or(wanted);
        let starts: Vec<_> = own
            .take(limits::USERS_STARTED_PER_TICK_MAX)
            .filter_map(|index| {
                let class = self.classes.class_of(index)?;
                Some(UserStart { index, class, intended_start_us: plan.intended_start_us(index, now_us) })
            })
            .collect();
        self.reached = wanted;
        (!starts.is_empty()).then_some(Output::Start(starts))
    }

    fn stop_down_to(&mut self, wanted: u64) -> Option<Output> {
        let wanted = wanted.max(self.reached.saturating_sub(limits::USERS_CHANGED_PER_TICK_MAX));
        let missing = self.missing.split_off(&wanted);
        let own = (wanted..self.reached).rev().filter(|user| self.slots.owns_user(*user) && !missing.contains(user));
        let stops: Vec<_> = own.collect();
        self.reached = wanted;
        (!stops.is_empty()).then_some(Output::Stop(stops))
    }

    fn start_missing(&mut self, plan: &Plan, now_us: u64) -> Option<Output> {
        if self.missing.is_empty() {
            self.pace = None;
            return None;
        }
        let (rate, slots) = (plan.rate_at(now_us), self.slots.len());
        let unchanged = self.pace.filter(|pace| pace.rate == rate);
        let mut pace = unchanged.unwrap_or(SpawnSchedule { since_us: now_us, rate, slots, started: 0 });
        let due = pace.due_by(now_us).min(limits::USERS_STARTED_PER_TICK_MAX as u64);
        let mut starts = Vec::new();
        for _ in 0..due {
            let Some(index) = self.missing.pop_first() else { break };
            let intended_start_us = pace.next_us();
            pace.started += 1;
            starts.extend(self.classes.class_of(index).map(|class| UserStart { index, class, intended_start_us }));
        }
        self.pace = Some(pace);
        (!starts.is_empty()).then_some(Output::Start(starts))
    }
}

impl SpawnSchedule {
    /// How many more users should have started by now.
    fn due_by(&self, now_us: u64) -> u64 {
        let elapsed_us = u128::from(now_us.saturating_sub(self.since_us));
        let own_us = elapsed_us * u128::from(self.slots) / u128::from(SLOTS_U64);
        self.rate.steps_by(u64::try_from(own_us).unwrap_or(u64::MAX)).saturating_sub(self.started)
    }

    /// When the next user starts.
    fn next_us(&self) -> u64 {
        let own_us = u128::from(self.rate.instant_of_us(self.started));
        let us = (own_us * u128::from(SLOTS_U64)).div_ceil(u128::from(self.slots.max(1)));
        self.since_us.saturating_add(u64::try_from(us).unwrap_or(u64::MAX))
    }
}
