//! Decides whom a drill takes away, and which masters must be watched to measure it.

use std::cmp::Reverse;

use akrida_api::{ClusterStatus, Drill, FaultKind, MasterRole, MemberStatus, RunListed, run_id};
use akrida_model::ids::RunId;
use akrida_results::view::RunView;
use anyhow::{Context, bail, ensure};

/// Those whom a drill takes away, one after the other, and how.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Plan {
    pub(crate) nodes: Vec<String>,
    /// `None` for a leadership transfer.
    pub(crate) kind: Option<FaultKind>,
    /// Who is expected to lead afterwards.
    pub(crate) next_leader: String,
    /// The masters without which the drill cannot be measured.
    pub(crate) watched: Vec<String>,
}

impl Plan {
    pub(crate) fn new(drill: Drill, status: &ClusterStatus, leader: &str, run: Option<RunId>) -> anyhow::Result<Self> {
        check_quorum(drill, status)?;
        let mut followers: Vec<&MemberStatus> = status.members.iter().filter(|member| member.name != leader).collect();
        // A master without a vote cannot lead.
        followers.sort_by_key(|member| (member.role == MasterRole::Waiting, Reverse(member.priority), &member.name));
        let follower =
            || followers.first().map(|member| member.name.clone()).context("the cluster has one master only");
        let (nodes, kind) = match drill {
            Drill::Transfer => (vec![follower()?], None),
            Drill::KillLeader => (vec![leader.to_owned()], Some(FaultKind::Die)),
            Drill::PauseLeader => (vec![leader.to_owned()], Some(FaultKind::Freeze)),
            Drill::PartitionLeader => (vec![leader.to_owned()], Some(FaultKind::CutOff)),
            Drill::KillFollower => (vec![follower()?], Some(FaultKind::Die)),
            Drill::KillWorker => {
                // Without a run, only an idle worker: any other belongs to a run that was not named.
                let run = run.map(|run| run.to_string());
                let eligible = status.workers.iter().filter(|worker| worker.is_present() && worker.run == run);
                let worker = eligible.min_by_key(|worker| worker.users == 0);
                let missing =
                    || format!("there is no worker {}", run.as_ref().map_or("without a run", |_| "in the run"));
                (vec![worker.with_context(missing)?.name.clone()], Some(FaultKind::Die))
            }
            Drill::RollingRestart => {
                let others = followers.iter().rev().map(|member| member.name.clone());
                (others.chain([leader.to_owned()]).collect(), Some(FaultKind::Restart))
            }
            Drill::QuorumLoss => {
                // The leader is last, because it passes the other faults on, which takes a quorum.
                let quorum = status.quorum();
                let voters = followers.iter().rev().filter(|member| member.role != MasterRole::Waiting);
                let others = voters.take(quorum.voters - quorum.needed()).map(|member| member.name.clone());
                (others.chain([leader.to_owned()]).collect(), Some(FaultKind::CutOff))
            }
            Drill::Restore => bail!("it has no fault"),
        };
        let next_leader = if deposes(drill) { follower()? } else { leader.to_owned() };
        let watched = match drill {
            Drill::RollingRestart | Drill::QuorumLoss => {
                status.members.iter().map(|member| member.name.clone()).collect()
            }
            _ => vec![next_leader.clone()],
        };
        Ok(Self { nodes, kind, next_leader, watched })
    }
}

/// Fails if the drill would take the quorum away, and that is not its purpose.
fn check_quorum(drill: Drill, status: &ClusterStatus) -> anyhow::Result<()> {
    if matches!(drill, Drill::Transfer | Drill::KillWorker | Drill::QuorumLoss | Drill::Restore) {
        return Ok(());
    }
    let quorum = status.quorum();
    let (left, voters, needed) = (quorum.reachable.saturating_sub(1), quorum.voters, quorum.needed());
    ensure!(left >= needed, "the quorum would be lost: {left} of {voters} masters would remain, {needed} needed");
    Ok(())
}

fn list_active_runs(status: &ClusterStatus) -> Vec<&RunListed> {
    // A master of 0.1.0 reports only one.
    let of_first_release = status.run.iter().filter(|run| run.ended_unix_ms.is_none() && status.active_runs.is_empty());
    status.active_runs.iter().chain(of_first_release).collect()
}

pub(crate) fn check_active(status: &ClusterStatus, run: RunId) -> anyhow::Result<()> {
    ensure!(list_active_runs(status).iter().any(|active| run_id(&active.id) == Some(run)), "run {run} is not active");
    Ok(())
}

/// The run that drills measure: the named one, or the only active one.
pub(crate) fn choose_run(status: &ClusterStatus, named: Option<RunId>) -> anyhow::Result<Option<RunId>> {
    match (named, &list_active_runs(status)[..]) {
        (Some(named), _) => check_active(status, named).map(|()| Some(named)),
        (None, []) => Ok(None),
        (None, [only]) => Ok(run_id(&only.id)),
        (None, several) => {
            let runs: Vec<_> = several.iter().map(|run| format!("{} ({})", run.id, run.scenario)).collect();
            bail!("several runs are active; name one with --run: {}", runs.join(", "))
        }
    }
}

/// The part of a run's load that is lost for good with its worker, if it has one.
pub(crate) fn find_fixed_share(view: &RunView) -> Option<&'static str> {
    let counts_per_user = view.loads.iter().any(|load| load.iterations.is_some_and(|all| all.per_user.is_some()));
    let of_script = view.script.is_some().then_some("the share of a k6 script");
    of_script.or(counts_per_user.then_some("users with iterations_per_user"))
}

/// Whether another master leads after a drill.
pub(crate) fn deposes(drill: Drill) -> bool {
    !matches!(drill, Drill::KillFollower | Drill::KillWorker)
}

#[cfg(test)]
mod tests {
    use super::*;

    const OF_ONE_MASTER: [Drill; 5] =
        [Drill::KillLeader, Drill::PauseLeader, Drill::PartitionLeader, Drill::KillFollower, Drill::RollingRestart];

    /// `m0` leads. The masters after the voters wait to be admitted, and have the highest priorities.
    fn plan(drill: Drill, voters: usize, members: usize) -> Result<Plan, String> {
        let member = |at: usize| MemberStatus {
            name: format!("m{at}"),
            raft_id: String::new(),
            host: String::new(),
            port: 1,
            web_port: 2,
            priority: at as _,
            role: if at < voters { MasterRole::Follower } else { MasterRole::Waiting },
            match_index: None,
            lag: None,
            is_reachable: Some(true),
        };
        let status = ClusterStatus { members: (0..members).map(member).collect(), ..ClusterStatus::default() };
        Plan::new(drill, &status, "m0", None).map_err(|error| error.to_string())
    }

    #[test]
    fn a_drill_is_refused_unless_the_other_masters_keep_a_quorum() {
        let refusal = Err("the quorum would be lost: 1 of 2 masters would remain, 2 needed".to_owned());
        for drill in OF_ONE_MASTER {
            assert_eq!(plan(drill, 2, 2), refusal, "{drill}");
            assert_eq!(plan(drill, 2, 3), refusal, "{drill}, with a master that has no vote");
            assert!(plan(drill, 3, 3).is_ok(), "{drill}");
        }
        assert_eq!(plan(Drill::Transfer, 2, 2).expect("takes no master away").nodes, ["m1"]);
        assert_eq!(plan(Drill::QuorumLoss, 2, 2).expect("is meant to").nodes, ["m0"]);
    }

    #[test]
    fn a_master_without_a_vote_is_not_expected_to_lead() {
        for drill in [Drill::Transfer, Drill::KillLeader] {
            assert_eq!(plan(drill, 3, 4).expect("keeps a quorum").next_leader, "m2", "{drill}");
        }
    }
}
