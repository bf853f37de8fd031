//! What a master knows of its Raft group, and the states of the group that a change waits for.

use std::sync::Arc;

use akrida_model::ids::RaftId;
use akrida_replica::change::MemberChange;
use akrida_replica::status::{MemberStatus, ReplicaStatus};
use akrida_replica::stored::NamedMember;
use akrida_wire::handshake::PeerHello;

use super::ChangeError;

/// The group, as one master sees it now.
#[derive(Clone, Copy, Debug)]
pub struct Group<'a> {
    /// The status of its replica; `None` before it belongs to a cluster.
    pub status: Option<&'a ReplicaStatus>,
    /// Masters with an empty data directory that ask to join.
    pub joiners: &'a [NamedMember],
    /// The other masters that are connected.
    pub peers: &'a [PeerHello],
    /// The names in its configuration.
    pub configured: &'a [Arc<str>],
}

impl<'a> Group<'a> {
    fn members(&self) -> impl Iterator<Item = &'a MemberStatus> + use<'a> {
        self.status.into_iter().flat_map(|status| &status.members)
    }

    pub(super) fn member(&self, name: &str) -> Result<&'a MemberStatus, ChangeError> {
        self.members().find(|member| member.name.as_deref() == Some(name)).ok_or_else(|| {
            let names: Vec<_> = self.members().filter_map(|member| member.name.as_deref()).collect();
            ChangeError::Impossible(format!("unknown master {name}; there are {}", names.join(", ")))
        })
    }

    pub(super) fn joiner(&self, name: &str) -> Option<&'a NamedMember> {
        self.joiners.iter().find(|joiner| &*joiner.name == name)
    }

    pub(super) fn has_healthy_voter(&self, name: &str) -> bool {
        self.members().any(|member| member.name.as_deref() == Some(name) && member.is_voter && member.is_healthy)
    }
}

/// A state of the group to wait for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Goal {
    /// This member leads.
    Leader(RaftId),
    /// A master of this name asks to join.
    Joiner(Arc<str>),
    /// This member has a vote.
    Voter(RaftId),
    /// This master is no member.
    Removed(RaftId),
    /// The old member is gone, or the new one has a vote.
    Replaced {
        /// `None` if no member had the name.
        old: Option<RaftId>,
        /// `None` if it no longer asks to join, because it is a learner already.
        new: Option<RaftId>,
    },
}

impl Goal {
    /// Whether the group has reached it.
    #[must_use]
    pub fn is_reached(&self, status: Option<&ReplicaStatus>, joiners: &[NamedMember]) -> bool {
        let member = |id: RaftId| status?.members.iter().find(|member| member.id == id);
        let is_voter = |id| member(id).is_some_and(|member| member.is_voter);
        match *self {
            Self::Leader(id) => status.and_then(|status| status.leader) == Some(id) && member(id).is_some(),
            Self::Joiner(ref name) => joiners.iter().any(|joiner| joiner.name == *name),
            Self::Voter(id) => is_voter(id),
            Self::Removed(id) => member(id).is_none(),
            Self::Replaced { old, new } => old.is_some_and(|old| member(old).is_none()) || new.is_some_and(is_voter),
        }
    }
}

/// The change that puts a master in place of all other members of its name. `joiner` is its id if it asks to join.
/// `None` if no master of that name is waiting.
#[must_use]
pub fn plan_replacement(name: &Arc<str>, joiner: Option<RaftId>, members: &[MemberStatus]) -> Option<MemberChange> {
    let namesakes = || members.iter().filter(|member| member.name.as_ref() == Some(name));
    // A change of leader may have left it half-way, as a learner that no longer asks.
    let id = joiner.or_else(|| namesakes().find(|member| !member.is_voter).map(|member| member.id))?;
    let remove = namesakes().map(|member| member.id).filter(|other| *other != id).collect();
    Some(MemberChange { add: vec![NamedMember { id, name: Arc::clone(name) }], remove })
}
