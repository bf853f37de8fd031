//! Iterations on a worker: those that it has leased, and what became of them.
//!
//! An iteration is a row without data, so a worker asks for it with the messages that lease rows. It reports what it has
//! used or gives back in its deltas, which are merged exactly once.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::limits::{ITERATION_LEASE_INTERVALS, ROW_LEASE_MAX};
use crate::plan::loads::IterationCount;

/// Takes the place of a feeder in a request for iterations. It identifies the participant, so that a delayed request
/// from a lost worker leases nothing to its successor, which would never learn of the lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IterationPool {
    /// The number of the load.
    pub load: usize,
    /// The participant that asks.
    pub position: usize,
}

impl IterationPool {
    const MARK: u32 = 1 << 31;

    /// Its number among the feeders.
    #[must_use]
    pub fn feeder(self) -> u32 {
        Self::MARK | (self.position as u32) << 8 | self.load as u32
    }

    /// `None` for a real feeder.
    #[must_use]
    pub fn of_feeder(feeder: u32) -> Option<Self> {
        let rest = feeder.checked_sub(Self::MARK)? as usize;
        Some(Self { load: rest & 0xff, position: rest >> 8 })
    }
}

/// What became of the iterations of one load on one participant, since it joined the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IterationTally {
    /// Those that ran to their end, with failures or without.
    pub completed: u64,
    /// Those that began and were cut off.
    pub interrupted: u64,
    /// Those that it will not run.
    pub returned: u64,
    /// Users that have ended, for any reason.
    pub ended_users: u64,
    /// When an iteration or a user ended last, in plan time.
    pub last_us: u64,
}

/// A tally, and what the worker concludes from it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IterationProgress {
    /// The counts.
    pub tally: IterationTally,
    /// If all its users have started and ended: how many homes it knew to have.
    pub idle_homes: Option<u64>,
    /// Whether it will run no more: all that it still holds is returned.
    pub is_final: bool,
}

/// What a user gets that wants an iteration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IterationGrant {
    /// One iteration.
    Granted,
    /// None now. Another worker may give some back, so the user waits until the load ends.
    Wait,
    /// It has had all of its own.
    Done,
}

/// The iterations of one load on one worker.
#[derive(Debug)]
pub struct IterationStock {
    count: IterationCount,
    /// With a count for each user: how many each has taken.
    taken: BTreeMap<u64, u64>,
    /// With a total: leased, and not taken.
    left: u64,
    last_grant: u64,
    /// Taken in the open interval, and in the one before.
    drawn: [u64; 2],
    is_asked: bool,
    /// Whether the leader had none in the open interval.
    is_refused: bool,
    /// Users that wait for an iteration.
    pub waiting: u64,
    /// Whether the leader has run out once, so that other workers may be idle.
    pub is_scarce: bool,
    tally: IterationTally,
}

impl IterationStock {
    /// Nothing is leased yet.
    #[must_use]
    pub fn new(count: IterationCount) -> Self {
        Self {
            count,
            taken: BTreeMap::new(),
            left: 0,
            last_grant: 0,
            drawn: [0; 2],
            is_asked: false,
            is_refused: false,
            waiting: 0,
            is_scarce: false,
            tally: IterationTally::default(),
        }
    }

    /// Takes an iteration for a user, which must then [`Self::put_back`] or [`Self::finish`] it.
    pub fn take(&mut self, user: u64) -> IterationGrant {
        match self.count {
            IterationCount::PerUser(_) if self.is_done(user) => return IterationGrant::Done,
            IterationCount::PerUser(_) => *self.taken.entry(user).or_default() += 1,
            IterationCount::Total(_) if self.left == 0 => return IterationGrant::Wait,
            IterationCount::Total(_) => (self.left, self.drawn[0]) = (self.left - 1, self.drawn[0] + 1),
        }
        IterationGrant::Granted
    }

    /// Whether a user has taken all of its own iterations.
    #[must_use]
    pub fn is_done(&self, user: u64) -> bool {
        matches!(self.count, IterationCount::PerUser(count) if self.taken.get(&user).is_some_and(|taken| *taken >= count))
    }

    /// An iteration that was taken has not begun.
    pub fn put_back(&mut self, user: u64) {
        match self.taken.get_mut(&user) {
            Some(taken) => *taken -= 1,
            None => self.left += 1,
        }
    }

    /// An iteration is over at this plan time.
    pub fn finish(&mut self, is_complete: bool, at_us: u64) {
        *(if is_complete { &mut self.tally.completed } else { &mut self.tally.interrupted }) += 1;
        self.tally.last_us = self.tally.last_us.max(at_us);
    }

    /// A user has ended. One that did so by itself gives up the rest of its own iterations.
    pub fn end_user(&mut self, user: u64, is_for_good: bool, at_us: u64) {
        self.tally.ended_users += 1;
        self.tally.last_us = self.tally.last_us.max(at_us);
        if let (IterationCount::PerUser(count), true) = (self.count, is_for_good) {
            self.tally.returned += count - self.taken.insert(user, count).unwrap_or(0);
        }
    }

    /// How many to ask the leader for, if it is time. Called after every other change.
    pub fn demand(&mut self) -> Option<u64> {
        let runs_out = self.waiting > self.left || self.left < self.last_grant / 2;
        let want = self.target().saturating_sub(self.left).min(ROW_LEASE_MAX);
        let asks = runs_out && want > 0 && !self.is_asked && !self.is_refused;
        self.is_asked |= asks;
        asks.then_some(want)
    }

    /// The answer of the leader.
    pub fn receive(&mut self, count: u64) {
        (self.is_asked, self.is_refused, self.last_grant) = (false, count == 0, count);
        self.left += count;
    }

    /// Ends an interval: gives back what the users are too slow for.
    pub fn seal(&mut self) -> IterationTally {
        let surplus = self.left.saturating_sub(self.target());
        (self.left, self.tally.returned) = (self.left - surplus, self.tally.returned + surplus);
        (self.drawn, self.is_refused) = ([0, self.drawn[0]], false);
        self.tally
    }

    /// How many to have: enough to outlast an election, or for one interval when they are scarce.
    fn target(&self) -> u64 {
        let [now, before] = self.drawn;
        let expected = if self.is_scarce { now } else { (now + before) * ITERATION_LEASE_INTERVALS / 2 };
        expected.max(self.waiting)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A stock that has leased 1 000 and used 10.
    fn slow_stock() -> IterationStock {
        let mut stock = IterationStock::new(IterationCount::Total(5_000));
        stock.receive(1_000);
        assert!((0..10).all(|_| stock.take(0) == IterationGrant::Granted));
        stock
    }

    #[test]
    fn a_slow_worker_gives_back_what_it_will_not_use_soon() {
        let mut stock = slow_stock();
        assert_eq!([(); 3].map(|()| stock.seal().returned), [940, 940, 990]);
        assert_eq!((stock.take(0), stock.demand()), (IterationGrant::Wait, None), "nobody waits");
        let mut scarce = IterationStock { is_scarce: true, ..slow_stock() };
        assert_eq!([(); 2].map(|()| scarce.seal().returned), [980, 990]);
    }

    #[test]
    fn a_refused_worker_asks_again_once_in_an_interval() {
        let mut stock = IterationStock { waiting: 3, ..IterationStock::new(IterationCount::Total(9)) };
        assert_eq!([stock.demand(), stock.demand()], [Some(3), None]);
        stock.receive(0);
        assert_eq!(stock.demand(), None);
        stock.seal();
        assert_eq!(stock.demand(), Some(3));
    }

    #[test]
    fn a_user_resumes_its_count_unless_it_ended_for_good() {
        let mut stock = IterationStock::new(IterationCount::PerUser(2));
        assert_eq!([stock.take(1), stock.take(2), stock.take(2)], [IterationGrant::Granted; 3]);
        stock.put_back(2);
        stock.end_user(1, true, 0);
        stock.end_user(2, false, 0);
        assert_eq!(
            [stock.take(1), stock.take(2), stock.take(2)],
            [IterationGrant::Done, IterationGrant::Granted, IterationGrant::Done]
        );
        assert_eq!((stock.seal().returned, stock.demand()), (1, None));
    }

    #[test]
    fn a_pool_is_no_feeder() {
        let pool = IterationPool { load: 31, position: 65_535 };
        assert_eq!([pool.feeder(), 7].map(IterationPool::of_feeder), [Some(pool), None]);
    }
}
