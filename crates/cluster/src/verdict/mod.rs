//! How a run came out: its exit code, and in words why that is not 0, so that a log says what the code says.

mod exit;

use std::sync::Arc;

use akrida_model::excerpt::summary;
use akrida_model::ids::WorkerId;
use akrida_model::threshold::parse::{Options, parse};
use akrida_model::threshold::result::ThresholdResult;
use akrida_state::command::StopReason;
use akrida_state::view::search::{Outcome, SearchView};
use akrida_state::view::silence::Silence;
use akrida_state::view::{RunView, Status, validity};

pub use exit::{Exit, ExitPolicy};

/// How the traceback of an exception ends that a listener of a locustfile has raised: `listeners.py` has the same.
pub const OF_LISTENER: &str = "raised by a listener of the locustfile";

/// The exit code of a run in which listeners of a locustfile raised exceptions and nothing else failed, as Locust has it.
const LISTENER_RAISED: u8 = 2;

/// What a verdict depends on beside the run itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Circumstances {
    /// The exit codes to use.
    pub policy: ExitPolicy,
    /// The exit code that the code of a locustfile gives the run.
    pub locustfile_code: Option<u8>,
    /// Whether a run that was stopped before its time may pass.
    pub may_be_stopped: bool,
}

/// How a run came out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The exit code.
    pub exit: Exit,
    /// Why it did not pass.
    pub reason: Option<String>,
}

/// Evaluates a run that has ended.
#[must_use]
pub fn evaluate(view: &RunView, circumstances: Circumstances) -> Verdict {
    if let Some(reason) = fatal_failure(view) {
        return Verdict { exit: Exit::Failed { code: 1 }, reason: Some(reason) };
    }
    let Circumstances { policy, locustfile_code, may_be_stopped } = circumstances;
    let mut flaws = flaws(view, locustfile_code.is_some(), may_be_stopped);
    let raised = listeners(view);
    let has_raised = raised.is_some();
    let by_listeners = if has_raised && flaws.is_empty() { LISTENER_RAISED } else { 0 };
    let is_invalid = view.validity.verdict == validity::Verdict::Invalid;
    let exit =
        Exit::of_run(!flaws.is_empty(), is_invalid, policy).and_by_locustfile(locustfile_code.unwrap_or(by_listeners));
    match exit {
        Exit::Passed => return Verdict { exit, reason: None },
        Exit::Invalid => flaws.insert(0, "the measurement is INVALID".to_owned()),
        Exit::Failed { .. } | Exit::Usage if !flaws.is_empty() => {}
        // Locust itself makes an exit code of it, and a process that judges the run says that one.
        Exit::Failed { .. } | Exit::Usage
            if has_raised && locustfile_code.is_none_or(|code| code == LISTENER_RAISED) =>
        {
            flaws.extend(raised);
        }
        Exit::Failed { .. } | Exit::Usage => flaws.push("its locustfile set the exit code".to_owned()),
    }
    Verdict { exit, reason: Some(format!("the run has failed (exit code {}): {}", exit.code(), flaws.join("; "))) }
}

/// Why a run that others have started did not pass, as far as its figures tell. They alone know what the code of a
/// locustfile said, whether it was they who stopped it, and whether an INVALID run is to fail.
#[must_use]
pub fn reason_of_others(view: &RunView) -> Option<String> {
    if view.status != Status::Stopped {
        return Some("the run has not ended yet".to_owned());
    }
    fatal_failure(view).or_else(|| of_others(view))
}

/// Why a run has failed, by the rules of [`reason_of_others`], or why an active one is failing so far. A threshold
/// without data and an unfinished search count only once the run has ended.
#[must_use]
pub fn failure_reasons(view: &RunView) -> Vec<String> {
    if let Some(reason) = fatal_failure(view) {
        return vec![reason];
    }
    if view.status == Status::Stopped {
        return flaws(view, false, true).into_iter().chain(listeners(view)).collect();
    }
    if view.search.is_some() {
        return Vec::new();
    }
    let has_failed = view.thresholds.iter().any(|result| !result.verdict.is_kept() && result.observed.is_some());
    [thresholds(view).filter(|_| has_failed), failures(view), exceptions(view), listeners(view)]
        .into_iter()
        .flatten()
        .collect()
}

fn of_others(view: &RunView) -> Option<String> {
    let mut flaws = flaws(view, false, true);
    flaws.extend(listeners(view));
    (!flaws.is_empty()).then(|| format!("the run has failed: {}", flaws.join("; ")))
}

/// Why a run could not start or go on, whatever its figures, and what became of its teardown then.
fn fatal_failure(view: &RunView) -> Option<String> {
    let of_setup = view.hooks.setup_failure().map(|failure| format!("the run was not started, since {failure}"));
    let cause = of_setup.or_else(|| without_processes(view))?;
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

/// Why a run was not started from which these workers were left out. One that is lost meanwhile says no reason.
fn not_prepared(left_out: &[(WorkerId, Arc<str>)]) -> String {
    if left_out.is_empty() {
        return "the run was not started, since its workers were lost while they prepared it".to_owned();
    }
    let reasons: Vec<_> = left_out.iter().map(|(worker, reason)| format!("{worker}: {}", summary(reason))).collect();
    format!("the run was not started, since no worker could prepare it: {}", reasons.join("; "))
}

/// Whether an exception of a run comes from a listener of a locustfile, and from no user. Only processes that we start tell.
#[must_use]
pub fn is_of_listener(traceback: &str) -> bool {
    traceback.ends_with(OF_LISTENER)
}

/// Why a run does not pass. Code that judges it has seen its requests and exceptions, and decides about them.
fn flaws(view: &RunView, is_judged_by_code: bool, may_be_stopped: bool) -> Vec<String> {
    let of_teardown = view.hooks.teardown_failure().map(str::to_owned);
    if let Some(search) = &view.search {
        return search_flaw(view, search, may_be_stopped).into_iter().chain(of_teardown).collect();
    }
    let of_run = [cut_short(view).filter(|_| !may_be_stopped), thresholds(view)];
    let of_users =
        if is_judged_by_code { [None, None, None] } else { [failures(view), exceptions(view), silence(view)] };
    of_run.into_iter().chain(of_users).chain([of_teardown]).flatten().collect()
}

/// A search overloads the target on purpose, so only its result counts. It may be cut short by whoever started it.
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

/// A run that somebody stopped before its time has not done what it was to show.
fn cut_short(view: &RunView) -> Option<String> {
    let run = &view.run;
    let planned_s = run.run_time_s.filter(|_| run.stop_reason == Some(StopReason::Requested))?;
    let lasted_s = run.ended_unix_ms?.saturating_sub(run.started_unix_ms) as f64 / 1e3;
    Some(format!("another client stopped it after {lasted_s:.0} s of {planned_s:.0} s"))
}

fn thresholds(view: &RunView) -> Option<String> {
    let missed = view.thresholds.iter().filter(|result| !result.verdict.is_kept()).count();
    (missed > 0).then(|| format!("thresholds missed: {missed} of {}", view.thresholds.len()))
}

/// Failed requests, unless a threshold says how many there may be: a target that is down answers quickly.
fn failures(view: &RunView) -> Option<String> {
    let is_of_failures = |result: &ThresholdResult| {
        parse(&result.text, Options::default()).is_ok_and(|threshold| threshold.metric.is_of_failures())
    };
    if view.total.failures == 0 || view.thresholds.iter().any(is_of_failures) {
        return None;
    }
    let hint = if view.thresholds.is_empty() { "" } else { " (a threshold such as 'fail_ratio < 1%' allows some)" };
    Some(format!("requests failed: {} of {}{hint}", view.total.failures, view.total.requests))
}

fn exceptions(view: &RunView) -> Option<String> {
    let of_users = view.exceptions.iter().filter(|exception| !is_of_listener(&exception.traceback));
    let count = of_users.map(|exception| exception.count).fold(0, u64::saturating_add);
    (count > 0).then(|| format!("exceptions of users: {count}"))
}

fn listeners(view: &RunView) -> Option<String> {
    let has_raised = view.exceptions.iter().any(|exception| is_of_listener(&exception.traceback));
    has_raised.then(|| "a listener of its locustfile raised an exception".to_owned())
}

fn silence(view: &RunView) -> Option<String> {
    Silence::of(view).map(|silence| silence.to_string())
}

#[cfg(test)]
mod tests {
    use akrida_model::threshold::result;
    use akrida_state::view::ExceptionView;

    use super::*;

    fn with_failures(thresholds: &[(&str, result::Verdict)]) -> RunView {
        let mut view = RunView::before_the_first();
        (view.total.requests, view.total.failures) = (130, 130);
        let result = |(text, verdict): &(&str, result::Verdict)| ThresholdResult {
            text: (*text).into(),
            verdict: *verdict,
            observed: None,
            violation: None,
            reason: None,
        };
        view.thresholds = thresholds.iter().map(result).collect();
        view
    }

    #[test]
    fn a_threshold_without_data_fails_a_run_only_once_it_has_ended() {
        let mut view = with_failures(&[("fail_ratio(/rare) < 1%", result::Verdict::NoData)]);
        view.status = Status::Running;
        assert_eq!(failure_reasons(&view), [""; 0]);
        view.status = Status::Stopped;
        assert_eq!(failure_reasons(&view), [thresholds(&view).expect("a reason")]);
        let mut view = with_failures(&[]);
        view.status = Status::Running;
        assert_eq!(failure_reasons(&view), [failures(&view).expect("a reason")]);
    }

    #[test]
    fn failed_requests_fail_a_run_unless_a_threshold_is_about_them() {
        let flaws = |thresholds: &[_]| flaws(&with_failures(thresholds), false, true);
        let kept = result::Verdict::Passed;
        assert_eq!(flaws(&[]), ["requests failed: 130 of 130"]);
        let hint = "requests failed: 130 of 130 (a threshold such as 'fail_ratio < 1%' allows some)";
        assert_eq!(flaws(&[("p95 < 300ms", kept)]), [hint], "a refused connection is quick");
        for about_failures in ["fail_ratio(/a) < 5%", "failures < 1000", "failures_per_s < 9 for 5s"] {
            assert_eq!(flaws(&[("p95 < 300ms", kept), (about_failures, kept)]), [""; 0], "{about_failures}");
        }
        let missed = [("p95 < 300ms", kept), ("failures == 0", result::Verdict::Failed)];
        assert_eq!(flaws(&missed), ["thresholds missed: 1 of 2"]);
    }

    #[test]
    fn code_that_judges_a_run_decides_about_requests_and_not_about_thresholds() {
        let missed = with_failures(&[("p95 < 300ms", result::Verdict::NoData)]);
        assert_eq!(flaws(&missed, true, true), ["thresholds missed: 1 of 1"]);
    }

    #[test]
    fn a_run_of_others_is_judged_by_its_figures() {
        let reason = of_others(&with_failures(&[]));
        assert_eq!(reason.as_deref(), Some("the run has failed: requests failed: 130 of 130"));
        assert_eq!(of_others(&with_failures(&[("failures < 1000", result::Verdict::Passed)])), None);
    }

    #[test]
    fn a_run_of_others_does_not_pass_if_a_listener_raised_an_exception() {
        let traceback = "raised by a listener of the locustfile".into();
        let exceptions = vec![ExceptionView { count: 1, message: "no".into(), traceback, nodes: Vec::new() }];
        let reason = of_others(&RunView { exceptions, ..RunView::before_the_first() });
        assert_eq!(reason.as_deref(), Some("the run has failed: a listener of its locustfile raised an exception"));
    }

    #[test]
    fn a_run_that_others_stop_before_its_time_does_not_pass() {
        let mut view = RunView::before_the_first();
        (view.run.stop_reason, view.run.ended_unix_ms) = (Some(StopReason::Requested), Some(4_700));
        assert_eq!(flaws(&view, false, false), [""; 0], "it was to go on until somebody stops it");
        view.run.run_time_s = Some(30.0);
        assert_eq!(flaws(&view, false, false), ["another client stopped it after 5 s of 30 s"]);
        assert_eq!(flaws(&view, false, true), [""; 0]);
        view.run.stop_reason = Some(StopReason::Quit);
        assert_eq!(flaws(&view, false, false), [""; 0], "its locustfile calls runner.quit()");
    }

    #[test]
    fn a_lost_worker_fails_a_run_whatever_the_policy() {
        let mut view = with_failures(&[]);
        let policy = ExitPolicy { exit_code_on_error: 0, fail_on_invalid: false };
        let lenient = Circumstances { policy, locustfile_code: None, may_be_stopped: true };
        assert_eq!(evaluate(&view, lenient), Verdict { exit: Exit::Passed, reason: None });
        let judged = evaluate(&view, Circumstances { locustfile_code: Some(7), ..lenient });
        assert_eq!(
            judged.reason.as_deref(),
            Some("the run has failed (exit code 7): its locustfile set the exit code")
        );
        view.run.stop_reason = Some(StopReason::WorkerLost);
        assert_eq!(evaluate(&view, lenient).exit, Exit::Failed { code: 1 });
    }

    #[test]
    fn a_run_that_nobody_prepared_has_a_reason() {
        let left_out = [(WorkerId("w1".into()), "no memory".into()), (WorkerId("w2".into()), "no file".into())];
        assert!(not_prepared(&left_out).ends_with("no worker could prepare it: w1: no memory; w2: no file"));
        assert!(not_prepared(&[]).ends_with("its workers were lost while they prepared it"));
    }
}
