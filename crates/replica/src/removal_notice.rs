//! Notifies a member that it was removed.
//!
//! A leader that has applied a removal forgets the member, which at best has learned that the entry exists, not that it
//! is committed. It would request votes forever. So the leader sends it a few removal notices.

use raft::eraftpb::{Message, MessageType};
use raft::{GetEntriesContext, Storage};

use crate::inputs::Replica;
use crate::limits;
use crate::members::ids;

/// How many times the leader sends the notice.
const TIMES: u32 = 5;

/// A member that was removed.
#[derive(Clone, Copy, Debug)]
pub(super) struct RemovalNotice {
    to: u64,
    /// The last entry that it had confirmed.
    matched: u64,
    /// The entry that removed it.
    removal: u64,
    times_left: u32,
}

impl Replica {
    /// Who will be gone if one of the entries that are about to be applied removes it: what each had confirmed.
    pub(super) fn confirmed(&self) -> Vec<(u64, u64)> {
        let prs = self.node.raft.prs();
        let conf = prs.conf().to_conf_state();
        let others = ids(&conf).filter(|id| self.is_leader() && *id != self.config.id.0);
        others.filter_map(|id| Some((id, prs.get(id)?.matched))).collect()
    }

    /// An entry was applied; of those who were members before it, some may be gone.
    pub(super) fn send_removal_notice(&mut self, before: &[(u64, u64)], removal: u64) {
        let prs = self.node.raft.prs();
        let gone = before.iter().filter(|(id, _)| prs.get(*id).is_none());
        let notices: Vec<RemovalNotice> = gone
            .map(|(to, matched)| RemovalNotice { to: *to, matched: *matched, removal, times_left: TIMES })
            .collect();
        self.removal_notices.extend(notices);
    }

    /// Resends the notice to removed members. Called on every tick.
    pub(super) fn resend_removal_notices(&mut self) {
        if !self.is_leader() {
            self.removal_notices.clear();
        }
        if !self.ticks.is_multiple_of(self.config.heartbeat_ticks as u64) {
            return;
        }
        let mut notices = std::mem::take(&mut self.removal_notices);
        let messages = notices.iter().flat_map(|notice| self.removal_for(notice)).collect();
        notices.iter_mut().for_each(|notice| notice.times_left -= 1);
        notices.retain(|notice| notice.times_left > 0);
        self.removal_notices = notices;
        self.send(messages);
    }

    /// What it lacks for all that the leader knows, and the removal alone in case it has the rest already.
    fn removal_for(&self, notice: &RemovalNotice) -> Vec<Message> {
        let befores = [notice.matched.min(notice.removal - 1), notice.removal - 1];
        befores.into_iter().filter_map(|before| self.append_for(notice, before)).collect()
    }

    fn append_for(&self, notice: &RemovalNotice, before: u64) -> Option<Message> {
        let log = self.node.store();
        let most = Some(limits::RAFT_MESSAGE_BYTES_MAX);
        let context = GetEntriesContext::empty(false);
        let entries = log.entries(before + 1, notice.removal + 1, most, context).ok()?;
        Some(Message {
            msg_type: MessageType::MsgAppend,
            to: notice.to,
            from: self.config.id.0,
            term: self.node.raft.term,
            log_term: log.term(before).ok()?,
            index: before,
            entries: entries.into(),
            commit: notice.removal,
            ..Message::default()
        })
    }
}
