//! A worker's users in each load of a plan. A plain plan is one load of all classes.

use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::ArrivalPlan;
use akrida_model::plan::classes::ClassSequence;
use akrida_model::plan::loads::ClassLoad;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::iterations::{IterationProgress, IterationTally};

use super::open_load::handover_us;
use super::users::Users;
use super::{Output, Ramp};

/// A command to the engine for one load of a plan that has several.
#[derive(Clone, Debug, PartialEq)]
pub enum LoadOrder {
    /// The start of its arrivals is decided.
    Schedule {
        /// The arrivals in plan time.
        arrivals: Arc<ArrivalPlan>,
        /// From when on all arbiters know them.
        at_us: u64,
    },
    /// Its arrivals are over: the users that served them stop.
    End,
    /// Its iterations are scarce: keep few in stock.
    Ration,
}

/// The users of a worker in a run.
#[derive(Debug)]
pub(super) struct Loads {
    position: usize,
    slots: SlotSet,
    each: Vec<LoadUsers>,
}

#[derive(Debug)]
struct LoadUsers {
    /// Numbered from 0, as the plan of the load does.
    users: Users,
    first_user: u64,
    /// With iterations: of how many entries the worker is known to be the home.
    homes: u64,
    /// Users that were started, over the whole run.
    started: u64,
    /// What the engine knows.
    is_scheduled: bool,
    is_ended: bool,
    is_rationed: bool,
}

impl LoadUsers {
    fn new(classes: ClassSequence, slots: SlotSet, ramp: Ramp, load: Option<&ClassLoad>) -> Self {
        Self {
            users: Users::none(classes, slots, ramp),
            first_user: load.map_or(0, ClassLoad::first_user),
            homes: 0,
            started: 0,
            is_scheduled: load.is_none_or(|load| load.starts_at_us().is_some()),
            is_ended: false,
            is_rationed: false,
        }
    }

    /// What the engine does not know yet.
    fn due_order(&self, load: &ClassLoad, now_us: u64) -> Option<LoadOrder> {
        match load.plan().arrivals() {
            Some(arrivals) if !self.is_scheduled && load.starts_at_us().is_some() => {
                Some(LoadOrder::Schedule { arrivals: Arc::new(arrivals.clone()), at_us: handover_us(now_us) })
            }
            Some(_) => (!self.is_ended && load.is_over_at(now_us)).then_some(LoadOrder::End),
            None => (!self.is_rationed && load.is_scarce).then_some(LoadOrder::Ration),
        }
    }

    fn follow(&mut self, plan: &Plan, now_us: u64, catches_up: bool) -> Vec<Output> {
        let mut outputs = self.users.follow(plan, now_us, catches_up);
        for output in &mut outputs {
            if let Output::Start(starts) = output {
                self.started += starts.len() as u64;
                starts.iter_mut().for_each(|start| start.index += self.first_user);
            } else if let Output::Stop(users) = output {
                users.iter_mut().for_each(|user| *user += self.first_user);
            }
        }
        outputs
    }
}

impl Loads {
    /// Starts with no users.
    pub(super) fn none(assignment: &Assignment, ramp: Ramp) -> Self {
        let Assignment { plan, slots, position, .. } = assignment;
        let of_load = |load: &ClassLoad| {
            let slots = if load.iterations.is_some() { SlotSet::from_flags([]) } else { load.own_slots(slots) };
            LoadUsers::new(assignment.for_load(load).to_class_sequence(), slots, ramp, Some(load))
        };
        let each = match plan.loads() {
            [] => vec![LoadUsers::new(assignment.to_class_sequence(), slots.clone(), ramp, None)],
            loads => loads.iter().map(of_load).collect(),
        };
        let mut loads = Self { position: *position, slots: slots.clone(), each };
        loads.take_homes(plan);
        loads
    }

    /// The worker's slots.
    pub(super) fn slots(&self) -> &SlotSet {
        &self.slots
    }

    /// The users of each of [`Plan::plain_plans`].
    pub(super) fn each(&self) -> impl Iterator<Item = &Users> {
        self.each.iter().map(|own| &own.users)
    }

    pub(super) fn let_start(&mut self, may_start: bool) {
        self.each.iter_mut().for_each(|own| own.users.let_start(may_start));
    }

    pub(super) fn may_start(&self) -> bool {
        self.each().all(Users::may_start)
    }

    pub(super) fn are_held_back(&self) -> bool {
        self.each().any(Users::are_held_back)
    }

    /// Takes the users with iterations that a plan gives to this worker. It never loses any.
    pub(super) fn take_homes(&mut self, plan: &Plan) {
        for (own, load) in self.each.iter_mut().zip(plan.loads()) {
            let homes = load.homes_of(self.position);
            if homes > own.homes {
                own.homes = homes;
                own.users.move_to(load.home_slots(self.position));
            }
        }
    }

    /// Takes other slots. Users with iterations stay, so that no iteration is cut off.
    pub(super) fn move_to(&mut self, plan: &Plan, slots: SlotSet) {
        for (at, own) in self.each.iter_mut().enumerate() {
            match plan.loads().get(at) {
                Some(load) if load.iterations.is_some() => {}
                Some(load) => own.users.move_to(load.own_slots(&slots)),
                None => own.users.move_to(slots.clone()),
            }
        }
        self.slots = slots;
    }

    pub(super) fn miss_all(&mut self, plan: &Plan, now_us: u64) {
        self.each.iter_mut().zip(plan.plain_plans()).for_each(|(own, plan)| own.users.miss_all(plan, now_us));
    }

    pub(super) fn restart(&mut self, plan: &Plan, now_us: u64) {
        self.each.iter_mut().zip(plan.plain_plans()).for_each(|(own, plan)| own.users.restart(plan, now_us));
    }

    /// Starts or stops the users that are due, and sends the engine the changes to each load.
    pub(super) fn follow(&mut self, plan: &Plan, now_us: u64, catches_up: bool) -> Vec<Output> {
        let mut outputs = Vec::new();
        for (at, (own, load)) in self.each.iter_mut().zip(plan.loads()).enumerate() {
            let Some(order) = own.due_order(load, now_us) else { continue };
            match order {
                LoadOrder::Schedule { .. } => own.is_scheduled = true,
                LoadOrder::End => own.is_ended = true,
                LoadOrder::Ration => own.is_rationed = true,
            }
            outputs.push(Output::OfLoad { load: at, order });
        }
        let each = self.each.iter_mut().zip(plan.plain_plans());
        outputs.extend(each.flat_map(|(own, plan)| own.follow(plan, now_us, catches_up)));
        outputs
    }

    /// When [`Self::follow`] has something to do next, in plan time.
    pub(super) fn next_change_us(&self, plan: &Plan, now_us: u64, catches_up: bool) -> Option<u64> {
        if self.each.iter().zip(plan.loads()).any(|(own, load)| own.due_order(load, now_us).is_some()) {
            return Some(now_us);
        }
        let each = self.each().zip(plan.plain_plans());
        let of_users = each.filter_map(|(users, plan)| users.next_change_us(plan, now_us, catches_up));
        of_users.chain(plan.ends_at_us().filter(|end_us| *end_us > now_us)).min()
    }

    /// The progress to report to the leader, from tallies that the engine took a moment ago.
    pub(super) fn progress(
        &self,
        plan: &Plan,
        tallies: &[Option<IterationTally>],
        stage: Stage,
        now_us: u64,
    ) -> Vec<Option<IterationProgress>> {
        let progress = |((own, load), tally): ((&LoadUsers, &ClassLoad), &Option<IterationTally>)| {
            let tally = (*tally)?;
            let is_empty = own.started == tally.ended_users;
            let has_started_all = stage == Stage::Running && own.users.has_started(load.template().users_max());
            Some(IterationProgress {
                tally,
                idle_homes: (is_empty && has_started_all).then_some(own.homes),
                is_final: stage == Stage::Over || (is_empty && load.is_over_at(now_us)),
            })
        };
        self.each.iter().zip(plan.loads()).zip(tallies).map(progress).collect()
    }
}

/// Where a worker is in a run, as far as its iterations are concerned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Its users follow the plan.
    Running,
    /// The users were ordered to stop, so their exit does not mean that they have finished.
    Stopping,
    /// This is its last delta.
    Over,
}
