//! The note that a drill leaves in a run: what it has cost, measured from the outside.

use std::sync::Arc;

use akrida_model::layout;
use serde::Deserialize;

/// A drill, kept with the run that it was done to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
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
    /// What it was judged by; `None` if an earlier release has judged or recorded it.
    #[serde(default)]
    pub limits: Option<DrillLimits>,
}

layout!(DrillNote {
    name, node, began_unix_ms, leaderless_ms, attached_ms, load_permille, lost, doubled, passed, feed_gap_ms, lag_p99_us,
    worst_second_permille
} since 8 {
    limits
});

/// The limits of one drill: it is judged by them, and every report shows them. Those of the load are `None` without a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct DrillLimits {
    pub leader_within_ms: u64,
    pub workers_within_ms: u64,
    pub feed_gap_max_ms: u64,
    /// The least load, in millionths of the plan.
    pub load_at_least_ppm: Option<u32>,
    pub lag_p99_max_us: Option<u64>,
    /// Samples that may be lost. None may ever be doubled.
    pub lost_max: Option<u64>,
}

layout!(DrillLimits {
    leader_within_ms,
    workers_within_ms,
    feed_gap_max_ms,
    load_at_least_ppm,
    lag_p99_max_us,
    lost_max
});

impl DrillLimits {
    /// The least load, as a share of the plan.
    #[must_use]
    pub fn load_at_least(&self) -> Option<f64> {
        self.load_at_least_ppm.map(|ppm| f64::from(ppm) / 1e6)
    }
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
