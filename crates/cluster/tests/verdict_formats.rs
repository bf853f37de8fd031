//! The inputs of a verdict keep their bytes.

use akrida_model::hooks::{HookEnd, HookOutcome};
use akrida_model::ids::{ProposalId, RunId};
use akrida_model::layout::Versioned;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{Capabilities, RunSettings, SEED};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{INTERRUPTED, SENT_BEFORE_RESET};
use akrida_model::stats::unanswered::RequestState;
use akrida_state::command::{Command, RunSpec};
use akrida_state::gate::Gate;
use akrida_state::record::Record;
use akrida_wire::hooks::{HookReport, JobId};
use akrida_wire::{FromWorker, Greeting};

use crate::fixtures::{first_delta, first_second};
use crate::golden::compare;
use crate::golden::variants::sample_of;

fn start() -> Command {
    let gate = Gate { exit_code_on_error: 7, is_strict: true, scenario_gaps: vec!["a gap".into()], ..Gate::default() };
    let plain = RunSpec::of_one_class("shop.yml", "Visitor", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    Command::StartRun {
        run: RunId(7),
        spec: Box::new(RunSpec { gate: Some(gate), settings: RunSettings::default().with(SEED, Some(42)), ..plain }),
    }
}

fn delta(measurements: Measurements) -> FromWorker {
    FromWorker::Delta(Box::new(first_delta(first_second(measurements))))
}

fn hello(capabilities: Capabilities) -> FromWorker {
    FromWorker::Hello(Greeting { profile: Default::default(), running: None, greeted_us: 0, capabilities })
}

fn hook_ended(has_recorded: bool) -> FromWorker {
    FromWorker::Hook(HookReport::Ended(
        JobId { run: RunId(7), seq: 1 },
        HookOutcome { has_recorded, ..HookEnd::Succeeded.into() },
    ))
}

fn measurements() -> Measurements {
    let (mut measured, key) = (Measurements::default().with(&INTERRUPTED, 3), EndpointKey::request("GET", "/"));
    measured.record(&SENT_BEFORE_RESET, Fixed::whole(1));
    for state in [RequestState::Pending, RequestState::Streaming, RequestState::Waiting, RequestState::WithinTimeout] {
        measured.unanswered.row_mut(&key).ages_mut(state).record(1_500_000);
    }
    measured.unanswered.row_mut(&key).cancelled = 1;
    measured.unfinished_timings.row_mut(&EndpointKey::group("buy")).ages_mut(RequestState::Pending).record(2_000_000);
    measured.sources.endpoints.insert(key, 0b10);
    measured.sources.metrics.insert("orders".into(), 0b11);
    measured
}

#[test]
fn they_keep_their_bytes() {
    let plain = RunSpec::of_one_class("s.yml", "U", Plan::new(1, SpawnRate::ONE_PER_SECOND, None));
    compare(
        "verdicts",
        &[
            sample_of("start", &start()),
            sample_of(
                "warned",
                &Command::StartRun {
                    run: RunId(7),
                    spec: Box::new(RunSpec { storage_warning: Some("plain".into()), ..plain }),
                },
            ),
            sample_of("shaped", &Gate { has_shape: true, ..Gate::default() }),
            sample_of("delta", &delta(measurements())),
            sample_of("hook", &hook_ended(true)),
            sample_of("hello", &hello(serde_json::from_str(r#"["seed"]"#).expect("names"))),
        ],
    );
}

#[test]
fn the_log_of_version_5_gets_only_the_count_of_unanswered_requests() {
    assert_eq!((start().find_unsupported(5), start().find_unsupported(6)), (Some("strict"), None));
    let mut measured = measurements();
    measured.downgrade(5);
    assert_eq!(measured, Measurements::default().with(&INTERRUPTED, 3));
}

#[test]
fn the_endpoints_of_a_delta_with_named_fields_stay_packed() {
    let endpoints = [(EndpointKey::request("GET", "/"), Default::default())].into();
    let body = delta(Measurements { endpoints, ..measurements() }).into_body();
    let read = FromWorker::from_body(&body).unwrap();
    assert!(matches!(read, FromWorker::PackedDelta(_)));
    assert_eq!(read.into_body(), body);
}

#[test]
fn a_record_with_an_unknown_field_or_command_is_refused_by_its_name() {
    for (known, unknown) in [("settings", "schedule"), ("StartRun", "PauseRun")] {
        let mut bytes = Record { proposal: ProposalId(1), time_ms: 0, request: None, command: start() }.to_bytes();
        assert_eq!(Record::from_bytes(&bytes).unwrap().command, start());
        let at = bytes.windows(known.len()).position(|window| window == known.as_bytes()).unwrap();
        bytes.splice(at..at + known.len(), unknown.bytes());
        let error = Record::from_bytes(&bytes).unwrap_err().to_string();
        assert!(error.contains(&format!("`{unknown}`")), "{error}");
    }
}
