//! The participants of a run, with an index: a leader looks one up for every heartbeat and delta.

use std::collections::BTreeSet;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use akrida_model::ids::{Incarnation, WorkerId};
use serde::{Deserialize, Serialize, Serializer};

use crate::participant::Participant;

/// Participants by position. Stored as a plain list; the worker and incarnation at a position never change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "Vec<Participant>")]
pub(crate) struct Participants {
    list: Vec<Participant>,
    positions: Arc<BTreeSet<(Incarnation, usize)>>,
}

impl Participants {
    /// The latest position of a worker's incarnation.
    pub(crate) fn find(&self, worker: &WorkerId, incarnation: Incarnation) -> Option<(usize, &Participant)> {
        let candidates = self.positions.range((incarnation, 0)..=(incarnation, usize::MAX)).rev();
        candidates.map(|&(_, position)| (position, &self.list[position])).find(|(_, known)| known.worker == *worker)
    }

    /// Appends participants.
    pub(crate) fn extend(&mut self, joined: Vec<Participant>) {
        for participant in joined {
            Arc::make_mut(&mut self.positions).insert((participant.incarnation, self.list.len()));
            self.list.push(participant);
        }
    }
}

impl From<Vec<Participant>> for Participants {
    fn from(list: Vec<Participant>) -> Self {
        let mut participants = Self::default();
        participants.extend(list);
        participants
    }
}

impl Deref for Participants {
    type Target = [Participant];

    fn deref(&self) -> &[Participant] {
        &self.list
    }
}

impl DerefMut for Participants {
    fn deref_mut(&mut self) -> &mut [Participant] {
        &mut self.list
    }
}

impl Serialize for Participants {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.list.serialize(serializer)
    }
}
