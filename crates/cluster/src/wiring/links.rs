//! The links of the workers that are attached to a master.

use std::collections::BTreeMap;

use akrida_model::ids::{Incarnation, WorkerId};

/// The newest link of each incarnation of each worker. Two processes that claim one name are different incarnations.
#[derive(Debug)]
pub(super) struct Links<L>(BTreeMap<WorkerId, BTreeMap<Incarnation, L>>);

impl<L> Default for Links<L> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<L: PartialEq> Links<L> {
    pub(super) fn insert(&mut self, worker: WorkerId, incarnation: Incarnation, link: L) {
        self.0.entry(worker).or_default().insert(incarnation, link);
    }

    /// Removes a link; false if another has replaced it.
    pub(super) fn remove(&mut self, worker: &WorkerId, incarnation: Incarnation, link: &L) -> bool {
        let Some(links) = self.0.get_mut(worker) else { return false };
        let is_current = links.get(&incarnation) == Some(link);
        if is_current {
            links.remove(&incarnation);
        }
        if links.is_empty() {
            self.0.remove(worker);
        }
        is_current
    }

    pub(super) fn get(&self, worker: &WorkerId, incarnation: Incarnation) -> Option<&L> {
        self.0.get(worker)?.get(&incarnation)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&WorkerId, &L)> {
        self.0.iter().flat_map(|(worker, links)| links.values().map(move |link| (worker, link)))
    }
}
