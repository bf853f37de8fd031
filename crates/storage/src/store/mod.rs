//! The data that a master keeps on disk: its copy of the replicated log, snapshots of the state, and its identity.

mod acknowledged;
pub mod backup;
pub mod backup_chunks;
mod data_directory;
mod durable_file;
pub mod error;
mod log_file;
mod memory;
mod metadata;
mod record;
mod redb_store;
mod snapshot_directory;
mod snapshot_file;

use std::sync::Arc;

use akrida_model::ids::{ClusterId, RaftId};
pub use akrida_replica::stored::{Entry as StoredEntry, HardState, Stored, StoredSnapshot};
use serde::{Deserialize, Serialize};

pub use data_directory::LOG;
pub use error::StoreError;
pub use memory::MemoryStore;
pub use redb_store::RedbStore;

/// Who this data directory belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The cluster; `None` until this master has founded or joined one.
    pub cluster_id: Option<ClusterId>,
    /// Its id in the group: chosen at random when the directory is first used, before any peer learns it.
    pub raft_id: RaftId,
    /// The name that it was configured with then.
    pub name: Arc<str>,
}

/// The long part of saving a snapshot.
pub type PrepareSnapshot = Box<dyn FnOnce(&StoredSnapshot) -> Result<(), StoreError> + Send>;

/// A durable log. What a call has done is on disk when it returns `Ok`. Entries and states are the types of raft
/// (`eraftpb`), which write themselves as protobuf.
///
/// After an error the contents of the disk are unknown, so the store rejects all later calls and the process should
/// exit; earlier acknowledged writes are there at the next start. Only [`StoreError::OutOfPlace`] leaves the store
/// unchanged.
pub trait LogStore: Send {
    /// What was written. Damage is an error, never skipped.
    ///
    /// # Errors
    /// When it cannot be read.
    fn load(&mut self) -> Result<Stored, StoreError>;

    /// Writes entries and the term, vote and commit index in one step. Entries of the same or a higher index than the
    /// first of these are dropped. They follow each other and what is stored, and do not replace committed ones; the hard
    /// state commits nothing that is not stored.
    ///
    /// # Errors
    /// When it cannot be written.
    fn append(&mut self, entries: &[StoredEntry], hard_state: Option<HardState>) -> Result<(), StoreError>;

    /// Writes a snapshot in place of the one before. If the log does not hold an entry of its index and term, the log
    /// is no beginning of what the snapshot continues, and all entries are dropped. One that is not newer than the newest
    /// changes nothing. A hard state that comes along is appended afterwards.
    ///
    /// # Errors
    /// When it cannot be written.
    fn save_snapshot(&mut self, snapshot: &StoredSnapshot) -> Result<(), StoreError>;

    /// The long part of [`save_snapshot`](Self::save_snapshot), for another thread, while this store does other things.
    /// It changes nothing that counts, and if it fails, the store is as it was. Otherwise
    /// [`save_prepared_snapshot`](Self::save_prepared_snapshot) must follow before the next one.
    fn snapshot_preparation(&self) -> PrepareSnapshot {
        Box::new(|_| Ok(()))
    }

    /// Does what [`save_snapshot`](Self::save_snapshot) does, with a snapshot that was prepared.
    ///
    /// # Errors
    /// When it cannot be written.
    fn save_prepared_snapshot(&mut self, snapshot: &StoredSnapshot) -> Result<(), StoreError> {
        self.save_snapshot(snapshot)
    }

    /// Drops the entries up to this index, which the snapshot covers.
    ///
    /// # Errors
    /// When it cannot be written.
    fn compact(&mut self, up_to: u64) -> Result<(), StoreError>;

    /// Drops entries, snapshot and state. The identity stays.
    ///
    /// # Errors
    /// When it cannot be written.
    fn purge(&mut self) -> Result<(), StoreError>;

    /// Who this data directory belongs to; `None` if it is new.
    fn identity(&self) -> Option<Identity>;

    /// Records which master the store belongs to.
    ///
    /// # Errors
    /// When it cannot be written.
    fn set_identity(&mut self, identity: Identity) -> Result<(), StoreError>;
}
