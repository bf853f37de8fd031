//! Gives the target a known capacity: requests take turns at a fixed rate.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// How long a request may have to wait for its turn; beyond that it is rejected at once.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// A first-in, first-out queue in front of one server with a constant service time.
#[derive(Debug)]
pub(super) struct Queue {
    service_time: Duration,
    /// When the last admitted request is served, from the start of the server.
    free_at: Mutex<Duration>,
}

impl Queue {
    /// A queue that serves so many requests a second, which `TargetOptions::check` has bounded.
    pub(super) fn new(capacity_per_s: f64) -> Self {
        Self { service_time: Duration::from_secs_f64(1.0 / capacity_per_s), free_at: Mutex::default() }
    }

    /// When a request that arrives at this time has been served; `None` if the queue is full.
    pub(super) fn admit(&self, arrival: Duration) -> Option<Duration> {
        let mut free_at = self.free_at.lock().unwrap_or_else(PoisonError::into_inner);
        if free_at.saturating_sub(arrival) > WAIT_MAX {
            return None;
        }
        *free_at = arrival.max(*free_at) + self.service_time;
        Some(*free_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_take_turns_until_the_queue_is_full() {
        let queue = Queue::new(0.25);
        let admit = |at_s| queue.admit(Duration::from_secs(at_s)).map(|served| served.as_secs());
        assert_eq!([0, 0, 1, 1, 2, 60].map(admit), [Some(4), Some(8), Some(12), None, Some(16), Some(64)]);
    }
}
