//! The outputs that `--out` adds to a segment. k6 flushes them after its load, and exits with 0 even if they fail.

use std::future::pending;

use akrida_users::clock::PlanClock;
use tokio::time::sleep;

use crate::control::Control;
use crate::limits::POLL_LOAD_EVERY;
use crate::process::SharedCollector;

/// Keeps the series of workers apart, which would otherwise overwrite each other in a database.
pub(crate) const WORKER_TAG: &str = "akrida_worker";

pub(crate) struct UserOutputs {
    pub(crate) control: Control,
    pub(crate) collector: SharedCollector,
}

impl UserOutputs {
    /// Waits for the exit of the process, and records when its load ended.
    pub(crate) async fn watch<T>(&self, clock: PlanClock, exit: impl Future<Output = T>) -> T {
        let mut load_end_us = None;
        let find_load_end = async {
            while !self.control.has_ended_load().await {
                sleep(POLL_LOAD_EVERY).await;
            }
            self.collector.lock().end_load(*load_end_us.insert(clock.now_us()));
            pending().await
        };
        let end = tokio::select! {
            end = exit => end,
            never = find_load_end => never,
        };
        self.collector.lock().end_load(load_end_us.unwrap_or_else(|| clock.now_us()));
        end
    }
}
