//! Every variant of the enums inside commands, snapshots and views keeps its stored form. A sample of a whole command
//! has only one of each.

use std::time::Duration;

use akrida_criteria::threshold::quantity::Unit;
use akrida_criteria::threshold::result::Verdict;
use akrida_criteria::threshold::{Judged, Metric, Operator, script};
use akrida_model::bundle::BundleKind;
use akrida_model::ids::{RunId, Seq, WorkerId};
use akrida_model::plan::arrivals::{Distribution, LatePolicy};
use akrida_model::rows::leases::NotLeased;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::endpoint::EndpointKind;
use akrida_model::stop_reason::StopReason;
use akrida_results::validity;
use akrida_results::view::Status;
use akrida_scenario::model::{TaskOrder, WaitTime};
use akrida_scenario::native::{NativeClass, NativeTask};
use akrida_state::access::{AccessChange, CommandLine, IssuerKeys, RelayKey, Role, SecretHash, SsoGrant};
use akrida_state::command::{LossPolicy, Refusal, Strategy};
use akrida_state::enrollment::EnrollmentRefusal;
use akrida_state::intended::IntentStatus;
use akrida_state::participant::ParticipantState;
use akrida_state::request::Reply;
use akrida_state::worker::LossReason;
use akrida_state::worker_view::WorkerState;
use akrida_text::file_format::Format;

use crate::golden::named::assert_fields_kept;
use crate::golden::variants::samples_of;
use crate::golden::{Sample, compare};

const SECOND: Duration = Duration::from_secs(1);

fn of_specs() -> Vec<Sample> {
    let waits = [
        WaitTime::Constant(SECOND),
        WaitTime::Between(SECOND, 2 * SECOND),
        WaitTime::Pacing(SECOND),
        WaitTime::Poisson(SECOND),
    ];
    [
        samples_of("format", &[Format::Yaml, Format::Json, Format::Toml]),
        samples_of(
            "bundle-kind",
            &[BundleKind::Scenario(Format::Yaml), BundleKind::Program, BundleKind::Locustfile, BundleKind::K6],
        ),
        samples_of("task-order", &[TaskOrder::Random, TaskOrder::Sequential]),
        samples_of("wait-time", &waits),
        samples_of("distribution", &[Distribution::Uniform, Distribution::Poisson]),
        samples_of("late-policy", &[LatePolicy::Queue, LatePolicy::Drop]),
        samples_of("loss-policy", &[LossPolicy::Replace, LossPolicy::Continue, LossPolicy::Fail]),
        samples_of("strategy", &[Strategy::RoundRobin, Strategy::LeastLoaded, Strategy::Weighted]),
    ]
    .concat()
}

fn of_thresholds() -> Vec<Sample> {
    let metrics = [
        Metric::Percentile(950_000),
        Metric::Mean,
        Metric::Min,
        Metric::Max,
        Metric::FailRatio,
        Metric::Rps,
        Metric::FailuresPerS,
        Metric::Requests,
        Metric::Failures,
        Metric::MissedArrivals,
        Metric::Count,
        Metric::Sum,
        Metric::Value,
        Metric::Rate,
        Metric::Script(script::Aggregate::Count),
    ];
    let operators = [
        Operator::Less,
        Operator::LessOrEqual,
        Operator::Greater,
        Operator::GreaterOrEqual,
        Operator::Equal,
        Operator::NotEqual,
    ];
    [
        samples_of("threshold-window", &[Judged::AtEnd, Judged::Continuously, Judged::Sustained { violated_s: 30 }]),
        samples_of("threshold-metric", &metrics),
        samples_of("threshold-operator", &operators),
        samples_of(
            "threshold-unit",
            &[
                Unit::Microseconds,
                Unit::PartsPerMillion,
                Unit::MillionthsPerSecond,
                Unit::Count,
                Unit::Decimal { is_negative: true, places: 6 },
            ],
        ),
        samples_of("threshold-verdict", &[Verdict::Passed, Verdict::Failed, Verdict::Aborted, Verdict::NoData]),
    ]
    .concat()
}

fn of_runs() -> Vec<Sample> {
    let stop_reasons = [
        StopReason::RunTime,
        StopReason::Requested,
        StopReason::Threshold,
        StopReason::DataExhausted,
        StopReason::WorkerLost,
        StopReason::NoWorkerReady,
        StopReason::Quit,
        StopReason::Iterations,
        StopReason::SearchEnded,
        StopReason::Interrupted,
    ];
    let participants = [
        ParticipantState::Joining,
        ParticipantState::Live,
        ParticipantState::Finished,
        ParticipantState::Lost(LossReason::Died),
        ParticipantState::Excluded("no memory".into()),
        ParticipantState::Dismissed,
    ];
    let workers = [
        WorkerState::Gone,
        WorkerState::Quarantined,
        WorkerState::Idle,
        WorkerState::Preparing,
        WorkerState::Running,
        WorkerState::Finished,
    ];
    [
        samples_of("stop-reason", &stop_reasons),
        samples_of(
            "intent-status",
            &[IntentStatus::Waiting, IntentStatus::Started, IntentStatus::Cancelled { reason: "too late".into() }],
        ),
        samples_of("participant-state", &participants),
        samples_of("worker-state", &workers),
        samples_of("loss-reason", &[LossReason::Goodbye, LossReason::Silence, LossReason::Died]),
        samples_of("endpoint-kind", &[EndpointKind::Request, EndpointKind::Group]),
        samples_of(
            "run-status",
            &[Status::Ready, Status::Spawning, Status::Running, Status::Stopping, Status::Stopped],
        ),
        samples_of("validity", &[validity::Verdict::Valid, validity::Verdict::Degraded, validity::Verdict::Invalid]),
    ]
    .concat()
}

fn of_access() -> Vec<Sample> {
    let hash = SecretHash([2; 32]);
    let changes = [
        AccessChange::SetRelayKey(RelayKey([1; 32])),
        AccessChange::OpenSession { hash },
        AccessChange::UseSession { hash },
        AccessChange::CloseSession { hash },
        AccessChange::CloseSessionsOf { user: "ann".into() },
        AccessChange::MakeToken { name: "ci".into(), role: Role::Operator, hash, lives_ms: Some(1_000) },
        AccessChange::RevokeToken { name: "ci".into() },
        AccessChange::Expire,
        AccessChange::Refuse,
        AccessChange::OpenSsoSession { hash, grant: SsoGrant { role: Role::Tester, lives_ms: 1 }, attempt: hash },
        AccessChange::SetRole { subject: hash, role: None },
        AccessChange::SetSuspended { user: "sso:ann".into(), is_suspended: false },
        AccessChange::OpenCommandLineSession {
            hash,
            grant: None,
            command_line: CommandLine { machine: "laptop".into(), from: "10.0.0.1".into(), attempt: hash },
        },
        AccessChange::SetIssuerKeys {
            url: "https://ci.test".into(),
            keys: IssuerKeys { issuer: "https://ci.test".into(), json: "{}".into(), fetched_ms: 1 },
        },
    ];
    [samples_of("role", &[Role::Viewer, Role::Tester, Role::Operator]), samples_of("access-change", &changes)].concat()
}

/// Snapshots keep the outcomes of requests, for their retries.
fn of_outcomes() -> Vec<Sample> {
    let worker = || WorkerId("w1".into());
    let refusals = [
        Refusal::RunIsActive,
        Refusal::RunIsCancelled,
        Refusal::RunWasStarted,
        Refusal::NoSuchRun,
        Refusal::NoWorkers,
        Refusal::RunIsStopping,
        Refusal::RunIsPreparing,
        Refusal::OutOfOrder { worker: worker(), first: Seq(3), expected: Seq(2) },
        Refusal::KeyReused,
        Refusal::UnknownWorker { worker: worker() },
        Refusal::Quarantined { worker: worker(), losses: 4 },
        Refusal::NoSuchFeeder,
        Refusal::NotLeased(NotLeased { worker: worker(), range: RowRange { low: 1, high: 5 } }),
        Refusal::MembersHaveChanged,
        Refusal::NotOwner { subject: "scenario shop".to_owned(), owner: "ann".to_owned() },
        Refusal::NoSuchScenario { name: "shop".to_owned() },
        Refusal::ScenarioIsQueued { name: "shop".to_owned(), run: RunId(7) },
        Refusal::TooManyScenarios,
        Refusal::BaselineIsActive,
        Refusal::TooManyBaselines,
        Refusal::TokenExists,
        Refusal::TooManyTokens,
        Refusal::NoSuchToken,
        Refusal::NotLetIn,
        Refusal::NotKnownToAll,
        Refusal::Unsupported { capability: "seed".to_owned() },
        Refusal::NoSuchWorker { worker: worker() },
        Refusal::NoWorkerHasTags { tags: "zone:a".to_owned(), connected: 2 },
        Refusal::WrongHostEpoch,
        Refusal::HostActionOutOfOrder,
        Refusal::PlanIsFixed,
        Refusal::RunIsSearching,
        Refusal::RunIsSegmented,
        Refusal::WorkersBusy { needed: 3, free: 1 },
        Refusal::TooFewWorkers { needed: 3, connected: 2 },
        Refusal::TooManyRuns,
        Refusal::HostIsBusy,
        Refusal::QueueIsFull,
        Refusal::SeveralRuns { runs: "1, 2".to_owned() },
        Refusal::TooFewFitting { needed: 2, fitting: 1, others: ", 1 low on memory".into() },
        Refusal::WorkersTooSmall { users: 9 },
        Refusal::RunIsNotOver,
        Refusal::RunIsBaseline,
        Refusal::ScenarioIsScheduled { schedule: "nightly".into() },
        Refusal::NoSuchSchedule { name: "nightly".into() },
        Refusal::ScheduleExists { name: "nightly".into() },
        Refusal::TooManySchedules,
        Refusal::OccurrenceIsSettled,
        Refusal::Enrollment(EnrollmentRefusal::TokenExpired),
        Refusal::SettingsHaveChanged,
    ];
    [samples_of("reply", &[Reply::Done, Reply::Run(RunId(7))]), samples_of("refusal", &refusals)].concat()
}

#[test]
fn every_stored_variant_keeps_its_form() {
    compare("variants", &[of_specs(), of_thresholds(), of_runs(), of_access(), of_outcomes()].concat());
}

/// The bundle of a program describes its classes with these names.
#[test]
fn a_class_of_a_program_keeps_its_fields() {
    let class = NativeClass {
        name: "Shopper".to_owned(),
        weight: 1.5,
        fixed_count: 2,
        host: Some("http://shop.test".to_owned()),
        wait_time: WaitTime::Constant(SECOND),
        order: TaskOrder::Sequential,
        tags: vec!["shop".to_owned()],
        tasks: vec![NativeTask { name: "buy".to_owned(), weight: 3, tags: vec!["checkout".to_owned()] }],
    };
    assert_fields_kept("native-class", &[("shopper", class)]);
}
