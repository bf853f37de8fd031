//! The places for connections of workers: those of other masters do not count.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use akrida_wire::handshake::refusal::Refusal;

/// Counts the connections of workers.
#[derive(Clone, Debug)]
pub struct ConnectionPermits {
    taken: Arc<AtomicUsize>,
    connections_max: usize,
}

/// A place; free again when it is dropped.
#[derive(Debug)]
pub(super) struct ConnectionPermit(Arc<AtomicUsize>);

impl ConnectionPermits {
    /// Connections of workers that there are.
    #[must_use]
    pub fn taken(&self) -> usize {
        self.taken.load(Ordering::Relaxed)
    }

    /// The most connections of workers and other masters.
    #[must_use]
    pub fn connections_max(&self) -> usize {
        self.connections_max
    }

    pub(super) fn new(connections_max: usize) -> Self {
        Self { taken: Arc::default(), connections_max }
    }

    /// Takes a place for a worker, if one is left.
    pub(super) fn take(&self) -> Result<ConnectionPermit, Refusal> {
        let take = |taken| (taken < self.connections_max).then_some(taken + 1);
        match self.taken.fetch_update(Ordering::AcqRel, Ordering::Acquire, take) {
            Ok(_) => Ok(ConnectionPermit(Arc::clone(&self.taken))),
            Err(_) => Err(Refusal::Full { connections_max: self.connections_max as u64 }),
        }
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::AcqRel);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_given_back() {
        let places = ConnectionPermits::new(2);
        let first = places.take().expect("free");
        let _second = places.take().expect("free");
        assert_eq!(places.take().err(), Some(Refusal::Full { connections_max: 2 }));
        drop(first);
        assert!(places.take().is_ok());
    }
}
