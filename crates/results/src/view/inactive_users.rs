//! The planned users that delivered no load, over time.

use serde::{Deserialize, Serialize};

/// A span of plan time in which their numbers stayed the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct InactiveUsers {
    pub from_s: f64,
    pub to_s: f64,
    pub finished: u64,
    pub gone: u64,
    pub stuck: u64,
}

impl InactiveUsers {
    /// Finished, gone and stuck.
    #[must_use]
    pub fn counts(&self) -> [u64; 3] {
        [self.finished, self.gone, self.stuck]
    }
}
