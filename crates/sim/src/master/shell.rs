//! The shell around a master's part (`akrida_cluster::master`), as in the program's coordinator actor: the links of
//! workers, and the messages of the raft thread. Known bugs are put in here.

use std::collections::BTreeMap;

use akrida_cluster::coordinator::{Now, Settings};
use akrida_cluster::master::Master;
use akrida_cluster::wire::{FromWorker, Leadership, ToWorker};
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_replica::event::{Committed, LogEvent};
use akrida_state::ClusterState;
use akrida_state::command::{Command, DeltaBatch};
use akrida_state::record::Record;

use super::raft::Inbox;
use crate::bugs::Bug;
use crate::invariants::Oracle;
use crate::links::ConnectionId;
use crate::workload::ActionId;

/// A coordinator.
#[derive(Debug)]
pub(crate) struct Shell {
    pub(crate) master: Master<ActionId>,
    /// The links of all lives of all workers; of each life the one that came last.
    links: BTreeMap<(WorkerId, Incarnation), ConnectionId>,
    bug: Option<Bug>,
}

impl Shell {
    /// A coordinator that has applied nothing.
    pub(crate) fn new(settings: Settings, seed: u64, bug: Option<Bug>) -> Self {
        Self { master: Master::new(settings, seed), links: BTreeMap::new(), bug }
    }

    /// The term in which it leads.
    pub(crate) fn leads(&self) -> Option<u64> {
        match self.master.leadership() {
            Leadership::Leads { term } => Some(term),
            Leadership::Follows { .. } => None,
        }
    }

    /// The raft thread says something. Gives what it is told in return.
    pub(crate) fn hear_log(&mut self, event: LogEvent, now: Now, oracle: &mut Oracle) -> Option<Inbox> {
        match event {
            LogEvent::Committed(entries) => {
                entries.into_iter().for_each(|entry| self.apply(entry, now, oracle));
                return Some(Inbox::Applied(self.master.state().applied()));
            }
            LogEvent::Restored { index, state } => {
                let restored = self.master.restore(&state);
                restored.unwrap_or_else(|error| panic!("the snapshot at entry {} cannot be read: {error}", index.0));
                oracle.restored(self.master.state());
                return Some(Inbox::Applied(index));
            }
            LogEvent::SnapshotWanted => {
                let state = self.master.state();
                return Some(Inbox::Snapshot(state.applied(), state.to_bytes().into()));
            }
            LogEvent::Leads { term } => self.master.lead(term, now),
            LogEvent::Follows { .. } if self.bug == Some(Bug::DeafLeader) && self.leads().is_some() => {}
            LogEvent::Follows { term, leader } => self.master.follow(term, leader),
            LogEvent::Dropped(proposal) => self.master.dropped(proposal, now),
            LogEvent::Readable { read, index } => self.master.readable(read, index, now),
        }
        None
    }

    fn apply(&mut self, entry: Committed, now: Now, oracle: &mut Oracle) {
        let entry = self.spoiled(entry, now);
        let done = self.master.apply(&entry);
        let done = done.unwrap_or_else(|error| panic!("entry {} of the log cannot be applied: {error}", entry.index.0));
        oracle.applied(self.master.state(), done.as_ref());
        self.master.follow_up(done, now);
    }

    /// What a known bug makes of an entry.
    fn spoiled(&self, entry: Committed, now: Now) -> Committed {
        let is_spoiled = matches!(self.bug, Some(Bug::OwnClock | Bug::PartialMerge));
        if !is_spoiled || entry.record.is_empty() {
            return entry;
        }
        let mut record = Record::from_bytes(&entry.record).expect("written by a master");
        match &mut record.command {
            _ if self.bug == Some(Bug::OwnClock) => record.time_ms = now.unix_ms,
            Command::MergeDeltas(batch) => keep_what_fits(batch, self.master.state()),
            _ => {}
        }
        Committed { record: record.to_bytes().into(), ..entry }
    }

    /// What a leader with a known bug says before a delta is safe.
    pub(crate) fn says_too_early(&self, message: &FromWorker) -> Option<ToWorker> {
        match (self.bug, message) {
            (Some(Bug::AckBeforeCommit), FromWorker::Delta(delta)) if self.leads().is_some() => {
                Some(ToWorker::Acknowledge { run: delta.run, seq: delta.seq })
            }
            _ => None,
        }
    }

    /// A worker's link is there.
    pub(crate) fn attach(&mut self, worker: WorkerId, incarnation: Incarnation, link: ConnectionId) {
        self.links.insert((worker, incarnation), link);
    }

    /// A worker's link is gone.
    pub(crate) fn detach(&mut self, worker: WorkerId, life: Incarnation, link: ConnectionId, died: bool, now: Now) {
        let of = (worker, life);
        if self.links.get(&of) == Some(&link) {
            self.links.remove(&of);
            self.master.unlinked(of.0, life, died, now);
        }
    }

    /// The link of a worker's life.
    pub(crate) fn link_of(&self, worker: &WorkerId, life: Incarnation) -> Option<ConnectionId> {
        self.links.get(&(worker.clone(), life)).copied()
    }

    /// The links of all workers.
    pub(crate) fn links(&self) -> Vec<ConnectionId> {
        self.links.values().copied().collect()
    }
}

/// Leaves of a batch the parts that continue what is merged.
fn keep_what_fits(batch: &mut DeltaBatch, state: &ClusterState) {
    batch.parts.retain(|part| {
        let known = state.worker(&part.worker).filter(|known| known.incarnation == part.incarnation);
        let run = state.run().and_then(|run| run.participant(&part.worker, part.incarnation));
        known.is_some_and(|known| known.last_seq.next() == part.first)
            && run.is_some_and(|(_, participant)| participant.is_live())
    });
}
