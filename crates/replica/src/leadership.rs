//! Tracks leadership: who has it, what was reported to the shell, and who should get it.

use akrida_model::ids::RaftId;
use raft::eraftpb::{Message, MessageType};
use raft::{ProgressState, SnapshotStatus};

use crate::event::LogEvent;
use crate::fail_back::{Activity, Candidate};
use crate::inputs::Replica;
use crate::limits;
use crate::log_growth::LogGrowth;
use crate::output::Output;

/// Marks the message that ends a transfer which no fail-back may undo. raft-rs leaves this field alone, and
/// older masters expect these bytes.
const NO_FAIL_BACK: &[u8] = b"operator";

/// What is known of leadership.
#[derive(Debug, Default)]
pub(super) struct Leadership {
    said: Option<ReportedState>,
    /// The term in which this replica leads, and the index of its first entry.
    own_first: Option<(u64, u64)>,
    transfer: Option<TransferReason>,
    /// A term in which this replica leads because an operator wants it.
    held: Option<u64>,
    contenders: Option<Contenders>,
    pub(super) elected_tick: u64,
}

/// The masters that were present when this replica began a fast election.
#[derive(Debug)]
struct Contenders {
    /// The term that it campaigned for.
    term: u64,
    tick: u64,
    members: Vec<u64>,
}

/// The state last reported to the shell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReportedState {
    Leads(u64),
    Follows(u64, u64),
}

/// Why leadership is given away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransferReason {
    Operator,
    Reach,
    FailBack,
    Shutdown,
    Removal,
    Disk,
}

impl TransferReason {
    /// The reason as a log has it.
    #[must_use]
    pub fn describe(self) -> &'static str {
        match self {
            Self::Operator => "an operator asked for it",
            Self::Reach => "more workers reach the other master",
            Self::FailBack => "the other master has a higher priority",
            Self::Shutdown => "this master is shutting down",
            Self::Removal => "this master is being removed",
            Self::Disk => "this master's disk does not answer",
        }
    }

    /// Whether no fail-back may undo the transfer.
    fn prevents_fail_back(self) -> bool {
        matches!(self, Self::Operator | Self::Reach)
    }
}

/// What another master last reported about itself.
#[derive(Clone, Copy, Debug)]
pub(super) struct PeerReport {
    pub(super) tick: u64,
    /// Its priority, once it has answered as a follower.
    pub(super) priority: Option<i64>,
}

impl Replica {
    /// Whether this replica leads and has handed out the first entry of its term.
    #[must_use]
    pub fn leads(&self) -> bool {
        !self.removed && self.is_leader() && self.leadership.said == Some(ReportedState::Leads(self.node.raft.term))
    }

    /// Notes a change of role. Comes before entries of the next leader are handed out.
    pub(super) fn note_role(&mut self) {
        let raft = &self.node.raft;
        let term = raft.term;
        if self.is_leader() {
            if self.leadership.own_first.is_none_or(|(of, _)| of != term) {
                self.leadership.own_first = Some((term, raft.raft_log.last_index()));
                self.leadership.elected_tick = self.ticks;
            }
            return;
        }
        let said = ReportedState::Follows(term, raft.leader_id);
        if self.leadership.said != Some(said) {
            let leader = Some(RaftId(raft.leader_id)).filter(|leader| leader.0 != 0);
            self.leadership.said = Some(said);
            self.out.push(Output::Tell(LogEvent::Follows { term, leader }));
        }
        self.leadership.own_first = None;
        self.leadership.transfer = None;
        self.reads.clear();
        self.snapshots_sent.clear();
        self.change = None;
        self.fail_back.lost_lead();
    }

    /// Announces that this replica is leader, once the first entry of its term has been handed out.
    pub(super) fn announce_lead(&mut self) {
        let Some((term, index)) = self.leadership.own_first else { return };
        if !self.removed && self.is_leader() && !self.leads() && self.window.handed() >= index {
            self.leadership.said = Some(ReportedState::Leads(term));
            self.out.push(Output::Tell(LogEvent::Leads { term }));
        }
    }

    /// This replica was removed. If it leads, as when it was elected between the two steps of its removal, it does no more.
    pub(super) fn stop(&mut self) {
        if self.leads() {
            self.out.push(Output::Tell(LogEvent::Follows { term: self.node.raft.term, leader: None }));
        }
        self.removed = true;
        self.out.push(Output::Removed);
    }

    pub(super) fn transfer_because(&mut self, to: RaftId, reason: TransferReason) {
        let is_voter = self.node.raft.prs().conf().voters().contains(to.0);
        if self.leads() && is_voter && to != self.config.id {
            self.begin_transfer(to, reason);
        }
    }

    fn begin_transfer(&mut self, to: RaftId, reason: TransferReason) {
        if self.node.raft.lead_transferee != Some(to.0) {
            self.out.push(Output::Transferring { to, reason });
        }
        self.leadership.transfer = Some(reason);
        self.node.transfer_leader(to.0);
    }

    /// Adds what raft-rs does not know to a message that leaves.
    pub(super) fn mark(&self, message: &mut Message) {
        self.report_reach(message);
        match message.get_msg_type() {
            MessageType::MsgTimeoutNow if self.leadership.transfer.is_some_and(TransferReason::prevents_fail_back) => {
                message.context = NO_FAIL_BACK.into();
            }
            MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse => {
                message.priority = self.config.priority;
            }
            _ => {}
        }
    }

    /// Records what a message reveals about its sender.
    pub(super) fn record_contact(&mut self, message: &Message) {
        let kind = message.get_msg_type();
        if kind == MessageType::MsgTimeoutNow && message.context == NO_FAIL_BACK {
            self.leadership.held = Some(message.term + 1);
        }
        if self.node.raft.prs().get(message.from).is_none() {
            return;
        }
        // A member that requests votes has no leader. It is alive, but the leader's messages do not reach it.
        if matches!(kind, MessageType::MsgRequestPreVote | MessageType::MsgRequestVote) {
            return;
        }
        let answers = matches!(kind, MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse);
        self.answered.extend(answers.then_some(message.from));
        let before = self.heard.get(&message.from).and_then(|heard| heard.priority);
        let priority = if answers { Some(message.priority) } else { before };
        self.heard.insert(message.from, PeerReport { tick: self.ticks, priority });
        let prs = self.node.raft.prs();
        self.heard.retain(|member, _| prs.get(*member).is_some());
    }

    /// Whether a member has sent anything other than vote requests within an election timeout.
    pub(super) fn is_healthy(&self, member: u64) -> bool {
        let since = |heard: &PeerReport| self.ticks - heard.tick;
        self.heard.get(&member).is_some_and(|heard| since(heard) <= self.config.election_ticks as u64)
    }

    /// Whether a member has confirmed anything at all to this leader.
    pub(super) fn has_answered(&self, member: u64) -> bool {
        self.node.raft.prs().get(member).is_some_and(|progress| progress.matched > 0)
    }

    /// Whether a member has nearly everything that this leader has.
    pub(super) fn is_caught_up(&self, member: u64) -> bool {
        let last = self.node.raft.raft_log.last_index();
        self.node.raft.prs().get(member).is_some_and(|progress| {
            progress.state != ProgressState::Snapshot && progress.matched + limits::RAFT_CAUGHT_UP_ENTRIES >= last
        })
    }

    /// This replica campaigns because it is the best of these masters.
    pub(super) fn note_contenders(&mut self, members: Vec<u64>) {
        self.leadership.contenders = Some(Contenders { term: self.node.raft.term + 1, tick: self.ticks, members });
    }

    /// Whether a member was present at the fast election that this replica has just won, and has answered it since.
    fn is_contender(&self, member: u64) -> bool {
        let is_recent = |contenders: &&Contenders| {
            contenders.term == self.node.raft.term && self.ticks - contenders.tick <= limits::FAST_ELECTION_GRACE_TICKS
        };
        let contenders = self.leadership.contenders.as_ref().filter(is_recent);
        contenders.is_some_and(|contenders| contenders.members.contains(&member)) && self.has_answered(member)
    }

    /// Gives leadership to a better master, if there has been one for long enough and no run is active.
    pub(super) fn consider_fail_back(&mut self) {
        let Some(rule) = self.config.fail_back else { return };
        let is_held = self.leadership.held == Some(self.node.raft.term);
        if !self.leads() || is_held || self.change.is_some() {
            return;
        }
        let candidates: Vec<Candidate> = self.voters().filter_map(|member| self.candidate(member)).collect();
        let activity = match self.is_run_active {
            true => Activity::Run,
            false if self.window.applied() < self.node.raft.raft_log.last_index() => Activity::Unknown,
            false => Activity::Idle,
        };
        if let Some(better) = self.fail_back.decide(rule, self.ticks, self.config.priority, activity, &candidates) {
            self.transfer_because(better, TransferReason::FailBack);
        }
    }

    /// Gives leadership away if the disk does not answer. A leader hands out only what it has written itself, so the
    /// group would stall with it, while its heartbeats, which need no disk, keep the others from electing another
    /// one. A transfer needs none either. A member that has written what this replica has not, has a disk that answers.
    /// Leadership stays here unless those can elect one of them: a vote of this replica would wait for its own disk.
    pub(super) fn give_up_stuck_disk(&mut self) {
        let is_patient = self.config.disk_timeout_ticks.is_none_or(|most| self.waits_for_disk() < most);
        if is_patient || !self.is_leader() || self.node.raft.lead_transferee.is_some() {
            return;
        }
        let group = self.node.raft.prs();
        let written = |member: u64| group.get(member).map_or(0, |progress| progress.matched);
        let own = written(self.config.id.0);
        let is_able = |member: &u64| written(*member) > own && self.is_healthy(*member);
        let able: Vec<u64> = self.voters().filter(is_able).collect();
        if !group.has_quorum(&able.iter().copied().collect()) {
            return;
        }
        if let Some(heir) = self.best_of(able.into_iter()) {
            // This includes a leader that could not write the first entry of its term, and so never announced its
            // leadership.
            self.begin_transfer(heir, TransferReason::Disk);
        }
    }

    /// The one with the highest priority of those members that are healthy and caught up.
    pub(super) fn best_of(&self, members: impl Iterator<Item = u64>) -> Option<RaftId> {
        let fit = members.filter_map(|member| self.candidate(member)).filter(|candidate| candidate.is_fit);
        fit.max_by_key(|candidate| (candidate.priority, candidate.id)).map(|candidate| candidate.id)
    }

    fn candidate(&self, member: u64) -> Option<Candidate> {
        let priority = self.heard.get(&member)?.priority?;
        let is_fit = self.is_healthy(member) && self.is_caught_up(member);
        Some(Candidate { id: RaftId(member), priority, is_fit, was_present: self.is_contender(member) })
    }

    /// The voters of the latest configuration but this replica, in order.
    pub(super) fn voters(&self) -> impl Iterator<Item = u64> + use<> {
        let conf = self.node.raft.prs().conf().to_conf_state();
        let mut voters: Vec<u64> = conf.voters.into_iter().filter(|id| *id != self.config.id.0).collect();
        voters.sort_unstable();
        voters.into_iter()
    }

    /// raft-rs waits forever for the response to a snapshot, but either may be lost. After a timeout, this makes it
    /// probe the follower's log.
    pub(super) fn give_up_silent_snapshots(&mut self) {
        let patience = 10 * self.config.election_ticks as u64;
        let now = self.ticks;
        let silent: Vec<u64> =
            self.snapshots_sent.iter().filter(|(_, since)| now - **since >= patience).map(|(to, _)| *to).collect();
        for member in silent {
            self.snapshots_sent.remove(&member);
            self.node.report_snapshot(member, SnapshotStatus::Finish);
        }
    }

    /// Members that were sent a snapshot and have not answered.
    #[must_use]
    pub fn awaited_answers(&self) -> Vec<RaftId> {
        self.snapshots_sent.keys().copied().map(RaftId).collect()
    }

    /// The snapshot for this member has not left in full: its timeout begins again.
    pub fn still_sending(&mut self, to: RaftId) {
        self.snapshots_sent.entry(to.0).and_modify(|since| *since = self.ticks);
    }

    /// Asks for a snapshot when the log has grown long, or when a follower needs one that is not there.
    pub(super) fn ask_for_snapshot(&mut self) {
        let since = self.node.store().snapshot_index();
        let handed = self.window.handed();
        self.snapshot_needed |= self.node.store().take_wanted();
        // A joiner can use only a snapshot that lists it, so the change that made it a member must be part of it.
        let useful = handed >= self.members.latest_index().max(since + 1);
        let is_needed = self.snapshot_needed && useful;
        let growth = LogGrowth { entries: handed.saturating_sub(since), bytes: self.window.bytes_since_snapshot() };
        let snapshot_bytes = self.node.store().latest_snapshot().map_or(0, |snapshot| snapshot.data.len());
        let is_long = growth.is_worth_a_snapshot(snapshot_bytes, self.config.snapshot_entries);
        if !self.snapshot_asked && (is_needed || is_long) {
            self.snapshot_asked = true;
            self.snapshot_needed = false;
            self.window.snapshot_asked();
            self.out.push(Output::Tell(LogEvent::SnapshotWanted));
        }
    }
}
