//! What the processes of a script report beside samples.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Deserialize;

use crate::limits::METRICS_MAX;

/// Begins the name of the rate of one check.
pub const CHECK_PREFIX: &str = "check ";

/// The exit code for a segment that did not run to its end, such as after a crash.
pub const SEGMENT_FAILED: u8 = 1;

/// Checks and groups whose order is kept.
pub const POSITIONS_MAX: usize = 500;

/// Merged over all processes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct ScriptReport {
    /// Exit codes other than 0, with one reason each. That of a failed hook is empty: the hook's record has it.
    pub exits: BTreeMap<u8, Arc<str>>,
    /// The metrics whose values are milliseconds.
    pub times: BTreeSet<Arc<str>>,
    /// Failed requests that at least one threshold on `http_req_failed` counts.
    #[serde(default)]
    pub covered_failures: u64,
    /// The numbers of the segments that have run to their end, and whose samples are all here.
    #[serde(default)]
    pub ended_segments: BTreeSet<u16>,
    /// Failed checks that at least one threshold on `checks` counts.
    #[serde(default)]
    pub covered_checks: u64,
    /// How long its setup and teardown ran. Their samples are among the totals, so rates are over this time too.
    #[serde(default)]
    pub hooks_us: u64,
    /// By a hash of the name of a check or group: a number that is higher the later its first sample came.
    #[serde(default)]
    pub positions: BTreeMap<u64, u32>,
    /// The latest plan time at which the load of a process ended. Only processes that flush outputs afterwards report it.
    #[serde(default)]
    pub load_end_us: Option<u64>,
    /// How many processes have reported that.
    #[serde(default)]
    pub ended_loads: u32,
}

crate::layout!(ScriptReport {
    exits, times
} since 6 {
    covered_failures, ended_segments, covered_checks
} since 7 {
    hooks_us, positions, load_end_us
} since 8 {
    ended_loads
});

impl ScriptReport {
    /// An instant of plan time, or the end of the load if that was earlier.
    #[must_use]
    pub fn limit_to_load_us(&self, at_us: u64) -> u64 {
        self.load_end_us.map_or(at_us, |end_us| end_us.min(at_us))
    }

    /// Adds another report. The order makes no difference to the exits.
    pub fn merge(&mut self, other: &Self) {
        self.covered_failures = self.covered_failures.saturating_add(other.covered_failures);
        self.covered_checks = self.covered_checks.saturating_add(other.covered_checks);
        self.hooks_us = self.hooks_us.saturating_add(other.hooks_us);
        self.load_end_us = self.load_end_us.max(other.load_end_us);
        self.ended_loads = self.ended_loads.saturating_add(other.ended_loads);
        self.ended_segments.extend(&other.ended_segments);
        for (code, reason) in &other.exits {
            let known = self.exits.entry(*code).or_default();
            *known = Arc::clone(reason.max(known));
        }
        for (key, position) in &other.positions {
            if self.positions.len() < POSITIONS_MAX || self.positions.contains_key(key) {
                let known = self.positions.entry(*key).or_insert(*position);
                *known = (*known).min(*position);
            }
        }
        for name in &other.times {
            if self.times.len() < METRICS_MAX {
                self.times.insert(Arc::clone(name));
            }
        }
    }
}
