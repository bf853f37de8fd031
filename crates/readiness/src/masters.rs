//! Whether enough masters would be left, and could work together.

use std::collections::BTreeMap;

use akrida_wire::readiness::Problem;

use crate::{Observation, choose_verb, list_names};

/// Clocks that differ more make logs hard to read together, and pause schedules.
const CLOCKS_APART_MS: i64 = 2_000;

pub(crate) fn find_problems(cluster: &Observation) -> Vec<Problem> {
    let mut problems = Vec::from_iter(check_quorum(cluster));
    for problem in cluster.reports().flat_map(|(_, report)| &report.problems) {
        // Several masters may have noticed the same about another.
        if !problems.contains(problem) {
            problems.push(problem.clone());
        }
    }
    problems.extend(check_links(cluster));
    problems.extend(check_reports(cluster));
    problems.extend(check_joining(cluster));
    problems.extend(check_clocks(cluster));
    problems.extend(check_versions(cluster));
    problems
}

fn check_quorum(cluster: &Observation) -> Option<Problem> {
    let voters = || cluster.masters.iter().filter(|master| master.is_voter);
    let down = Vec::from_iter(voters().filter(|master| !master.is_reachable).map(|master| &master.name));
    let (all, silent) = (voters().count(), list_names(&down));
    let silent = format!("{silent} {} not answer", choose_verb(down.len(), "does", "do"));
    if cluster.leader.is_none() {
        let cause =
            if down.is_empty() { "there is no leader".to_owned() } else { format!("there is no leader, and {silent}") };
        return Some(Problem::blocking(
            "no_leader",
            cause,
            "more than half of the masters must run and reach each other",
        ));
    }
    if all < 3 {
        let (cause, remedy) = match all {
            2 => ("two masters need each other for a quorum", "add a third master"),
            _ => ("it is the only master", "add two masters"),
        };
        return Some(Problem::blocking("too_few_masters", cause, remedy));
    }
    let remedy = format!("start it, or run 'akrida cluster remove {}' and add another master", down.first()?);
    Some(Problem { is_blocking: all - down.len() <= all / 2 + 1, ..Problem::blocking("master_down", silent, remedy) })
}

/// Any master may be the next leader, and every other one must then reach both of its ports.
fn check_links(cluster: &Observation) -> Vec<Problem> {
    let mut problems = Vec::new();
    for other in cluster.masters.iter().filter(|master| master.is_reachable) {
        let name = &other.name;
        let failing = |is_web: bool| {
            let failed = cluster.reports().filter_map(|(caller, report)| {
                Some((caller, if is_web { &report.web_unreachable } else { &report.unreachable }.get(name)?))
            });
            let why = failed.clone().next()?.1;
            Some((list_names(failed.map(|(caller, _)| caller)), why))
        };
        problems.extend(failing(false).map(|(callers, why)| {
            let remedy = format!("check the firewall, the address and the certificate of {name}");
            Problem::blocking("master_unreachable", format!("{callers} cannot connect to {name} ({why})"), remedy)
        }));
        problems.extend(failing(true).map(|(callers, why)| {
            let cause = format!("{callers} cannot forward requests to the web port of {name} ({why})");
            Problem::blocking(
                "web_port_unreachable",
                cause,
                "open it to all masters, with a certificate that they trust",
            )
        }));
    }
    problems
}

fn check_reports(cluster: &Observation) -> Vec<Problem> {
    let silent = cluster.masters.iter().filter(|master| master.is_reachable && master.report.is_none());
    let problems = silent.map(|master| {
        let (what, remedy) = if master.is_before_reports {
            ("is too old to report its readiness", "upgrade it")
        } else {
            ("has not reported its readiness", "ask again in a few seconds")
        };
        Problem::blocking("not_reported", format!("{} {what}", master.name), remedy)
    });
    problems.collect()
}

fn check_joining(cluster: &Observation) -> impl Iterator<Item = Problem> {
    let votes = |name: &str| cluster.masters.iter().any(|master| *master.name == *name && master.is_voter);
    cluster.enrollment.masters().filter(move |(name, _)| !votes(name)).map(|(name, _)| {
        let remedy = format!("start it, or run 'akrida cluster remove {name}'");
        Problem::warning("master_joining", format!("{name} has joined, and has no vote yet"), remedy)
    })
}

fn check_clocks(cluster: &Observation) -> Option<Problem> {
    let masters = || cluster.masters.iter().filter(|master| master.is_reachable && master.report.is_some());
    let slowest = masters().min_by_key(|master| master.clock_ahead_ms)?;
    let fastest = masters().max_by_key(|master| master.clock_ahead_ms)?;
    let apart_ms = fastest.clock_ahead_ms.saturating_sub(slowest.clock_ahead_ms);
    (apart_ms >= CLOCKS_APART_MS).then(|| {
        let cause =
            format!("the clock of {} is {} s ahead of that of {}", fastest.name, apart_ms / 1_000, slowest.name);
        Problem::warning("clocks_differ", cause, "run an NTP client such as chrony on all masters")
    })
}

fn check_versions(cluster: &Observation) -> Option<Problem> {
    let masters = cluster.reports().map(|(name, report)| (report.version.as_str(), &**name));
    let mut by_version: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (version, name) in masters.chain(cluster.workers.iter().map(|worker| (&*worker.version, &*worker.name))) {
        by_version.entry(version).or_default().push(name);
    }
    let groups =
        Vec::from_iter(by_version.iter().map(|(version, names)| format!("{version} on {}", list_names(names))));
    (groups.len() > 1).then(|| {
        let cause = format!("the versions differ: {}", groups.join("; "));
        Problem::warning("versions_differ", cause, "finish the upgrade: one master at a time, workers last")
    })
}
