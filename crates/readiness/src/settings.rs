//! Whether the next leader would act as this one does.

use std::collections::{BTreeMap, BTreeSet};

use akrida_wire::readiness::{MasterReport, Problem};

use crate::{Observation, choose_verb, list_names};

/// Among the fingerprints, that of the key which encrypts stored secrets.
pub const ENCRYPTION_KEY: &str = "master.cluster.encryption_key";
/// That of the secret which workers must know.
pub const WORKER_SECRET: &str = "master.cluster.worker_secret";

/// With these, people lose their login in a failover, webhooks their deliveries, and a drill stops half-way.
const BLOCKING: [&str; 4] = ["master.cluster.", "master.web.", "master.webhooks", "master.drills."];

/// By the masters that differ from the most, and whether it is the encryption key.
type Differences<'c> = BTreeMap<(Vec<&'c str>, bool), Vec<&'c str>>;

pub(crate) fn find_problems(cluster: &Observation) -> Vec<Problem> {
    let now = find_differences(cluster, |report, key| report.fingerprints.get(key).copied());
    let mut restarted = find_differences(cluster, |report, key| {
        report.restart_fingerprints.get(key).copied().unwrap_or_else(|| report.fingerprints.get(key).copied())
    });
    restarted.values_mut().for_each(|keys| keys.retain(|key| !now.values().flatten().any(|known| known == key)));
    restarted.retain(|_, keys| !keys.is_empty());
    let now = now.iter().map(|(difference, keys)| describe(difference, keys, false));
    now.chain(restarted.iter().map(|(difference, keys)| describe(difference, keys, true))).collect()
}

fn find_differences(cluster: &Observation, read: impl Fn(&MasterReport, &str) -> Option<u64>) -> Differences<'_> {
    let reports = Vec::from_iter(cluster.reports().filter(|(_, report)| !report.fingerprints.is_empty()));
    let keys =
        reports.iter().flat_map(|(_, report)| report.fingerprints.keys().chain(report.restart_fingerprints.keys()));
    let keys = BTreeSet::from_iter(keys.filter(|key| !cluster.shares_settings || key.starts_with("master.cluster.")));
    let mut differences = Differences::new();
    for key in keys {
        let mut groups: BTreeMap<Option<u64>, Vec<&str>> = BTreeMap::new();
        for (name, report) in &reports {
            groups.entry(read(report, key)).or_default().push(name);
        }
        let has_leader = |names: &[&str]| cluster.leader.as_deref().is_some_and(|leader| names.contains(&leader));
        let usual = groups.values().max_by_key(|names| (names.len(), has_leader(names)));
        let others =
            reports.iter().map(|(name, _)| &***name).filter(|name| usual.is_some_and(|usual| !usual.contains(name)));
        let others = Vec::from_iter(others);
        if !others.is_empty() {
            differences.entry((others, key == ENCRYPTION_KEY)).or_default().push(key);
        }
    }
    differences
}

fn describe((masters, is_key): &(Vec<&str>, bool), keys: &[&str], needs_restart: bool) -> Problem {
    let names = list_names(masters);
    let subject = if needs_restart {
        format!("after a restart, {names} would have")
    } else {
        format!("{names} {}", choose_verb(masters.len(), "has", "have"))
    };
    if *is_key {
        let cause = format!("{subject} another encryption key than the rest, which stored secrets depend on");
        return Problem::blocking(
            "encryption_key_differs",
            cause,
            format!("give all masters the same {ENCRYPTION_KEY}, and restart those that have a new one"),
        );
    }
    let cause = format!("{subject} other settings than the rest: {}", keys.join(", "));
    let remedy =
        if needs_restart { "give all masters the same" } else { "give all masters the same, and restart them" };
    let is_blocking = keys.iter().any(|key| BLOCKING.iter().any(|start| key.starts_with(start)));
    Problem { is_blocking, ..Problem::blocking("settings_differ", cause, remedy) }
}
