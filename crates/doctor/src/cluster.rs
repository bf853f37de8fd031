//! Checks of a cluster: compares what its masters report.

use std::collections::BTreeMap;

use akrida_api::cluster_choice::Clusters;
use akrida_api::readiness::{Readiness, ReadinessProblem};
use akrida_api::{ApiError, ClusterStatus, INSECURE, MasterRole, NOT_LET_IN};

use super::{Finding, Verdict};

/// The check whose finding comes first.
pub const READINESS: &str = "readiness";

/// Clocks that differ more make logs and reports hard to read together.
const CLOCKS_APART_MS: i64 = 1_000;

/// What a master reported about itself and the cluster.
#[derive(Clone, Debug)]
pub struct MasterReport {
    /// Its address.
    pub address: String,
    /// The master's status and how far its clock is ahead of this host's, in milliseconds; or why the request failed.
    pub said: Result<(ClusterStatus, i64), ApiError>,
}

/// The findings for a cluster. `leader` is the status of a leader that was reached only through a follower.
#[must_use]
pub fn check(heard: &[MasterReport], leader: Option<&ClusterStatus>) -> Vec<Finding> {
    let mut findings: Vec<Finding> = heard.iter().map(answers).collect();
    let said: Vec<&(ClusterStatus, i64)> = heard.iter().filter_map(|one| one.said.as_ref().ok()).collect();
    if said.is_empty() {
        return findings;
    }
    let clusters = Clusters::from_statuses(
        heard.iter().map(|one| (one.address.clone(), one.said.as_ref().ok().map(|(status, _)| status))),
    );
    findings.extend(strays(&clusters));
    let statuses: Vec<&ClusterStatus> = said.iter().map(|(status, _)| status).chain(leader).collect();
    findings.extend([quorum(&statuses, &clusters), clocks(&said), versions(&statuses)]);
    let judge = statuses.iter().max_by_key(|status| {
        (clusters.count_masters(&status.cluster_id), status.role == MasterRole::Leader, status.term)
    });
    let readiness = judge.and_then(|status| status.readiness.as_ref());
    match readiness {
        Some(readiness) => add_readiness(&mut findings, readiness),
        // Masters before 0.5.0 do not compare themselves.
        None => findings
            .extend(compare_access(&statuses).into_iter().chain(check_coverage(clusters.count_given(), &statuses))),
    }
    findings.extend(warnings(&statuses, readiness));
    findings
}

/// The summary, and each further problem. The cluster knows all of its nodes, and so overrules the check of those that
/// were asked. Unreadiness is never a failure.
fn add_readiness(findings: &mut Vec<Finding>, readiness: &Readiness) {
    let verdict = if readiness.survives { Verdict::Ok } else { Verdict::Warn };
    findings.push(Finding { verdict, ..Finding::ok(READINESS, &readiness.summary) });
    for ReadinessProblem { code, cause, remedy, .. } in readiness.further_problems() {
        let check = match code.as_str() {
            "versions_differ" => "versions",
            "clocks_differ" => "clocks",
            "certificate_expires" | "certificate_expired" => "certificate",
            _ => "cluster",
        };
        findings.retain(|finding| finding.check != check || !["versions", "clocks"].contains(&check));
        findings.push(Finding::warn(check, cause, remedy));
    }
}

/// Whether a worker is to connect to a port that is the web port of a master: something answers there, but takes no workers.
#[must_use]
pub fn web_port_called(heard: &[MasterReport], host: &str, port: u16) -> Option<Finding> {
    let statuses = heard.iter().filter_map(|one| one.said.as_ref().ok());
    let members: Vec<_> = statuses.flat_map(|(status, _)| &status.members).collect();
    let right = members.iter().find(|member| member.web_port == port && member.port != port)?;
    if members.iter().any(|member| member.port == port) {
        return None;
    }
    let advice = format!("workers connect to port {} there", right.port);
    Some(Finding::fail("port", format!("{host}:{port} is a web port and does not accept workers"), advice))
}

/// Clocks and versions are known only of the masters that were asked.
fn check_coverage(asked: usize, statuses: &[&ClusterStatus]) -> Option<Finding> {
    let members = statuses.iter().map(|status| status.members.len()).max().filter(|members| *members > asked)?;
    let found =
        format!("only {asked} of {members} masters were asked, so the others' clocks and versions are not checked");
    Some(Finding::warn("masters", found, "name each master with --masters"))
}

fn answers(heard: &MasterReport) -> Finding {
    match &heard.said {
        Ok((status, _)) => {
            let (name, role) = (&status.name, status.role.as_str());
            Finding::ok("master", format!("{} is {name}, {role} in term {}", heard.address, status.term))
        }
        Err(ApiError { error, reason }) if error == NOT_LET_IN => {
            let advice = "sign in: set AKRIDA_WEB_AUTH to name:password, or AKRIDA_TOKEN to an API token";
            Finding::fail("master", reason.as_str(), advice)
        }
        Err(ApiError { error, reason }) if error == INSECURE => {
            Finding::fail("master", reason.as_str(), "correct --masters or --masters-ca, or that certificate")
        }
        Err(why) => {
            let advice = "is it running? Check its log";
            Finding::fail("master", format!("{} does not answer: {why}", heard.address), advice)
        }
    }
}

/// Whether those that answer belong to more than one cluster.
fn strays(clusters: &Clusters) -> Option<Finding> {
    let found = clusters.describe_conflict()?;
    let advice = "name the masters of one cluster; one that has the data directory of another has to start with an empty one, \
         and be added with 'akrida cluster replace NAME'";
    Some(Finding::fail("cluster", found, advice))
}

/// Whether there is a leader, and how many masters may be lost: of the cluster that most of them belong to.
fn quorum(statuses: &[&ClusterStatus], clusters: &Clusters) -> Finding {
    let leaders: Vec<_> = statuses.iter().filter(|status| status.role == MasterRole::Leader && status.ready).collect();
    let Some(leader) = leaders.iter().max_by_key(|status| (clusters.count_masters(&status.cluster_id), status.term))
    else {
        let advice = "more than half of the masters must run and reach each other";
        return Finding::fail("quorum", "no leader", advice);
    };
    let quorum = leader.quorum();
    let (all, up) = (quorum.voters, quorum.reachable);
    let spare = up.saturating_sub(quorum.needed());
    let found = format!("{} is the leader; {up} of {all} masters are up, {spare} more may be lost", leader.name);
    match (spare, all) {
        (0, 2..) => Finding::warn("quorum", found, "restore the other masters before you change this cluster"),
        (0, _) => Finding::warn("quorum", found, "for a test that must survive a lost master, run three"),
        _ => Finding::ok("quorum", found),
    }
}

fn clocks(said: &[&(ClusterStatus, i64)]) -> Finding {
    let ahead = || said.iter().map(|(_, ahead_ms)| *ahead_ms);
    let apart_ms = ahead().max().unwrap_or(0) - ahead().min().unwrap_or(0);
    let from_here_ms = ahead().map(i64::abs).max().unwrap_or(0);
    let found =
        format!("the masters' clocks are {apart_ms} ms apart, and up to {from_here_ms} ms from that of this host");
    if apart_ms.max(from_here_ms) < CLOCKS_APART_MS {
        return Finding::ok("clocks", found);
    }
    Finding::warn("clocks", found, "run an NTP client such as chrony on all of them, and here")
}

/// Whether all masters and workers are of one version.
fn versions(statuses: &[&ClusterStatus]) -> Finding {
    let mut by_version: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let masters = statuses.iter().map(|status| (status.version.as_str(), status.name.as_str()));
    // A follower knows the workers, too.
    let known = statuses.iter().max_by_key(|status| status.applied).map(|status| &status.workers[..]);
    let workers = known.unwrap_or_default().iter().filter(|worker| worker.is_present());
    for (version, name) in masters.chain(workers.map(|worker| (worker.version.as_str(), worker.name.as_str()))) {
        by_version.entry(version).or_default().push(name);
    }
    if by_version.len() <= 1 {
        let version = by_version.keys().next().copied().unwrap_or_default();
        return Finding::ok("versions", format!("all are of version {version}"));
    }
    let shown: Vec<String> =
        by_version.iter().map(|(version, names)| format!("{version}: {}", names.join(", "))).collect();
    Finding::warn("versions", shown.join("; "), "finish the upgrade: one master at a time, workers last")
}

/// Each master judges callers by its own configuration.
fn compare_access(statuses: &[&ClusterStatus]) -> Option<Finding> {
    let mut by_digest: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for status in statuses {
        status.access_digest.iter().for_each(|digest| by_digest.entry(digest).or_default().push(&status.name));
    }
    let groups = Vec::from_iter(by_digest.values().map(|names| names.join(", ")));
    let found = format!("the masters admit different callers: {}", groups.join(" against "));
    (groups.len() > 1).then(|| Finding::warn("access", found, "give all the same users, oidc and pipelines"))
}

/// What the masters themselves warn of, each thing once.
fn warnings(statuses: &[&ClusterStatus], readiness: Option<&Readiness>) -> Vec<Finding> {
    let mut sources: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for status in statuses {
        status.warnings.iter().for_each(|warning| sources.entry(warning).or_default().push(&status.name));
    }
    sources.retain(|warning, _| readiness.is_none_or(|readiness| !readiness.covers(warning)));
    let texts = sources.into_iter().map(|(warning, masters)| format!("{}: {warning}", masters.join(", ")));
    texts.map(|text| Finding::warn("cluster", text, "see `akrida cluster status`")).collect()
}

#[cfg(test)]
mod tests {
    use akrida_api::MemberStatus;

    use super::*;
    use crate::Verdict;

    fn member(name: &str, is_reachable: bool) -> MemberStatus {
        MemberStatus {
            name: name.to_owned(),
            raft_id: String::new(),
            host: String::new(),
            port: 1,
            web_port: 2,
            priority: 0,
            role: MasterRole::Follower,
            match_index: None,
            lag: None,
            is_reachable: Some(is_reachable),
        }
    }

    fn heard(name: &str, leads: bool, up: usize, ahead_ms: i64) -> MasterReport {
        let members = (0..3).map(|at| member(&format!("m{at}"), at < up)).collect();
        let role = if leads { MasterRole::Leader } else { MasterRole::Follower };
        let (name, version) = (name.to_owned(), "1".to_owned());
        let status = ClusterStatus { name, version, role, ready: true, members, ..ClusterStatus::default() };
        MasterReport { address: "a:1".to_owned(), said: Ok((status, ahead_ms)) }
    }

    fn check(heard: &[MasterReport]) -> Vec<Finding> {
        super::check(heard, None)
    }

    #[test]
    fn a_leader_that_is_reached_through_a_follower_counts() {
        let (leader, _) = heard("m0", true, 3, 0).said.expect("a status");
        let findings = super::check(&[heard("m1", false, 3, 0)], Some(&leader));
        assert_eq!([verdict(&findings, "quorum"), verdict(&findings, "masters")], [Verdict::Ok, Verdict::Warn]);
    }

    fn verdict(findings: &[Finding], check: &str) -> Verdict {
        findings.iter().find(|finding| finding.check == check).map(|finding| finding.verdict).expect("it was checked")
    }

    #[test]
    fn a_whole_cluster_is_fit() {
        let findings = check(&[heard("m0", true, 3, 5), heard("m1", false, 3, -5), heard("m2", false, 3, 0)]);
        assert!(findings.iter().all(|finding| finding.verdict == Verdict::Ok), "{findings:?}");
    }

    #[test]
    fn what_differs_or_is_missing_is_found() {
        let lost = MasterReport { address: "b:1".to_owned(), said: Err(ApiError::new("no_answer", "refused")) };
        let findings = check(&[heard("m0", true, 2, 0), heard("m1", false, 2, 60_000), lost.clone()]);
        assert_eq!(verdict(&findings, "quorum"), Verdict::Warn, "one more loss would stop it: {findings:?}");
        assert_eq!(verdict(&findings, "clocks"), Verdict::Warn);
        assert_eq!(findings[2].verdict, Verdict::Fail);
        let findings = check(&[heard("m0", true, 3, -60_000), heard("m1", false, 3, -60_000)]);
        assert_eq!(verdict(&findings, "clocks"), Verdict::Warn, "they agree, and this host does not: {findings:?}");
        let mut newer = heard("m2", false, 3, 0);
        if let Ok((status, _)) = &mut newer.said {
            (status.version, status.warnings) = ("2".to_owned(), vec!["look here".to_owned()]);
        }
        let findings = check(&[heard("m0", true, 3, 0), newer.clone()]);
        assert_eq!([verdict(&findings, "versions"), verdict(&findings, "cluster")], [Verdict::Warn; 2]);
        let mut both = [heard("m0", true, 3, 0), heard("m1", false, 3, 0)];
        both.iter_mut().flat_map(|one| &mut one.said).for_each(|(one, _)| one.access_digest = Some(one.name.clone()));
        assert_eq!(verdict(&check(&both), "access"), Verdict::Warn);
        assert_eq!(verdict(&check(&[newer]), "quorum"), Verdict::Fail, "nobody leads");
        assert_eq!(check(&[lost]).len(), 1);
    }

    fn of(cluster: &str, term: u64, heard: MasterReport) -> MasterReport {
        let said = heard
            .said
            .map(|(status, ahead_ms)| (ClusterStatus { cluster_id: cluster.to_owned(), term, ..status }, ahead_ms));
        MasterReport { said, ..heard }
    }

    #[test]
    fn a_master_with_several_addresses_counts_once() {
        let (leader, follower) = (of("1", 3, heard("m0", true, 3, 0)), of("1", 3, heard("m1", false, 3, 0)));
        let stray = of("2", 9, heard("m2", true, 1, 0));
        let findings = check(&[leader.clone(), follower.clone(), stray.clone(), stray.clone(), stray]);
        assert_eq!(verdict(&findings, "quorum"), Verdict::Ok, "that of most masters: {findings:?}");
        assert_eq!(verdict(&check(&[leader.clone(), leader, follower]), "masters"), Verdict::Warn, "m2 was not asked");
    }

    #[test]
    fn a_master_of_another_cluster_is_found_and_does_not_speak_for_this_one() {
        let ours = [
            of("1", 3, heard("m0", true, 3, 0)),
            of("1", 3, heard("m1", false, 3, 0)),
            of("1", 3, heard("m2", false, 3, 0)),
        ];
        assert!(check(&ours).iter().all(|finding| finding.verdict == Verdict::Ok));
        let [leader, follower, _] = ours;
        let findings = check(&[leader, follower, of("2", 9, heard("m2", true, 1, 0))]);
        assert_eq!(verdict(&findings, "cluster"), Verdict::Fail, "{findings:?}");
        assert_eq!(verdict(&findings, "quorum"), Verdict::Ok, "that of most masters: {findings:?}");
    }

    #[test]
    fn a_worker_that_calls_a_web_port_is_told_the_right_one() {
        let heard = [heard("m0", true, 3, 0)];
        assert!(web_port_called(&heard, "m0", 1).is_none());
        assert!(web_port_called(&heard, "m0", 3).is_none(), "nothing is known of it");
        let found = web_port_called(&heard, "m0", 2).expect("it is the web port");
        assert_eq!((found.verdict, &*found.advice), (Verdict::Fail, "workers connect to port 1 there"));
    }

    #[test]
    fn whoever_has_to_sign_in_is_told_how() {
        let findings =
            check(&[MasterReport { address: "b:1".to_owned(), said: Err(ApiError::new(NOT_LET_IN, "b:1: no")) }]);
        assert_eq!((findings.len(), findings[0].verdict), (1, Verdict::Fail));
        assert!(findings[0].advice.contains("AKRIDA_WEB_AUTH"), "{findings:?}");
    }

    #[test]
    fn a_master_that_is_not_trusted_runs_all_the_same() {
        let findings =
            check(&[MasterReport { address: "b:1".to_owned(), said: Err(ApiError::new(INSECURE, "b:1: no")) }]);
        assert_eq!((findings.len(), findings[0].verdict), (1, Verdict::Fail));
        assert!(findings[0].advice.contains("--masters-ca"), "{findings:?}");
    }
}
