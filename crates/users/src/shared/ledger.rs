//! Counts what the users of one arbiter do with their time. No call looks at more than one user, but for changes of slots.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use akrida_model::ids::UserIndex;
use akrida_model::stats::user_time::ClassTime;

use super::user_spec::UserSpec;

/// How a user has ended by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// It did its work.
    Finished,
    /// After a failure, or before any work.
    Gone,
}

#[derive(Debug)]
pub struct Ledger {
    classes: Vec<Class>,
    /// Those that the plan still has, with their class.
    ended: HashMap<UserIndex, (usize, End)>,
}

#[derive(Debug)]
struct Class {
    live: u64,
    finished: u64,
    gone: u64,
    counted_until: Instant,
    time: ClassTime,
}

impl Ledger {
    pub(super) fn new(classes: usize) -> Self {
        let class =
            |_| Class { live: 0, finished: 0, gone: 0, counted_until: Instant::now(), time: ClassTime::default() };
        Self { classes: (0..classes).map(class).collect(), ended: HashMap::new() }
    }

    /// The users that exist, per class.
    pub fn count_live(&self) -> impl ExactSizeIterator<Item = u64> {
        self.classes.iter().map(|class| class.live)
    }

    pub(crate) fn start(&mut self, user: UserSpec) {
        self.forget(user.index);
        self.classes[user.class].advance().live += 1;
    }

    /// `end` is `None` if the plan has stopped it.
    pub(crate) fn exit(&mut self, user: UserSpec, end: Option<End>) {
        self.classes[user.class].advance().live -= 1;
        if let Some(end) = end {
            self.forget(user.index);
            *self.classes[user.class].count_mut(end) += 1;
            self.ended.insert(user.index, (user.class, end));
        }
    }

    /// The plan no longer has this user here.
    pub fn forget(&mut self, user: UserIndex) {
        if let Some((class, end)) = self.ended.remove(&user) {
            *self.classes[class].advance().count_mut(end) -= 1;
        }
    }

    /// The same for all users but some.
    pub fn retain(&mut self, is_kept: impl Fn(UserIndex) -> bool) {
        for (_, (class, end)) in self.ended.extract_if(|user, _| !is_kept(*user)) {
            *self.classes[class].advance().count_mut(end) -= 1;
        }
    }

    /// A user goes on after a silence.
    pub(crate) fn close_silence(&mut self, class: usize, length: Duration) {
        let longest_us = &mut self.classes[class].time.longest_silence_us;
        *longest_us = (length.as_micros() as u64).max(*longest_us);
    }

    /// A user is stopped in a silence.
    pub(crate) fn add_open_silence(&mut self, class: usize, length: Duration, place: &str) {
        self.classes[class].time.add_open_silence(length.as_micros() as u64, place);
    }

    /// A task with a pacing has ended.
    pub(crate) fn add_paced(&mut self, class: usize, pace: Duration, took: Duration) {
        let time = &mut self.classes[class].time;
        time.paced_us = time.paced_us.saturating_add(u64::try_from(pace.as_micros()).unwrap_or(u64::MAX));
        time.overrun_us += took.saturating_sub(pace).as_micros() as u64;
    }

    /// The time since the last call, per class.
    pub fn take(&mut self) -> impl Iterator<Item = ClassTime> {
        self.classes.iter_mut().map(|class| {
            // A reset of the statistics must not forget what is usual.
            let next = ClassTime { longest_silence_us: class.time.longest_silence_us, ..ClassTime::default() };
            std::mem::replace(&mut class.advance().time, next)
        })
    }
}

impl Class {
    /// Counts the time until now, as is due before a count changes.
    fn advance(&mut self) -> &mut Self {
        let now = Instant::now();
        let elapsed_us = (now - std::mem::replace(&mut self.counted_until, now)).as_micros() as u64;
        self.time.live_us += self.live * elapsed_us;
        self.time.finished_us += self.finished * elapsed_us;
        self.time.gone_us += self.gone * elapsed_us;
        self
    }

    fn count_mut(&mut self, end: End) -> &mut u64 {
        match end {
            End::Finished => &mut self.finished,
            End::Gone => &mut self.gone,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ended_user_counts_until_it_is_replaced_or_no_longer_planned() {
        let (mut ledger, user) =
            (Ledger::new(1), |index| UserSpec { index: UserIndex(index), class: 0, intended_start_us: 0 });
        let counts =
            |ledger: &Ledger| ledger.classes.iter().map(|one| [one.live, one.finished, one.gone]).next().unwrap();
        (0..5).for_each(|index| ledger.start(user(index)));
        for (index, end) in [(0, Some(End::Gone)), (1, Some(End::Gone)), (2, Some(End::Finished)), (3, None)] {
            ledger.exit(user(index), end);
        }
        assert_eq!(counts(&ledger), [1, 1, 2]);
        ledger.start(user(0));
        ledger.forget(UserIndex(2));
        assert_eq!(counts(&ledger), [2, 0, 1]);
        ledger.retain(|_| false);
        assert_eq!(counts(&ledger), [2, 0, 0]);
    }
}
