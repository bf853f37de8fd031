//! Distinguishes an outage from an election, and records when each leader was last seen.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use akrida_config::limits::WEB_HOLD;
use akrida_storage::status::{MemberStatus, RaftStatus};
use akrida_wire::handshake::PeerHello;

/// Terms whose leader is remembered; more than the replicated state has elections.
const TERMS_MAX: usize = 256;

/// What one master has observed of its group since it started.
#[derive(Debug)]
pub(crate) struct QuorumWatch {
    /// Longer than any election that ends.
    election_max: Duration,
    /// Since when an election could have ended, and has not.
    leaderless_since: Option<Instant>,
    /// Since when this master is connected to neither a leader nor a majority.
    isolated_since: Option<Instant>,
    leader_seen_unix_ms: BTreeMap<u64, u64>,
}

impl QuorumWatch {
    pub(crate) fn new(election_max: Duration) -> Self {
        Self { election_max, leaderless_since: None, isolated_since: None, leader_seen_unix_ms: BTreeMap::new() }
    }

    /// Records the state of the group, and returns how long it has been out of service if that is no failover.
    pub(crate) fn observe(&mut self, now: Instant, has_leader: bool, is_isolated: bool) -> Option<Duration> {
        if self.isolated_since.is_some() && !is_isolated {
            // Masters are back: their election gets its full time.
            self.leaderless_since = None;
        }
        self.leaderless_since = (!has_leader).then(|| self.leaderless_since.unwrap_or(now));
        self.isolated_since = is_isolated.then(|| self.isolated_since.unwrap_or(now));
        let beyond = |since: Option<Instant>, limit| since.map(|since| now - since).filter(|lasted| *lasted >= limit);
        beyond(self.leaderless_since, self.election_max).max(beyond(self.isolated_since, WEB_HOLD))
    }

    pub(crate) fn record_leader(&mut self, term: u64, seen_unix_ms: u64) {
        self.leader_seen_unix_ms.insert(term, seen_unix_ms);
        if self.leader_seen_unix_ms.len() > TERMS_MAX {
            self.leader_seen_unix_ms.pop_first();
        }
    }

    /// When the leader of a term was last seen, if this master ran then.
    pub(crate) fn leader_seen_unix_ms(&self, term: u64) -> Option<u64> {
        self.leader_seen_unix_ms.get(&term).copied()
    }
}

/// Whether a member is another master that has no connection to this one.
pub(crate) fn is_disconnected(member: &MemberStatus, raft: &RaftStatus, connected: &[PeerHello]) -> bool {
    member.id != raft.id && member.name.as_ref().is_some_and(|name| connected.iter().all(|peer| peer.name != *name))
}

/// Whether this master is connected to neither a leader nor a majority. Connections show that long before a long
/// election timeout does.
pub(crate) fn is_isolated(raft: &RaftStatus, connected: &[PeerHello]) -> bool {
    let Some(group) = &raft.group else { return false };
    let is_connected = |member: &&MemberStatus| !is_disconnected(member, raft, connected);
    let follows = raft.leader().filter(is_connected).is_some_and(|leader| leader.id != raft.id);
    let voters = group.members.iter().filter(|member| member.is_voter);
    !follows && voters.clone().filter(is_connected).count() <= voters.count() / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The outage in seconds after each observation of (second, has a leader, is isolated).
    fn outages<const N: usize>(observations: [(u64, bool, bool); N]) -> [Option<u64>; N] {
        let (start, mut watch) = (Instant::now(), QuorumWatch::new(Duration::from_secs(10)));
        observations.map(|(second, has_leader, is_isolated)| {
            watch.observe(start + Duration::from_secs(second), has_leader, is_isolated).map(|lasted| lasted.as_secs())
        })
    }

    #[test]
    fn an_election_is_no_outage_unless_it_never_ends() {
        let seen = outages([(0, false, false), (9, false, false), (10, false, false), (11, true, false)]);
        assert_eq!(seen, [None, None, Some(10), None]);
    }

    #[test]
    fn a_lost_majority_is_an_outage_before_the_leader_is_missed() {
        assert_eq!(outages([(0, true, true), (4, true, true), (5, true, true)]), [None, None, Some(5)]);
        assert_eq!(outages([(0, true, true), (4, true, false), (5, true, true)]), [None; 3]);
    }

    #[test]
    fn masters_that_return_get_time_for_an_election() {
        let seen = outages([(0, false, true), (60, false, true), (61, false, false), (71, false, false)]);
        assert_eq!(seen, [None, Some(60), None, Some(10)]);
    }
}
