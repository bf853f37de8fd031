//! Arrivals of an open model that wait for a user, and the class that needs a user most.
//!
//! Users serve the arrivals of their own class. With too few of them, a class that keeps all of them busy would leave
//! nothing to the others. So a class that has fallen far behind gets the place of one of their users.

use std::collections::VecDeque;
use std::time::Duration;

use akrida_model::plan::arrivals::Arrival;

/// How long an arrival waits for a free user before it is dropped.
pub const LATE_ARRIVAL_WAIT: Duration = Duration::from_secs(60);

/// Arrivals of one class that wait on one arbiter; further ones are dropped.
pub const LATE_ARRIVALS_MAX: usize = 1_000_000;

/// How much further behind with its arrivals than another a class may be before it gets a user's place from it.
pub const CLASS_LAG_MAX: Duration = Duration::from_secs(1);

const LAG_MAX_US: u64 = CLASS_LAG_MAX.as_micros() as u64;

/// The arrivals of one class that wait on one arbiter.
#[derive(Debug, Default)]
pub struct Backlog {
    /// The oldest first.
    waiting: VecDeque<Arrival>,
    /// When the first of those was due that were dropped since one was last taken.
    dropped_since_us: Option<u64>,
    /// For how long everything that was due was dropped, before that.
    skipped_us: u64,
}

impl Backlog {
    /// Adds the newest arrival; false if too many wait already.
    pub fn push(&mut self, arrival: Arrival) -> bool {
        let fits = self.waiting.len() < LATE_ARRIVALS_MAX;
        if fits {
            self.waiting.push_back(arrival);
        }
        fits
    }

    /// Takes the oldest arrival, for a user that is free. Where there is none, the class has caught up.
    pub fn take(&mut self) -> Option<Arrival> {
        let arrival = self.waiting.pop_front();
        let dropped_since_us = self.dropped_since_us.take();
        self.skipped_us = arrival.map_or(0, |arrival| {
            let skipped_us = dropped_since_us.map_or(0, |since_us| arrival.due_us.saturating_sub(since_us));
            self.skipped_us.saturating_add(skipped_us)
        });
        arrival
    }

    /// Takes an arrival back that was given to a user and not served.
    pub fn put_back(&mut self, arrival: Arrival) {
        self.waiting.push_front(arrival);
    }

    /// Drops the arrivals that have waited longer than `LATE_ARRIVAL_WAIT`; returns how many.
    pub fn expire(&mut self, now_us: u64) -> u64 {
        let oldest_us = now_us.saturating_sub(LATE_ARRIVAL_WAIT.as_micros() as u64);
        let mut dropped = 0;
        while let Some(arrival) = self.waiting.pop_front_if(|arrival| arrival.due_us < oldest_us) {
            self.dropped_since_us = self.dropped_since_us.or(Some(arrival.due_us));
            dropped += 1;
        }
        dropped
    }

    /// Drops all arrivals and starts again; returns how many there were.
    pub fn clear(&mut self) -> u64 {
        std::mem::take(self).waiting.len() as u64
    }

    /// How many arrivals wait.
    #[must_use]
    pub fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Whether nothing waits.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// How long the oldest arrival would have waited if none before it had been dropped; `None` if nothing waits.
    ///
    /// Once arrivals are dropped for waiting too long, the oldest one of each class is equally old: that alone would not
    /// show that a class is not served at all.
    #[must_use]
    pub fn behind_us(&self, now_us: u64) -> Option<u64> {
        let oldest_us = self.waiting.front()?.due_us;
        let since_us = self.dropped_since_us.unwrap_or(oldest_us);
        Some(self.skipped_us.saturating_add(now_us.saturating_sub(since_us)))
    }
}

/// The class that gets a free place, which is the one furthest behind, as `(lag, class)`. `behind_us` is each class's
/// lag; `None` for a class that needs no further user.
#[must_use]
pub fn furthest_behind(behind_us: impl IntoIterator<Item = Option<u64>>) -> Option<(u64, usize)> {
    behind_us.into_iter().enumerate().filter_map(|(class, behind_us)| Some((behind_us?, class))).max()
}

/// The class that is to have the place of a user of another one: the one that is furthest behind, if that is further by
/// `CLASS_LAG_MAX` or more than the user's own class.
#[must_use]
pub fn class_in_need(behind_us: impl IntoIterator<Item = Option<u64>>, own_us: u64) -> Option<usize> {
    let (behind_us, class) = furthest_behind(behind_us)?;
    (behind_us >= own_us.saturating_add(LAG_MAX_US)).then_some(class)
}

#[cfg(test)]
mod tests {
    use super::*;

    const WAIT_US: u64 = LATE_ARRIVAL_WAIT.as_micros() as u64;

    fn arrival(due_us: u64) -> Arrival {
        Arrival { index: 0, due_us, stagger_us: 0 }
    }

    #[test]
    fn the_class_that_is_furthest_behind_gets_a_place_from_one_that_is_less_so_by_the_limit() {
        assert_eq!(class_in_need([Some(500), Some(LAG_MAX_US + 500), Some(LAG_MAX_US)], 500), Some(1));
        assert_eq!(class_in_need([Some(501), Some(LAG_MAX_US + 500)], 501), None);
        assert_eq!(class_in_need([Some(0), None], 0), None, "a class whose next user is on its way needs no other");
        assert_eq!(class_in_need([], 0), None);
        assert_eq!(furthest_behind([Some(5), None, Some(0)]), Some((5, 0)), "a free place needs no great lag");
    }

    #[test]
    fn a_class_whose_arrivals_are_dropped_falls_further_behind_until_it_has_caught_up() {
        let mut backlog = Backlog::default();
        assert!([0, 10, WAIT_US, WAIT_US + 20].into_iter().all(|due_us| backlog.push(arrival(due_us))));
        assert_eq!(backlog.behind_us(100), Some(100));
        assert_eq!((backlog.expire(WAIT_US + 11), backlog.behind_us(WAIT_US + 11)), (2, Some(WAIT_US + 11)));
        assert_eq!(backlog.take(), Some(arrival(WAIT_US)));
        assert_eq!(backlog.behind_us(WAIT_US + 50), Some(WAIT_US + 30), "less by what one served arrival stands for");
        assert_eq!((backlog.take(), backlog.take()), (Some(arrival(WAIT_US + 20)), None));
        assert!(backlog.push(arrival(2 * WAIT_US)));
        assert_eq!((backlog.behind_us(2 * WAIT_US + 5), backlog.clear(), backlog.is_empty()), (Some(5), 1, true));
    }

    /// One user for an hour, and of each class ten arrivals a second: enough for it to do in either.
    #[test]
    fn a_slow_class_and_a_fast_one_are_served_in_proportion_even_when_most_arrivals_are_dropped() {
        const TASK_US: [u64; 2] = [1_000_000, 10_000];
        let mut classes = [Backlog::default(), Backlog::default()];
        let (mut served, mut class, mut now_us, mut next_us) = ([0_u64; 2], 0_usize, 0_u64, 0_u64);
        while now_us < 3_600_000_000 {
            while next_us <= now_us {
                assert!(classes.iter_mut().all(|backlog| backlog.push(arrival(next_us))));
                next_us += 100_000;
            }
            classes.iter_mut().for_each(|backlog| _ = backlog.expire(now_us));
            let own_us = classes[class].behind_us(now_us).unwrap_or(0);
            let behind_us = classes.iter().map(|backlog| backlog.behind_us(now_us));
            class = class_in_need(behind_us, own_us).unwrap_or(class);
            let task_us = classes[class].take().map(|_| TASK_US[class]);
            served[class] += u64::from(task_us.is_some());
            now_us += task_us.unwrap_or(10_000);
        }
        assert!(served[0] > 3_000 && served[0].abs_diff(served[1]) < 100, "{served:?}");
    }
}
