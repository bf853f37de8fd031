//! Rows that only one user may have: leased to workers in ranges, each row to one worker at a time.
//!
//! [`RowLeases`] is part of the replicated state. A worker leases about ten seconds of its demand, periodically reports
//! the rows that it has consumed, and returns the unused ones when it stops. It is unknown which rows a lost worker
//! used, so all of its rows are discarded (`burnt`): counted, and not leased again.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ranges::{RowRange, RowSet};
use crate::ids::WorkerId;
use crate::limits::{ROW_LEASE_MAX, ROW_LEASE_RANGES_MAX};

/// Who has which rows of a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowLeases {
    rows: u64,
    recycles: bool,
    /// Rows that are available for leasing.
    free: RowSet,
    leased: BTreeMap<WorkerId, RowSet>,
    burnt: u64,
    passes: u64,
}

/// A worker named rows that it does not hold. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[error("worker {worker} does not hold the rows {}..{}", .range.low, .range.high)]
pub struct NotLeased {
    pub worker: WorkerId,
    /// The rows, or more of them than it holds.
    pub range: RowRange,
}

impl RowLeases {
    /// All rows of a table are free. With `recycles`, rows that were used are free again once no others are.
    #[must_use]
    pub fn new(rows: u64, recycles: bool) -> Self {
        Self { rows, recycles, free: RowSet::up_to(rows), leased: BTreeMap::new(), burnt: 0, passes: 1 }
    }

    /// Leases rows to a worker: as many as it wants and there are, at most `limits::ROW_LEASE_MAX` in
    /// `limits::ROW_LEASE_RANGES_MAX` ranges. None means that no row is left.
    pub fn lease(&mut self, worker: &WorkerId, want: u64) -> Vec<RowRange> {
        if self.free.is_empty() && self.recycles && want > 0 {
            self.recycle();
        }
        let taken = self.free.take(want.min(ROW_LEASE_MAX), ROW_LEASE_RANGES_MAX);
        if !taken.is_empty() {
            let held = self.leased.entry(worker.clone()).or_default();
            taken.iter().for_each(|range| held.insert(*range));
        }
        taken
    }

    /// A worker is done with these rows: they were used, and no user has them any more.
    ///
    /// # Errors
    /// When it does not hold them all.
    pub fn settle(&mut self, worker: &WorkerId, used: &[RowRange]) -> Result<(), NotLeased> {
        let mut held = self.held(worker, used)?;
        used.iter().for_each(|range| held.remove(*range));
        self.hold(worker, held);
        Ok(())
    }

    /// Settles the rows that a worker has used, and frees those that it returns.
    ///
    /// # Errors
    /// When it does not hold them all.
    pub fn take_back(&mut self, worker: &WorkerId, used: &[RowRange], returned: &[RowRange]) -> Result<(), NotLeased> {
        self.settle(worker, &[used, returned].concat())?;
        returned.iter().for_each(|range| self.free.insert(*range));
        Ok(())
    }

    /// Handles a worker's graceful stop: its unused rows become free again, and the rest count as used.
    ///
    /// # Errors
    /// If the worker does not hold the rows that it reports as unused.
    pub fn close(&mut self, worker: &WorkerId, unused: &[RowRange]) -> Result<(), NotLeased> {
        self.held(worker, unused)?;
        self.leased.remove(worker);
        unused.iter().for_each(|range| self.free.insert(*range));
        Ok(())
    }

    /// Discards the rows of a lost worker and returns their count.
    pub fn lost(&mut self, worker: &WorkerId) -> u64 {
        let burnt = self.leased.remove(worker).map_or(0, |held| held.count());
        self.burnt += burnt;
        burnt
    }

    /// Rows that can be leased before any is used again.
    #[must_use]
    pub fn free(&self) -> u64 {
        self.free.count()
    }

    /// Whether used rows are leased again.
    #[must_use]
    pub fn recycles(&self) -> bool {
        self.recycles
    }

    /// Rows that no worker holds, if used ones are leased again.
    #[must_use]
    pub fn recyclable(&self) -> u64 {
        if self.recycles { self.rows - self.leased() } else { 0 }
    }

    /// Rows that a worker holds.
    #[must_use]
    pub fn leased(&self) -> u64 {
        self.leased.values().map(RowSet::count).sum()
    }

    #[must_use]
    pub fn holds(&self, worker: &WorkerId) -> bool {
        self.leased.contains_key(worker)
    }

    /// Rows that were discarded because their worker was lost and may have used them, over all passes.
    #[must_use]
    pub fn burnt(&self) -> u64 {
        self.burnt
    }

    /// How often the table was begun, 1 for the first time.
    #[must_use]
    pub fn passes(&self) -> u64 {
        self.passes
    }

    /// Begins the table again with all rows that no worker holds.
    fn recycle(&mut self) {
        let mut free = RowSet::up_to(self.rows);
        self.leased.values().flat_map(RowSet::ranges).for_each(|range| free.remove(range));
        if !free.is_empty() {
            self.free = free;
            self.passes += 1;
        }
    }

    /// What a worker holds, if these ranges are part of it and do not overlap.
    fn held(&self, worker: &WorkerId, ranges: &[RowRange]) -> Result<RowSet, NotLeased> {
        let held = self.leased.get(worker).cloned().unwrap_or_default();
        let mut left = held.clone();
        for &range in ranges {
            if !left.contains(range) {
                return Err(NotLeased { worker: worker.clone(), range });
            }
            left.remove(range);
        }
        Ok(held)
    }

    fn hold(&mut self, worker: &WorkerId, held: RowSet) {
        if held.is_empty() {
            self.leased.remove(worker);
        } else {
            self.leased.insert(worker.clone(), held);
        }
    }
}

#[cfg(test)]
mod tests;
