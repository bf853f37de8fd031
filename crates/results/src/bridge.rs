//! What a run's statistics show of workers behind a bridge, which report less than Akrida's.

use akrida_model::stats::metrics::builtin::{LAST_REPORT_DELAY, STOP_TIMEOUTS};
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::run::Run;

/// The time between two reports of Locust's own workers.
pub(crate) const REPORT_INTERVAL_US: u64 = 3_000_000;

/// Whether such workers took part in an ended run.
pub(crate) fn is_behind_bridge(run: &Run) -> bool {
    has_stop_timeouts(run) || run.stats().total.times(&LAST_REPORT_DELAY).is_some()
}

/// Whether one of Locust's own workers may have killed users in the middle of a task.
pub(crate) fn has_stop_timeouts(run: &Run) -> bool {
    run.rules_version() >= RELEASE_0_5 && run.stats().total.count(&STOP_TIMEOUTS) > 0
}
