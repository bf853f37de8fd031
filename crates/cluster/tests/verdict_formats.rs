//! The inputs of a verdict keep their bytes, and builds that do not know them get none.

use akrida_model::hooks::{HookEnd, HookOutcome};
use akrida_model::ids::RunId;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{Capabilities, RunSettings, SEED};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::unanswered::RequestState;
use akrida_state::cluster_version::RELEASE_0_3;
use akrida_state::command::{Command, RunSpec};
use akrida_state::verdict::Gate;
use akrida_wire::FromWorker;
use akrida_wire::hooks::{HookReport, JobId};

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
    FromWorker::Hello { profile: Default::default(), running: None, greeted_us: 0, capabilities }
}

fn hook_ended(has_recorded: bool) -> FromWorker {
    FromWorker::Hook(HookReport::Ended(
        JobId { run: RunId(7), seq: 1 },
        HookOutcome { has_recorded, ..HookEnd::Succeeded.into() },
    ))
}

fn measurements() -> Measurements {
    let (mut measured, key) = (
        Measurements { interrupted: 3, sent_before_reset: 2, ..Measurements::default() },
        EndpointKey::request("GET", "/"),
    );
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
    compare(
        "verdicts",
        &[
            sample_of("start", &start()),
            sample_of("delta", &delta(measurements())),
            sample_of("hook", &hook_ended(true)),
            sample_of("hello", &hello(serde_json::from_str(r#"["seed"]"#).expect("names"))),
        ],
    );
}

#[test]
fn earlier_builds_get_only_the_count_of_unanswered_requests() {
    assert_eq!(start().since(), RELEASE_0_3);
    assert_eq!(hello(Capabilities::own()).for_protocol(5), Some(hello(Capabilities::default())));
    assert_eq!(hook_ended(true).for_protocol(5), Some(hook_ended(false)));
    let expected = [Measurements { interrupted: 3, ..Measurements::default() }, measurements()].map(delta).map(Some);
    assert_eq!([5, 6].map(|protocol| delta(measurements()).for_protocol(protocol)), expected);
}
