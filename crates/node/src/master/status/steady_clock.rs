//! Decides whether the wall clock can be trusted: one that jumped may be wrong, and jump back.

use std::time::{Duration, Instant};

/// How long it must have gone as the monotonic clock does.
const STEADY_FOR: Duration = Duration::from_secs(5 * 60);

/// How far both may drift apart meanwhile.
const DRIFT_MS_MAX: u64 = 10_000;

/// How a clock has gone in the last minutes, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Steadiness {
    Jumped,
    /// It has not jumped, but this process has only just started.
    Unproven,
    Proven,
}

/// What is known of the wall clock of this machine.
#[derive(Debug)]
pub(crate) struct SteadyClock {
    started: Instant,
    /// The start time that the wall clock implies, in milliseconds since the Unix epoch.
    start_unix_ms: u64,
    /// Since when it has implied that start time.
    since: Instant,
}

impl SteadyClock {
    pub(crate) fn new(now: Instant, unix_ms: u64) -> Self {
        Self { started: now, start_unix_ms: unix_ms, since: now }
    }

    /// Call it often: jumps are detected only when the clock is read.
    pub(crate) fn observe(&mut self, now: Instant, unix_ms: u64) -> Steadiness {
        let start_unix_ms = unix_ms.saturating_sub((now - self.started).as_millis() as u64);
        if start_unix_ms.abs_diff(self.start_unix_ms) > DRIFT_MS_MAX {
            (self.start_unix_ms, self.since) = (start_unix_ms, now);
        }
        if now - self.since >= STEADY_FOR {
            Steadiness::Proven
        } else if self.since == self.started {
            Steadiness::Unproven
        } else {
            Steadiness::Jumped
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_jumps_is_not_believed_for_some_minutes() {
        let (start, start_ms) = (Instant::now(), 1_700_000_000_000);
        let mut clock = SteadyClock::new(start, start_ms);
        let mut is_steady = |second: u64, ahead_s: u64| {
            let unix_ms = start_ms + (second + ahead_s) * 1_000;
            clock.observe(start + Duration::from_secs(second), unix_ms) == Steadiness::Proven
        };
        assert_eq!([is_steady(299, 0), is_steady(300, 0), is_steady(301, 2)], [false, true, true]);
        let year_s = 365 * 86_400;
        assert_eq!([is_steady(302, year_s), is_steady(600, year_s)], [false, false]);
        assert_eq!([is_steady(601, 0), is_steady(900, 0), is_steady(901, 0)], [false, false, true]);
    }

    #[test]
    fn a_clock_that_is_new_has_not_jumped() {
        let (start, start_ms) = (Instant::now(), 1_700_000_000_000);
        let mut clock = SteadyClock::new(start, start_ms);
        let mut has_jumped = |second: u64, ahead_s: u64| {
            let unix_ms = start_ms + (second + ahead_s) * 1_000;
            clock.observe(start + Duration::from_secs(second), unix_ms) == Steadiness::Jumped
        };
        assert_eq!([has_jumped(0, 0), has_jumped(1, 0), has_jumped(2, 60)], [false, false, true]);
        assert_eq!([has_jumped(301, 60), has_jumped(302, 60)], [true, false]);
    }
}
