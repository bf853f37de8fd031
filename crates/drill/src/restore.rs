//! Compares a restored cluster with its backup, and with the cluster that the backup was taken from.

use std::collections::BTreeSet;
use std::time::Duration;

use akrida_api::RunListed;
use akrida_api::scenarios::ScenarioListed;
use akrida_api::schedules::ScheduleListed;

/// What a cluster accepted this long before a backup must be in it. A follower's backup may lag, and clocks may differ.
const BACKUP_LAG_MS: u64 = 10_000;

/// Differences that are named; further ones are counted.
const DIFFERENCES_NAMED_MAX: usize = 10;

/// What a cluster or a backup holds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Inventory {
    pub runs: Vec<RunListed>,
    /// The ids of runs that are left only in trends.
    pub evicted: BTreeSet<String>,
    pub scenarios: Vec<ScenarioListed>,
    pub schedules: Vec<ScheduleListed>,
}

/// The result of a restore drill.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoreOutcome {
    /// From 1.
    pub round: u32,
    pub began_unix_ms: u64,
    /// From the start of the restore until the new cluster had a leader; `None` if it never had one.
    pub duration: Option<Duration>,
    /// When the backup was taken; `None` if it cannot be read.
    pub backup_unix_ms: Option<u64>,
    /// The runs, named scenarios and schedules of the restored cluster.
    pub restored: Option<[usize; 3]>,
    /// The runs, named scenarios and schedules that a restore would lose or set back; `None` without a source.
    pub newer: Option<[usize; 3]>,
    /// Why the drill has failed.
    pub reasons: Vec<String>,
}

impl Inventory {
    #[must_use]
    pub fn count(&self) -> [usize; 3] {
        [self.runs.len(), self.scenarios.len(), self.schedules.len()]
    }

    /// What this restored cluster lacks of its backup, or has otherwise. It ends the runs that were active.
    #[must_use]
    pub fn compare_with_backup(&self, backup: &Self) -> Vec<String> {
        let runs = backup.runs.iter().filter_map(|run| self.compare_run(run, run.verdict.is_some(), "the backup"));
        let scenarios = backup.scenarios.iter().filter(|one| !self.has_scenario(one));
        let scenarios = scenarios.map(|one| format!("scenario {} of the backup was not restored", one.name));
        let schedules = backup.schedules.iter().filter(|one| !self.has_schedule(one));
        let schedules = schedules.map(|one| format!("schedule {} of the backup was not restored", one.name));
        abridge(runs.chain(scenarios).chain(schedules))
    }

    /// What the source had when the backup was taken, and this restored cluster lacks or has otherwise.
    #[must_use]
    pub fn compare_with_source(&self, source: &Self, backup: &Self, backup_unix_ms: u64) -> Vec<String> {
        let is_older = |unix_ms: u64| unix_ms.saturating_add(BACKUP_LAG_MS) < backup_unix_ms;
        let judged: BTreeSet<_> = backup.runs.iter().filter(|run| run.verdict.is_some()).map(|run| &run.id).collect();
        let runs = source.runs.iter().filter(|run| is_older(run.started_unix_ms) || judged.contains(&run.id));
        let runs = runs.filter_map(|run| self.compare_run(run, judged.contains(&run.id), "the source"));
        let scenarios = source.scenarios.iter().filter(|one| is_older(one.saved_unix_ms) && !self.has_scenario(one));
        let scenarios = scenarios.map(|one| format!("scenario {} is missing, or not that of the source", one.name));
        abridge(runs.chain(scenarios))
    }

    /// How many runs, named scenarios and schedules of this source a backup lacks in their present form.
    #[must_use]
    pub fn count_newer(&self, backup: &Self) -> [usize; 3] {
        let is_saved = |id: &&String| {
            backup.evicted.contains(*id) || backup.runs.iter().any(|saved| saved.id == **id && saved.verdict.is_some())
        };
        let is_unchanged = |one: &&ScheduleListed| {
            backup.has_schedule(one)
                && backup.schedules.iter().any(|saved| saved.name == one.name && saved.is_paused == one.is_paused)
        };
        [
            self.runs.iter().map(|run| &run.id).chain(&self.evicted).filter(|id| !is_saved(id)).count(),
            self.scenarios.iter().filter(|one| !backup.has_scenario(one)).count(),
            self.schedules.len() - self.schedules.iter().filter(is_unchanged).count(),
        ]
    }

    fn compare_run(&self, expected: &RunListed, is_final: bool, place: &str) -> Option<String> {
        let id = &expected.id;
        let Some(found) = self.runs.iter().find(|run| run.id == *id) else {
            return Some(format!("run {id} of {place} is missing"));
        };
        let [found, expected] = [found, expected].map(describe_result);
        (is_final && found != expected).then(|| format!("run {id} has {found}, and in {place} {expected}"))
    }

    fn has_scenario(&self, wanted: &ScenarioListed) -> bool {
        // The version is that of the text alone: a save may change only the load.
        let key = |one: &ScenarioListed| (one.name.clone(), one.version.clone(), one.saved_unix_ms);
        self.scenarios.iter().any(|one| key(one) == key(wanted))
    }

    fn has_schedule(&self, wanted: &ScheduleListed) -> bool {
        let key = |one: &ScheduleListed| [&one.name, &one.scenario, &one.cron, &one.timezone].map(String::clone);
        self.schedules.iter().any(|one| key(one) == key(wanted) && one.load == wanted.load)
    }
}

fn describe_result(run: &RunListed) -> String {
    let exit_code = run.verdict.as_ref().map_or_else(|| "none".to_owned(), |verdict| verdict.exit_code.to_string());
    format!("{} requests, {} failures, {}, exit code {exit_code}", run.requests, run.failures, run.validity)
}

fn abridge(mut differences: impl Iterator<Item = String>) -> Vec<String> {
    let mut named: Vec<_> = differences.by_ref().take(DIFFERENCES_NAMED_MAX).collect();
    named.extend(Some(differences.count()).filter(|more| *more > 0).map(|more| format!("and {more} more")));
    named
}

#[cfg(test)]
mod tests {
    use akrida_api::RunVerdict;
    use akrida_results::view::RunView;
    use akrida_results::view::line::RunLine;

    use super::*;

    /// Each run has an id, a start in seconds, its requests, and whether it has ended.
    fn inventory(runs: &[(&str, u64, u64, bool)]) -> Inventory {
        let run = |&(id, started_s, requests, has_ended): &(&str, u64, u64, bool)| RunListed {
            id: id.to_owned(),
            started_unix_ms: started_s * 1_000,
            requests,
            verdict: has_ended.then(|| RunVerdict { passed: true, exit_code: 0, reasons: vec![], warnings: vec![] }),
            ..RunListed::from_line(&RunLine::from(&RunView::before_the_first()))
        };
        Inventory { runs: runs.iter().map(run).collect(), ..Inventory::default() }
    }

    #[test]
    fn what_the_source_did_after_the_backup_is_no_difference() {
        let backup = inventory(&[("evicted", 1, 5, true), ("a", 10, 5, true), ("active", 20, 1, false)]);
        let restored = inventory(&[("evicted", 1, 5, true), ("a", 10, 5, true), ("active", 20, 1, true)]);
        let source = inventory(&[("a", 10, 5, true), ("active", 20, 9, true), ("later", 200, 5, true)]);
        assert_eq!(restored.compare_with_backup(&backup), [""; 0]);
        assert_eq!(restored.compare_with_source(&source, &backup, 100_000), [""; 0]);
        assert_eq!(source.count_newer(&backup), [2, 0, 0]);
    }

    #[test]
    fn a_stale_backup_and_a_changed_result_are_named() {
        let (backup, source) = (inventory(&[("a", 10, 5, true)]), inventory(&[("a", 10, 6, true), ("b", 20, 5, true)]));
        let differences = backup.compare_with_source(&source, &backup, 100_000);
        assert!(differences[0].starts_with("run a has 5 requests") && differences[0].contains("source 6 requests"));
        assert_eq!(differences[1..], ["run b of the source is missing"]);
        assert_eq!(Inventory::default().compare_with_backup(&backup), ["run a of the backup is missing"]);
    }

    #[test]
    fn a_newer_run_that_is_left_only_in_a_trend_would_be_lost_too() {
        let evicted = |ids: &[&str]| ids.iter().map(|id| (*id).to_owned()).collect();
        let backup = Inventory { evicted: evicted(&["a"]), ..inventory(&[("b", 0, 1, true)]) };
        let source = Inventory { evicted: evicted(&["a", "b", "c"]), ..inventory(&[("d", 0, 1, true)]) };
        assert_eq!(source.count_newer(&backup), [2, 0, 0]);
    }
}
