//! Fetches chunks that this master lacks from the other masters.

use std::collections::VecDeque;
use std::sync::Arc;

use akrida_model::chunks::ChunkHash;
use akrida_replica::status::ReplicaStatus;

use super::sources;
use crate::limits::CHUNKS_AT_ONCE;

/// The search for a set of chunks: a few at a time, each at one master after the other.
#[derive(Debug)]
pub struct Gathering {
    waiting: VecDeque<ChunkHash>,
    /// Chunks being searched for, each with the masters that have not been asked yet.
    due: VecDeque<(ChunkHash, VecDeque<Arc<str>>)>,
    in_flight: usize,
}

/// A request for a chunk. It goes back to [`Gathering::complete`].
#[derive(Debug)]
pub struct Fetch {
    pub chunk: ChunkHash,
    /// The master to ask.
    pub master: Arc<str>,
    remaining: VecDeque<Arc<str>>,
}

/// No master that answers has one of the chunks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unobtainable;

impl Gathering {
    /// Starts searching for the `missing` chunks.
    #[must_use]
    pub fn new(missing: Vec<ChunkHash>) -> Self {
        Self { waiting: missing.into(), due: VecDeque::new(), in_flight: 0 }
    }

    /// The next request that may be sent now.
    ///
    /// # Errors
    /// When no master is left to ask for a chunk. The search is over then.
    pub fn next_fetch(&mut self, group: Option<&ReplicaStatus>) -> Result<Option<Fetch>, Unobtainable> {
        if self.in_flight == CHUNKS_AT_ONCE {
            return Ok(None);
        }
        let next = self.due.pop_front().or_else(|| Some((self.waiting.pop_front()?, sources(group).into())));
        let Some((chunk, mut remaining)) = next else { return Ok(None) };
        let master = remaining.pop_front().ok_or(Unobtainable)?;
        self.in_flight += 1;
        Ok(Some(Fetch { chunk, master, remaining }))
    }

    /// Ends a request. `is_stored` if the right content came and is on disk.
    pub fn complete(&mut self, fetch: Fetch, is_stored: bool) {
        self.in_flight -= 1;
        if !is_stored {
            self.due.push_back((fetch.chunk, fetch.remaining));
        }
    }

    /// Whether all chunks are here.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.in_flight == 0 && self.waiting.is_empty() && self.due.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{leader_of, leader_of_three, learner, voter};

    #[test]
    fn every_other_member_is_asked_once_before_a_chunk_is_given_up() {
        let group = leader_of(vec![voter("a", 1), voter("b", 2), learner("c", 3)]);
        let mut gathering = Gathering::new(vec![ChunkHash::compute(b"x")]);
        for master in ["b", "c"] {
            let fetch = gathering.next_fetch(Some(&group)).unwrap().unwrap();
            assert_eq!(&*fetch.master, master);
            gathering.complete(fetch, false);
            assert!(!gathering.is_complete());
        }
        assert_eq!(gathering.next_fetch(Some(&group)).unwrap_err(), Unobtainable);
    }

    #[test]
    fn only_a_few_chunks_are_in_flight() {
        let group = leader_of_three();
        let mut gathering =
            Gathering::new((0..=CHUNKS_AT_ONCE as u8).map(|byte| ChunkHash::compute(&[byte])).collect());
        for expected in [CHUNKS_AT_ONCE, 1] {
            let fetches: Vec<_> = std::iter::from_fn(|| gathering.next_fetch(Some(&group)).unwrap()).collect();
            assert_eq!((fetches.len(), gathering.is_complete()), (expected, false));
            fetches.into_iter().for_each(|fetch| gathering.complete(fetch, true));
        }
        assert!(gathering.is_complete());
    }
}
