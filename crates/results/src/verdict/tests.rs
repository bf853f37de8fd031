//! The rules that need only a view. `crate::tests::verdicts` has those that need statistics.

use akrida_criteria::threshold::result::Verdict::{Failed, NoData, Passed};
use akrida_criteria::threshold::result::{ThresholdResult, Verdict as Outcome};
use akrida_model::ids::WorkerId;
use akrida_model::stop_reason::StopReason;
use akrida_state::gate::Gate;

use super::*;
use crate::validity::{self, Validity};
use crate::view::{ExceptionView, RunView};

fn healthy() -> RunView {
    RunView { defects: Some(Defects::default()), ..RunView::before_the_first() }
}

fn with_failures(thresholds: &[(&str, Outcome)]) -> RunView {
    let mut view = healthy();
    (view.total.requests, view.total.failures) = (130, 130);
    let result = |(text, verdict): &(&str, Outcome)| ThresholdResult {
        text: (*text).into(),
        verdict: *verdict,
        observed: None,
        violation: None,
        reason: None,
    };
    view.thresholds = thresholds.iter().map(result).collect();
    view
}

fn strict() -> Gate {
    Gate { is_strict: true, ..Gate::default() }
}

#[test]
fn a_threshold_without_data_fails_a_run_only_once_it_has_ended() {
    let view = with_failures(&[("fail_ratio(/rare) < 1%", NoData)]);
    assert_eq!(view.clone().with_verdict(false).verdict.reasons, [""; 0]);
    assert_eq!(view.with_verdict(true).verdict.reasons, ["thresholds missed: 1 of 1 (fail_ratio(/rare) < 1%)"]);
    let active = with_failures(&[]).with_verdict(false).verdict;
    assert_eq!((active.exit_code, active.reasons), (None, vec!["requests failed: 130 of 130".to_owned()]));
}

#[test]
fn failed_requests_fail_a_run_unless_a_threshold_is_about_them() {
    let reasons = |thresholds: &[_]| with_failures(thresholds).with_verdict(true).verdict.reasons;
    assert_eq!(reasons(&[]), ["requests failed: 130 of 130"]);
    let hint = "requests failed: 130 of 130 (a threshold such as 'fail_ratio < 1%' allows some)";
    assert_eq!(reasons(&[("p95 < 300ms", Passed)]), [hint], "a refused connection is quick");
    for about_failures in ["fail_ratio(/a) < 5%", "failures < 1000", "failures_per_s < 9 for 5s"] {
        assert_eq!(reasons(&[("p95 < 300ms", Passed), (about_failures, Passed)]), [""; 0], "{about_failures}");
    }
    assert_eq!(
        reasons(&[("p95 < 300ms", Passed), ("failures == 0", Failed)]),
        ["thresholds missed: 1 of 2 (failures == 0)"]
    );
}

#[test]
fn a_locustfile_decides_about_failures_and_not_about_thresholds_or_stalls() {
    let codes = |view: RunView| [None, Some(0), Some(7)].map(|code| evaluate(&view, &Gate::default(), code).exit_code);
    assert_eq!(codes(healthy()), [0, 0, 7].map(Some));
    assert_eq!(codes(with_failures(&[])), [1, 0, 7].map(Some));
    assert_eq!(codes(with_failures(&[("p95 < 300ms", NoData)])), [1, 1, 7].map(Some));
    let defects = Some(Defects { stalls: vec!["no answer".to_owned()], gaps: Vec::new() });
    assert_eq!(codes(RunView { defects, ..healthy() }), [1, 1, 7].map(Some));
}

#[test]
fn a_listener_that_raised_an_exception_fails_a_run() {
    let exceptions =
        vec![ExceptionView { count: 1, message: "no".into(), traceback: OF_LISTENER.into(), nodes: Vec::new() }];
    let verdict = RunView { exceptions, ..healthy() }.with_verdict(true).verdict;
    assert_eq!(verdict.message, "the run has failed (exit code 2): a listener of its locustfile raised an exception");
}

#[test]
fn an_invalid_run_is_a_warning_or_outranks_every_other_code() {
    let invalid = validity::Verdict::Invalid;
    let view =
        RunView { validity: Validity { verdict: invalid, reasons: vec![(invalid, "late".to_owned())] }, ..healthy() };
    let lenient = evaluate(&view, &Gate::default(), None);
    assert!(lenient.has_passed());
    assert_eq!(lenient.warnings, ["the measurement is INVALID (late)"]);
    for gate in [strict(), Gate { fail_on_invalid: true, exit_code_on_error: 0, ..Gate::default() }] {
        assert_eq!(evaluate(&view, &gate, Some(7)).exit_code, Some(3));
    }
}

#[test]
fn an_early_stop_is_a_failure_or_a_gap() {
    let (mut view, guarded) = (healthy(), Gate { may_be_stopped: false, ..Gate::default() });
    (view.run.stop_reason, view.run.ended_unix_ms) = (Some(StopReason::Requested), Some(4_700));
    assert!(
        evaluate(&view, &guarded, None).has_passed() && evaluate(&view, &strict(), None).has_passed(),
        "it had no end"
    );
    let shaped = RunView { gate: Some(Gate { has_shape: true, ..Gate::default() }), ..view.clone() };
    assert_eq!(
        evaluate(&shaped, &strict(), None).reasons,
        ["strict: the run was stopped after 5 s, before the end of its load shape"]
    );
    view.run.run_time_s = Some(30.0);
    assert_eq!(evaluate(&view, &guarded, None).reasons, ["another client stopped it after 5 s of 30 s"]);
    assert_eq!(evaluate(&view, &Gate::default(), None).warnings, ["the run was stopped after 5 s of 30 s"]);
    assert_eq!(evaluate(&view, &strict(), None).reasons, ["strict: the run was stopped after 5 s of 30 s"]);
    view.run.stop_reason = Some(StopReason::Quit);
    assert!(evaluate(&view, &guarded, None).has_passed(), "its locustfile calls runner.quit()");
}

#[test]
fn exit_code_0_turns_failures_into_warnings_but_not_a_lost_worker() {
    let (mut view, lenient) = (with_failures(&[]), Gate { exit_code_on_error: 0, ..Gate::default() });
    let verdict = evaluate(&view, &lenient, None);
    assert!(verdict.has_passed());
    assert_eq!(verdict.warnings, ["allowed by --exit-code-on-error 0: requests failed: 130 of 130"]);
    assert_eq!(
        evaluate(&view, &lenient, Some(7)).message,
        "the run has failed (exit code 7): its locustfile set the exit code"
    );
    view.run.stop_reason = Some(StopReason::WorkerLost);
    assert_eq!(evaluate(&view, &lenient, None).exit_code, Some(1));
}

#[test]
fn a_run_that_nobody_prepared_has_a_reason() {
    let mut view = healthy();
    view.run.stop_reason = Some(StopReason::NoWorkerReady);
    assert!(evaluate(&view, &strict(), None).message.ends_with("its workers were lost while they prepared it"));
    view.incidents.excluded_workers =
        vec![(WorkerId("w1".into()), "no memory".into()), (WorkerId("w2".into()), "no file".into())];
    assert!(
        evaluate(&view, &strict(), None).message.ends_with("no worker could prepare it: w1: no memory; w2: no file")
    );
}

#[test]
fn a_strict_run_does_not_pass_on_masters_that_look_for_no_gaps() {
    let view = RunView { defects: None, ..healthy() };
    assert_eq!([Gate::default(), strict()].map(|gate| evaluate(&view, &gate, None).has_passed()), [true, false]);
}
