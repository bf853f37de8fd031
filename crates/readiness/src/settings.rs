//! Whether the next leader would act as this one does.

use std::collections::{BTreeMap, BTreeSet};

use akrida_wire::readiness::Problem;

use crate::{Observation, choose_verb, list_names};

/// Among the fingerprints, that of the key which encrypts stored secrets.
pub const ENCRYPTION_KEY: &str = "master.cluster.encryption_key";
/// That of the secret which workers must know.
pub const WORKER_SECRET: &str = "master.cluster.worker_secret";

/// With these, people lose their login in a failover, webhooks their deliveries, and a drill stops half-way.
const BLOCKING: [&str; 4] = ["master.cluster.", "master.web.", "master.webhooks", "master.drills."];

pub(crate) fn find_problems(cluster: &Observation) -> Vec<Problem> {
    let reports = Vec::from_iter(cluster.reports().filter(|(_, report)| !report.fingerprints.is_empty()));
    let is_local = |key: &&String| !cluster.shares_settings || key.starts_with("master.cluster.");
    let keys = BTreeSet::from_iter(reports.iter().flat_map(|(_, report)| report.fingerprints.keys()).filter(is_local));
    // By the masters that differ from the most, and whether the key is a secret of the cluster.
    let mut differences: BTreeMap<(Vec<&str>, Option<&str>), Vec<&str>> = BTreeMap::new();
    for key in keys {
        let mut groups: BTreeMap<Option<u64>, Vec<&str>> = BTreeMap::new();
        for (name, report) in &reports {
            groups.entry(report.fingerprints.get(key).copied()).or_default().push(name);
        }
        let has_leader = |names: &[&str]| cluster.leader.as_deref().is_some_and(|leader| names.contains(&leader));
        let usual = groups.values().max_by_key(|names| (names.len(), has_leader(names)));
        let others =
            reports.iter().map(|(name, _)| &***name).filter(|name| usual.is_some_and(|usual| !usual.contains(name)));
        let others = Vec::from_iter(others);
        if !others.is_empty() {
            differences.entry((others, Some(ENCRYPTION_KEY).filter(|special| key == special))).or_default().push(key);
        }
    }
    let to_problem = |((masters, special), keys): ((Vec<&str>, Option<&str>), Vec<&str>)| {
        let (names, has) = (list_names(&masters), choose_verb(masters.len(), "has", "have"));
        if special.is_some() {
            let cause = format!("{names} {has} another encryption key, and cannot read the others' stored secrets");
            return Problem::blocking(
                "encryption_key_differs",
                cause,
                format!("give all masters the same {ENCRYPTION_KEY}"),
            );
        }
        let cause = format!("{names} {has} other settings than the rest: {}", keys.join(", "));
        let is_blocking = keys.iter().any(|key| BLOCKING.iter().any(|start| key.starts_with(start)));
        Problem {
            is_blocking,
            ..Problem::blocking("settings_differ", cause, "give all masters the same, and restart them")
        }
    };
    differences.into_iter().map(to_problem).collect()
}
