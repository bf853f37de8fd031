//! Starts queued runs when their turn comes, and expires those that no client waits for.

use std::collections::BTreeMap;
use std::time::Duration;

use akrida_model::ids::RunId;
use akrida_state::command::{Command, Refusal};
use akrida_state::limits::{QUEUE_CLIENT_TIMEOUT, QUEUE_WORKERS_TIMEOUT};
use akrida_state::queue::{DequeueReason, QueuedRun};

use super::due::is_over;
use super::{At, Coordinator, Output};
use crate::limits;

/// The timers of the queue. Instants are of the leader's monotonic clock.
#[derive(Debug, Default)]
pub(super) struct QueueWatch {
    entries: BTreeMap<RunId, EntryTimers>,
    /// When the queue was checked last; `None` if workers may have become free since.
    pub(super) checked_us: Option<u64>,
}

#[derive(Debug)]
struct EntryTimers {
    /// When this leader first saw the entry.
    seen_us: u64,
    /// How long it could still wait then.
    wait_left: Duration,
    renewed_us: Option<u64>,
    /// When the cluster last had enough workers for it, busy or not.
    feasible_us: u64,
}

impl QueueWatch {
    fn timers(&mut self, entry: &QueuedRun, at: At<'_>) -> &mut EntryTimers {
        self.entries.entry(entry.id).or_insert_with(|| {
            // Only the wall clock covers the time it waited under earlier leaders.
            let waited_ms = at.now.unix_ms.saturating_sub(entry.queued_unix_ms);
            let wait_left = Duration::from_millis(entry.policy().max_wait_ms.saturating_sub(waited_ms));
            EntryTimers { seen_us: at.now.mono_us, wait_left, renewed_us: None, feasible_us: at.now.mono_us }
        })
    }

    /// The client of a queued run still waits for it.
    pub(super) fn renew(&mut self, run: RunId, at: At<'_>) {
        if let Some(entry) = at.state.queued(run) {
            self.timers(entry, at).renewed_us = Some(at.now.mono_us);
        }
    }
}

impl EntryTimers {
    /// Silence before `led_us` does not count: this leader could not receive renewals yet.
    fn expiry(&self, entry: &QueuedRun, led_us: u64, at: At<'_>) -> Option<DequeueReason> {
        let heard_us = self.renewed_us.unwrap_or(self.seen_us).max(led_us);
        if Duration::from_micros(at.now.mono_us.saturating_sub(self.seen_us)) >= self.wait_left {
            Some(DequeueReason::TimedOut)
        } else if !entry.policy().is_detached && is_over(heard_us, QUEUE_CLIENT_TIMEOUT, at) {
            Some(DequeueReason::ClientGone)
        } else {
            is_over(self.feasible_us.max(led_us), QUEUE_WORKERS_TIMEOUT, at).then_some(DequeueReason::WorkersGone)
        }
    }

    /// A run whose client is silent keeps its place but does not start: there might be no client to stop it.
    fn is_wanted(&self, entry: &QueuedRun, at: At<'_>) -> bool {
        let is_recent = |renewed_us| !is_over(renewed_us, limits::QUEUE_RENEWAL_RECENT, at);
        entry.policy().is_detached || self.renewed_us.is_some_and(is_recent)
    }
}

impl Coordinator {
    pub(super) fn drive_queue(&mut self, at: At<'_>) -> Vec<Output> {
        if self.queue.checked_us.is_some_and(|checked_us| !is_over(checked_us, limits::QUEUE_CHECK_EVERY, at)) {
            return Vec::new();
        }
        self.queue.checked_us = Some(at.now.mono_us);
        self.queue.entries.retain(|run, _| at.state.queued(*run).is_some());
        let mut outputs = Vec::new();
        for (entry, obstacle) in at.state.queue_with_obstacles() {
            let timers = self.queue.timers(entry, at);
            if entry.is_on_demand || obstacle.as_ref().is_none_or(Refusal::is_busy) {
                timers.feasible_us = at.now.mono_us;
            }
            if let Some(reason) = timers.expiry(entry, self.led_us, at) {
                outputs.extend(self.propose(Command::Dequeue { run: entry.id, reason }));
            } else if obstacle.is_none() && timers.is_wanted(entry, at) && !self.awaits_workers(at.state) {
                outputs.extend(self.propose(Command::StartQueued { run: entry.id }));
            }
        }
        outputs
    }
}
