//! The times of orders: each later than the last, because Locust processes ignore older ones.

use std::time::Duration;

/// Gives each order a later time than the last one, whatever the clock of the machine does: processes obey no other.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommandTimes {
    /// Seconds since 1970 when the session began.
    began_s: f64,
    last_s: f64,
}

impl CommandTimes {
    pub(super) fn since(began_s: f64) -> Self {
        Self { began_s, last_s: 0.0 }
    }

    /// The time of an order that is given now, in seconds since 1970.
    pub(super) fn next(&mut self, now: Duration) -> f64 {
        self.last_s = (self.began_s + now.as_secs_f64()).max(self.last_s + 1e-3);
        self.last_s
    }
}
