//! How much of the past a cluster keeps. The limits are replicated, because every master must evict the same runs.

use serde::{Deserialize, Serialize};

use crate::limits;

/// The limits of a cluster's history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retention {
    /// Runs that are kept with their statistics.
    pub runs: u32,
    /// The size of the archived ones in a snapshot, without baselines.
    pub bytes: u64,
    /// Records in the trend of each named scenario.
    pub trend_runs: u32,
}

impl Default for Retention {
    fn default() -> Self {
        Self {
            runs: limits::RUNS_KEPT_DEFAULT,
            bytes: limits::HISTORY_BYTES_DEFAULT,
            trend_runs: limits::TREND_RUNS_DEFAULT,
        }
    }
}
