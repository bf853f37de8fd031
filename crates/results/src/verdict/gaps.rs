//! Gaps in a gate: what a run leaves unchecked. Each is a warning, and fails a strict run.

use akrida_criteria::threshold::coverage::find_uncovered;
use akrida_criteria::threshold::{Judged, Threshold};
use akrida_model::stats::metrics::builtin::INTERRUPTED;
use akrida_model::stats::unanswered::RequestState;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::RunSpec;
use akrida_state::gate::Gate;
use akrida_state::run::Run;

use super::{flaws, list};
use crate::view::RunView;

/// The gaps that a run will have, as far as its specification tells.
#[must_use]
pub fn predict(spec: &RunSpec) -> Vec<String> {
    let of_scenario = spec.gate.iter().flat_map(|gate| &gate.scenario_gaps).map(ToString::to_string);
    let end_us = spec.plan.ends_at_us().filter(|_| spec.search.is_none()).unwrap_or(u64::MAX);
    let too_late = spec.plan.loads().iter().filter(|load| load.starts_at_us().is_some_and(|at_us| at_us >= end_us));
    let classes = too_late.flat_map(|load| &load.classes).filter_map(|class| spec.classes.get(*class));
    let unstarted =
        list(classes.map(ToString::to_string)).map(|names| format!("the run ends before the load of {names} begins"));
    of_scenario.chain(too_long_thresholds(&spec.thresholds, spec.warm_up_ms * 1_000, end_us)).chain(unstarted).collect()
}

/// Those that the statistics of an ended run show.
pub(crate) fn find(run: &Run) -> impl Iterator<Item = String> {
    let stats = run.stats();
    let end_us = run.plan().ends_at_us().unwrap_or(u64::MAX).min(stats.until_us);
    let undecided =
        too_long_thresholds(&run.spec().thresholds, stats.since_us, end_us).or_else(|| undecided_thresholds(run));
    [
        uncovered_failures(run),
        undecided,
        unstarted_loads(run, end_us),
        cancelled_requests(run),
        unnamed_requests(run),
        no_requests(run),
    ]
    .into_iter()
    .flatten()
}

/// Those that depend on the gate.
pub(crate) fn in_view(view: &RunView, gate: &Gate) -> Vec<String> {
    gate.scenario_gaps
        .iter()
        .map(ToString::to_string)
        .chain(cut_short(view, gate))
        .chain(lost_iterations(view))
        .collect()
}

/// No other worker takes over the iterations of a user.
fn lost_iterations(view: &RunView) -> Option<String> {
    let per_user = view.loads.iter().filter_map(|load| load.iterations).filter(|counts| counts.per_user.is_some());
    let left = per_user.map(|counts| counts.planned.saturating_sub(counts.completed)).fold(0, u64::saturating_add);
    let lacked_workers = !view.incidents.lost_workers.is_empty() || view.incidents.idle_users_max > 0;
    (left > 0 && lacked_workers).then(|| format!("{left} iterations were not completed, and some users had no worker"))
}

fn cut_short(view: &RunView, gate: &Gate) -> Option<String> {
    if view.search.is_some() {
        let is_unfinished = matches!(view.run.stop_reason?, StopReason::Requested | StopReason::RunTime);
        return is_unfinished.then(|| "the run was stopped before its search had ended".to_owned());
    }
    if let Some(time) = flaws::time_until_stop(view) {
        return gate.may_be_stopped.then(|| format!("the run was stopped after {time}"));
    }
    let iterations = view.loads.iter().filter_map(|load| load.iterations);
    let left = iterations.map(|counts| counts.planned.saturating_sub(counts.completed)).fold(0, u64::saturating_add);
    (view.run.stop_reason == Some(StopReason::Requested) && left > 0)
        .then(|| format!("the run was stopped with {left} of its iterations left"))
}

/// Any threshold on failures excuses all of them, also those of names that it does not look at.
fn uncovered_failures(run: &Run) -> Option<String> {
    let thresholds = &run.spec().thresholds;
    thresholds.iter().find(|threshold| threshold.metric.is_of_failures())?;
    let uncovered = find_uncovered(&run.stats().total, thresholds);
    let names =
        list(uncovered.map(|(key, measured)| format!("{key} ({} of {})", measured.failures(), measured.requests())))?;
    Some(format!("no threshold covers the failures of {names}"))
}

fn too_long_thresholds(thresholds: &[Threshold], since_us: u64, end_us: u64) -> Option<String> {
    let cannot_fail = |threshold: &&Threshold| match threshold.judged {
        Judged::Sustained { violated_s } => {
            threshold.first_judged_s(since_us) + u64::from(violated_s) > end_us / 1_000_000 + 1
        }
        Judged::AtEnd | Judged::Continuously => false,
    };
    let texts = list(thresholds.iter().filter(cannot_fail).map(|threshold| format!("`{threshold}`")))?;
    let measured_s = end_us.saturating_sub(since_us) as f64 / 1e6;
    Some(format!("{texts} cannot fail in a run that measures {measured_s:.0} s: `for` and `after` take longer"))
}

fn undecided_thresholds(run: &Run) -> Option<String> {
    let texts = list(run.undecided_thresholds().into_iter().map(|threshold| format!("`{threshold}`")))?;
    Some(format!("{texts} was violated over the whole run and at its end, but not yet for as long as its `for`"))
}

fn unstarted_loads(run: &Run, end_us: u64) -> Option<String> {
    run.stop_reason().filter(|reason| *reason == StopReason::RunTime)?;
    let unstarted = run.plan().loads().iter().filter(|load| load.starts_at_us().is_none_or(|at_us| at_us >= end_us));
    let classes = unstarted.flat_map(|load| &load.classes).filter_map(|class| run.spec().classes.get(*class));
    Some(format!("the run ended before the load of {} began", list(classes.map(ToString::to_string))?))
}

/// Code with a timeout of its own would hide an endpoint that hangs. A threshold on its latency sees their ages.
fn cancelled_requests(run: &Run) -> Option<String> {
    let limits = run
        .spec()
        .thresholds
        .iter()
        .filter(|threshold| threshold.target.is_some() && threshold.latency_limit_us().is_some());
    let rows = run.stats().total.unanswered.0.iter();
    let unchecked = rows.filter(|(key, row)| row.cancelled > 0 && !limits.clone().any(|limit| limit.applies_to(key)));
    let names = list(unchecked.map(|(key, row)| format!("{key} ({})", row.cancelled)))?;
    Some(format!("users cancelled requests before their answer: {names}"))
}

/// A locustfile has such requests with any worker, when it reads a body after Locust has counted the request.
fn unnamed_requests(run: &Run) -> Option<String> {
    let total = &run.stats().total;
    let unnamed = total.count(&INTERRUPTED).saturating_sub(total.unanswered.count(|_| true));
    (unnamed > 0 && total.client_paths.is_empty())
        .then(|| format!("{unnamed} unanswered requests have no name or age, which takes version 0.3.0 on all nodes"))
}

/// Streams and conversations may outlast a run.
fn no_requests(run: &Run) -> Option<String> {
    let total = &run.stats().total;
    let has_any = total.requests() > 0
        || total.metrics.last_event_us().is_some()
        || total.unanswered.count(|state| state != RequestState::Pending) > 0;
    (!has_any).then(|| "the run measured no request".to_owned())
}
