//! Reads that wait for the proof that this master leads, and for the state to be as new as that proof.

use std::collections::BTreeMap;

use akrida_model::ids::LogIndex;

use crate::limits;

/// What waits, by number.
#[derive(Debug)]
pub(super) struct Reads<A> {
    last: u64,
    waiting: BTreeMap<u64, PendingRead<A>>,
}

/// What a read is for.
#[derive(Debug)]
pub(super) enum Reader<A> {
    /// A client that asked.
    Asker(A),
    /// Messages to workers that are held back until leadership is confirmed.
    Workers,
}

#[derive(Debug)]
struct PendingRead<A> {
    reader: Reader<A>,
    /// What must be applied first, once it is known.
    index: Option<LogIndex>,
    since_us: u64,
}

impl<A> Default for Reads<A> {
    fn default() -> Self {
        Self { last: 0, waiting: BTreeMap::new() }
    }
}

impl<A> Reads<A> {
    /// Takes note of a read and gives it a number.
    pub(super) fn add(&mut self, reader: Reader<A>, now_us: u64) -> u64 {
        self.last += 1;
        self.waiting.insert(self.last, PendingRead { reader, index: None, since_us: now_us });
        self.last
    }

    /// The proof is there; the read waits until `index` is applied. Gives what has ended.
    pub(super) fn readable(&mut self, read: u64, index: LogIndex, applied: LogIndex) -> Vec<Reader<A>> {
        if let Some(waiting) = self.waiting.get_mut(&read) {
            waiting.index = Some(index);
        }
        self.applied(applied)
    }

    /// So much is applied. Gives what has ended.
    pub(super) fn applied(&mut self, applied: LogIndex) -> Vec<Reader<A>> {
        self.take(|waiting| waiting.index.is_some_and(|index| index <= applied))
    }

    /// Those that have waited too long.
    pub(super) fn take_overdue(&mut self, now_us: u64) -> Vec<Reader<A>> {
        let limit_us = limits::PROPOSAL_WAIT.as_micros() as u64;
        self.take(|waiting| now_us.saturating_sub(waiting.since_us) > limit_us)
    }

    pub(super) fn take_all(&mut self) -> Vec<Reader<A>> {
        self.take(|_| true)
    }

    fn take(&mut self, ends: impl Fn(&PendingRead<A>) -> bool) -> Vec<Reader<A>> {
        self.waiting.extract_if(.., |_, waiting| ends(waiting)).map(|(_, waiting)| waiting.reader).collect()
    }
}
