//! The note that a drill leaves in a run: what it has cost, measured from the outside.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// A drill, kept with the run that it was done to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrillNote {
    /// Its name, such as `kill-leader`.
    pub name: Arc<str>,
    /// The master or worker that it was done to.
    pub node: Arc<str>,
    /// When it began, milliseconds since the Unix epoch, by the clock of the master that was ordered to do it.
    pub began_unix_ms: u64,
    /// The longest time without a master that leads.
    pub leaderless_ms: u64,
    /// When all workers were attached to the leader, after the beginning; `None` if they never were.
    pub attached_ms: Option<u64>,
    /// Requests per second after the beginning, in thousandths of those before it; `None` without load.
    pub load_permille: Option<u32>,
    /// Samples that workers had sent and that are not in the result.
    pub lost: u64,
    /// Samples that are in the result more often than workers had sent them.
    pub doubled: u64,
    /// Whether everything was as it should be.
    pub passed: bool,
    /// The longest gap in the live feed for a web UI client of the targeted master; `None` if no client was listening.
    #[serde(default)]
    pub feed_gap_ms: Option<u64>,
    /// The 99th percentile of the generator's lag since the drill began, in microseconds; `None` if not measured.
    #[serde(default)]
    pub lag_p99_us: Option<u64>,
    /// The second with the fewest requests, in thousandths of the rate before the beginning; `None` without load.
    #[serde(default)]
    pub worst_second_permille: Option<u32>,
}

impl DrillNote {
    /// `lost`, unless the drill hides it. A note is made while its run is active, so before any target's count is known.
    #[must_use]
    pub fn known_loss(&self) -> Option<u64> {
        (!hides_loss(&self.name)).then_some(self.lost)
    }
}

/// Whether a run cannot tell what the drill of this name has lost: a killed worker's last count dies with it.
#[must_use]
pub fn hides_loss(drill: &str) -> bool {
    drill == "kill-worker"
}
