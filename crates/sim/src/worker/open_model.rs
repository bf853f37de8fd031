//! The open model on a simulated worker: arbiters that decide as those of the program (`OpenLoad`), and for each
//! arrival a user of its own, which ends with it.

use std::collections::{BTreeMap, VecDeque};

use akrida_cluster::worker::open_load::{ArbiterPosition, OpenLoad, handover_us, served_from_us};
use akrida_model::assignment::Assignment;
use akrida_model::plan::arrivals::{Arrival, ArrivalPlan, LatePolicy};
use akrida_model::plan::loads::ClassLoad;
use akrida_model::plan::slots::SlotSet;
use akrida_model::stats::measurements::Arrivals;

/// Enough for arrivals to be shared within a worker.
const ARBITERS: u64 = 2;

/// The arrivals of a run on a worker.
#[derive(Debug)]
pub(crate) struct OpenModel {
    arbiters: Vec<Arbiter>,
    /// Its load, if the plan has several.
    of_load: Option<ClassLoad>,
    /// When plan time is 0, on the worker's clock; `None` before the launch.
    anchor_us: Option<i64>,
    /// Whether arrivals are admitted at all: not while there is no lease, and not after the end.
    is_suspended: bool,
    is_over: bool,
    /// The users that exist, by token.
    users: BTreeMap<u64, Server>,
    /// What became of arrivals since this was taken last.
    counts: Arrivals,
    /// The number of the timer that counts, and when it goes off, in plan time.
    timer: u64,
    timer_due_us: Option<u64>,
}

#[derive(Debug)]
struct Arbiter {
    load: OpenLoad,
    users: u64,
    waiting: VecDeque<Arrival>,
}

/// A user that exists for an arrival.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Server {
    /// Its index in the plan.
    pub(crate) index: u64,
    arbiter: usize,
    /// `None` once it is served.
    arrival: Option<Arrival>,
}

/// What is done with an arrival.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Handed {
    /// This user is to start for it.
    ToUser(Server),
    /// It is given up.
    ToNobody(Arrival),
}

impl Arbiter {
    /// Hands an arrival to a new user if one more may exist.
    fn receive(&mut self, at: usize, arrival: Arrival, counts: &mut Arrivals) -> Option<Handed> {
        counts.due += 1;
        if self.load.may_start(self.users) {
            return Some(self.hire(at, arrival));
        }
        counts.late += 1;
        if self.load.late() == LatePolicy::Drop {
            counts.dropped += 1;
            return Some(Handed::ToNobody(arrival));
        }
        self.waiting.push_back(arrival);
        None
    }

    fn hire(&mut self, at: usize, arrival: Arrival) -> Handed {
        self.users += 1;
        Handed::ToUser(Server { index: self.load.new_user().0, arbiter: at, arrival: Some(arrival) })
    }
}

impl OpenModel {
    /// No arrivals yet; `None` in the closed model.
    pub(crate) fn new(assignment: &Assignment) -> Option<Self> {
        let of_load = assignment.plan.loads().iter().find(|load| load.plan().arrivals().is_some()).cloned();
        let assignment = of_load.as_ref().map_or_else(|| assignment.clone(), |load| assignment.for_load(load));
        let numbered = |load: OpenLoad| if of_load.is_some() { load.numbered(0) } else { load };
        // Arrivals at even gaps need no random numbers.
        let load =
            |arbiter| OpenLoad::new(&assignment, ArbiterPosition { arbiter, arbiters: ARBITERS }, 0).map(numbered);
        let arbiter = |load| Arbiter { load, users: 0, waiting: VecDeque::new() };
        let arbiters = (0..ARBITERS).map(|at| load(at).map(arbiter)).collect::<Option<Vec<_>>>()?;
        Some(Self {
            arbiters,
            of_load,
            anchor_us: None,
            is_suspended: false,
            is_over: false,
            users: BTreeMap::new(),
            counts: Arrivals::default(),
            timer: 0,
            timer_due_us: None,
        })
    }

    /// Starts the run; returns the plan time from which arrivals are served.
    pub(crate) fn launch(&mut self, anchor_us: i64, slots: &SlotSet, epoch: u64, mono_us: u64) -> u64 {
        self.anchor_us = Some(anchor_us);
        let from_us = served_from_us(self.plan_us(mono_us), epoch);
        self.change_slots(slots, from_us);
        from_us
    }

    /// Switches to other slots; returns the plan time from which their arrivals are served.
    pub(crate) fn move_to(&mut self, slots: &SlotSet, mono_us: u64) -> u64 {
        let at_us = handover_us(self.plan_us(mono_us));
        self.change_slots(slots, at_us);
        at_us
    }

    /// Makes arrivals follow an edited plan from plan time `at_us`.
    pub(crate) fn take_plan(&mut self, arrivals: &ArrivalPlan, at_us: u64) {
        self.change(|load| load.take_plan(arrivals.clone(), at_us));
    }

    fn change_slots(&mut self, slots: &SlotSet, at_us: u64) {
        let slots = self.of_load.as_ref().map_or_else(|| slots.clone(), |load| load.own_slots(slots));
        self.change(|load| load.move_to(slots.clone(), at_us));
    }

    fn change(&mut self, change: impl Fn(&mut OpenLoad)) {
        for arbiter in &mut self.arbiters {
            change(&mut arbiter.load);
            if self.is_suspended {
                arbiter.load.change_now();
            }
        }
    }

    /// Hands out what is due.
    pub(crate) fn hand_out(&mut self, mono_us: u64) -> Vec<Handed> {
        let mut handed = Vec::new();
        if !self.is_serving() {
            return handed;
        }
        let now_us = self.plan_us(mono_us);
        for (at, arbiter) in self.arbiters.iter_mut().enumerate() {
            while let Some((arrival, _)) = arbiter.load.take_due(now_us) {
                handed.extend(arbiter.receive(at, arrival, &mut self.counts));
            }
        }
        handed
    }

    /// Lets no arrivals in until [`Self::resume`]. Those that wait are given up.
    pub(crate) fn suspend(&mut self) -> Vec<Handed> {
        self.is_suspended = true;
        self.change(|_| ());
        self.give_up_waiting()
    }

    /// Resumes serving arrivals that are due from now on; returns that plan time.
    pub(crate) fn resume(&mut self, mono_us: u64) -> u64 {
        let from_us = self.plan_us(mono_us);
        self.is_suspended = false;
        self.arbiters.iter_mut().for_each(|arbiter| arbiter.load.skip_to(from_us));
        from_us
    }

    /// Lets no arrivals in any more. Those that wait are given up.
    pub(crate) fn end(&mut self) -> Vec<Handed> {
        self.is_over = true;
        self.give_up_waiting()
    }

    fn give_up_waiting(&mut self) -> Vec<Handed> {
        let waiting = self.arbiters.iter_mut().flat_map(|arbiter| arbiter.waiting.drain(..));
        let given_up: Vec<_> = waiting.map(Handed::ToNobody).collect();
        self.counts.dropped += given_up.len() as u64;
        given_up
    }

    /// A user has started.
    pub(crate) fn started(&mut self, token: u64, server: Server) {
        self.users.insert(token, server);
    }

    /// A user serves its arrival.
    pub(crate) fn serve(&mut self, token: u64) -> Option<Arrival> {
        let arrival = self.users.get_mut(&token)?.arrival.take()?;
        self.counts.started += 1;
        Some(arrival)
    }

    /// A user has ended. If it has not served its arrival, that is dropped; the next waiting arrival gets a new user.
    pub(crate) fn user_ended(&mut self, token: u64) -> Vec<Handed> {
        let Some(server) = self.users.remove(&token) else { return Vec::new() };
        self.counts.dropped += u64::from(server.arrival.is_some());
        let arbiter = &mut self.arbiters[server.arbiter];
        arbiter.users -= 1;
        let has_room = arbiter.load.may_start(arbiter.users);
        let next = if has_room { arbiter.waiting.pop_front() } else { None };
        let hired = next.map(|arrival| arbiter.hire(server.arbiter, arrival));
        server.arrival.map(Handed::ToNobody).into_iter().chain(hired).collect()
    }

    /// Whether there are no more users than the worker's slots allow, and no change is to come.
    pub(crate) fn fits(&self) -> bool {
        let fits = |arbiter: &Arbiter| !arbiter.load.is_changing() && arbiter.users <= arbiter.load.users_max();
        self.is_over || self.arbiters.iter().all(fits)
    }

    /// What became of arrivals since the last time.
    pub(crate) fn take_counts(&mut self) -> Arrivals {
        std::mem::take(&mut self.counts)
    }

    /// The timer that is to be set: its number, and when it goes off on the worker's clock. `None` if it is set
    /// already, or if there is nothing to wait for.
    pub(crate) fn arm(&mut self) -> Option<(u64, u64)> {
        let next_us = self.arbiters.iter().filter_map(|arbiter| arbiter.load.next_due_us()).min();
        let next_us = next_us.filter(|_| self.is_serving());
        if next_us == self.timer_due_us {
            return None;
        }
        self.timer += 1;
        self.timer_due_us = next_us;
        next_us.map(|next_us| (self.timer, self.mono_us(next_us)))
    }

    /// A timer goes off. Hands out what is due if it is the one that counts.
    pub(crate) fn ring(&mut self, timer: u64, mono_us: u64) -> Vec<Handed> {
        if timer != self.timer {
            return Vec::new();
        }
        self.timer_due_us = None;
        self.hand_out(mono_us)
    }

    /// The worker's clock at an instant of plan time.
    pub(crate) fn mono_us(&self, plan_us: u64) -> u64 {
        (plan_us as i64 + self.anchor_us.unwrap_or(0)).max(0) as u64
    }

    /// Plan time; 0 before it begins.
    fn plan_us(&self, mono_us: u64) -> u64 {
        self.anchor_us.map_or(0, |anchor_us| (mono_us as i64 - anchor_us).max(0) as u64)
    }

    pub(crate) fn is_serving(&self) -> bool {
        self.anchor_us.is_some() && !self.is_suspended && !self.is_over
    }
}
