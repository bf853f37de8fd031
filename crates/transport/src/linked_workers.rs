//! The workers that have a link to this master, and what they report about their readiness.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use akrida_wire::readiness::WorkerReport;

/// Clones are the same.
#[derive(Clone, Debug, Default)]
pub struct LinkedWorkers(Arc<Mutex<Table>>);

#[derive(Debug, Default)]
struct Table {
    /// By the number of the link: the old link of a restarted worker may outlast its new one's handshake.
    links: BTreeMap<u64, LinkedWorker>,
    changes: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkedWorker {
    pub name: Arc<str>,
    /// When the certificates expire that it has shown, in seconds since the Unix epoch.
    pub expires_unix_s: Option<i64>,
    /// A worker before 0.5.0 sends none.
    pub report: Option<Arc<WorkerReport>>,
}

/// A worker is listed until this is dropped.
#[derive(Debug)]
pub(super) struct Listing {
    workers: LinkedWorkers,
    number: u64,
}

impl LinkedWorkers {
    pub(super) fn add(&self, name: Arc<str>, expires_unix_s: Option<i64>) -> Listing {
        let mut table = self.table();
        table.changes += 1;
        let number = table.changes;
        table.links.insert(number, LinkedWorker { name, expires_unix_s, report: None });
        Listing { workers: self.clone(), number }
    }

    /// Rises with every change.
    #[must_use]
    pub fn count_changes(&self) -> u64 {
        self.table().changes
    }

    #[must_use]
    pub fn contains(&self, name: &str) -> bool {
        self.table().links.values().any(|link| *link.name == *name)
    }

    /// The newest link of each worker.
    #[must_use]
    pub fn list(&self) -> BTreeMap<Arc<str>, LinkedWorker> {
        let mut newest = BTreeMap::new();
        newest.extend(self.table().links.values().map(|link| (Arc::clone(&link.name), link.clone())));
        newest
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Listing {
    pub(super) fn report(&self, report: WorkerReport) {
        let mut table = self.workers.table();
        table.changes += 1;
        table.links.entry(self.number).and_modify(|link| link.report = Some(Arc::new(report)));
    }
}

impl Drop for Listing {
    fn drop(&mut self) {
        let mut table = self.workers.table();
        table.changes += 1;
        table.links.remove(&self.number);
    }
}
