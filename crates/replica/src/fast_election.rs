//! Elects a leader without waiting for an election timeout, when the group has none.
//!
//! The timeout protects a leader that is only slow. A master that has just started, or has lost its quorum, does not
//! know whether there is one, so while it has no leader it sends probes to the other voters. A leader answers a probe
//! with a heartbeat. Masters without a leader learn from the probes who else has none, and only the best of them
//! campaigns. That is an ordinary campaign with a pre-vote, and the timeouts keep running in case it fails.

use std::collections::BTreeMap;

use raft::StateRole;
use raft::eraftpb::{Message, MessageType};

use crate::inputs::Replica;
use crate::limits::{FAST_ELECTION_GRACE_TICKS, PROBE_EVERY_TICKS, PROBE_VALID_TICKS};

/// Marks a pre-vote request as a probe. Release 0.1.0 answers it as a pre-vote request, which changes nothing.
const PROBE: &[u8] = b"probe";

/// Orders masters as their votes do: the greatest gets the votes of all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    log_term: u64,
    log_index: u64,
    priority: i64,
    id: u64,
}

/// Another master's request for votes.
#[derive(Clone, Copy, Debug)]
struct Election {
    candidate: u64,
    term: u64,
    tick: u64,
}

/// What a replica has learned since it last had a leader.
#[derive(Debug, Default)]
pub(super) struct FastElection {
    /// The other voters that have no leader, each with the tick of its last probe.
    present: BTreeMap<u64, (Rank, u64)>,
    /// The tick since which they and this replica are a quorum.
    quorum_since: Option<u64>,
    /// An election that is under way, as during a leadership transfer. It gets a whole timeout.
    election: Option<Election>,
    next_probe: u64,
}

pub(super) fn is_probe(message: &Message) -> bool {
    message.get_msg_type() == MessageType::MsgRequestPreVote && message.context == PROBE
}

impl Replica {
    /// Another master has no leader.
    pub(super) fn receive_probe(&mut self, probe: &Message) {
        if !self.node.raft.prs().conf().voters().contains(probe.from) {
            return;
        }
        if self.is_leader() {
            return self.node.ping();
        }
        let rank = Rank { log_term: probe.log_term, log_index: probe.index, priority: probe.priority, id: probe.from };
        self.fast_election.present.insert(probe.from, (rank, self.ticks));
        // A candidate sends no probes, so this one has given up.
        self.fast_election.election.take_if(|election| election.candidate == probe.from && election.term < probe.term);
    }

    /// Notes a request for votes that raft-rs has accepted the term of.
    pub(super) fn note_election(&mut self, candidate: u64, term: u64) {
        if term == self.node.raft.term {
            self.fast_election.election = Some(Election { candidate, term, tick: self.ticks });
        }
    }

    /// Called with every tick: probes while there is no leader, and campaigns when it is this replica's turn.
    pub(super) fn tick_fast_election(&mut self) {
        let raft = &self.node.raft;
        let has_leader = raft.leader_id != 0 && raft.election_elapsed < self.config.election_ticks;
        if has_leader || raft.state == StateRole::Candidate || !raft.promotable() {
            self.fast_election = FastElection::default();
            return;
        }
        self.expire_probes();
        if self.ticks < self.fast_election.next_probe {
            return;
        }
        self.fast_election.next_probe = self.ticks + PROBE_EVERY_TICKS;
        self.send_probes();
        if self.is_own_turn() {
            self.note_contenders(self.fast_election.present.keys().copied().collect());
            // It fails only for messages of other kinds.
            let _ = self.node.campaign();
        }
    }

    fn expire_probes(&mut self) {
        let (now, probes) = (self.ticks, &mut self.fast_election);
        probes.present.retain(|_, (_, tick)| now - *tick <= PROBE_VALID_TICKS);
        probes.election.take_if(|election| now - election.tick >= self.config.election_ticks as u64);
        let present = probes.present.keys().copied().chain([self.config.id.0]).collect();
        let has_quorum = self.node.raft.prs().has_quorum(&present);
        probes.quorum_since = has_quorum.then(|| probes.quorum_since.unwrap_or(now));
    }

    /// A voter that is absent may be the leader, or a better master that is just starting: it gets a grace period.
    fn is_own_turn(&self) -> bool {
        let probes = &self.fast_election;
        let Some(since) = probes.quorum_since else { return false };
        let grace = FAST_ELECTION_GRACE_TICKS.min(self.config.election_ticks as u64);
        let is_complete = self.other_voters().iter().all(|voter| probes.present.contains_key(voter));
        let is_best = probes.present.values().all(|(rank, _)| *rank < self.rank());
        (is_complete || self.ticks - since >= grace) && is_best && probes.election.is_none() && self.writes.is_empty()
    }

    fn send_probes(&mut self) {
        let rank = self.rank();
        let probe = |to| Message {
            msg_type: MessageType::MsgRequestPreVote,
            from: rank.id,
            to,
            term: self.node.raft.term + 1,
            log_term: rank.log_term,
            index: rank.log_index,
            priority: rank.priority,
            context: PROBE.into(),
            ..Message::default()
        };
        let probes = self.other_voters().into_iter().map(probe).collect();
        self.send(probes);
    }

    fn rank(&self) -> Rank {
        let log = &self.node.raft.raft_log;
        let (priority, id) = (self.config.priority, self.config.id.0);
        Rank { log_term: log.last_term(), log_index: log.last_index(), priority, id }
    }

    /// In order, and of both halves of a joint configuration.
    fn other_voters(&self) -> Vec<u64> {
        let voters = self.node.raft.prs().conf().voters().ids();
        let mut others: Vec<u64> = voters.iter().filter(|id| *id != self.config.id.0).collect();
        others.sort_unstable();
        others
    }
}
