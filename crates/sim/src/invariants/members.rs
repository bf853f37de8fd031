//! K: a membership change that was acknowledged has taken effect, it takes no other master's vote, and it leaves no
//! master with two votes, which would count a lost disk towards the quorum.

use std::collections::BTreeSet;

use akrida_model::ids::RaftId;
use akrida_replica::change::MemberChange;
use akrida_replica::status::ReplicaStatus;

use super::report::Invariant;

/// A master with this status acknowledges a change.
pub(crate) fn check_acknowledged(
    status: &ReplicaStatus,
    added: Option<RaftId>,
    removed: Option<RaftId>,
) -> Result<(), (Invariant, String)> {
    if let Some(added) = added.filter(|added| !is_voter(status, *added)) {
        return Err((Invariant::K, format!("adding {added} is acknowledged, and it has no vote")));
    }
    match removed.filter(|removed| status.members.iter().any(|member| member.id == *removed)) {
        Some(removed) => Err((Invariant::K, format!("removing {removed} is acknowledged, and it is a member"))),
        None => Ok(()),
    }
}

/// The status of a leader that is between changes. `untouched` are the masters that no pending change is about.
pub(crate) fn check_voters(
    status: &ReplicaStatus,
    mut untouched: impl Iterator<Item = RaftId>,
) -> Result<(), (Invariant, String)> {
    if let Some(master) = untouched.find(|master| !is_voter(status, *master)) {
        return Err((Invariant::K, format!("{master} has lost its vote, which nobody asked for")));
    }
    let mut names = BTreeSet::new();
    let mut voters = status.members.iter().filter(|member| member.is_voter).filter_map(|member| member.name.as_ref());
    match voters.find(|name| !names.insert(*name)) {
        Some(name) => Err((Invariant::K, format!("{name} has two votes"))),
        None => Ok(()),
    }
}

fn is_voter(status: &ReplicaStatus, id: RaftId) -> bool {
    status.members.iter().any(|member| member.id == id && member.is_voter)
}

/// Y: a change that was accepted leaves a majority that is not down.
pub(crate) fn check_quorum(
    status: &ReplicaStatus,
    change: &MemberChange,
    is_down: impl Fn(RaftId) -> bool,
) -> Result<(), (Invariant, String)> {
    let staying = status.members.iter().filter(|member| member.is_voter && !change.remove.contains(&member.id));
    let (down, up): (Vec<_>, Vec<_>) = staying.map(|member| member.id).partition(|id| is_down(*id));
    if up.len() + change.add.len() > down.len() {
        return Ok(());
    }
    Err((Invariant::Y, format!("{change:?} is accepted while {down:?} are down")))
}
