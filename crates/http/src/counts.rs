//! Counts what the HTTP clients of this process do, for monitoring. None of it is written for each request.

use std::sync::atomic::{AtomicU64, Ordering};

static NAMES_KNOWN: AtomicU64 = AtomicU64::new(0);
static NAMES_LOOKED_UP: AtomicU64 = AtomicU64::new(0);
static CONNECTIONS_DISPLACED: AtomicU64 = AtomicU64::new(0);
static NAMES_MOST: AtomicU64 = AtomicU64::new(0);
static KEPT_MOST: AtomicU64 = AtomicU64::new(0);

/// What the HTTP clients of this process have done since it started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HttpCounts {
    /// Connections for which the addresses of the name were known.
    pub names_known: u64,
    pub names_looked_up: u64,
    /// Idle connections that were closed because their user may keep no more.
    pub connections_displaced: u64,
    /// The most names that one arbiter has wanted to remember in the latest run.
    pub names_most: u64,
    /// The most idle connections that one user has wanted to keep in the latest run.
    pub kept_most: u64,
}

impl HttpCounts {
    #[must_use]
    pub fn now() -> Self {
        Self {
            names_known: NAMES_KNOWN.load(Ordering::Relaxed),
            names_looked_up: NAMES_LOOKED_UP.load(Ordering::Relaxed),
            connections_displaced: CONNECTIONS_DISPLACED.load(Ordering::Relaxed),
            names_most: NAMES_MOST.load(Ordering::Relaxed),
            kept_most: KEPT_MOST.load(Ordering::Relaxed),
        }
    }
}

/// Resets the peak counts before a run: those of the previous run do not apply to it.
pub(super) fn run_begins() {
    NAMES_MOST.store(0, Ordering::Relaxed);
    KEPT_MOST.store(0, Ordering::Relaxed);
}

/// An arbiter wants to remember so many names.
pub(super) fn names_are_wanted(count: usize) {
    NAMES_MOST.fetch_max(count as u64, Ordering::Relaxed);
}

/// A user wants to keep so many idle connections.
pub(super) fn connections_are_wanted(count: usize) {
    if count as u64 > KEPT_MOST.load(Ordering::Relaxed) {
        KEPT_MOST.fetch_max(count as u64, Ordering::Relaxed);
    }
}

pub(super) fn name_was_known() {
    NAMES_KNOWN.fetch_add(1, Ordering::Relaxed);
}

pub(super) fn name_is_looked_up() {
    NAMES_LOOKED_UP.fetch_add(1, Ordering::Relaxed);
}

pub(super) fn connection_is_displaced() {
    CONNECTIONS_DISPLACED.fetch_add(1, Ordering::Relaxed);
}
