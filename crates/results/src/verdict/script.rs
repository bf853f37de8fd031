//! Where the verdict of a script differs: it has its program's exit codes, and failed requests are no flaw.

use akrida_criteria::threshold::result::Reason;
use akrida_model::limits::{OTHER, SCRIPT_SERIES_MAX};
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::script::{CHECK_PREFIX, SEGMENT_FAILED};
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_4;
use akrida_text::numbers::grouped;

use super::flaws;
use crate::check::{Check, Status};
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

pub(crate) fn find_flaws(view: &RunView) -> impl Iterator<Item = Check> {
    let exits = view.script.iter().flat_map(|script| script.exits.values()).filter(|reason| !reason.is_empty());
    let stop = match view.run.stop_reason.filter(|_| view.script.is_some()) {
        Some(StopReason::Requested) => Some("it was stopped before the end of the script".to_owned()),
        // The worker may be lost before it reports why.
        Some(StopReason::Quit) if find_process_code(view).is_none() => {
            view.script_rules().map(|rules| format!("{} has aborted the test", rules.program))
        }
        _ => None,
    };
    exits.map(ToString::to_string).chain(stop).map(|text| Check::new(Code::ScriptFailed, Status::Failed, text))
}

/// What passes under the script's own program, although the target may be broken.
pub(crate) fn find_gaps(view: &RunView) -> Vec<Check> {
    let Some(rules) = view.script_rules() else { return Vec::new() };
    // A healthy run has no sample of it, which was a gap before 0.4.0.
    let excuses_dropped = view.evidence.as_ref().is_some_and(|evidence| evidence.rules_version() >= RELEASE_0_4);
    let is_of_dropped = |text: &str| text.split([':', '{']).next() == Some(rules.dropped_iterations_metric);
    let unproven = view.thresholds.iter().filter(|result| result.verdict.is_kept()).filter_map(|result| {
        let gap =
            |code, after| Check::listed(code, Status::Gap, &result.text, ["", &format!("`{}`", result.text), after]);
        match result.reason.as_ref()? {
            Reason::NoSamples if excuses_dropped && is_of_dropped(&result.text) => None,
            Reason::NoSamples => Some(gap(Code::ThresholdWithoutSamples, " passed without samples")),
            Reason::WithinRounding => {
                let after = " passed within 0.1 % of its limit, and may fail on exact samples";
                Some(gap(Code::ThresholdUndecided, after).since(RELEASE_0_4))
            }
            Reason::Other(_) => None,
        }
    });
    let exceptions = flaws::exceptions(view).map(|mut check| {
        (check.code, check.status) = (Code::IterationExceptions, Status::Gap);
        check
    });
    unproven.chain(find_failed_checks(view)).chain(exceptions).chain(find_merged_checks(view)).collect()
}

fn find_merged_checks(view: &RunView) -> Option<Check> {
    let text = format!("checks beyond the first {SCRIPT_SERIES_MAX} are counted together, as {OTHER}");
    let is_merged = view.metrics.0.contains_key(&*format!("{CHECK_PREFIX}{OTHER}"));
    is_merged.then(|| Check::new(Code::DetailReduced, Status::Note, text))
}

fn find_failed_checks(view: &RunView) -> Option<Check> {
    let name = view.script_rules()?.checks_metric;
    let checks = view.metrics.0.get(name)?;
    let failed = checks.count().saturating_sub((checks.sum().0 / Fixed::SCALE) as u64);
    let rest = failed.saturating_sub(view.script.as_ref()?.covered_checks);
    let text = format!("no threshold on {name} covers {} of the failed checks", grouped(rest));
    (rest > 0).then(|| Check::new(Code::ChecksUncovered, Status::Gap, text).with_counts(0, rest))
}
