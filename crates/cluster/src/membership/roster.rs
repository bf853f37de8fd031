//! The masters that the replicated state lists, with their addresses.

use akrida_model::ids::RaftId;
use akrida_replica::status::MemberStatus;
use akrida_state::member::Member;

/// The id of a master that is listed and has not joined the group yet.
pub const NOT_JOINED: RaftId = RaftId(0);

/// The master of this name, with this id. The configuration takes precedence over the state.
#[must_use]
pub fn find(name: &str, id: RaftId, configured: &[Member], listed: &[Member]) -> Option<Member> {
    let member = configured.iter().chain(listed).find(|member| &*member.name == name)?;
    Some(Member { id, ..member.clone() })
}

/// The masters that the state should list: the members of the group, and those that have yet to join.
#[must_use]
pub fn reconcile(group: &[MemberStatus], configured: &[Member], listed: &[Member]) -> Vec<Member> {
    let named = group.iter().filter_map(|member| Some((member.name.as_deref()?, member.id)));
    let mut wanted: Vec<Member> = named.filter_map(|(name, id)| find(name, id, configured, listed)).collect();
    let is_in = |member: &&Member| group.iter().any(|other| other.name.as_ref() == Some(&member.name));
    wanted.extend(listed.iter().filter(|member| member.id == NOT_JOINED && !is_in(member)).cloned());
    wanted.sort_by(|one, other| one.name.cmp(&other.name));
    wanted
}

pub(super) fn is_awaited(member: &Member, name: &str) -> bool {
    &*member.name == name && member.id == NOT_JOINED
}
