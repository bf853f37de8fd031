//! What the processes of a k6 script report beside samples.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::limits::METRICS_MAX;

/// Begins the name of the rate of one check.
pub const CHECK_PREFIX: &str = "check ";

/// The exit code for a segment that did not run to its end, such as after a crash.
pub const SEGMENT_FAILED: u8 = 1;

/// Merged over all processes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptReport {
    /// Exit codes other than 0, with one reason each. That of a failed hook is empty: the hook's record has it.
    pub exits: BTreeMap<u8, Arc<str>>,
    /// The metrics whose values are milliseconds.
    pub times: BTreeSet<Arc<str>>,
}

impl ScriptReport {
    /// Adds another report. The order makes no difference to the exits.
    pub fn merge(&mut self, other: &Self) {
        for (code, reason) in &other.exits {
            let known = self.exits.entry(*code).or_default();
            *known = Arc::clone(reason.max(known));
        }
        for name in &other.times {
            if self.times.len() < METRICS_MAX {
                self.times.insert(Arc::clone(name));
            }
        }
    }
}
