//! A capacity search keeps its bytes, in the log and in snapshots.

use akrida_criteria::search::spec::SearchSpec;
use akrida_criteria::search::step::{Disturbance, GeneratorLimit, Step, StepVerdict, TargetLimit};
use akrida_criteria::search::{Activity, Criteria, Ending, Progress, Rules, Search};
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::ids::WorkerId;
use akrida_model::plan::arrivals::{ArrivalRate, Distribution, LatePolicy};
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::metrics::builtin::{ARRIVALS_DUE, UNFINISHED_TASKS};
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;
use akrida_model::validity_limits::ValidityLimits;
use akrida_state::command::Refusal;

use crate::golden::compare;
use crate::golden::variants::sample_of;

/// After one step, in the middle of the second, with a second that not all workers have reported.
fn search(spec: &SearchSpec, rules: Rules) -> Search {
    let mut plan = spec.first_plan(Distribution::Uniform, 10, LatePolicy::Queue).unwrap();
    let thresholds = [parse("p95 < 1s", Options::default()).unwrap()];
    let criteria = Criteria { spec, thresholds: &thresholds, validity: ValidityLimits::default(), rules };
    let mut search = Search::new(spec);
    for second in 0..8 {
        let mut interval = Interval { from_us: second * 1_000_000, ..Interval::default() };
        let measured = &mut interval.measurements;
        measured.add(&ARRIVALS_DUE, 20);
        measured.add(&UNFINISHED_TASKS, u64::from(second != 3));
        measured.endpoints.entry(EndpointKey::request("GET", "/")).or_default().ok_latency.record(900);
        let mut intervals = MergedIntervals::default();
        intervals.add(&WorkerId("w1".into()), &interval);
        let progress = Progress { complete_s: second, newest_s: second, end_s: u64::MAX, workers: 1, losses: 0 };
        search.advance(&intervals, progress, criteria, &mut plan);
    }
    search
}

#[test]
fn a_search_keeps_its_bytes() {
    let [lowest, next, highest] = [10.0, 20.0, 100.0].map(|per_s| ArrivalRate::per_second(per_s).unwrap());
    let spec =
        SearchSpec { lowest, highest, step_s: 2, settle_s: 1, precision_ppm: 50_000, recovery_s: 9, is_strict: false };
    let search = search(&spec, Rules::Legacy);
    assert_eq!(search.activity(), Ok(Activity::Step(next)));
    let target = [
        TargetLimit::Thresholds,
        TargetLimit::Failures,
        TargetLimit::Exceptions,
        TargetLimit::UnfinishedTasks,
        TargetLimit::DroppedArrivals,
        TargetLimit::GrowingBacklog,
    ];
    let generator =
        [GeneratorLimit::Cpu, GeneratorLimit::ScheduleLag, GeneratorLimit::Errors, GeneratorLimit::MaxUsers];
    let disturbances = [Disturbance::WorkerLost, Disturbance::MissedArrivals];
    let verdicts = (
        target.map(StepVerdict::Failed),
        generator.map(StepVerdict::Limited),
        disturbances.map(StepVerdict::Disturbed),
    );
    let endings = [Ending::Complete, Ending::NotRecovered, Ending::Disturbed, Ending::Stopped];
    let variants = (verdicts, endings, StopReason::SearchEnded, Refusal::RunIsSearching);
    compare("search", &[sample_of("spec", &spec), sample_of("state", &search), sample_of("variants", &variants)]);
}

#[test]
fn a_search_of_version_6_keeps_its_bytes() {
    let [lowest, highest] = [10.0, 100.0].map(|per_s| ArrivalRate::per_second(per_s).unwrap());
    let spec =
        SearchSpec { lowest, highest, step_s: 2, settle_s: 1, precision_ppm: 50_000, recovery_s: 9, is_strict: true };
    let search = search(&spec, Rules::Current);
    let step = Step { silent_endpoint: Some(EndpointKey::request("GET", "/")), ..search.steps()[0].clone() };
    compare("strict_search", &[sample_of("spec", &spec), sample_of("state", &search), sample_of("step", &step)]);
}
