//! N: an acknowledged chunk is on the disks of a majority, and no run starts before its chunks are.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::chunks::ChunkHash;
use akrida_state::command::RunSpec;

use super::report::{Counts, Invariant};

/// Where chunks were written. A disk that was lost since still counts.
#[derive(Debug, Default)]
pub(crate) struct ChunkWatch {
    copies: BTreeMap<ChunkHash, BTreeSet<usize>>,
    /// The size of the smallest group so far. The group may have grown since the chunks of a run were secured.
    fewest_masters: Option<usize>,
}

impl ChunkWatch {
    pub(crate) fn note_copy(&mut self, chunk: ChunkHash, at: usize) {
        self.copies.entry(chunk).or_default().insert(at);
    }

    pub(crate) fn note_group_size(&mut self, masters: usize) {
        self.fewest_masters = Some(self.fewest_masters.map_or(masters, |fewest| fewest.min(masters)));
    }

    /// A master reports chunks as durable in a group whose voters have these places.
    pub(crate) fn acknowledge(
        &self,
        chunks: &[ChunkHash],
        voters: &[Option<usize>],
        counts: &mut Counts,
    ) -> Result<(), (Invariant, String)> {
        counts.chunks += chunks.len() as u64;
        for chunk in chunks {
            let has_it = |at: &&usize| self.copies.get(chunk).is_some_and(|places| places.contains(at));
            let copies = voters.iter().flatten().filter(has_it).count();
            if copies * 2 <= voters.len() {
                let what = format!("chunk {chunk} is acknowledged, and on {copies} of {} disks", voters.len());
                return Err((Invariant::N, what));
            }
        }
        Ok(())
    }

    /// A run starts.
    pub(crate) fn start(&self, spec: &RunSpec) -> Result<(), (Invariant, String)> {
        let needed = self.fewest_masters.unwrap_or(1).div_ceil(2);
        for chunk in spec.bundle.iter().flat_map(|bundle| bundle.chunks()) {
            let copies = self.copies.get(&chunk).map_or(0, BTreeSet::len);
            if copies < needed {
                return Err((Invariant::N, format!("a run starts whose chunk {chunk} is on {copies} disks")));
            }
        }
        Ok(())
    }
}
