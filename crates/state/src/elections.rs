//! The latest elections: which master led in which term.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{ClusterState, Effect, limits};

/// A master that became leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Election {
    /// The term that it won.
    pub term: u64,
    /// Its name.
    pub leader: Arc<str>,
    /// When it noted that, milliseconds since the Unix epoch by its clock.
    pub at_unix_ms: u64,
}

impl ClusterState {
    /// The latest elections, oldest first; at most `limits::ELECTIONS_KEPT_MAX`.
    pub fn elections(&self) -> impl DoubleEndedIterator<Item = &Election> {
        self.elections.iter()
    }

    /// The leader records its election once per term; duplicates are ignored.
    pub(super) fn note_leader(&mut self, term: u64, leader: &Arc<str>) -> Vec<Effect> {
        if self.elections.back().is_none_or(|last| last.term < term) {
            self.elections.push_back(Election { term, leader: Arc::clone(leader), at_unix_ms: self.clock_ms });
        }
        if self.elections.len() > limits::ELECTIONS_KEPT_MAX {
            self.elections.pop_front();
        }
        Vec::new()
    }
}
