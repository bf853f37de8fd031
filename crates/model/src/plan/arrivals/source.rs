//! The arrivals of one arbiter: its share of those of a plan.

use std::{fmt, io};

use fastrand::Rng;

use super::{ARRIVAL, Arrival, ArrivalPlan, Distribution};
use crate::plan::mixed;
use crate::plan::slots::{SLOTS_U64, SlotSet};

/// The arrivals of one arbiter, in order.
#[derive(Debug)]
pub struct ArrivalSource {
    plan: ArrivalPlan,
    share: ArrivalShare,
    /// Where the last one lay on the integral.
    level: u128,
    /// The next index to examine.
    next_index: u64,
    timetable: Option<Box<dyn Timetable>>,
}

/// The exact times of arrivals that a plan only outlines, counted from the first. Where it cannot be read, the plan's
/// times apply, and the users report the error.
pub trait Timetable: fmt::Debug + Send {
    /// When the arrival of this number is due; `None` after the last.
    fn find_due_us(&mut self, index: u64) -> io::Result<Option<u64>>;

    /// How many arrivals are due before an instant.
    fn count_before(&mut self, at_us: u64) -> io::Result<u64>;
}

/// Which arrivals are an arbiter's: those of its worker's slots, mixed evenly over the worker's arbiters. Neither depends
/// on how many workers there are, so that an arrival that stays with a worker stays with its arbiter.
#[derive(Clone, Debug)]
pub struct ArrivalShare {
    /// The worker's slots.
    pub slots: SlotSet,
    /// The place of the arbiter among those of its worker that serve arrivals.
    pub arbiter: u64,
    /// Arbiters of the worker that serve arrivals; with fewer than its place is, this one has no share.
    pub arbiters: u64,
}

impl ArrivalShare {
    /// Whether there are no arrivals in it.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.slots.is_empty() || self.arbiter >= self.arbiters
    }

    fn owns(&self, index: u64) -> bool {
        self.slots.owns_user(index) && mixed::place_of(index, self.arbiters) == self.arbiter
    }

    /// The part of all arrivals that is the arbiter's.
    fn fraction(&self) -> f64 {
        self.slots.len() as f64 / SLOTS_U64 as f64 / self.arbiters as f64
    }
}

impl ArrivalSource {
    /// The arrivals of a share that are due at an instant of plan time or later. A Poisson process has no numbers of its
    /// own: its arrivals are numbered from `first_index`.
    #[must_use]
    pub fn new(plan: ArrivalPlan, share: ArrivalShare, from_us: u64, first_index: u64) -> Self {
        let next_index = if plan.distribution == Distribution::Poisson { first_index } else { 0 };
        let mut source = Self { plan, share, level: 0, next_index, timetable: None };
        source.skip_to(from_us);
        source
    }

    /// Takes the times of its arrivals from a timetable.
    pub fn follow(&mut self, timetable: Box<dyn Timetable>) {
        self.timetable = Some(timetable);
    }

    #[must_use]
    pub fn plan(&self) -> &ArrivalPlan {
        &self.plan
    }

    /// The next arrival; `None` when there are no more.
    pub fn next(&mut self, random: &mut Rng) -> Option<Arrival> {
        if self.share.is_empty() {
            return None;
        }
        match self.plan.distribution {
            Distribution::Uniform => self.next_even(),
            Distribution::Poisson => self.next_random(random),
        }
    }

    /// Leaves out what is due before an instant.
    pub fn skip_to(&mut self, from_us: u64) {
        self.level = self.level.max(self.plan.level_at(from_us));
        if self.plan.distribution == Distribution::Uniform {
            self.next_index = self.count_before(from_us).max(self.next_index);
        }
    }

    /// Goes on with another share from an instant on, whatever of the old one was given out that is due then or later:
    /// that counts as not given.
    pub fn change(&mut self, share: ArrivalShare, from_us: u64) {
        self.share = share;
        // What comes next of a Poisson process does not depend on what came before, so it is drawn again.
        self.level = self.plan.level_at(from_us);
        if self.plan.distribution == Distribution::Uniform {
            self.next_index = self.count_before(from_us);
        }
    }

    /// Takes an edited plan, with which [`Self::change`] then goes on. If that is later than the edit, numbers that
    /// were given out under the plan so far may come again: they are other arrivals, due at instants of their own.
    pub fn take_plan(&mut self, plan: ArrivalPlan) {
        self.plan = plan;
    }

    fn next_even(&mut self) -> Option<Arrival> {
        while !self.share.owns(self.next_index) {
            self.next_index += 1;
        }
        let index = self.next_index;
        let due_us = match self.timetable.as_mut().map(|timetable| timetable.find_due_us(index)) {
            Some(Ok(due_us)) => self.plan.instant_of(0)?.checked_add(due_us?)?,
            None | Some(Err(_)) => self.plan.instant_of(u128::from(index) * ARRIVAL)?,
        };
        self.next_index += 1;
        Some(Arrival { index, due_us, stagger_us: 0 })
    }

    fn count_before(&mut self, at_us: u64) -> u64 {
        let exact = self
            .timetable
            .as_mut()
            .and_then(|timetable| timetable.count_before(at_us.saturating_sub(self.plan.instant_of(0)?)).ok());
        exact.unwrap_or_else(|| self.plan.due_before(at_us))
    }

    /// A Poisson process of varying rate is one of rate 1 on the integral of the rate; independent shares of it are
    /// Poisson processes that add up to it.
    fn next_random(&mut self, random: &mut Rng) -> Option<Arrival> {
        let gap = -(1.0 - random.f64()).ln() / self.share.fraction();
        self.level += (gap * ARRIVAL as f64) as u128;
        let due_us = self.plan.instant_of(self.level)?;
        let index = self.next_index;
        self.next_index = index.wrapping_add(1);
        Some(Arrival { index, due_us, stagger_us: 0 })
    }
}
