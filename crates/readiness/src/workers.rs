//! Whether the workers could follow another leader.

use std::collections::BTreeMap;

use akrida_wire::readiness::Problem;

use crate::{Observation, choose_verb, list_names};

pub(crate) fn find_problems(cluster: &Observation) -> Vec<Problem> {
    let mut problems = gather_own_problems(cluster);
    problems.extend(check_links(cluster));
    problems.extend(check_reconnects(cluster));
    problems
}

/// One problem stands for all workers that have its kind.
fn gather_own_problems(cluster: &Observation) -> Vec<Problem> {
    let mut by_kind: BTreeMap<(&str, bool), Vec<(&str, &Problem)>> = BTreeMap::new();
    for worker in &cluster.workers {
        for problem in &worker.problems {
            by_kind.entry((&problem.code, problem.is_blocking)).or_default().push((&worker.name, problem));
        }
    }
    let gather = |alike: Vec<(&str, &Problem)>| {
        let (name, first) = alike[0];
        let others = Vec::from_iter(alike.iter().map(|(name, _)| *name).filter(|other| *other != name));
        let likewise = if others.is_empty() { String::new() } else { format!(" (likewise {})", list_names(others)) };
        Problem { cause: format!("{}{likewise}", first.cause), ..first.clone() }
    };
    by_kind.into_values().map(gather).collect()
}

fn check_links(cluster: &Observation) -> Vec<Problem> {
    let votes = |name: &str| cluster.masters.iter().any(|master| *master.name == *name && master.is_voter);
    let reports = Vec::from_iter(cluster.reports().filter(|(name, _)| votes(name)));
    let mut by_missing: BTreeMap<Vec<&str>, Vec<&str>> = BTreeMap::new();
    for worker in &cluster.workers {
        let missing = reports.iter().filter(|(_, report)| !report.workers.contains(&worker.name));
        let mut missing = Vec::from_iter(missing.map(|(name, _)| &***name));
        missing.sort_unstable();
        // One without any link is gone, and only its timeout is still running.
        if !missing.is_empty() && missing.len() < reports.len() {
            by_missing.entry(missing).or_default().push(&worker.name);
        }
    }
    let to_problem = |(masters, workers): (Vec<&str>, Vec<&str>)| {
        let has = choose_verb(workers.len(), "has", "have");
        let cause = format!("{} {has} no connection to {}", list_names(workers), list_names(masters));
        Problem::blocking("worker_unlinked", cause, "let workers reach every master; a worker's log says why it cannot")
    };
    by_missing.into_iter().map(to_problem).collect()
}

fn check_reconnects(cluster: &Observation) -> impl Iterator<Item = Problem> {
    cluster.reports().filter_map(|(master, report)| {
        let why = report.reconnect_errors.values().next()?;
        let cause =
            format!("{} could not connect to {master} again ({why})", list_names(report.reconnect_errors.keys()));
        let remedy = format!("check the firewall, the name of {master}, and the certificates and CAs of both sides");
        Some(Problem::blocking("cannot_reconnect", cause, remedy))
    })
}
