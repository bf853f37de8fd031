//! Deltas: immutable, numbered pieces of a worker's statistics, sealed once an interval.

use serde::{Deserialize, Serialize};

use super::load_report::LoadReport;
use super::measurements::Measurements;
use crate::ids::{Incarnation, RunId, Seq, WorkerId};

/// A sealed delta. Its identity is `(run, worker, incarnation, seq)`; once sealed it never changes, it is resent in
/// order until acknowledged, and it is counted exactly once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delta {
    pub run: RunId,
    pub worker: WorkerId,
    /// Which incarnation of the worker.
    pub incarnation: Incarnation,
    /// Its number: 1, 2, 3, …
    pub seq: Seq,
    /// What it holds.
    pub interval: Interval,
    /// Whether it is the worker's last one of the run.
    pub last: bool,
    /// What this incarnation of the worker has counted in the run up to the end of this delta: requests that were on
    /// the wire.
    #[serde(default)]
    pub exchanges_so_far: u64,
}

/// An interval of plan time and what was measured in it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Interval {
    /// Start, in microseconds of plan time.
    pub from_us: u64,
    /// End, exclusive.
    pub to_us: u64,
    /// The statistics segment: each reset opens the next.
    pub segment: u32,
    /// Users that exist at the end, per class in the order of the scenario.
    pub users: Vec<u64>,
    /// CPU that the generator used, in thousandths of what it may use.
    pub cpu_permille: u16,
    /// What was measured.
    pub measurements: Measurements,
    /// Whether users did not start because the worker had no memory for them.
    #[serde(default)]
    pub is_held_back: bool,
    /// The load that was delivered.
    #[serde(default)]
    pub load: Option<LoadReport>,
    /// Only in a paired run.
    #[serde(default)]
    pub old_side: Option<Box<OldSideInterval>>,
}

/// What the users of a paired run's old side did in an interval.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldSideInterval {
    /// Users that exist at the end, per class.
    pub users: Vec<u64>,
    pub measurements: Measurements,
}

crate::layout!(Interval {
    from_us, to_us, segment, users, cpu_permille, measurements, is_held_back
} optional {
    load
} since 7 {
    old_side
});

impl Interval {
    /// What was measured on each side.
    pub fn sides(&self) -> impl Iterator<Item = &Measurements> {
        [&self.measurements].into_iter().chain(self.old_side.iter().map(|old| &old.measurements))
    }

    /// Its segment, and the second of plan time in which it begins.
    #[must_use]
    pub fn key(&self) -> (u32, u64) {
        (self.segment, self.from_us / crate::limits::INTERVAL.as_micros() as u64)
    }
}
