//! What `akrida cluster status` warns of.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::WorkerStatus;
use akrida_api::cluster::HEARS_NO_LEADER;
use akrida_cluster::coordinator::Now;
use akrida_cluster::limits::OCCURRENCE_DELAY_MAX;
use akrida_config::NodeConfig;
use akrida_coordinator::messages::CoordinatorSnapshot;
use akrida_os::wall_clock::now_unix_ms;
use akrida_storage::status::{MemberStatus, Phase, RaftStatus};
use akrida_telemetry::monitoring::resources::{Limit, Use};
use akrida_text::excerpt::summary;
use akrida_wire::refused::RefusedCaller;

use super::{Links, Observation};
use crate::limits;

/// All that is wrong, or soon will be, as far as this master knows.
pub(crate) fn warnings(raft: &RaftStatus, nodes: &[NodeConfig], seen: &Observation, links: &Links) -> Vec<String> {
    let mut warnings = of_group(raft, nodes, &links.troubles);
    warnings.extend(of_workers(seen));
    warnings.extend_from_slice(&seen.warnings);
    warnings.extend(of_callers(&links.refused));
    warnings.extend(seen.workers.iter().filter(|worker| worker.is_present()).flat_map(near_limits));
    warnings
}

/// Masters that are missing, wait or are too many.
fn of_group(raft: &RaftStatus, nodes: &[NodeConfig], troubles: &BTreeMap<Arc<str>, String>) -> Vec<String> {
    let mut warnings = Vec::new();
    match &raft.phase {
        Phase::Waiting(reason) => warnings.push(reason.clone()),
        Phase::Removed => warnings.push("this master was removed from the cluster and exits".to_owned()),
        Phase::Starting | Phase::Running | Phase::Stopped => {}
    }
    let members = raft.group.as_ref().map(|group| &group.members[..]).unwrap_or_default();
    let is_member = |name: &str| members.iter().any(|member| member.name.as_deref() == Some(name));
    let waits = |name: &str| raft.joiners.iter().any(|joiner| &*joiner.name == name);
    if raft.group.is_some() {
        let rejected_peers = nodes.iter().filter(|node| !is_member(&node.name) && !waits(&node.name));
        warnings.extend(rejected_peers.map(|node| {
            format!(
                "{0} is in the configuration of {1} but is not a member: remove it there, or start it with an empty \
                 data directory and run 'akrida cluster replace {0}'",
                node.name, raft.name
            )
        }));
        warnings.extend(quorum(raft, members));
        warnings.extend(even_number(members));
        // The leader is in contact with every master. Without a leader, an unreachable master may be the cause.
        let (leads, hears_none) = (raft.leads(), raft.leader().is_none());
        let silent = members.iter().filter(|member| hears_none || (leads && !member.is_healthy));
        let known = silent.filter_map(|member| troubles.get_key_value(member.name.as_deref()?));
        warnings.extend(known.map(|(name, why)| format!("{name}: {why}")));
    }
    warnings.extend(of_joiners(raft, members, troubles));
    warnings
}

/// Masters that wait with an empty data directory, and what to do about them.
fn of_joiners(raft: &RaftStatus, members: &[MemberStatus], troubles: &BTreeMap<Arc<str>, String>) -> Vec<String> {
    let waits = |member: &&MemberStatus| raft.joiners.iter().any(|joiner| Some(&joiner.name) == member.name.as_ref());
    let voters = members.iter().filter(|member| member.is_voter);
    let (all, emptied) = (voters.clone().count(), voters.filter(waits).count());
    if raft.leader().is_none() && emptied > 0 && all - emptied <= all / 2 {
        return vec![format!(
            "{emptied} of {all} masters have an empty data directory, so no leader can be elected to add them: save \
             what is left with 'akrida cluster snapshot', and begin a new cluster with 'akrida cluster restore'"
        )];
    }
    let one = |name: &str| match troubles.get(name) {
        None => format!("{name} waits with an empty data directory; run 'akrida cluster replace {name}'"),
        // It can connect and would be admitted, but would never be notified of that.
        Some(why) => format!(
            "{name} waits with an empty data directory, and {0} cannot reach it at its address: {why}; if it has \
             moved, write its new address into the configuration of all masters, and restart them one at a time",
            raft.name
        ),
    };
    raft.joiners.iter().map(|joiner| one(&joiner.name)).collect()
}

/// One master more costs as much and survives no more.
fn even_number(members: &[MemberStatus]) -> Option<String> {
    let voters = members.iter().filter(|member| member.is_voter).count();
    (voters > 0 && voters.is_multiple_of(2)).then(|| {
        let (survives, fewer) = ((voters - 1) / 2, voters - 1);
        format!(
            "an even number of masters ({voters}) survives the loss of {survives}, as {fewer} would; use an odd number"
        )
    })
}

/// Who does not answer, and what that means for the cluster.
fn quorum(raft: &RaftStatus, members: &[MemberStatus]) -> Option<String> {
    let voters = members.iter().filter(|member| member.is_voter);
    let (all, healthy) = (voters.clone().count(), voters.filter(|member| member.is_healthy).count());
    let needed = all / 2 + 1;
    if raft.leader().is_none() {
        return Some(format!("{HEARS_NO_LEADER}: an election needs {needed} of the {all} masters"));
    }
    let name = |member: &MemberStatus| member.name.as_deref().unwrap_or("a master without a name").to_owned();
    let silent: Vec<String> = members.iter().filter(|member| !member.is_healthy).map(name).collect();
    if !raft.leads() || silent.is_empty() {
        return None;
    }
    let more = match healthy.checked_sub(needed) {
        None => "the quorum is lost".to_owned(),
        Some(0) => "the loss of one more stops the cluster".to_owned(),
        Some(spare) => format!("the cluster survives the loss of {spare} more"),
    };
    let (silent, verb) = (silent.join(", "), if silent.len() == 1 { "does" } else { "do" });
    Some(format!("{silent} {verb} not answer; {healthy} of {all} masters do, and {more}"))
}

/// Workers that take no part, and why.
fn of_workers(seen: &Observation) -> Vec<String> {
    let left_out =
        seen.excluded.iter().map(|(worker, reason)| format!("{worker} was excluded from the run: {}", summary(reason)));
    let twice = seen.contested.iter().map(|worker| {
        format!("node id {worker} is in use by another process; a second process with that id is rejected")
    });
    left_out.chain(twice).collect()
}

/// Callers that were rejected.
fn of_callers(refused: &[RefusedCaller]) -> Vec<String> {
    let shown = refused.iter().take(limits::REFUSED_SHOWN_MAX);
    let told = shown.map(|RefusedCaller { caller, reason, times }| match times {
        1 => format!("a connection was not accepted: {caller}: {reason}"),
        times => format!("{times} connections were not accepted: {caller}: {reason}"),
    });
    let more = refused.len().saturating_sub(limits::REFUSED_SHOWN_MAX);
    told.chain((more > 0).then(|| format!("and {more} more peers were rejected"))).collect()
}

/// What a worker is near to using up.
fn near_limits(worker: &WorkerStatus) -> Vec<String> {
    let memory = worker.memory_bytes.zip(worker.memory_limit_bytes).map(|(used, limit)| Use {
        limit: Limit::memory(limit, "its memory_limit", "it starts no more users"),
        used: used as f64 / 1e6,
    });
    let users = worker.users_max.map(|most| Use { limit: users_limit(most), used: worker.users as f64 });
    memory.into_iter().chain(users).filter_map(|one| one.warning(&worker.name)).collect()
}

/// A bound on the users of a worker.
fn users_limit(most: u64) -> Limit {
    let beyond = "other workers must run them";
    Limit { says: "runs {} users", unit: "", name: "its max_users", beyond, most: most as f64 }
}

/// Workers above their `cpu_limit`, and schedules that do not run.
pub(super) fn of_state(snapshot: &CoordinatorSnapshot<'_>, now: Now) -> Vec<String> {
    let workers = snapshot.core.into_iter().flat_map(|core| core.workers_view(now, snapshot.state));
    let running = workers.filter(|one| one.run.is_some());
    let of_cpu = running.filter_map(|one| {
        Use::above_cpu_limit(one.vitals?.cpu_millis, one.profile.cpu_limit_millis?)?.warning(&one.worker.0)
    });
    let active = snapshot.state.schedules().iter().filter(|(_, schedule)| !schedule.is_paused);
    let of_schedules = active.filter_map(|(name, schedule)| {
        if schedule.settled_unix_ms > now_unix_ms() + OCCURRENCE_DELAY_MAX.as_millis() as u64 {
            return Some(format!("schedule {name} is ahead of the clock, which went back; delete it and add it again"));
        }
        let reason = schedule.occurrences.front()?.outcome.as_ref().err()?;
        Some(format!("schedule {name} missed its last occurrence: {reason}"))
    });
    of_cpu.chain(of_schedules).collect()
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::RaftId;
    use akrida_replica::stored::NamedMember;
    use akrida_storage::status::{ReplicaStatus, Role};

    use super::*;

    /// What the first of three masters knows, which follows.
    fn follower(leader: Option<RaftId>) -> RaftStatus {
        let member = |(id, name): (u64, &str)| MemberStatus {
            id: RaftId(id),
            name: Some(name.into()),
            is_voter: true,
            matched: None,
            lag: None,
            is_healthy: false,
            priority: None,
        };
        let group = ReplicaStatus {
            id: RaftId(1),
            role: Role::Follower,
            leads: false,
            term: 3,
            leader,
            commit: 0,
            applied: 0,
            last_index: 0,
            snapshot_index: 0,
            priority: 0,
            is_changing: false,
            members: [(1, "a"), (2, "b"), (3, "c")].map(member).to_vec(),
        };
        let (id, name, phase) = (RaftId(1), "a".into(), Phase::Running);
        RaftStatus { id, name, phase, cluster: None, group: Some(group), joiners: Vec::new() }
    }

    #[test]
    fn a_master_that_hears_no_leader_says_whom_it_cannot_reach() {
        let troubles = BTreeMap::from([(Arc::from("b"), "connection refused".to_owned())]);
        let told = of_group(&follower(None), &[], &troubles);
        assert_eq!(
            told,
            ["this master hears no leader: an election needs 2 of the 3 masters", "b: connection refused"]
        );
        let told = of_group(&follower(Some(RaftId(3))), &[], &troubles);
        assert!(told.is_empty(), "the leader says it: {told:?}");
    }

    #[test]
    fn nobody_is_told_to_let_masters_in_when_most_have_lost_their_data() {
        let emptied = |names: &[(u64, &str)], leader| {
            let joiners = names.iter().map(|(id, name)| NamedMember { id: RaftId(*id), name: (*name).into() });
            of_group(&RaftStatus { joiners: joiners.collect(), ..follower(leader) }, &[], &BTreeMap::new()).pop()
        };
        let one = emptied(&[(12, "b")], Some(RaftId(3))).expect("a warning");
        assert!(one.contains("'akrida cluster replace b'"), "{one}");
        let most = emptied(&[(12, "b"), (13, "c")], None).expect("a warning");
        assert!(most.starts_with("2 of 3 masters") && most.contains("'akrida cluster restore'"), "{most}");
    }

    #[test]
    fn nobody_is_told_to_let_a_master_in_that_has_moved() {
        let joiners = vec![NamedMember { id: RaftId(12), name: "b".into() }];
        let troubles = BTreeMap::from([(Arc::from("b"), "connection refused".to_owned())]);
        let told = of_group(&RaftStatus { joiners, ..follower(Some(RaftId(3))) }, &[], &troubles).join("\n");
        assert!(told.contains("at its address: connection refused") && !told.contains("replace"), "{told}");
    }
}
