//! The evidence of a run of 10 s, in which `/` is answered 20 times a second.

use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::classes::ClassShare;
use akrida_model::settings::SEGMENTED;
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::load_report::{LoadReport, LoadTime};
use akrida_model::stats::measurements::Arrivals;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{
    BUSY_LOOP_PAUSES, INTERVALS_WITHOUT_USER_ROWS, ITERATION_STALLS, POOL_WAIT, SCRIPT_PAUSED_S, STOP_TIMEOUTS,
};
use akrida_notice::selector::Selector;
use akrida_notice::{Code, EvidenceKind};
use akrida_state::baseline_spec::{BaselineMode, BaselineSpec};
use akrida_state::cluster_version::{RELEASE_0_3, RELEASE_0_4, RELEASE_0_5};
use akrida_state::gate::Gate;

use super::*;
use crate::check::Status;
use crate::verdict::evidence::EvidenceStatus;
use crate::verdict::gaps::Prediction;
use crate::verdict::{Verdict, evaluate};
use crate::view::RunView;

const SECOND_US: u64 = 1_000_000;
const END_US: u64 = 10 * SECOND_US;

fn rate(per_s: f64) -> SpawnRate {
    SpawnRate::per_second(per_s).expect("a rate")
}

pub(super) fn strict(thresholds: &[&str]) -> RunSpec {
    RunSpec {
        thresholds: thresholds.iter().map(|text| parse(text, Options::default()).expect("parses")).collect(),
        ..with_plan(Plan::new(1, rate(1.0), Some(END_US)))
    }
}

fn with_plan(plan: Plan) -> RunSpec {
    let gate = Some(Gate { is_strict: true, may_be_stopped: false, ..Gate::default() });
    RunSpec { run_time_ms: Some(END_US / 1_000), gate, ..RunSpec::of_one_class("test", "A", plan) }
}

fn key(name: &str) -> EndpointKey {
    EndpointKey::request("GET", name)
}

pub(super) fn add(measured: &mut Measurements, name: &str, successes: u64, failures: u64) {
    let endpoint = measured.endpoints.entry(key(name)).or_default();
    (0..successes).for_each(|_| endpoint.ok_latency.record(1_000));
    (0..failures).for_each(|_| endpoint.failed_latency.record(1_000));
}

/// Runs to the end in a cluster of this version. `change` gets each second. A new segment there is a reset.
fn run_in(version: u32, worker_version: &str, spec: RunSpec, change: impl Fn(u64, &mut Interval)) -> RunView {
    finish(launch(version, worker_version, spec), change)
}

/// A run of the worker `a`.
pub(super) fn launch(version: u32, worker_version: &str, spec: RunSpec) -> Log {
    let mut log = Log::new();
    log.apply(Command::RaiseVersion(version)).expect("raises");
    log.register_as(
        "a",
        1,
        WorkerProfile { version: worker_version.into(), cpu_millis: 1_000, ..WorkerProfile::default() },
    );
    log.start(spec).expect("starts");
    log.apply(Command::LaunchRun { run: RUN }).expect("launches");
    log
}

pub(super) fn finish(mut log: Log, change: impl Fn(u64, &mut Interval)) -> RunView {
    for second in 0..10 {
        let (from_us, to_us) = (second * SECOND_US, (second + 1) * SECOND_US);
        let users = log.run().plan().users_at(to_us - 1);
        let time = LoadTime { delivered_us: users * SECOND_US, suspended_us: 0 };
        let load = Some(LoadReport { time, ..LoadReport::default() });
        let mut interval = Interval { from_us, to_us, users: vec![users], load, ..Interval::default() };
        add(&mut interval.measurements, "/", 20, 0);
        change(second, &mut interval);
        if interval.segment > log.run().stats().segment {
            log.apply(Command::ResetStatistics { run: RUN, at_us: from_us, keep_series: false }).expect("resets");
        }
        if second == 9 {
            log.apply(Command::StopRun { run: RUN, at_us: END_US, reason: StopReason::RunTime }).expect("stops");
        }
        let mut intervals = MergedIntervals::default();
        intervals.add(&worker("a"), &interval);
        intervals.credit_worker(&worker("a"), &interval, Counts::default());
        let parts = vec![DeltaPart { finished: second == 9, ..part("a", second + 1, second + 1) }];
        log.apply(Command::MergeDeltas(Box::new(DeltaBatch { run: RUN, parts, intervals }))).expect("merges");
    }
    RunView::from_run(log.run())
}

fn judge(spec: RunSpec, change: impl Fn(u64, &mut Measurements)) -> Verdict {
    run_in(RELEASE_0_4, "0.4.0", spec, |second, interval| change(second, &mut interval.measurements)).verdict
}

/// All checks but the evidence.
fn findings(verdict: &Verdict) -> Vec<(Code, Status)> {
    let found = verdict.checks.iter().filter(|check| check.status != Status::Passed);
    found.map(|check| (check.code, check.status)).collect()
}

#[test]
fn a_pass_shows_its_evidence() {
    let verdict = judge(strict(&["p95 < 1s"]), |_, _| {});
    assert!(verdict.has_passed() && verdict.warnings.is_empty(), "{verdict:?}");
    assert_eq!(
        Vec::from_iter(verdict.evidence.iter().map(|result| result.to_text())),
        [
            "Load: 1 of 1 users, 100.0 % delivered",
            "Requests: 200 sent, 0 failed, 0 unanswered",
            "Names: 1 of 1 had successes",
            "Time: as the users have measured it",
            "Criteria: 1 of 1 threshold met"
        ]
    );
}

#[test]
fn evidence_that_no_worker_reports_is_missing() {
    let verdict = run_in(RELEASE_0_4, "0.4.0", strict(&[]), |_, interval| interval.load = None).verdict;
    assert_eq!(verdict.reasons, ["strict: no worker has reported evidence of: load"]);
    assert_eq!((verdict.evidence[0].kind, verdict.evidence[0].status), (EvidenceKind::Load, EvidenceStatus::Missing));
}

#[test]
fn a_plan_that_falls_short_is_predicted_and_found() {
    let staged = |stages: &[(u64, u64, f64)]| {
        let first = Plan::new(0, rate(1.0), Some(END_US));
        stages.iter().fold(first, |plan, (at_s, users, per_s)| plan.edited(at_s * SECOND_US, *users, rate(*per_s)))
    };
    let cases: [(&[_], &[&str]); 7] = [
        (&[(0, 100, 1.0)], &["only 10 of 100 users start before the run ends: the spawn rate is 1 a second"]),
        (&[(0, 11, 1.0)], &[]),
        (&[(0, 50, 1.0), (3, 2, 9.0)], &["only 3 of 50 users start before stage 1 ends: the spawn rate is 1 a second"]),
        (&[(0, 5, 1.0), (2, 8, 1.0)], &[]),
        (&[(0, 5, 9.0), (20, 50, 9.0)], &["the run ends at 10 s, before the stage at 20 s begins"]),
        (&[(0, 5, 9.0), (10, 0, 9.0)], &[]),
        (&[(0, 20, 99.0), (8, 0, 1.0)], &[]),
    ];
    for (stages, gaps) in cases {
        let spec = with_plan(staged(stages));
        assert_eq!(Prediction::new(&spec).to_notices().to_texts(), gaps, "{stages:?}");
        let reasons: Vec<_> = gaps.iter().map(|gap| format!("strict: {gap}")).collect();
        assert_eq!(judge(spec, |_, _| {}).reasons, reasons, "{stages:?}");
    }
}

#[test]
fn arrival_stages_that_the_end_cuts_off_are_predicted() {
    let predict = |stages: &[(f64, f64, u64)]| {
        let stage = |(from, to, length_s): &(f64, f64, u64)| {
            let [from, to] = [from, to].map(|per_s| ArrivalRate::per_second(*per_s).expect("a rate"));
            RateStage { from, to, length_us: Some(length_s * SECOND_US) }
        };
        let arrivals =
            ArrivalPlan::new(stages.iter().map(stage).collect(), Distribution::Uniform, 9, LatePolicy::Queue);
        Prediction::new(&with_plan(Plan::open(arrivals.expect("valid"), Some(END_US)))).to_notices().to_texts()
    };
    assert_eq!(predict(&[(0.0, 100.0, 50)]), ["the run ends at 20.0/s, before the arrival rate reaches 100/s"]);
    assert_eq!(predict(&[(9.0, 9.0, 15), (5.0, 5.0, 9)]), ["the run ends at 10 s, before the stage at 15 s begins"]);
    assert_eq!([predict(&[(9.0, 9.0, 60)]), predict(&[(9.0, 9.0, 10), (9.0, 0.0, 5)])], [[""; 0]; 2]);
}

#[test]
fn a_warm_up_as_long_as_the_run_is_a_gap_and_a_class_without_users_a_note() {
    let spec = RunSpec { warm_up_ms: 10_000, ..strict(&[]) };
    assert!(
        Prediction::new(&spec).to_rejection().is_some_and(|text| text.ends_with("--accept-gap warm_up_unfinished)"))
    );
    assert_eq!(findings(&judge(spec, |_, _| {})), [(Code::WarmUpUnfinished, Status::Gap)]);
    let shares = vec![ClassShare { fixed_count: 0, weight_milli: 1_000 }; 2];
    let verdict = judge(RunSpec { classes: vec!["A".into(), "B".into()], shares, ..strict(&[]) }, |_, _| {});
    assert_eq!((verdict.has_passed(), findings(&verdict)), (true, vec![(Code::ClassWithoutUsers, Status::Note)]));
}

fn fail_logins(second: u64, measured: &mut Measurements) {
    if second == 0 {
        add(measured, "/login", 0, 2);
    }
}

#[test]
fn a_name_without_a_success_is_a_gap_unless_its_own_threshold_or_chance_explains_it() {
    let verdict = judge(strict(&["fail_ratio < 5%"]), fail_logins);
    assert_eq!(verdict.reasons, ["strict: no request succeeded of GET /login (2 failed)"]);
    assert!(judge(strict(&["fail_ratio < 5%", "failures(/login) < 9"]), fail_logins).has_passed());
    let with_ids = judge(strict(&["fail_ratio < 5%"]), |second, measured| {
        (0..10).for_each(|id| add(measured, &format!("/{second}/{id}"), (id > 0).into(), (id == 0).into()));
    });
    assert!(with_ids.has_passed(), "{with_ids:?}");
}

#[test]
fn logins_that_failed_before_a_reset_are_not_forgotten() {
    let view = run_in(RELEASE_0_4, "0.4.0", strict(&[]), |second, interval| {
        fail_logins(second, &mut interval.measurements);
        interval.segment = (second >= 2).into();
    });
    assert_eq!((view.total.failures, findings(&view.verdict)), (0, vec![(Code::NameNeverSucceeded, Status::Gap)]));
}

#[test]
fn a_name_has_stopped_succeeding_only_if_chance_does_not_explain_it() {
    let reasons = |counts: fn(u64) -> (u64, u64)| {
        judge(strict(&["fail_ratio < 50%"]), |second, measured| {
            add(measured, "/pay", counts(second).0, counts(second).1)
        })
        .reasons
    };
    let stopped = "strict: no request succeeded any more of GET /pay (9 failed since 7 s)";
    assert_eq!(reasons(|second| if second < 7 { (3, 0) } else { (0, 3) }), [stopped]);
    assert_eq!(reasons(|second| if second < 9 { (9, 0) } else { (0, 9) }), [""; 0], "one second");
    assert_eq!(reasons(|second| if (3..7).contains(&second) { (0, 3) } else { (3, 0) }), [""; 0], "it has recovered");
    assert_eq!(reasons(|second| if second < 8 { (1, 3) } else { (0, 3) }), [""; 0], "most always fail");
}

#[test]
fn an_accepted_gap_is_shown_and_fails_nothing() {
    let view = run_in(RELEASE_0_4, "0.4.0", strict(&["fail_ratio < 5%"]), |second, interval| {
        fail_logins(second, &mut interval.measurements);
        add(&mut interval.measurements, "/pay", 0, (second < 3).into());
    });
    let accept = |gaps: &[&str]| {
        let accept_gaps = gaps.iter().map(|gap| Selector::parse_gap(gap).expect("a gap")).collect();
        evaluate(&view, &Gate { is_strict: true, accept_gaps, ..Gate::default() }, None)
    };
    let one = accept(&["name_never_succeeded=/login"]);
    assert_eq!(one.reasons, ["strict: no request succeeded of GET /pay (3 failed)"]);
    assert_eq!(one.warnings, ["accepted: no request succeeded of GET /login (2 failed)"]);
    let all = accept(&["name_never_succeeded"]);
    assert!(all.has_passed());
    assert_eq!(all.evidence[2].to_text(), "Names: 1 of 3 had successes (accepted: name_never_succeeded)");
}

#[test]
fn unsent_requests_are_failures_for_thresholds_and_no_throughput() {
    let run = |thresholds: &[&str], pauses| {
        run_in(RELEASE_0_4, "0.4.0", strict(thresholds), |_, interval| {
            add(&mut interval.measurements, "/me", 1, 0);
            let row = interval.measurements.omissions.row_mut(&key("/me"));
            (row.unsent, row.unsent_reason) = (1, "no token".into());
            interval.measurements.add(&BUSY_LOOP_PAUSES, pauses);
        })
    };
    let (plain, reason) = (run(&[], 0), "requests could not be built: GET /me (10: no token)");
    assert_eq!((plain.total.requests, plain.total.failures, plain.verdict.reasons), (210, 0, vec![reason.to_owned()]));
    let passes = |threshold, pauses| run(&[threshold], pauses).verdict.has_passed();
    assert!(passes("fail_ratio < 5%", 0) && passes("failures(/me) <= 10", 0));
    assert!(!passes("fail_ratio < 4%", 0) && !passes("fail_ratio(/) < 5%", 0) && !passes("fail_ratio < 5%", 1));
}

#[test]
fn a_name_that_is_never_built_or_no_longer_cannot_hide() {
    for (sent_s, code) in [(0, Code::NameNeverSucceeded), (4, Code::NameStoppedSucceeding)] {
        let verdict = judge(strict(&["fail_ratio < 50%"]), |second, measured| {
            if second < sent_s {
                return add(measured, "/me", 3, 0);
            }
            let row = measured.omissions.row_mut(&key("/me"));
            (row.unsent, row.last_unsent_us) = (3, second * SECOND_US);
        });
        assert_eq!(findings(&verdict), [(Code::RequestsUnsent, Status::Note), (code, Status::Gap)]);
    }
}

#[test]
fn requests_that_locust_has_not_counted_are_a_gap_whatever_the_thresholds() {
    let verdict =
        judge(strict(&["fail_ratio < 1%"]), |_, measured| measured.omissions.row_mut(&key("/")).uncounted = 2);
    assert_eq!((verdict.has_passed(), findings(&verdict)), (false, vec![(Code::RequestsUncounted, Status::Gap)]));
    assert_eq!(verdict.evidence[1].summary, "200 sent, 0 failed, 0 unanswered, 20 more not counted");
}

#[test]
fn waits_in_python_are_a_gap_if_a_threshold_would_fail_with_them() {
    let passes = |threshold| {
        let verdict = judge(strict(&[threshold]), |_, measured| {
            let row = measured.omissions.row_mut(&key("/"));
            (0..2).for_each(|_| row.without_waits.record(1_000));
            (0..2).for_each(|_| row.with_waits.record(SECOND_US));
        });
        assert!(verdict.evidence[3].summary.ends_with("left out: 20 waits in Python, 20.0 s in all"), "{verdict:?}");
        verdict.has_passed()
    };
    assert_eq!(["p50 < 400ms", "p90 < 400ms", "mean < 200ms", "max < 2s"].map(passes), [true; 4]);
    assert_eq!(["p95 < 400ms", "mean < 50ms", "max(/) < 400ms"].map(passes), [false; 3]);
}

#[test]
fn long_waits_for_a_pool_degrade_a_run() {
    for (wait_us, status) in [(1_000, Status::Note), (9_000, Status::Degraded)] {
        let verdict = judge(strict(&[]), |_, measured| measured.record(&POOL_WAIT, Fixed(wait_us)));
        assert_eq!(findings(&verdict), [(Code::PoolWait, status)]);
    }
}

#[test]
fn a_script_must_report_that_its_segments_ran_whole() {
    let script = |change: fn(&mut Measurements)| {
        let mut spec = with_plan(Plan::new(1, rate(1.0), None));
        spec.settings = spec.settings.with(SEGMENTED, Some(true));
        findings(&judge(spec, |second, measured| {
            if second == 9 {
                measured.script.ended_segments.insert(0);
                change(measured);
            }
        }))
    };
    assert_eq!(script(|_| {}), []);
    assert_eq!(script(|measured| measured.script.ended_segments.clear()), [(Code::SegmentIncomplete, Status::Invalid)]);
    assert_eq!(script(|measured| measured.add(&SCRIPT_PAUSED_S, 4)), [(Code::LoadShortfall, Status::Invalid)]);
    let hang = |measured: &mut Measurements| measured.record(&ITERATION_STALLS, Fixed(9_000_000));
    assert_eq!(script(hang), [(Code::IterationsInterrupted, Status::Gap)]);
}

#[test]
fn a_missing_pinned_baseline_is_a_gap_and_an_empty_directory_is_not() {
    let compare = |estimates: Option<Arc<str>>| {
        let rules = akrida_analysis::comparison::Rules::new(None);
        let baseline = Some(BaselineSpec { mode: BaselineMode::Required, rules, estimates });
        findings(&judge(RunSpec { baseline, ..strict(&[]) }, |_, _| {}))
    };
    assert_eq!(compare(None), [(Code::BaselineMissing, Status::Gap)]);
    let none = akrida_analysis::estimates::Estimates::default().to_json();
    assert_eq!(compare(Some(none.into())), [(Code::BaselineMissing, Status::Warning)]);
}

#[test]
fn a_run_of_an_earlier_cluster_keeps_its_verdict_and_an_earlier_worker_is_a_note() {
    let spec = RunSpec { plan: Plan::new(100, rate(1.0), Some(END_US)), ..strict(&["fail_ratio < 5%"]) };
    let earlier =
        run_in(RELEASE_0_3, "0.3.0", spec, |second, interval| fail_logins(second, &mut interval.measurements));
    assert!(earlier.verdict.has_passed() && earlier.verdict.checks.is_empty() && earlier.verdict.evidence.is_empty());
    let verdict = run_in(RELEASE_0_4, "0.3.0", strict(&[]), |_, _| {}).verdict;
    assert_eq!((verdict.has_passed(), findings(&verdict)), (true, vec![(Code::OlderWorker, Status::Note)]));
}

#[test]
fn a_client_of_the_last_release_gets_the_new_gaps() {
    let view = run_in(RELEASE_0_4, "0.4.0", strict(&["fail_ratio < 5%"]), |second, interval| {
        fail_logins(second, &mut interval.measurements);
    });
    let without_evidence = RunView { evidence: None, ..view.clone() };
    assert_eq!(without_evidence.with_verdict(true).verdict.reasons, view.verdict.reasons);
}

#[test]
fn the_delivered_share_of_an_open_model_is_at_most_that_of_its_arrivals() {
    let per_s = ArrivalRate::per_second(10.0).expect("a rate");
    let stages = vec![RateStage { from: per_s, to: per_s, length_us: None }];
    let plan = ArrivalPlan::new(stages, Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
    let view = run_in(RELEASE_0_4, "0.4.0", with_plan(Plan::open(plan, Some(END_US))), |second, interval| {
        let dropped = if second == 3 { 4 } else { 0 };
        let arrivals = Arrivals { due: 10, started: 10 - dropped, late: 0, dropped };
        interval.measurements = std::mem::take(&mut interval.measurements).with_arrivals(arrivals);
        interval.load.iter_mut().for_each(|load| load.time.delivered_us = 65_536 * SECOND_US);
    });
    let line = view.verdict.evidence[0].to_text();
    assert!(line.starts_with("Load: 96 of 100 arrivals, 96.0 % delivered"), "{line}");
}

#[test]
fn users_without_rows_fail_a_run_only_when_every_master_has_that_rule() {
    let find_status = |version| {
        let per_s = ArrivalRate::per_second(10.0).expect("a rate");
        let stages = vec![RateStage { from: per_s, to: per_s, length_us: None }];
        let plan = ArrivalPlan::new(stages, Distribution::Uniform, 10, LatePolicy::Queue).expect("valid");
        let view = run_in(version, "0.5.0", with_plan(Plan::open(plan, Some(END_US))), |_, interval| {
            let arrivals = Arrivals { due: 10, started: 2, late: 0, dropped: 8 };
            interval.measurements = std::mem::take(&mut interval.measurements).with_arrivals(arrivals);
            interval.measurements.add(&INTERVALS_WITHOUT_USER_ROWS, 1);
            let load = interval.load.as_mut().expect("a report");
            load.time.delivered_us = 65_536 * SECOND_US;
            load.users_out_of_rows.0.insert("accounts".into(), 8);
        });
        view.verdict.checks.iter().find(|check| check.code == Code::ArrivalsLost).map(|check| check.status)
    };
    assert_eq!([RELEASE_0_4, RELEASE_0_5].map(find_status), [Some(Status::Note), Some(Status::Invalid)]);
}

#[test]
fn users_that_a_locust_worker_has_killed_are_a_gap_once_the_responses_have_ceased() {
    let judge = |version, answered_s, stop_timeouts| {
        let view = run_in(version, "0.5.0", strict(&[]), |second, interval| {
            if second >= answered_s {
                interval.measurements = Measurements::default();
            }
            interval.measurements.add(&STOP_TIMEOUTS, if second == 9 { stop_timeouts } else { 0 });
        });
        let find = |code| view.verdict.checks.iter().find(|check| check.code == code);
        let counted = find(Code::RequestsCounted).expect("has evidence").message.to_string();
        (find(Code::IterationsInterrupted).map(|check| check.status), counted)
    };
    let (known, unknown) = ("40 sent, 0 failed, 0 unanswered", "ended, 0 failed; more may be unreported");
    assert_eq!(judge(RELEASE_0_5, 2, 1), (Some(Status::Gap), format!("40 {unknown}")));
    assert_eq!(judge(RELEASE_0_5, 10, 1), (Some(Status::Note), format!("200 {unknown}")));
    assert_eq!(judge(RELEASE_0_5, 2, 0), (None, known.to_owned()), "its users were between two tasks");
    assert_eq!(judge(RELEASE_0_4, 2, 1), (None, known.to_owned()));
}
