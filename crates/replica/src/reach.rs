//! Moves leadership away from a master that the workers cannot reach.
//!
//! A follower reports the workers that reach it and not the leader. If they are more than the leader has, it takes over.
//! Each such transfer gains workers, so leadership never goes back and forth.

use akrida_model::ids::RaftId;
use raft::eraftpb::{Message, MessageType};

use crate::Replica;
use crate::leadership::TransferReason;

/// The workers of a leader, or those of a follower that lack the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// The term in which they were counted.
    pub term: u64,
    pub workers: u64,
}

impl Replica {
    /// Sets this master's count.
    pub fn set_reach(&mut self, reach: Reach) {
        self.reach = reach;
    }

    /// Raft, and so a master of 0.2.0, ignores this field of a heartbeat's response.
    pub(super) fn report_reach(&self, message: &mut Message) {
        if message.get_msg_type() == MessageType::MsgHeartbeatResponse && message.term == self.reach.term {
            message.reject_hint = self.reach.workers;
        }
    }

    pub(super) fn compare_reach(&mut self, message: &Message) {
        let is_current = [message.term, self.reach.term] == [self.node.raft.term; 2];
        let is_better =
            message.get_msg_type() == MessageType::MsgHeartbeatResponse && message.reject_hint > self.reach.workers;
        if is_current && is_better && self.node.raft.lead_transferee.is_none() && self.is_caught_up(message.from) {
            self.transfer_because(RaftId(message.from), TransferReason::Reach);
        }
    }
}
