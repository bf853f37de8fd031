//! Keeps what was derived from a run that has ended, until the run changes.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use akrida_state::run::Run;

/// The state replaces a run whenever it changes it, so the address of a run identifies its content.
#[derive(Debug)]
pub(super) struct RunCache<T> {
    /// It is exceeded only by values that are in use, such as the views of open pages.
    capacity: usize,
    /// The oldest first.
    entries: Mutex<VecDeque<(Weak<Run>, Arc<T>)>>,
}

impl<T> RunCache<T> {
    pub(super) fn new(capacity: usize) -> Self {
        Self { capacity, entries: Mutex::default() }
    }

    pub(super) fn get_or_derive(&self, run: &Arc<Run>, derive: impl FnOnce(&Run) -> T) -> Arc<T> {
        if let Some((_, known)) = self.lock().iter().find(|(known, _)| known.as_ptr() == Arc::as_ptr(run)) {
            return Arc::clone(known);
        }
        let value = Arc::new(derive(run));
        if run.is_judged() {
            let mut entries = self.lock();
            entries.retain(|(known, _)| known.strong_count() > 0);
            let mut excess = (entries.len() + 1).saturating_sub(self.capacity);
            entries.retain(|(_, value)| {
                let is_evicted = excess > 0 && Arc::strong_count(value) == 1;
                excess -= usize::from(is_evicted);
                !is_evicted
            });
            entries.push_back((Arc::downgrade(run), Arc::clone(&value)));
        }
        value
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<(Weak<Run>, Arc<T>)>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
