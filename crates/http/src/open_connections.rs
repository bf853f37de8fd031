//! Counts the connections of the users of this process, for monitoring.
//!
//! Each thread counts its own and is the only one to write there: a request must cost neither a lock nor a cache line that
//! others write.

use std::cell::Cell;
use std::marker::PhantomData;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// The connections of each thread that has had any.
static THREADS: Mutex<Vec<Weak<OfThread>>> = Mutex::new(Vec::new());

thread_local! {
    static OWN: Arc<OfThread> = enlist();
}

#[derive(Debug, Default)]
struct OfThread {
    open: AtomicU64,
    idle: AtomicU64,
}

/// Connections of users.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Connections {
    /// Those on which a request is under way.
    pub busy: u64,
    /// Those that wait for the next request.
    pub idle: u64,
}

impl Connections {
    /// Those of all users of this process.
    #[must_use]
    pub fn now() -> Self {
        let mut threads = THREADS.lock().unwrap_or_else(PoisonError::into_inner);
        threads.retain(|thread| thread.strong_count() > 0);
        let counts = threads.iter().filter_map(Weak::upgrade);
        let counts = counts.map(|own| (own.open.load(Ordering::Relaxed), own.idle.load(Ordering::Relaxed)));
        let (open, idle) = counts.fold((0, 0), |sum, own| (sum.0 + own.0, sum.1 + own.1));
        Self { busy: open.saturating_sub(idle), idle }
    }
}

/// Counts a connection until dropped, initially as one with a request in flight.
#[derive(Debug)]
pub(super) struct ConnectionGuard {
    is_idle: Cell<bool>,
    /// It must end on the thread that counts it.
    stays: PhantomData<Rc<()>>,
}

impl ConnectionGuard {
    pub(super) fn new() -> Self {
        change(|own| &own.open, 1);
        Self { is_idle: Cell::new(false), stays: PhantomData }
    }

    /// Whether it waits for the next request.
    pub(super) fn set_idle(&self, is_idle: bool) {
        if self.is_idle.replace(is_idle) != is_idle {
            change(|own| &own.idle, if is_idle { 1 } else { -1 });
        }
    }
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        self.set_idle(false);
        change(|own| &own.open, -1);
    }
}

fn enlist() -> Arc<OfThread> {
    let own = Arc::new(OfThread::default());
    THREADS.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::downgrade(&own));
    own
}

fn change(count: impl Fn(&OfThread) -> &AtomicU64, by: i64) {
    // At the end of a thread its count may be gone before its last connection.
    let _ = OWN.try_with(|own| {
        let count = count(own);
        count.store(count.load(Ordering::Relaxed).wrapping_add_signed(by), Ordering::Relaxed);
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own() -> (u64, u64) {
        OWN.with(|own| (own.open.load(Ordering::Relaxed), own.idle.load(Ordering::Relaxed)))
    }

    #[test]
    fn a_connection_counts_while_it_lives_and_where_it_stands() {
        let connections = [ConnectionGuard::new(), ConnectionGuard::new()];
        assert_eq!(own(), (2, 0));
        connections[0].set_idle(true);
        connections[0].set_idle(true);
        assert_eq!(own(), (2, 1));
        connections[1].set_idle(true);
        connections[1].set_idle(false);
        assert_eq!(own(), (2, 1));
        drop(connections);
        assert_eq!(own(), (0, 0));
    }
}
