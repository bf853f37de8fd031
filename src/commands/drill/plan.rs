//! Decides whom a drill takes away, and which masters must be watched to measure it.

use akrida_api::{ClusterStatus, Drill, FaultKind, MemberStatus};
use anyhow::Context;

/// Those whom a drill takes away, one after the other, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Plan {
    pub(super) nodes: Vec<String>,
    /// `None` for a leadership transfer.
    pub(super) kind: Option<FaultKind>,
    /// Who is expected to lead afterwards.
    pub(super) next_leader: String,
}

impl Plan {
    pub(super) fn new(drill: Drill, status: &ClusterStatus, leader: &str) -> anyhow::Result<Self> {
        let mut followers: Vec<&MemberStatus> = status.members.iter().filter(|member| member.name != leader).collect();
        followers.sort_by(|one, other| (other.priority, &one.name).cmp(&(one.priority, &other.name)));
        let follower =
            || followers.first().map(|member| member.name.clone()).context("the cluster has one master only");
        let (nodes, kind) = match drill {
            Drill::Transfer => (vec![follower()?], None),
            Drill::KillLeader => (vec![leader.to_owned()], Some(FaultKind::Die)),
            Drill::PauseLeader => (vec![leader.to_owned()], Some(FaultKind::Freeze)),
            Drill::PartitionLeader => (vec![leader.to_owned()], Some(FaultKind::CutOff)),
            Drill::KillFollower => (vec![follower()?], Some(FaultKind::Die)),
            Drill::KillWorker => {
                let mut present = status.workers.iter().filter(|worker| worker.is_present());
                (vec![present.next().context("there is no worker")?.name.clone()], Some(FaultKind::Die))
            }
            Drill::RollingRestart => {
                let others = followers.iter().rev().map(|member| member.name.clone());
                (others.chain([leader.to_owned()]).collect(), Some(FaultKind::Restart))
            }
        };
        let next_leader = if deposes(drill) { follower()? } else { leader.to_owned() };
        Ok(Self { nodes, kind, next_leader })
    }

    /// The masters without which the drill cannot be measured.
    pub(super) fn watched(&self) -> &[String] {
        if self.kind == Some(FaultKind::Restart) { &self.nodes } else { std::slice::from_ref(&self.next_leader) }
    }
}

/// Whether another master leads after a drill.
pub(super) fn deposes(drill: Drill) -> bool {
    !matches!(drill, Drill::KillFollower | Drill::KillWorker)
}
