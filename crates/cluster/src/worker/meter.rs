//! Measures the load that a worker delivers over plan time.

use std::mem::take;

use akrida_model::limits::INTERVAL;
use akrida_model::stats::load_report::LoadTime;

use crate::limits;

const INTERVAL_US: u64 = INTERVAL.as_micros() as u64;

/// The load of a worker at an instant: users, or in an open model slots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Level {
    pub(super) delivered: u64,
    pub(super) suspended: u64,
}

impl Level {
    fn over(self, length_us: u64) -> LoadTime {
        LoadTime {
            delivered_us: self.delivered.saturating_mul(length_us),
            suspended_us: self.suspended.saturating_mul(length_us),
        }
    }
}

/// The integral of the level since it was last taken.
#[derive(Debug, Default)]
pub(super) struct Meter {
    until_us: u64,
    /// Up to the last whole second. An interval ends there, although it is sealed a little later.
    whole_seconds: LoadTime,
    rest: LoadTime,
}

impl Meter {
    pub(super) fn starting_at(at_us: u64) -> Self {
        Self { until_us: at_us, ..Self::default() }
    }

    /// When it must be advanced at the latest, in plan time: a much longer gap is taken for a pause of the process.
    pub(super) fn due_us(&self) -> u64 {
        self.until_us.saturating_add(INTERVAL_US)
    }

    /// Counts the level that held since the last call.
    pub(super) fn advance(&mut self, to_us: u64, level: Level) {
        if to_us <= self.due_us().saturating_add(limits::PAUSE_MIN.as_micros() as u64) {
            return self.add(to_us, level);
        }
        self.add(self.due_us(), level);
        self.add(to_us, Level { delivered: 0, suspended: level.delivered + level.suspended });
    }

    /// Takes the load before an instant, which is the present or a whole second.
    pub(super) fn take_before(&mut self, at_us: u64) -> LoadTime {
        let mut taken = LoadTime::default();
        if at_us >= whole_second_us(self.until_us) {
            taken += take(&mut self.whole_seconds);
        }
        if at_us >= self.until_us {
            taken += take(&mut self.rest);
        }
        taken
    }

    fn add(&mut self, to_us: u64, level: Level) {
        let boundary_us = whole_second_us(to_us);
        if boundary_us > self.until_us {
            self.whole_seconds += take(&mut self.rest);
            self.whole_seconds += level.over(boundary_us - self.until_us);
            self.until_us = boundary_us;
        }
        self.rest += level.over(to_us.saturating_sub(self.until_us));
        self.until_us = self.until_us.max(to_us);
    }
}

fn whole_second_us(at_us: u64) -> u64 {
    at_us / INTERVAL_US * INTERVAL_US
}
