//! Masters and groups for unit tests.

use akrida_model::ids::{Incarnation, RaftId};
use akrida_replica::status::{MemberStatus, ReplicaStatus, Role};
use akrida_wire::handshake::PeerHello;

pub(crate) fn voter(name: &str, id: u64) -> MemberStatus {
    let name = Some(name.into());
    MemberStatus { id: RaftId(id), name, is_voter: true, matched: None, lag: None, is_healthy: true, priority: None }
}

pub(crate) fn learner(name: &str, id: u64) -> MemberStatus {
    MemberStatus { is_voter: false, ..voter(name, id) }
}

/// The status of the first of these members, which leads.
pub(crate) fn leader_of(members: Vec<MemberStatus>) -> ReplicaStatus {
    ReplicaStatus {
        id: members[0].id,
        role: Role::Leader,
        leads: true,
        term: 1,
        leader: Some(members[0].id),
        commit: 0,
        applied: 0,
        last_index: 0,
        snapshot_index: 0,
        priority: 0,
        is_changing: false,
        members,
    }
}

/// The status of `a`, which leads `b` and `c`. Their ids are 1, 2 and 3.
pub(crate) fn leader_of_three() -> ReplicaStatus {
    leader_of(vec![voter("a", 1), voter("b", 2), voter("c", 3)])
}

pub(crate) fn hello(name: &str, incarnation: u64, command: Option<u64>) -> PeerHello {
    PeerHello {
        name: name.into(),
        raft_id: RaftId(1),
        host: "h".into(),
        port: 1,
        cluster: None,
        incarnation: Incarnation(incarnation),
        newest_version: 1,
        command,
    }
}
