//! The time that users wait for their start.

use std::time::Duration;

/// The integral of a number of users that is sampled now and then.
#[derive(Debug, Default)]
pub(crate) struct MissingLoad {
    /// `None` before the first sample.
    sampled_at: Option<Duration>,
    user_us: u64,
}

impl MissingLoad {
    /// The users count as missing since the last sample.
    pub(crate) fn add(&mut self, users: u64, now: Duration) {
        let elapsed = now.saturating_sub(self.sampled_at.replace(now).unwrap_or(now));
        self.user_us = self.user_us.saturating_add(users.saturating_mul(elapsed.as_micros() as u64));
    }

    /// What was added since the last call.
    pub(crate) fn take_us(&mut self) -> u64 {
        std::mem::take(&mut self.user_us)
    }
}
