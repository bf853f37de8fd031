//! Bounds the memory of all long bodies that a process is reading.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use akrida_os::container::usable_memory_bytes;
use akrida_os::memory::read_total_bytes;

/// Where the machine does not tell.
const ASSUMED_MEMORY_BYTES: u64 = 8 << 30;

/// A quarter of the memory of the container or the machine. The allocator holds some more for buffers that have grown.
pub(crate) static BODY_BUDGET: BodyBudget =
    BodyBudget::new(|| (usable_memory_bytes().or_else(read_total_bytes).unwrap_or(ASSUMED_MEMORY_BYTES) / 4) as usize);

#[derive(Debug)]
pub(crate) struct BodyBudget {
    used_bytes: AtomicUsize,
    bytes_max: LazyLock<usize>,
}

/// A part of a budget, until it is dropped.
#[derive(Debug)]
pub(crate) struct Reservation {
    budget: &'static BodyBudget,
    bytes: usize,
}

impl BodyBudget {
    pub(crate) const fn new(find_bytes_max: fn() -> usize) -> Self {
        Self { used_bytes: AtomicUsize::new(0), bytes_max: LazyLock::new(find_bytes_max) }
    }

    /// `None` if so much is not left.
    pub(crate) fn reserve(&'static self, bytes: usize) -> Option<Reservation> {
        let add = |used: usize| Some(used + bytes).filter(|sum| *sum <= *self.bytes_max);
        self.used_bytes.fetch_update(Ordering::Relaxed, Ordering::Relaxed, add).ok()?;
        Some(Reservation { budget: self, bytes })
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.budget.used_bytes.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}
