//! When a WebSocket sends a ping, and when it gives up on the server. It has no clock.

use std::time::{Duration, Instant};

use crate::error::HttpError;

pub(super) struct PingSchedule {
    interval: Duration,
    timeout: Duration,
    pub(super) next_ping: Instant,
    /// Of the oldest ping since the server last sent anything.
    pong_deadline: Option<Instant>,
}

impl PingSchedule {
    pub(super) fn new(interval: Duration, timeout: Duration, now: Instant) -> Self {
        Self { interval, timeout, next_ping: now + interval, pong_deadline: None }
    }

    /// Whether a ping is due. It counts as sent then.
    pub(super) fn take_due(&mut self, now: Instant) -> bool {
        let is_due = now >= self.next_ping;
        if is_due {
            self.next_ping = now + self.interval;
            self.pong_deadline.get_or_insert(now + self.timeout);
        }
        is_due
    }

    /// Any input counts as a pong, which may wait behind a backlog of messages.
    pub(super) fn on_input(&mut self) {
        self.pong_deadline = None;
    }

    pub(super) fn wake_at(&self) -> Instant {
        self.pong_deadline.map_or(self.next_ping, |deadline| deadline.min(self.next_ping))
    }

    pub(super) fn check_deadline(&self, now: Instant) -> Result<(), HttpError> {
        if self.pong_deadline.is_some_and(|deadline| now >= deadline) {
            return Err(HttpError::NoPong(self.timeout));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_unanswered_ping_sets_the_deadline() {
        let (start, seconds) = (Instant::now(), Duration::from_secs);
        let at = |second| start + seconds(second);
        let mut pings = PingSchedule::new(seconds(10), seconds(15), start);
        assert_eq!([9, 10, 11, 20].map(|second| pings.take_due(at(second))), [false, true, false, true]);
        assert_eq!((pings.wake_at(), pings.check_deadline(at(24))), (at(25), Ok(())));
        assert_eq!(pings.check_deadline(at(25)), Err(HttpError::NoPong(seconds(15))));
        pings.on_input();
        assert_eq!((pings.wake_at(), pings.check_deadline(at(25))), (at(30), Ok(())));
    }
}
