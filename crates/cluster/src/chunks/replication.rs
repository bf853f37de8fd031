//! Sends chunks that this master has on disk to the other voters, until a majority has all of them.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use akrida_model::chunks::ChunkHash;
use akrida_replica::status::ReplicaStatus;
use akrida_wire::chunks::ChunkContent;

use super::{name, others};
use crate::limits::{CHUNKS_AT_ONCE, CHUNKS_COMPARED_MAX};

/// The replication of a set of chunks. All voters are served at once, so a slow one delays nothing.
#[derive(Debug)]
pub struct Replication {
    chunks: Vec<ChunkHash>,
    targets: Vec<Target>,
}

/// Another voter.
#[derive(Debug)]
struct Target {
    master: Arc<str>,
    /// How many of the chunks it was asked about.
    compared: usize,
    is_comparing: bool,
    missing: VecDeque<ChunkHash>,
    sending: usize,
    failure: Option<ReplicationError>,
}

/// A request to send. Its answer, or the lack of one, goes to [`Replication::receive`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// Identifies the voter in [`Replication::receive`].
    pub target: usize,
    /// Its name.
    pub master: Arc<str>,
    /// What to ask.
    pub query: Query,
}

/// What a voter is asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Query {
    /// Which of these chunks it lacks.
    Compare(Vec<ChunkHash>),
    /// To store this chunk, which the caller reads from its disk.
    Store(ChunkHash),
}

/// Why no majority has the chunks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicationError {
    /// Masters do not answer. A retry may succeed.
    Unreachable,
    /// Too many masters have no room for them, or cannot write them.
    NoRoom,
}

impl Replication {
    /// Begins with the voters that the group has now.
    #[must_use]
    pub fn new(chunks: Vec<ChunkHash>, group: Option<&ReplicaStatus>) -> Self {
        let target = |master| Target {
            master,
            compared: 0,
            is_comparing: false,
            missing: VecDeque::new(),
            sending: 0,
            failure: None,
        };
        // While a master is being replaced, two voters have its name, and one disk answers for both.
        let own = group.and_then(|group| group.members.iter().find(|member| member.id == group.id)?.name.clone());
        let mut seen = BTreeSet::from_iter(own);
        let voters =
            others(group).filter(|member| member.is_voter && member.name.clone().is_none_or(|name| seen.insert(name)));
        Self { chunks, targets: voters.map(name).map(target).collect() }
    }

    /// The next request that may be sent now.
    pub fn next_request(&mut self) -> Option<Request> {
        self.targets.iter_mut().enumerate().find_map(|(position, target)| {
            let query = target.next_query(&self.chunks)?;
            Some(Request { target: position, master: Arc::clone(&target.master), query })
        })
    }

    /// Takes the answer to a request; `None` if it could not be sent or timed out.
    pub fn receive(&mut self, target: usize, answer: Option<ChunkContent>) {
        let Some(target) = self.targets.get_mut(target).filter(|target| target.failure.is_none()) else { return };
        match (std::mem::take(&mut target.is_comparing), answer) {
            (true, Some(ChunkContent::Lacking(missing))) => target.missing.extend(missing),
            (false, Some(ChunkContent::Lacking(missing))) if missing.is_empty() => target.sending -= 1,
            (false, Some(_)) => target.failure = Some(ReplicationError::NoRoom),
            (true, _) | (false, None) => target.failure = Some(ReplicationError::Unreachable),
        }
    }

    /// The result, as soon as it is known. `Ok` means that a majority has all chunks on disk.
    #[must_use]
    pub fn outcome(&self) -> Option<Result<(), ReplicationError>> {
        // This master has the chunks, and is a voter too.
        let needed = self.targets.len().div_ceil(2);
        let complete = self.targets.iter().filter(|target| target.has_all(&self.chunks)).count();
        if complete >= needed {
            return Some(Ok(()));
        }
        let failures = || self.targets.iter().filter_map(|target| target.failure);
        if complete + failures().count() < self.targets.len() {
            return None;
        }
        let full = failures().filter(|failure| *failure == ReplicationError::NoRoom).count();
        Some(Err(if full + needed > self.targets.len() {
            ReplicationError::NoRoom
        } else {
            ReplicationError::Unreachable
        }))
    }
}

impl Target {
    fn next_query(&mut self, chunks: &[ChunkHash]) -> Option<Query> {
        if self.failure.is_some() || self.is_comparing {
            return None;
        }
        if let Some(batch) = chunks[self.compared..].chunks(CHUNKS_COMPARED_MAX).next() {
            (self.compared, self.is_comparing) = (self.compared + batch.len(), true);
            return Some(Query::Compare(batch.to_vec()));
        }
        if self.sending == CHUNKS_AT_ONCE {
            return None;
        }
        let chunk = self.missing.pop_front()?;
        self.sending += 1;
        Some(Query::Store(chunk))
    }

    fn has_all(&self, chunks: &[ChunkHash]) -> bool {
        let is_idle = !self.is_comparing && self.sending == 0;
        self.failure.is_none() && is_idle && self.compared == chunks.len() && self.missing.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{leader_of, learner, voter};

    fn hashes(count: usize) -> Vec<ChunkHash> {
        (0..count).map(|number| ChunkHash::compute(&number.to_le_bytes())).collect()
    }

    /// Replicates one chunk to voters that store it (`s`), are full (`f`), are down (`d`) or have yet to answer (`?`).
    fn replicate(others: &str) -> Option<Result<(), ReplicationError>> {
        let voters = (2..).zip(others.chars()).map(|(id, kind)| voter(&format!("{kind}{id}"), id));
        let group = leader_of([voter("own", 1), learner("s", 99)].into_iter().chain(voters).collect());
        let mut replication = Replication::new(hashes(1), Some(&group));
        while let Some(Request { target, master, query }) = replication.next_request() {
            match (&master[..1], query) {
                ("?", _) => {}
                ("d", _) => replication.receive(target, None),
                ("s", Query::Store(_)) => replication.receive(target, Some(ChunkContent::Lacking(Vec::new()))),
                _ => replication.receive(target, Some(ChunkContent::Lacking(hashes(1)))),
            }
        }
        replication.outcome()
    }

    #[test]
    fn chunks_are_durable_as_soon_as_a_majority_of_the_voters_has_them() {
        assert_eq!(["", "s", "s?", "ssd", "sf?s"].map(replicate), [Some(Ok(())); 5]);
        assert_eq!(["?", "d?", "s?d", "s???"].map(replicate), [None; 4]);
    }

    #[test]
    fn a_failure_is_final_only_if_full_disks_rule_out_a_majority() {
        assert_eq!(["d", "fd", "sffd"].map(replicate), [Some(Err(ReplicationError::Unreachable)); 3]);
        assert_eq!(["f", "ff", "sfff"].map(replicate), [Some(Err(ReplicationError::NoRoom)); 3]);
    }

    #[test]
    fn a_master_with_two_votes_holds_one_copy() {
        let group = leader_of(
            ["a", "a", "b", "b", "c", "d", "e"].into_iter().zip(1..).map(|(name, id)| voter(name, id)).collect(),
        );
        let mut replication = Replication::new(hashes(1), Some(&group));
        while let Some(request) = replication.next_request() {
            let answers = ["a", "b"].contains(&&*request.master);
            replication.receive(request.target, answers.then(|| ChunkContent::Lacking(Vec::new())));
        }
        assert_eq!(replication.outcome(), Some(Err(ReplicationError::Unreachable)));
    }

    #[test]
    fn comparisons_are_batched_and_only_missing_chunks_are_sent_a_few_at_a_time() {
        let chunks = hashes(CHUNKS_COMPARED_MAX + 1);
        let group = leader_of(vec![voter("a", 1), voter("b", 2)]);
        let mut replication = Replication::new(chunks.clone(), Some(&group));
        let mut exchange = |answer: Option<&[ChunkHash]>| {
            if let Some(missing) = answer {
                replication.receive(0, Some(ChunkContent::Lacking(missing.to_vec())));
            }
            assert_eq!(replication.outcome(), None);
            std::iter::from_fn(|| replication.next_request()).map(|request| request.query).collect::<Vec<_>>()
        };
        assert_eq!(exchange(None), [Query::Compare(chunks[..CHUNKS_COMPARED_MAX].to_vec())]);
        assert_eq!(
            exchange(Some(&chunks[..=CHUNKS_AT_ONCE])),
            [Query::Compare(chunks[CHUNKS_COMPARED_MAX..].to_vec())]
        );
        assert_eq!(exchange(Some(&[])).len(), CHUNKS_AT_ONCE);
        assert_eq!(exchange(Some(&[])), [Query::Store(chunks[CHUNKS_AT_ONCE])]);
    }
}
