//! What limits a comparison: caveats, which keep it from being "unchanged", and notes.

use std::collections::BTreeSet;

use akrida_model::scenario_name::is_same_scenario;
use akrida_model::stats::metrics::StreamMetric;

use crate::comparison::Rules;
use crate::estimates::{Estimates, RunFacts, SubjectKind};

pub(crate) fn find_caveats(base: &[RunFacts], new: &RunFacts) -> Vec<String> {
    let loads = base.iter().find_map(|run| {
        let [before, now] = run.load.describe_difference(&new.load)?;
        Some(format!("the planned loads differ: {before} in baseline {}, and {now} in the new run", run.id))
    });
    let named = [("the new run".to_owned(), new)]
        .into_iter()
        .chain(base.iter().map(|run| (format!("baseline {}", run.id), run)));
    let of_runs = named.filter_map(|(name, run)| {
        let caveats = [
            (!run.is_finished, "has not ended"),
            (run.validity == "INVALID", "is INVALID"),
            (!run.stalls.is_empty(), "ended with a target that had stopped answering"),
            (run.requests == 0, "has no requests"),
            (run.requests == run.failures, "has only failed requests"),
        ];
        caveats.into_iter().find_map(|(applies, caveat)| applies.then(|| format!("{name} {caveat}")))
    });
    loads.into_iter().chain(of_runs).collect()
}

/// A truncated stream only appears to be faster.
pub(crate) fn find_changed_streams(base: &Estimates, new: &Estimates, rules: &Rules) -> Vec<String> {
    let named = [base.by_name(), new.by_name()];
    let changed = new.subjects.iter().filter(|subject| !rules.ignores(subject)).filter_map(|subject| {
        let (StreamMetric::FirstEvent, request) = StreamMetric::split(&subject.name)? else { return None };
        let [before, now] = named.each_ref().map(|side| {
            let streams = Some(side.get(&subject.key())?.count).filter(|streams| *streams >= 10)?;
            let name = StreamMetric::EventGap.name(request);
            let gaps = side.get(&(SubjectKind::Metric, &*name)).map_or(0, |gaps| gaps.count);
            Some(1.0 + gaps as f64 / streams as f64)
        });
        let (before, now) = before.zip(now)?;
        (now < before / 2.0).then(|| format!("the streams of {request} have {now:.0} events instead of {before:.0}"))
    });
    changed.collect()
}

pub(crate) fn find_notes(base: &Estimates, new: &Estimates, rules: &Rules) -> Vec<String> {
    let runs = || base.runs.iter().chain(&new.runs);
    let mut notes = Vec::new();
    let older: Vec<_> =
        runs().filter(|run| !run.has_windows && run.is_finished && run.requests > 0).map(|run| &*run.id).collect();
    if !older.is_empty() {
        notes.push(format!(
            "variation over time cannot be judged for runs from before 0.3.0, so intervals may be too narrow: {}",
            older.join(", ")
        ));
    }
    notes.extend(runs().filter(|run| run.is_outlier).map(|run| {
        format!(
            "baseline {} is far worse than the others, and can hide a regression; remove it unless it is typical",
            run.id
        )
    }));
    notes.extend(
        runs()
            .filter(|run| run.overdue > 0)
            .map(|run| format!("{} overdue requests of run {} count as failures", run.overdue, run.id)),
    );
    let degraded: Vec<_> = runs().filter(|run| run.validity == "DEGRADED").map(|run| &*run.id).collect();
    if !degraded.is_empty() {
        notes.push(format!("the generator may have affected the figures of DEGRADED runs: {}", degraded.join(", ")));
    }
    if base.runs.len() == 1 {
        notes.push("one baseline cannot show how much runs differ from each other".to_owned());
    }
    let scenarios: BTreeSet<_> = runs().map(|run| &*run.scenario).collect();
    if scenarios.iter().zip(scenarios.iter().skip(1)).any(|(one, next)| !is_same_scenario(one, next)) {
        notes.push(format!("the runs are of different scenarios: {}", Vec::from_iter(scenarios).join(", ")));
    }
    let is_unknown = |name: &&String| !base.subjects.iter().chain(&new.subjects).any(|subject| subject.is_named(name));
    notes.extend(
        rules
            .ignored
            .iter()
            .chain(&rules.higher_is_better)
            .filter(is_unknown)
            .map(|name| format!("no run has a request, transaction or trend named {name}")),
    );
    notes
}
