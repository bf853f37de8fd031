//! Decides whom a drill takes away, and which masters must be watched to measure it.

use akrida_api::{ClusterStatus, Drill, FaultKind, MasterRole, MemberStatus, run_id};
use akrida_model::ids::RunId;
use akrida_results::view::RunView;
use anyhow::{Context, bail};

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

/// The run that drills measure: the named one, or the only active one.
pub(crate) fn choose_run(status: &ClusterStatus, named: Option<RunId>) -> anyhow::Result<Option<RunId>> {
    // A master of 0.1.0 reports only one.
    let of_first_release = status.run.iter().filter(|run| run.ended_unix_ms.is_none() && status.active_runs.is_empty());
    let active: Vec<_> = status.active_runs.iter().chain(of_first_release).collect();
    match (named, &active[..]) {
        (Some(named), _) if active.iter().any(|run| run_id(&run.id) == Some(named)) => Ok(Some(named)),
        (Some(named), _) => bail!("run {named} is not active"),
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
