//! The forms in which a run stores the notices that were raised.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::ids::WorkerId;
use akrida_notice::Notice;
use serde::{Deserialize, Serialize};

/// A notice, and who has raised it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaisedNotice {
    /// Its count is that of the master side, which may be 0.
    pub notice: Notice,
    pub counts_by_worker: BTreeMap<WorkerId, u64>,
}

impl RaisedNotice {
    #[must_use]
    pub fn new(worker: Option<&WorkerId>, notice: Notice) -> Self {
        let counts_by_worker = worker.map(|worker| (worker.clone(), notice.count)).into_iter().collect();
        let count = if worker.is_none() { notice.count } else { 0 };
        Self { notice: notice.with_count(count), counts_by_worker }
    }

    pub(crate) fn count_of(&self, worker: Option<&WorkerId>) -> u64 {
        worker.map_or(self.notice.count, |worker| self.counts_by_worker.get(worker).copied().unwrap_or(0))
    }

    /// How often all processes have raised it.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.counts_by_worker.values().copied().fold(self.notice.count, u64::saturating_add)
    }
}

/// Before cluster version 8, only the text is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Warning {
    /// The worker that it comes from; `None` for the master side.
    pub worker: Option<WorkerId>,
    /// One line.
    pub text: Arc<str>,
}

impl Warning {
    pub(crate) fn to_notice(&self) -> Notice {
        Notice::from_released_text(&self.text, self.worker.is_some())
    }
}
