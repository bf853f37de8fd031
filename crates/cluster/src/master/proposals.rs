//! Proposals that are not yet known to be applied.

use std::collections::BTreeMap;

use akrida_model::ids::ProposalId;
use akrida_state::command::Command;
use akrida_state::record::Record;
use akrida_state::request::RequestKey;
use bytes::Bytes;

use crate::coordinator::Now;
use crate::limits;

/// Proposals of this incarnation of a master, oldest first.
#[derive(Debug)]
pub(super) struct Proposals<A> {
    next: ProposalId,
    waiting: BTreeMap<ProposalId, PendingProposal<A>>,
}

/// A proposal that waits.
#[derive(Debug)]
pub(super) struct PendingProposal<A> {
    pub(super) command: Command,
    /// Who wants to know what becomes of it.
    pub(super) asker: Option<A>,
    since_us: u64,
    /// A batch of statistics as it was written.
    batch: Option<(Bytes, Record)>,
}

impl<A> Proposals<A> {
    /// Ids differ between incarnations of a master, so that an entry from before a restart matches no pending proposal.
    pub(super) fn new(seed: u64) -> Self {
        Self { next: ProposalId(seed), waiting: BTreeMap::new() }
    }

    /// Takes note of a proposal, and returns its record.
    pub(super) fn add(
        &mut self,
        command: Command,
        request: Option<RequestKey>,
        asker: Option<A>,
        now: Now,
    ) -> (ProposalId, Bytes) {
        let id = self.next;
        self.next = ProposalId(id.0.wrapping_add(1));
        let record = Record { proposal: id, time_ms: now.unix_ms, request, command: command.clone() };
        let bytes = Bytes::from(record.to_bytes());
        let batch = matches!(command, Command::MergeDeltas(_)).then(|| (bytes.clone(), record));
        self.waiting.insert(id, PendingProposal { command, asker, since_us: now.mono_us, batch });
        (id, bytes)
    }

    /// The batch that these bytes were written from, if it is the oldest proposal. It then need not be decoded.
    pub(super) fn take_batch(&mut self, bytes: &[u8]) -> Option<Record> {
        let oldest = self.waiting.values_mut().next()?;
        let (_, record) = oldest.batch.take_if(|(written, _)| **written == *bytes)?;
        debug_assert_eq!(Record::from_bytes(bytes).ok().as_ref(), Some(&record), "followers apply the same");
        Some(record)
    }

    /// The proposal with this id, if it waits.
    pub(super) fn get(&self, id: ProposalId) -> Option<&PendingProposal<A>> {
        self.waiting.get(&id)
    }

    /// The proposal with this id, which no longer waits then.
    pub(super) fn take(&mut self, id: ProposalId) -> Option<PendingProposal<A>> {
        self.waiting.remove(&id)
    }

    /// Those that have waited too long.
    pub(super) fn take_overdue(&mut self, now_us: u64) -> Vec<PendingProposal<A>> {
        let limit_us = limits::PROPOSAL_WAIT.as_micros() as u64;
        let is_overdue = |waiting: &mut PendingProposal<A>| now_us.saturating_sub(waiting.since_us) > limit_us;
        self.waiting.extract_if(.., |_, waiting| is_overdue(waiting)).map(|(_, waiting)| waiting).collect()
    }

    pub(super) fn take_all(&mut self) -> Vec<PendingProposal<A>> {
        std::mem::take(&mut self.waiting).into_values().collect()
    }

    /// How many wait.
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }
}
