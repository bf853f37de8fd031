//! The operator: changes the members of the group while everything else happens, one change at a time, and asks again until
//! it is done.

use std::sync::Arc;

use akrida_cluster::membership::{ChangeError, Request};
use akrida_model::ids::RaftId;
use akrida_replica::status::ReplicaStatus;
use akrida_replica::stored::Stored;
use akrida_state::request::RequestKey;

use crate::clock::{MS, SECOND};
use crate::event::{Event, Node};
use crate::invariants::members;
use crate::world::World;

/// How often the operator polls.
const POLL_INTERVAL_US: u64 = 700 * MS;
/// The most masters that the group is grown to, and the fewest that it is shrunk to.
const MEMBERS_MAX: usize = 5;
const MEMBERS_MIN: usize = 3;

/// A change that was begun.
#[derive(Clone, Debug)]
struct Change {
    request: Request,
    /// The place of the master that it is about.
    at: usize,
    add: Option<RaftId>,
    remove: Option<RaftId>,
}

impl Change {
    /// Whether its master is taken away for good.
    fn retires(&self) -> bool {
        self.add.is_none()
    }
}

/// What the operator is at.
#[derive(Debug, Default)]
pub(crate) struct Operator {
    change: Option<Change>,
    /// The number of its idempotency key: a new one for each change, and after each rejection.
    key: u64,
    /// The log position at which the last change was seen done. A leader that is behind it may not know the change.
    settled_index: u64,
}

impl Operator {
    /// Whether nothing is left to be done.
    pub(crate) fn is_idle(&self) -> bool {
        self.change.is_none()
    }

    /// The place of the master that is to join.
    pub(crate) fn newcomer(&self) -> Option<usize> {
        self.change.as_ref().filter(|change| change.add.is_some()).map(|change| change.at)
    }

    fn begin(&mut self, change: Change) {
        self.change = Some(change);
        self.key += 1;
    }
}

impl World {
    pub(crate) fn start_operator(&mut self) {
        self.schedule.after(POLL_INTERVAL_US, Event::Operator);
    }

    /// Begins some change, unless one is under way.
    pub(crate) fn change_members(&mut self) {
        let at = self.some_master();
        if self.random.u32(..3) == 0 {
            return self.transfer(at);
        }
        if self.operator.change.is_some() {
            return;
        }
        let members = self.masters.iter().filter(|master| master.is_in_use).count();
        match self.random.u32(..3) {
            0 => self.replace(at),
            1 if members < MEMBERS_MAX => self.add(),
            _ if members > MEMBERS_MIN => self.remove(at),
            _ => self.replace(at),
        }
    }

    fn transfer(&mut self, to: usize) {
        for at in 0..self.masters.len() {
            if self.masters[at].is_awake() {
                self.begin_change(at, Request::Transfer(Arc::clone(&self.masters[to].name)), None);
            }
        }
    }

    /// A master loses its disk and gets an empty one, and with it another id.
    fn replace(&mut self, at: usize) {
        let old = self.masters[at].id;
        self.crash_master(at, true);
        self.note(format_args!("master {at} has lost its disk"));
        let id = RaftId(self.random.u64(1..));
        let lost = self.masters[at].equip(id, Stored::joining());
        self.lost_disks.push((old, lost));
        self.schedule.after(SECOND, Event::Start(Node::Master(at)));
        let request = Request::Replace(Arc::clone(&self.masters[at].name));
        self.operator.begin(Change { request, at, add: Some(id), remove: Some(old) });
    }

    fn add(&mut self) {
        let Some(at) = self.masters.iter().position(|master| !master.is_in_use) else { return };
        let id = RaftId(self.random.u64(1..));
        self.masters[at].equip(id, Stored::joining());
        self.schedule.after(MS, Event::Start(Node::Master(at)));
        let request = Request::Add(self.masters[at].listing());
        self.operator.begin(Change { request, at, add: Some(id), remove: None });
    }

    pub(crate) fn remove(&mut self, at: usize) {
        let members = self.masters.iter().filter(|master| master.is_in_use).count();
        if members <= MEMBERS_MIN || !self.operator.is_idle() || !self.masters[at].is_in_use {
            return;
        }
        self.oracle.chunks.note_group_size(members - 1);
        let request = Request::Remove(Arc::clone(&self.masters[at].name));
        self.operator.begin(Change { request, at, add: None, remove: Some(self.masters[at].id) });
    }

    /// Checks whether the change is complete, and requests it again if not.
    pub(crate) fn operate(&mut self) {
        self.start_operator();
        if self.operator.key == 0 {
            return;
        }
        for at in 0..self.masters.len() {
            let process = self.masters[at].process.as_ref();
            let Some(process) = process.filter(|process| process.frozen.is_none() && process.replica.leads()) else {
                continue;
            };
            let (status, is_asked) = (process.replica.status(), process.changes.values().any(|task| task.is_awaited));
            if !status.is_changing {
                self.check_voters(&status);
                self.reconcile_roster(at, &status);
            }
            match self.operator.change.clone() {
                Some(change) if is_done(&status, &change) => return self.finish_change(&change, status.commit),
                Some(change) if !is_asked => {
                    let key = self.operator.key;
                    let key = RequestKey { key: format!("members-{key}").into(), fingerprint: key, author: None };
                    self.begin_change(at, change.request, Some(key));
                }
                _ => {}
            }
        }
    }

    fn check_voters(&mut self, status: &ReplicaStatus) {
        if status.applied < self.operator.settled_index {
            return;
        }
        let touched = self.operator.change.as_ref().map(|change| change.at);
        let untouched = self.masters.iter().enumerate().filter(|(at, master)| master.is_in_use && Some(*at) != touched);
        self.oracle.check(members::check_voters(status, untouched.map(|(_, master)| master.id)));
    }

    /// A master answers the operator.
    pub(crate) fn answer_operator(&mut self, at: usize, result: &Result<(), ChangeError>) {
        let (Some(change), Some(process)) = (&self.operator.change, &self.masters[at].process) else { return };
        match result {
            Ok(()) => {
                self.oracle.counts.acknowledged_changes += 1;
                // A replacement is acknowledged as soon as the new master votes.
                let removed = change.remove.filter(|_| change.retires());
                self.oracle.check(members::check_acknowledged(&process.replica.status(), change.add, removed));
            }
            Err(ChangeError::Refused(_) | ChangeError::Impossible(_)) => self.operator.key += 1,
            Err(ChangeError::NotLeader | ChangeError::Unavailable | ChangeError::TimedOut) => {}
        }
    }

    fn finish_change(&mut self, change: &Change, index: u64) {
        self.note(format_args!("done: {change:?}"));
        self.oracle.counts.member_changes += 1;
        (self.operator.change, self.operator.settled_index) = (None, index);
        // Requests end with the connections of their client.
        for process in self.masters.iter_mut().filter_map(|master| master.process.as_mut()) {
            process.changes.retain(|_, task| !task.is_awaited);
        }
        if change.retires() {
            self.crash_master(change.at, true);
            self.masters[change.at].is_in_use = false;
        }
    }
}

/// Whether the status of a leader shows the change as done.
fn is_done(status: &ReplicaStatus, change: &Change) -> bool {
    !status.is_changing && members::check_acknowledged(status, change.add, change.remove).is_ok()
}
