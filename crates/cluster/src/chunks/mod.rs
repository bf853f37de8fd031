//! Replicates the chunks of large data files, which masters keep beside the log.
//!
//! A majority of the masters has a chunk on disk before anything that names it is committed. The others fetch it once
//! they have applied that, and so do masters that join later.
//!
//! - [`Replication`] sends chunks to the voters until a majority has them
//! - [`Gathering`] fetches missing chunks from the other masters
//! - [`Reconciler`] decides when to fetch what the state names, and when to remove the rest
//! - [`answer`] serves the requests of other masters

mod gathering;
mod reconciler;
mod replication;
mod serving;

use std::sync::Arc;

use akrida_replica::status::{MemberStatus, ReplicaStatus};

pub use gathering::{Fetch, Gathering, Unobtainable};
pub use reconciler::{Inventory, Reconciler};
pub use replication::{Query, Replication, ReplicationError, Request};
pub use serving::{ChunkDisk, answer};

/// The masters that may have a chunk, in the order in which they are asked.
#[must_use]
pub fn sources(group: Option<&ReplicaStatus>) -> Vec<Arc<str>> {
    others(group).map(name).collect()
}

fn others(group: Option<&ReplicaStatus>) -> impl Iterator<Item = &MemberStatus> {
    group.into_iter().flat_map(|group| group.members.iter().filter(|member| member.id != group.id))
}

/// A member whose name is unknown cannot be asked, but counts all the same.
fn name(member: &MemberStatus) -> Arc<str> {
    member.name.clone().unwrap_or_default()
}
