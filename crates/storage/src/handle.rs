//! The handle through which the rest of the program talks to the raft threads.

use std::sync::atomic::Ordering;
use std::sync::mpsc::SyncSender;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use actix::Recipient;
use akrida_coordinator::log::{LogEvent, LogMessage, ReplicatedLog};
use akrida_model::ids::{LogIndex, ProposalId, RaftId};
use akrida_replica::change::{ChangeRefused, MemberChange};
use akrida_replica::reach::Reach;
use bytes::Bytes;
use tokio::sync::{oneshot, watch};

use crate::inbox::{Inbox, Shared, offer};
use crate::peers::PeerFrame;
use crate::status::RaftStatus;

/// Speaks to the raft thread. Nothing here waits, except for the answers that are futures.
#[derive(Clone)]
pub struct RaftHandle {
    pub(super) inbox: SyncSender<Inbox>,
    pub(super) shared: Arc<Shared>,
    pub(super) events: Recipient<LogMessage>,
    pub(super) status: watch::Receiver<RaftStatus>,
}

impl std::fmt::Debug for RaftHandle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RaftHandle").field("status", &*self.status.borrow()).finish_non_exhaustive()
    }
}

/// The raft thread has no room for a question, or has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the Raft group does not answer")]
pub struct Unanswered;

/// Why a lost master is not replaced.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReplaceRefused {
    /// The members cannot be changed now.
    #[error(transparent)]
    Change(#[from] ChangeRefused),
    /// No master of that name waits.
    #[error("no master named {0} with an empty data directory is waiting to join")]
    NobodyWaits(Arc<str>),
}

impl RaftHandle {
    /// Takes a message of another master, by its configured name, as its link has authenticated it. `false` if there is
    /// no room: the message is lost, as in a network.
    pub fn deliver(&self, from: &str, kind: PeerFrame, body: Bytes) -> bool {
        offer(&self.inbox, Inbox::Peer { from: from.into(), kind, body }).is_ok()
    }

    /// Reports that the process of the master with this configured name has exited. If it was the leader, the group
    /// need not wait for the election timeout.
    pub fn ended(&self, name: &str) {
        // Without room for it the group finds out by itself.
        let _ = offer(&self.inbox, Inbox::Ended(name.into()));
    }

    /// Gives leadership to another voter, where it stays until the next election. Ignored unless this master leads; the
    /// status shows what comes of it.
    ///
    /// # Errors
    /// When the raft thread has no room for it, or has ended.
    pub fn transfer(&self, to: RaftId) -> Result<(), Unanswered> {
        offer(&self.inbox, Inbox::Transfer(to)).map_err(|_| Unanswered)
    }

    /// Gives leadership to the best of the others, because this master is about to end; a better one may take it back.
    /// Ignored unless this master leads; the status shows what comes of it.
    ///
    /// # Errors
    /// When the raft thread has no room for it, or has ended.
    pub fn hand_over(&self) -> Result<(), Unanswered> {
        offer(&self.inbox, Inbox::HandOver).map_err(|_| Unanswered)
    }

    /// Makes this master a better or worse leader. One that should not lead must have a low priority, or it blocks the
    /// elections of others.
    ///
    /// # Errors
    /// When the raft thread has no room for it, or has ended.
    pub fn set_priority(&self, priority: i64) -> Result<(), Unanswered> {
        offer(&self.inbox, Inbox::SetPriority(priority)).map_err(|_| Unanswered)
    }

    /// Begins to change the members; the status shows when it is done. A change of leader may end it half-way: then it
    /// can be asked for again.
    ///
    /// # Errors
    /// The outer one when the raft thread does not answer, the inner one when the change cannot begin.
    pub async fn change_members(&self, change: MemberChange) -> Result<Result<(), ChangeRefused>, Unanswered> {
        let (reply, answer) = oneshot::channel();
        self.ask(Inbox::Change(change, reply), answer).await
    }

    /// Puts the master of that name that waits with an empty data directory in place of the member that it was. Only
    /// the leader can.
    ///
    /// # Errors
    /// The outer one when the raft thread does not answer, the inner one when it cannot begin.
    pub async fn replace(&self, name: &str) -> Result<Result<(), ReplaceRefused>, Unanswered> {
        let (reply, answer) = oneshot::channel();
        self.ask(Inbox::Replace(name.into(), reply), answer).await
    }

    /// The group as this master sees it, now and from now on.
    #[must_use]
    pub fn status(&self) -> watch::Receiver<RaftStatus> {
        self.status.clone()
    }

    /// How long the raft thread, or the disk of its log, has been busy with one thing: some milliseconds unless it is
    /// stuck.
    #[must_use]
    pub fn busy_for(&self) -> Duration {
        self.shared.since_turn().max(self.shared.disk_waits())
    }

    /// Time since the last message from the master with this configured name; `None` if there was none since this
    /// master started.
    #[must_use]
    pub fn time_since_contact(&self, master: &str) -> Option<Duration> {
        self.shared.time_since_contact(master)
    }

    /// Ends the raft threads; what was handed to the disk is written first. `RaftThread::join` waits for it.
    pub fn stop(&self) {
        // The thread empties its inbox all the time, so this waits at most for the writes under way.
        let _ = self.inbox.send(Inbox::Stop);
    }

    async fn ask<T>(&self, question: Inbox, answer: oneshot::Receiver<T>) -> Result<T, Unanswered> {
        offer(&self.inbox, question).map_err(|_| Unanswered)?;
        answer.await.map_err(|_| Unanswered)
    }

    fn wake(&self) {
        let _ = offer(&self.inbox, Inbox::Wake);
    }
}

impl ReplicatedLog for RaftHandle {
    fn propose(&mut self, proposal: ProposalId, record: Bytes) {
        if offer(&self.inbox, Inbox::Propose(proposal, record)).is_err() {
            self.events.do_send(LogMessage(LogEvent::Dropped(proposal)));
        }
    }

    fn read(&mut self, read: u64) {
        // Without room nothing comes of it, as without a lead; every read has a timeout.
        let _ = offer(&self.inbox, Inbox::Read(read));
    }

    fn set_reach(&mut self, reach: Reach) {
        *self.shared.reach.lock().unwrap_or_else(PoisonError::into_inner) = reach;
    }

    fn set_run_active(&mut self, is_active: bool) {
        self.shared.is_run_active.store(is_active, Ordering::Release);
    }

    fn applied(&mut self, index: LogIndex) {
        self.shared.note_applied(index);
        self.wake();
    }

    fn snapshot(&mut self, index: LogIndex, state: Bytes) {
        self.shared.put_snapshot(index, state);
        self.wake();
    }
}
