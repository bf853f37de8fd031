//! The permit to send requests, which ends for all users of this process at once.
//!
//! The worker stops its users when its lease expires. If the whole process is paused, users could resume before the
//! worker gets to run, so each user checks the permit before each request. That costs one load of a value that rarely
//! changes, plus one clock read where there are leases.
//!
//! The permit also indicates whether there is memory for more users, which is checked when arrivals need them.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;

/// Shared by all arbiters; only the worker changes it.
#[derive(Debug)]
pub struct SendPermit {
    origin: Instant,
    /// Microseconds after the origin.
    until_us: AtomicU64,
    may_start: AtomicBool,
}

impl SendPermit {
    /// A permit without end and for any number of users, whose times count from `origin`.
    #[must_use]
    pub fn endless(origin: Instant) -> Self {
        Self { origin, until_us: AtomicU64::new(u64::MAX), may_start: AtomicBool::new(true) }
    }

    /// Users may send until that many microseconds after the origin; `u64::MAX` is without end.
    pub fn set_until_us(&self, until_us: u64) {
        // Nothing else is read or written along with it.
        self.until_us.store(until_us, Ordering::Relaxed);
    }

    /// Whether a request may be sent now.
    #[must_use]
    pub fn holds(&self) -> bool {
        let until_us = self.until_us.load(Ordering::Relaxed);
        until_us == u64::MAX || self.origin.elapsed().as_micros() < u128::from(until_us)
    }

    /// Whether more users may start from now on.
    pub fn set_may_start(&self, may_start: bool) {
        self.may_start.store(may_start, Ordering::Relaxed);
    }

    /// Whether more users may start.
    #[must_use]
    pub fn may_start(&self) -> bool {
        self.may_start.load(Ordering::Relaxed)
    }
}

impl Default for SendPermit {
    fn default() -> Self {
        Self::endless(Instant::now())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_permit_ends_when_it_is_told_to_and_can_be_renewed() {
        let permit = SendPermit::default();
        assert!(permit.holds());
        permit.set_until_us(0);
        assert!(!permit.holds());
        permit.set_until_us(3_600_000_000);
        assert!(permit.holds());
    }
}
