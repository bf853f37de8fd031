//! How many workers the active and queued runs want, for an autoscaler.

use std::collections::{BTreeMap, BTreeSet};

use crate::ClusterState;
use crate::command::WorkerPolicy;

/// The group of the runs that select no tags.
const DEFAULT_GROUP: &str = "default";

impl ClusterState {
    /// The wanted workers by group: the sorted tags that a run selects.
    #[must_use]
    pub fn workers_wanted(&self) -> BTreeMap<String, u64> {
        let mut groups = BTreeMap::from([(DEFAULT_GROUP.to_owned(), 0)]);
        let active = self.active_runs().map(|run| (run.spec(), run.extension.placed_workers));
        for (spec, placed) in active.chain(self.queue().map(|entry| (&*entry.spec, 0))) {
            // A run without a number takes every worker that is started. To count those would scale without end.
            *groups.entry(group_name(&spec.distribution)).or_default() +=
                spec.distribution.workers.map_or(placed.max(1), u64::from);
        }
        groups
    }
}

fn group_name(policy: &WorkerPolicy) -> String {
    let tags: BTreeSet<&str> = policy.select_tags.iter().map(|tag| &**tag).collect();
    if tags.is_empty() { DEFAULT_GROUP.to_owned() } else { Vec::from_iter(tags).join(",") }
}
