//! The limits beyond which a run's results are unreliable, and the conditions that a scenario accepts.

use serde::{Deserialize, Serialize};

use crate::limits::{LAG_DEGRADED, LAG_INVALID, LOST_ARRIVALS_INVALID_PPM};

/// The limits beyond which a run's results are unreliable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ValidityLimits {
    /// Above this 99th percentile of the schedule lag, how late planned work started, a run is DEGRADED.
    pub degraded_us: u64,
    /// Above this one it is INVALID.
    pub invalid_us: u64,
    /// Above this share of the arrivals that were due, in millionths, dropped and missed ones make a run INVALID.
    #[serde(default = "usual_lost_ppm")]
    pub invalid_lost_ppm: u64,
    /// Conditions that do not affect the run's validity.
    #[serde(default)]
    pub accepted: Accepted,
}

/// What happens to generators and clusters, and is expected in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Accepted {
    /// Workers that use all of their CPU.
    pub cpu: bool,
    /// Another master became leader.
    pub elections: bool,
    /// Workers that left or were lost.
    pub worker_losses: bool,
}

fn usual_lost_ppm() -> u64 {
    LOST_ARRIVALS_INVALID_PPM
}

impl Default for ValidityLimits {
    fn default() -> Self {
        Self {
            degraded_us: LAG_DEGRADED.as_micros() as u64,
            invalid_us: LAG_INVALID.as_micros() as u64,
            invalid_lost_ppm: LOST_ARRIVALS_INVALID_PPM,
            accepted: Accepted::default(),
        }
    }
}
