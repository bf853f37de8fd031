//! The reasons for which a run fails, strict or not.

use std::sync::Arc;

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_criteria::threshold::result::ThresholdResult;
use akrida_model::ids::WorkerId;
use akrida_model::stop_reason::StopReason;
use akrida_notice::Code;
use akrida_state::gate::Gate;
use akrida_text::excerpt::summary;
use akrida_text::numbers::grouped;

use super::{is_of_listener, script};
use crate::check::{Check, Status};
use crate::view::RunView;
use crate::view::search::{Outcome, SearchView};

/// Those of a run that has ended. Code that judges it has seen its failures and exceptions, and decides about them.
pub(super) fn at_the_end(view: &RunView, gate: &Gate, is_judged_by_code: bool) -> Vec<Check> {
    let flaw = |code, text: String| Check::new(code, Status::Failed, text);
    let mut checks = Vec::from_iter(view.hooks.teardown_failure().map(|text| flaw(Code::TeardownFailed, text.into())));
    if let Some(search) = &view.search {
        checks.extend(search_flaw(view, search, gate.may_be_stopped).map(|text| flaw(Code::SearchResult, text)));
        return checks;
    }
    checks.extend(thresholds(view));
    if view.script.is_some() {
        checks.extend(script::find_flaws(view));
        return checks;
    }
    let stopped = time_until_stop(view).filter(|_| !gate.may_be_stopped);
    checks.extend(stopped.map(|time| flaw(Code::StoppedEarly, format!("another client stopped it after {time}"))));
    if !is_judged_by_code {
        checks.extend(failures(view).into_iter().chain(exceptions(view)));
    }
    checks
}

/// Why an active run is failing. A threshold without data and an unfinished search count only at the end.
pub(crate) fn so_far(view: &RunView) -> Vec<Check> {
    if let Some(reason) = fatal_failure(view) {
        return vec![Check::new(Code::RunAborted, Status::Failed, reason)];
    }
    if view.search.is_some() {
        return Vec::new();
    }
    let has_failed = view.thresholds.iter().any(|result| !result.verdict.is_kept() && result.observed.is_some());
    let mut checks: Vec<_> = script::find_flaws(view).chain(thresholds(view).filter(|_| has_failed)).collect();
    if view.script.is_some() {
        return checks;
    }
    checks.extend(failures(view).into_iter().chain(exceptions(view)));
    let of_evidence = view.evidence.iter().flat_map(|evidence| &evidence.checks);
    let is_unsent = |check: &&Check| (check.code, check.status) == (Code::RequestsUnsent, Status::Failed);
    checks.extend(of_evidence.filter(is_unsent).cloned());
    checks.extend(listeners(view).map(|text| Check::new(Code::LocustfileExitCode, Status::Failed, text)));
    checks
}

/// Why a run could not start or continue, regardless of its statistics, and whether its teardown then failed.
pub(crate) fn fatal_failure(view: &RunView) -> Option<String> {
    let of_setup = view.hooks.setup_failure().map(|failure| format!("the run was not started, since {failure}"));
    let cause = of_setup.or_else(|| script::find_fatal(view)).or_else(|| without_processes(view))?;
    Some(view.hooks.teardown_failure().map_or_else(|| cause.clone(), |failure| format!("{cause}; {failure}")))
}

/// Why a run ended that had no worker left, or no host for its master-side code.
fn without_processes(view: &RunView) -> Option<String> {
    if let Some(failure) = view.master_side.as_ref().and_then(|side| side.failure.clone()) {
        return Some(failure);
    }
    match view.run.stop_reason? {
        StopReason::NoWorkerReady => Some(not_prepared(&view.incidents.excluded_workers)),
        StopReason::WorkerLost => Some("the run has failed, since it lost a worker".to_owned()),
        _ => None,
    }
}

/// Why a run was not started after these workers were left out. A worker that is lost meanwhile reports no reason.
fn not_prepared(left_out: &[(WorkerId, Arc<str>)]) -> String {
    if left_out.is_empty() {
        return "the run was not started, since its workers were lost while they prepared it".to_owned();
    }
    let reasons: Vec<_> = left_out.iter().map(|(worker, reason)| format!("{worker}: {}", summary(reason))).collect();
    format!("the run was not started, since no worker could prepare it: {}", reasons.join("; "))
}

/// A search overloads the target on purpose, so only its result counts. It may be cut short by the client that started
/// it.
fn search_flaw(view: &RunView, search: &SearchView, may_be_stopped: bool) -> Option<String> {
    let is_acceptable = match search.outcome {
        Outcome::Found | Outcome::AboveRange | Outcome::GeneratorLimited => true,
        Outcome::Running(_) | Outcome::Stopped => match view.run.stop_reason {
            Some(StopReason::Requested) => may_be_stopped,
            reason => reason == Some(StopReason::RunTime),
        },
        Outcome::BelowRange | Outcome::NotRecovered | Outcome::Disturbed => false,
    };
    (!is_acceptable || search.bracket().held.is_none()).then(|| format!("capacity search: {}", search.conclusion()))
}

/// "5 s of 30 s", if the run was stopped before its time.
pub(crate) fn time_until_stop(view: &RunView) -> Option<String> {
    let run = &view.run;
    run.stop_reason.filter(|reason| *reason == StopReason::Requested)?;
    let lasted_s = run.stop_at_s.unwrap_or(run.ended_unix_ms?.saturating_sub(run.started_unix_ms) as f64 / 1e3);
    match run.run_time_s {
        Some(planned_s) => Some(format!("{lasted_s:.0} s of {planned_s:.0} s")),
        None => view.gate.as_ref()?.has_shape.then(|| format!("{lasted_s:.0} s, before the end of its load shape")),
    }
}

fn thresholds(view: &RunView) -> impl Iterator<Item = Check> {
    let missed = view.thresholds.iter().filter(|result| !result.verdict.is_kept());
    let before = format!("thresholds missed: {} of {} (", missed.clone().count(), view.thresholds.len());
    missed.map(move |ThresholdResult { text, .. }| {
        Check::listed(Code::ThresholdMissed, Status::Failed, text, [&before, text, ")"])
    })
}

/// Failed requests, unless a threshold specifies how many are allowed: a target that is down responds quickly.
fn failures(view: &RunView) -> Option<Check> {
    let is_of_failures = |result: &ThresholdResult| {
        parse(&result.text, Options::default()).is_ok_and(|threshold| threshold.metric.is_of_failures())
    };
    if view.total.failures == 0 || view.thresholds.iter().any(is_of_failures) {
        return None;
    }
    let hint = if view.thresholds.is_empty() { "" } else { " (a threshold such as 'fail_ratio < 1%' allows some)" };
    let text = format!("requests failed: {} of {}{hint}", grouped(view.total.failures), grouped(view.total.requests));
    Some(Check::new(Code::RequestsFailed, Status::Failed, text).with_counts(0, view.total.failures))
}

pub(crate) fn exceptions(view: &RunView) -> Option<Check> {
    let of_users = view.exceptions.iter().filter(|exception| !is_of_listener(&exception.traceback));
    let count = of_users.map(|exception| exception.count).fold(0, u64::saturating_add);
    (count > 0).then(|| {
        Check::new(Code::Exceptions, Status::Failed, format!("exceptions of users: {}", grouped(count)))
            .with_counts(0, count)
    })
}

pub(crate) fn listeners(view: &RunView) -> Option<String> {
    let has_raised = view.exceptions.iter().any(|exception| is_of_listener(&exception.traceback));
    has_raised.then(|| "a listener of its locustfile raised an exception".to_owned())
}
