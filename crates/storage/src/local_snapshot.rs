//! A snapshot of this master's own state, written beside the log.
//!
//! All masters snapshot after the same entry, and a large state takes seconds to write. Entries and votes must not wait
//! for that, or the leader would get no response from any follower meanwhile.

use std::panic::resume_unwind;
use std::thread::{Builder, JoinHandle};

use crate::counters;
use crate::store::{LogStore, PrepareSnapshot, StoreError, StoredSnapshot};

/// One that is being written, on a thread of its own.
#[derive(Debug)]
pub(super) struct LocalSnapshot {
    snapshot: StoredSnapshot,
    writing: JoinHandle<Result<(), StoreError>>,
    /// Entries up to this one may go once it is saved.
    covers: u64,
}

impl LocalSnapshot {
    /// Begins to write it. `None` if the system gives no thread for it.
    pub(super) fn begin(prepare: PrepareSnapshot, snapshot: &StoredSnapshot) -> Option<Self> {
        let (snapshot, copy) = (snapshot.clone(), snapshot.clone());
        let writing = Builder::new().name("raft-snapshot".to_owned()).spawn(move || prepare(&copy)).ok()?;
        Some(Self { snapshot, writing, covers: 0 })
    }

    /// Entries up to this one are to go; without the snapshot they are still needed.
    pub(super) fn compact_then(&mut self, up_to: u64) {
        self.covers = self.covers.max(up_to);
    }

    /// Whether the write has finished, so that saving it does not block.
    pub(super) fn is_written(&self) -> bool {
        self.writing.is_finished()
    }

    /// Adds the snapshot to the store, and drops the entries that were kept until then. Returns false if an I/O error,
    /// such as a full disk, prevented the write: nothing depends on the snapshot yet, and the entries stay until a
    /// later one.
    pub(super) fn save(self, store: &mut dyn LogStore) -> Result<bool, StoreError> {
        // A panic goes on on this thread, where it ends the process.
        match self.writing.join().unwrap_or_else(|panic| resume_unwind(panic)) {
            Ok(()) => {}
            Err(error @ StoreError::Io { .. }) => {
                tracing::warn!("no snapshot of the state: {error}; the log grows until the next one can be written");
                return Ok(false);
            }
            Err(error) => return Err(error),
        }
        store.save_prepared_snapshot(&self.snapshot)?;
        counters::snapshot_made();
        if self.covers > 0 {
            store.compact(self.covers)?;
        }
        Ok(true)
    }
}
