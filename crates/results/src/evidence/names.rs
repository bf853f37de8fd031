//! The evidence of the names: none can hide in the aggregate that it never succeeded, or has stopped succeeding.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::stats::breakdown::Point;
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::omissions::Omission;
use akrida_model::stats::unanswered::RequestState;
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::run::{Run, RunPhase};
use akrida_text::numbers::grouped;

use super::{Scope, has_reports, stalls, unless};
use crate::check::{Check, Status, list, to_s};

/// So many failures without a success are no chance, whatever the other names do.
const NEVER_FAILURES_SURE: u64 = 10;

/// Fewer are a gap if the failures of the run, spread at random, would less often take all requests of a name.
const NEVER_CHANCE_MAX: f64 = 0.05;

/// A name has stopped succeeding after so many failures in a row, over so long a time.
const STOPPED_FAILURES_MIN: u64 = 5;
const STOPPED_MIN_US: u64 = 2_000_000;

/// And only if its earlier share of failures makes such a row less likely than this.
const STOPPED_CHANCE_MAX: f64 = 1e-4;

/// Unsent requests are not in the series. They have taken over if so many successes are missing by then.
const MISSING_SUCCESSES_MIN: f64 = 10.0;

/// A name with an id is judged alone if it is sure to be dead, and has more than one in so many of its endpoint's requests.
const OWN_ONE_IN: u64 = 10;

/// The requests of a name that ended or were unsent: those before the last reset if it has had none since.
struct Name<'r> {
    key: EndpointKey,
    /// Its rows in the statistics: several if they differ only in an id.
    rows: Vec<&'r EndpointKey>,
    requests: u64,
    failures: u64,
}

fn list_names(run: &Run) -> Vec<Name<'_>> {
    let total = &run.stats().total;
    let mut counts: BTreeMap<_, (u64, u64)> = BTreeMap::new();
    let ended = total.endpoints.iter().map(|(key, measured)| (key, measured.requests(), measured.failures()));
    for (key, requests, failures) in
        ended.chain(total.omissions.unsent().map(|(key, row)| (key, row.unsent, row.unsent)))
    {
        let known = counts.entry(key).or_default();
        *known = (known.0.saturating_add(requests), known.1.saturating_add(failures));
    }
    for (key, earlier) in &run.earlier_names().0 {
        counts.entry(key).or_insert((earlier.requests, earlier.failures));
    }
    let names = counts.into_iter().map(|(key, (requests, failures))| Name {
        key: key.clone(),
        rows: vec![key],
        requests,
        failures,
    });
    let names = names.filter(|name| name.key.kind == EndpointKind::Request && name.requests > 0);
    if run.rules_version() >= RELEASE_0_5 { join_ids(run, names) } else { names.collect() }
}

/// Makes one of the names that differ only in an id, but for those that the test has rules for.
fn join_ids<'r>(run: &Run, names: impl Iterator<Item = Name<'r>>) -> Vec<Name<'r>> {
    let is_accepted = |key: &EndpointKey| {
        let mut selectors = run.spec().gate.iter().flat_map(|gate| &gate.accept_gaps).filter(|one| one.has_name());
        selectors.any(|one| one.covers(one.code(), Some(&key.to_string())))
    };
    let mut endpoints: BTreeMap<EndpointKey, Vec<Name<'r>>> = BTreeMap::new();
    for name in names {
        let is_own = has_own_limit(run, &name.key) || is_accepted(&name.key);
        endpoints.entry(if is_own { name.key.clone() } else { name.key.without_ids() }).or_default().push(name);
    }
    let join = |(key, alike): (EndpointKey, Vec<Name<'r>>)| {
        let requests = alike.iter().map(|name| name.requests).fold(0, u64::saturating_add);
        let has_success = alike.iter().any(|name| name.failures < name.requests);
        // Such as `/status/500` beside `/status/200`.
        let (mut names, others): (Vec<_>, Vec<_>) = alike.into_iter().partition(|name| {
            let is_dead = name.failures == name.requests && name.failures >= NEVER_FAILURES_SURE;
            has_success && is_dead && name.requests > requests / OWN_ONE_IN
        });
        names.extend(others.into_iter().reduce(|mut all, name| {
            all.rows.extend(name.rows);
            let (requests, failures) =
                (all.requests.saturating_add(name.requests), all.failures.saturating_add(name.failures));
            Name { key: key.clone(), rows: all.rows, requests, failures }
        }));
        names
    };
    endpoints.into_iter().flat_map(join).collect()
}

pub(super) fn check(run: &Run, scope: Scope) -> Vec<Check> {
    let mut checks = if scope == Scope::Ended { stalls::check(run) } else { Vec::new() };
    if run.phase() == RunPhase::Ended {
        let names = list_names(run);
        checks.extend(check_never_succeeded(run, &names));
        // A search ends with an overloaded target on purpose.
        if scope != Scope::Search {
            checks.extend(check_stopped(run, &names));
        }
    }
    checks
}

/// "12 of 12 had successes; still streaming: GET /events"
pub(super) fn summarize(run: &Run) -> Option<Check> {
    let names = list_names(run);
    let (all, good) = (names.len() as u64, names.iter().filter(|name| name.failures < name.requests).count() as u64);
    let mut text = format!("{good} of {all} had successes");
    let ended: BTreeSet<_> = names.iter().flat_map(|name| name.rows.iter().copied()).collect();
    let open = run.stats().total.unanswered.0.iter().filter(|(key, _)| !ended.contains(key));
    let (streaming, waiting): (Vec<_>, Vec<_>) =
        open.partition(|(_, row)| row.ages.contains_key(&RequestState::Streaming));
    for (rows, what) in [(streaming, "still streaming"), (waiting, "still waiting")] {
        text.extend(list(rows.iter().map(|(key, _)| key.to_string())).map(|names| format!("; {what}: {names}")));
    }
    let check = Check::new(Code::NamesSucceeded, Status::Passed, text);
    has_reports(run).then(|| check.with_counts(all, good))
}

/// Whether a threshold on the failures of this very name decides about them.
fn has_own_limit(run: &Run, key: &EndpointKey) -> bool {
    let of_script = |target: &str| {
        let tags =
            run.spec().script_rules().and_then(|rules| target.strip_prefix(rules.failures_metric)?.strip_prefix('{'));
        let values = tags.into_iter().flat_map(|tags| tags.trim_end_matches('}').split(','));
        values
            .filter_map(|tag| tag.split_once(':'))
            .any(|(_, value)| value.trim().trim_matches(['"', '\'']) == &*key.name)
    };
    run.spec().thresholds.iter().any(|threshold| {
        let is_own = threshold.metric.is_of_failures() && threshold.applies_to(key);
        threshold.target.as_deref().is_some_and(|target| is_own || of_script(target))
    })
}

fn check_never_succeeded(run: &Run, names: &[Name<'_>]) -> Vec<Check> {
    let sum = |of: fn(&Name<'_>) -> u64| names.iter().map(of).fold(0, u64::saturating_add) as f64;
    let (requests, failures) = (sum(|name| name.requests), sum(|name| name.failures));
    // For each small count: how many names are expected to lose all of their requests by chance, if they have that many.
    let chances: Vec<f64> = (0..NEVER_FAILURES_SURE)
        .map(|count| {
            let of_one: f64 = (0..count).map(|at| ((failures - at as f64) / (requests - at as f64)).max(0.0)).product();
            of_one * names.iter().filter(|name| name.requests <= count).count() as f64
        })
        .collect();
    let failing = names.iter().filter(|name| name.failures == name.requests && !has_own_limit(run, &name.key));
    let check = |Name { key, requests: count, .. }: &Name<'_>| {
        let is_chance =
            failures < requests && chances.get(*count as usize).is_some_and(|chance| *chance > NEVER_CHANCE_MAX);
        let parts = ["no request succeeded of ", &format!("{key} ({} failed)", grouped(count)), ""];
        Check::listed(Code::NameNeverSucceeded, unless(is_chance, Status::Gap), key, parts).with_counts(1, 0)
    };
    let mut checks: Vec<_> = failing.map(check).collect();
    checks.sort_by_key(|check| check.status == Status::Note);
    checks
}

fn check_stopped(run: &Run, names: &[Name<'_>]) -> Vec<Check> {
    let suspects = names.iter().filter(|name| (STOPPED_FAILURES_MIN..name.requests).contains(&name.failures));
    let suspects = Vec::from_iter(suspects.filter(|name| !has_own_limit(run, &name.key)));
    let Some(breakdown) = run.breakdown().filter(|_| !suspects.is_empty()) else { return Vec::new() };
    let rows = BTreeSet::from_iter(suspects.iter().flat_map(|name| name.rows.iter().copied()));
    let series = BTreeMap::from_iter(breakdown.endpoint_series(|key| rows.contains(key)));
    let check = |Name { key, rows, .. }: &Name<'_>| {
        let points = rows.iter().filter_map(|row| series.get(row)).cloned().reduce(|mut all, points| {
            all.iter_mut().zip(points).for_each(|(sum, point)| sum.counts.merge(point.counts));
            all
        })?;
        let mut omissions = rows.iter().filter_map(|row| run.stats().total.omissions.0.get(row));
        let (since_us, failures) =
            find_last_failures(&points).or_else(|| omissions.find_map(|row| find_last_unsent(&points, row)))?;
        let item = format!("{key} ({} failed since {:.0} s)", grouped(failures), to_s(since_us));
        let check = Check::listed(
            Code::NameStoppedSucceeding,
            Status::Gap,
            key,
            ["no request succeeded any more of ", &item, ""],
        );
        Some(check.with_counts(0, failures))
    };
    suspects.into_iter().filter_map(check).collect()
}

/// Since when a series has nothing but failures, and how many, unless chance explains them.
fn find_last_failures(points: &[Point]) -> Option<(u64, u64)> {
    let last_success = points.iter().rposition(|point| point.counts.failures < point.counts.requests)?;
    let (before, after) = points.split_at(last_success + 1);
    let sum = |points: &[Point], of: fn(&Point) -> u64| points.iter().map(of).fold(0, u64::saturating_add);
    let (failures, since_us) = (sum(after, |point| point.counts.failures), before.last()?.span.to_us);
    let until_us = after.iter().rfind(|point| point.counts.failures > 0)?.span.to_us;
    let earlier_ratio =
        sum(before, |point| point.counts.failures) as f64 / sum(before, |point| point.counts.requests) as f64;
    let is_chance = earlier_ratio.powi(failures.min(1_000) as i32) > STOPPED_CHANCE_MAX;
    let is_lasting = failures >= STOPPED_FAILURES_MIN && until_us.saturating_sub(since_us) >= STOPPED_MIN_US;
    (is_lasting && !is_chance).then_some((since_us, failures))
}

/// The same for requests that could not be built.
fn find_last_unsent(points: &[Point], row: &Omission) -> Option<(u64, u64)> {
    let last_success = points.iter().rfind(|point| point.counts.failures < point.counts.requests)?;
    let (first_us, since_us) = (points.first()?.span.from_us, last_success.span.to_us);
    let successes: u64 = points.iter().map(|point| point.counts.requests.saturating_sub(point.counts.failures)).sum();
    let without_us = row.last_unsent_us.checked_sub(since_us).filter(|us| *us >= STOPPED_MIN_US)?;
    let missing = successes as f64 * without_us as f64 / since_us.saturating_sub(first_us).max(1) as f64;
    (missing.min(row.unsent as f64) >= MISSING_SUCCESSES_MIN).then_some((since_us, row.unsent))
}
