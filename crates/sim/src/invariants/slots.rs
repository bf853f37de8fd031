//! D: the users of a slot run on at most one worker.
//!
//! A user runs on a worker from its start to its end, while the worker's process is alive, is not paused and may send
//! requests. The invariant is checked whenever a user starts or sends a request.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;

/// Where users exist.
#[derive(Debug, Default)]
pub(crate) struct SlotWatch {
    workers: BTreeMap<(RunId, u64), Vec<usize>>,
}

impl SlotWatch {
    pub(crate) fn started(&mut self, run: RunId, user: u64, worker: usize) {
        self.workers.entry((run, user)).or_default().push(worker);
    }

    pub(crate) fn ended(&mut self, run: RunId, user: u64, worker: usize) {
        let Some(workers) = self.workers.get_mut(&(run, user)) else { return };
        if let Some(at) = workers.iter().position(|known| *known == worker) {
            workers.swap_remove(at);
        }
        if workers.is_empty() {
            self.workers.remove(&(run, user));
        }
    }

    /// Where a user exists; the same worker comes twice while it replaces one that is stopping.
    pub(crate) fn find_runners(&self, run: RunId, user: u64) -> &[usize] {
        self.workers.get(&(run, user)).map_or(&[], Vec::as_slice)
    }
}
