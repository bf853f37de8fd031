//! Where the verdict of a script differs: it has its program's exit codes, and failed requests are no flaw.

use akrida_criteria::threshold::script::NO_SAMPLES;
use akrida_model::limits::METRICS_MAX;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::script::SEGMENT_FAILED;
use akrida_model::stop_reason::StopReason;
use akrida_state::run::Run;

use super::{flaws, list};
use crate::view::RunView;

/// What no option lets pass.
pub(crate) fn find_fatal(view: &RunView) -> Option<String> {
    let failed = view.script.as_ref()?.exits.get(&SEGMENT_FAILED).filter(|reason| !reason.is_empty());
    if view.run.stop_reason != Some(StopReason::NoWorkerReady) {
        return failed.map(|reason| format!("the run has failed: {reason}"));
    }
    let (worker, reason) = view.incidents.excluded_workers.first()?;
    Some(format!("the run was not started, since worker {worker} could not prepare its segment: {reason}"))
}

pub(crate) fn find_process_code(view: &RunView) -> Option<u8> {
    view.script.as_ref()?.exits.keys().copied().find(|code| *code != 0)
}

pub(crate) fn find_exit_code(view: &RunView) -> Option<u8> {
    let rules = view.script_rules()?;
    let is_missed = view.thresholds.iter().any(|result| !result.verdict.is_kept());
    match view.run.stop_reason {
        Some(StopReason::Requested) => Some(rules.stopped_code),
        Some(StopReason::Threshold) => Some(rules.missed_threshold_code),
        _ => find_process_code(view).or(is_missed.then_some(rules.missed_threshold_code)),
    }
}

pub(crate) fn find_flaws(view: &RunView) -> impl Iterator<Item = String> {
    let exits = view.script.iter().flat_map(|script| script.exits.values()).filter(|reason| !reason.is_empty());
    let stop = match view.run.stop_reason {
        Some(StopReason::Requested) => Some("it was stopped before the end of the script".to_owned()),
        // The worker may be lost before it reports why.
        Some(StopReason::Quit) if find_process_code(view).is_none() => {
            view.script_rules().map(|rules| format!("{} has aborted the test", rules.program))
        }
        _ => None,
    };
    exits.map(ToString::to_string).chain(stop)
}

/// What passes under the script's own program, although the target may be broken.
pub(crate) fn find_gaps(view: &RunView) -> Vec<String> {
    if view.script.is_none() {
        return Vec::new();
    }
    let empty = view
        .thresholds
        .iter()
        .filter(|result| result.verdict.is_kept() && result.reason.as_deref() == Some(NO_SAMPLES));
    let empty =
        list(empty.map(|result| format!("`{}`", result.text))).map(|texts| format!("{texts} passed without samples"));
    [empty, find_failed_checks(view), flaws::exceptions(view)].into_iter().flatten().collect()
}

fn find_failed_checks(view: &RunView) -> Option<String> {
    let name = view.script_rules()?.checks_metric;
    let checks = view.metrics.0.get(name)?;
    let failed = checks.count().saturating_sub((checks.sum().0 / Fixed::SCALE) as u64);
    let rest = failed.saturating_sub(view.script.as_ref()?.covered_checks);
    (rest > 0).then(|| format!("no threshold on {name} covers {rest} of the failed checks"))
}

/// A threshold on a metric that was dropped would pass.
pub(crate) fn find_overflow(run: &Run) -> Option<String> {
    let program = run.spec().script_rules()?.program;
    run.stats()
        .total
        .metrics
        .is_full()
        .then(|| format!("a script must have fewer than {METRICS_MAX} metrics, {program}'s own included"))
}

/// The rate of failed requests sees no WebSocket or gRPC, and with tags only some requests.
pub(crate) fn find_uncovered(run: &Run) -> Option<String> {
    let (spec, total) = (run.spec(), &run.stats().total);
    let name = spec.script_rules()?.failures_metric;
    if spec.thresholds.iter().any(|one| one.metric.is_of_failures()) {
        return None;
    }
    let rest = total.total().failures().saturating_sub(total.script.covered_failures);
    (rest > 0).then(|| format!("no threshold on {name} covers {rest} of the failed requests"))
}
