//! How a run came out: its exit code, and in words why that is not 0, so that a log says what the code says.

use akrida_locust::report::is_of_listener;
use akrida_model::threshold::parse::{Options, parse};
use akrida_model::threshold::result::ThresholdResult;
use akrida_state::command::StopReason;
use akrida_state::view::RunView;
use akrida_state::view::silence::Silence;
use akrida_state::view::validity::Verdict;

use crate::exit::Exit;
use crate::options::{RunOptions, StartMode};

/// The exit code of a run in which listeners of a locustfile raised exceptions and nothing else failed, as Locust has it.
const LISTENER_RAISED: u8 = 2;

/// Judges a run that has ended, and says why unless it passed. `said` is the exit code that the code of a locustfile gives
/// it.
pub fn of(
    view: &RunView,
    said: Option<u8>,
    is_stopped_from_here: bool,
    options: &RunOptions,
) -> (Exit, Option<String>) {
    // Beside the web UI, whoever looks at it may end the run.
    let may_be_stopped = is_stopped_from_here || options.mode != StartMode::Headless;
    let mut flaws = flaws(view, said.is_some(), may_be_stopped);
    let raised = listeners(view);
    let has_raised = raised.is_some();
    let by_listeners = if has_raised && flaws.is_empty() { LISTENER_RAISED } else { 0 };
    let is_invalid = view.validity.verdict == Verdict::Invalid;
    let exit = Exit::of_run(!flaws.is_empty(), is_invalid, options).and_by_locustfile(said.unwrap_or(by_listeners));
    match exit {
        Exit::Passed => return (exit, None),
        Exit::Invalid => flaws.insert(0, "the measurement is INVALID".to_owned()),
        Exit::Failed { .. } | Exit::Usage if !flaws.is_empty() => {}
        // Locust itself makes an exit code of it, and a process that judges the run says that one.
        Exit::Failed { .. } | Exit::Usage if has_raised && said.is_none_or(|code| code == LISTENER_RAISED) => {
            flaws.extend(raised);
        }
        Exit::Failed { .. } | Exit::Usage => flaws.push("its locustfile says so".to_owned()),
    }
    (exit, Some(format!("the run has failed (exit code {}): {}", exit.code(), flaws.join("; "))))
}

/// Why a run that others have started did not pass, as far as its figures tell. They alone know what the code of a
/// locustfile said, whether it was they who stopped it, and whether an INVALID run is to fail.
pub fn of_others(view: &RunView) -> Option<String> {
    let mut flaws = flaws(view, false, true);
    flaws.extend(listeners(view));
    (!flaws.is_empty()).then(|| format!("the run has failed: {}", flaws.join("; ")))
}

/// Why a run does not pass. Code that judges it has seen its requests and exceptions, and decides about them.
fn flaws(view: &RunView, is_judged_by_code: bool, may_be_stopped: bool) -> Vec<String> {
    let of_run = [cut_short(view).filter(|_| !may_be_stopped), thresholds(view)];
    let of_users =
        if is_judged_by_code { [None, None, None] } else { [failures(view), exceptions(view), silence(view)] };
    of_run.into_iter().chain(of_users).flatten().collect()
}

/// A run that somebody stopped before its time has not done what it was to show.
fn cut_short(view: &RunView) -> Option<String> {
    let run = &view.run;
    let planned_s = run.run_time_s.filter(|_| run.stop_reason == Some(StopReason::Requested))?;
    let lasted_s = run.ended_unix_ms?.saturating_sub(run.started_unix_ms) as f64 / 1e3;
    Some(format!("somebody else stopped it after {lasted_s:.0} s of {planned_s:.0} s"))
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
    Silence::at_the_end(&view.history, view.interrupted, view.run.target_users).map(|silence| silence.to_string())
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
        assert_eq!(flaws(&view, false, false), ["somebody else stopped it after 5 s of 30 s"]);
        assert_eq!(flaws(&view, false, true), [""; 0]);
        view.run.stop_reason = Some(StopReason::Quit);
        assert_eq!(flaws(&view, false, false), [""; 0], "its locustfile calls runner.quit()");
    }
}
