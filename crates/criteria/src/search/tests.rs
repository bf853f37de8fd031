//! The search against a simulated generator and a queueing model of the target.

mod verdicts;

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use akrida_model::plan::arrivals::{Distribution, LatePolicy};
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::builtin::{ARRIVALS_DUE, ARRIVALS_LATE, SCHEDULE_LAG, UNFINISHED_TASKS};
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues};
use fastrand::Rng;
use proptest::prelude::*;

use super::step::{Disturbance, GeneratorLimit, TargetLimit};
use super::*;
use crate::threshold::parse::{Options, parse};

/// One worker, and a target with one queue.
struct World {
    spec: SearchSpec,
    thresholds: Vec<Threshold>,
    capacity_per_s: u64,
    /// Added to every response.
    latency_us: u64,
    /// A request that would wait longer fails at once.
    queue_max_us: u64,
    /// Service times are exponential instead of constant.
    random: Option<Rng>,
    /// For how long every request fails once the queue has overflowed.
    outage_s: u64,
    users_max: u64,
    /// Above this rate the worker is late by 300 ms, and uses so much CPU.
    generator_limit: (u64, u16),
    /// Seconds in which the worker serves no arrivals.
    paused: std::ops::Range<u64>,
    lost_at_s: u64,
    end_s: u64,
    rules: Rules,
    /// Changes what the worker reports for a second.
    amend: fn(u64, &mut Measurements),
}

#[derive(Default)]
struct Queues {
    target_free_us: u64,
    down_until_us: u64,
    users_free_us: BinaryHeap<Reverse<u64>>,
    /// End, sending, due time, and whether it failed.
    running: BinaryHeap<Reverse<(u64, u64, u64, bool)>>,
}

fn rate(per_s: u64) -> ArrivalRate {
    ArrivalRate::from_millionths(per_s * 1_000_000)
}

fn world(capacity_per_s: u64, thresholds: &[&str]) -> World {
    World {
        spec: SearchSpec {
            lowest: rate(10),
            highest: rate(1_000),
            step_s: 12,
            settle_s: 2,
            precision_ppm: 50_000,
            recovery_s: 60,
            is_strict: false,
        },
        thresholds: thresholds.iter().map(|text| parse(text, Options::default()).unwrap()).collect(),
        capacity_per_s,
        latency_us: 5_000,
        queue_max_us: u64::MAX,
        random: None,
        outage_s: 0,
        users_max: 100_000,
        generator_limit: (u64::MAX, 0),
        paused: 0..0,
        lost_at_s: u64::MAX,
        end_s: 2_000,
        rules: Rules::Current,
        amend: |_, _| {},
    }
}

impl World {
    fn run(mut self) -> Search {
        let mut plan = self.spec.first_plan(Distribution::Uniform, self.users_max, LatePolicy::Queue).unwrap();
        let (mut search, mut queues) = (Search::new(&self.spec), Queues::default());
        for now_s in 0..self.end_s + 2 {
            let mut intervals = MergedIntervals::default();
            intervals.add(&WorkerId("w".into()), &self.second(now_s, &plan, &mut queues));
            let losses = usize::from(now_s >= self.lost_at_s);
            let progress =
                Progress { complete_s: now_s + 1, newest_s: now_s + 1, end_s: self.end_s, workers: 1, losses };
            let criteria = Criteria {
                spec: &self.spec,
                thresholds: &self.thresholds,
                validity: ValidityLimits::default(),
                rules: self.rules,
            };
            search.advance(&intervals, progress, criteria, &mut plan);
            assert_eq!(plan.rate_at(u64::MAX), ArrivalRate::ZERO, "every load ends by itself");
            if search.activity().is_err() {
                break;
            }
        }
        search.stop();
        search
    }

    fn second(&mut self, now_s: u64, plan: &ArrivalPlan, queues: &mut Queues) -> Interval {
        let (from_us, to_us) = (now_s * SECOND_US, (now_s + 1) * SECOND_US);
        let due = if self.paused.contains(&now_s) { 0 } else { plan.due_before(to_us) - plan.due_before(from_us) };
        let (lag_us, cpu_permille) =
            if due > self.generator_limit.0 { (300_000, self.generator_limit.1) } else { (0, 0) };
        let (mut measurements, mut lag) = (Measurements::default(), Histogram::new(2));
        measurements.add(&ARRIVALS_DUE, due);
        for due_us in (0..due).map(|index| from_us + index * SECOND_US / due) {
            lag.record(lag_us);
            let is_full = queues.users_free_us.len() as u64 >= self.users_max;
            let free_us = if is_full { queues.users_free_us.pop().unwrap().0 } else { 0 };
            measurements.add(&ARRIVALS_LATE, u64::from(free_us > due_us + lag_us));
            let sent_us = free_us.max(due_us + lag_us);
            let (end_us, has_failed) = self.serve(sent_us, queues);
            queues.users_free_us.push(Reverse(end_us));
            queues.running.push(Reverse((end_us, sent_us, due_us, has_failed)));
        }
        while let Some(&Reverse((end_us, sent_us, due_us, has_failed))) = queues.running.peek()
            && end_us < to_us
        {
            queues.running.pop();
            let endpoint = measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default();
            let service = if has_failed { &mut endpoint.failed_latency } else { &mut endpoint.ok_latency };
            service.record(end_us - sent_us);
            endpoint.corrected.record(end_us - due_us);
            let first_event = measurements.metrics.0.entry("first_event /".into());
            let first_event = first_event.or_insert_with(|| MetricValues::new(MetricKind::Time));
            first_event.record(Fixed((sent_us.midpoint(end_us) - due_us).into()), end_us);
        }
        measurements.add_times(&SCHEDULE_LAG, &lag);
        measurements.add(&UNFINISHED_TASKS, queues.running.len() as u64);
        (self.amend)(now_s, &mut measurements);
        Interval { from_us, to_us, cpu_permille, measurements, ..Interval::default() }
    }

    fn serve(&mut self, sent_us: u64, queues: &mut Queues) -> (u64, bool) {
        if queues.target_free_us.saturating_sub(sent_us) > self.queue_max_us && sent_us >= queues.down_until_us {
            queues.down_until_us = sent_us + self.outage_s * SECOND_US + 1;
        }
        if sent_us < queues.down_until_us {
            return (sent_us + 100, true);
        }
        let factor = self.random.as_mut().map_or(1.0, |random| -(1.0 - random.f64()).ln());
        let service_us = (factor * 1e6 / self.capacity_per_s as f64) as u64;
        queues.target_free_us = queues.target_free_us.max(sent_us) + service_us;
        (queues.target_free_us + self.latency_us, false)
    }
}

fn found(search: &Search) -> f64 {
    Bracket::from_steps(search.steps()).held.map_or(0.0, |step| step.rate.as_per_second())
}

fn limit(search: &Search) -> Option<StepVerdict> {
    Bracket::from_steps(search.steps()).limit.map(|step| step.verdict)
}

#[track_caller]
fn assert_finds(search: &Search, capacity: u64, precision: f64) {
    let error = (found(search) / capacity as f64 - 1.0).abs();
    assert!(error <= precision, "{} for {capacity}: {:#?}", found(search), search.steps());
    assert_eq!(search.activity(), Err(Ending::Complete));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    /// Whether overload shows as latency, as failures, or only as a backlog that the thresholds would tolerate.
    #[test]
    fn a_known_capacity_is_found_within_the_precision(
        capacity in 50..400_u64,
        percent in 3..20_u64,
        threshold in prop::sample::select(vec!["p95 < 200ms", "max < 30s", "fail_ratio < 1%", "p50 < 200ms for 3s"]),
        queue_max_us in prop::sample::select(vec![50_000, u64::MAX]),
        users_max in prop::sample::select(vec![50, 100_000]),
    ) {
        let mut world = World { queue_max_us, users_max, ..world(capacity, &[threshold]) };
        world.spec.precision_ppm = percent * 10_000;
        let search = world.run();
        assert_finds(&search, capacity, percent as f64 / 100.0);
        prop_assert!(matches!(limit(&search), Some(StepVerdict::Failed(_))), "{:#?}", search.steps());
    }
}

/// In a D/M/1 queue the mean time in the system is 1 / (μ (1 − σ)), where σ = exp(−μ (1 − σ) / λ). For μ = 200/s it is
/// 10 ms at σ = 0.5, so at λ = 100 / ln 2 = 144/s.
#[test]
fn with_random_service_times_the_result_is_that_of_queueing_theory() {
    let mut world = World { random: Some(Rng::with_seed(1)), latency_us: 0, ..world(200, &["mean < 10ms"]) };
    (world.spec.step_s, world.spec.precision_ppm) = (60, 20_000);
    assert_finds(&world.run(), 144, 0.05);
}

#[test]
fn the_ends_of_the_range_end_the_search() {
    let top = world(5_000, &["p95 < 200ms"]).run();
    let rates: Vec<_> = top.steps().iter().map(|step| step.rate).collect();
    assert_eq!(rates, [10, 20, 40, 80, 160, 320, 640, 1_000].map(rate));
    assert_eq!((found(&top), limit(&top), top.activity()), (1_000.0, None, Err(Ending::Complete)));
    let bottom = world(5, &["p95 < 500ms"]).run();
    assert_eq!((bottom.steps().len(), found(&bottom)), (1, 0.0));
    assert_eq!(limit(&bottom), Some(StepVerdict::Failed(TargetLimit::Thresholds)));
}

#[test]
fn a_hopeless_step_ends_early_and_reports_the_throughput_of_the_target() {
    let search = world(100, &["p95 < 200ms"]).run();
    let step = search.steps().iter().find(|step| step.rate == rate(160)).unwrap();
    assert_eq!((step.ended_early, step.measured_s, step.finished_tasks), (true, 5, 500));
    assert_eq!(step.requests, 7 * 160 - 199, "all that did not end in the settling time");
}

#[test]
fn abort_ends_the_step_and_not_the_search() {
    let aborts = parse("p95 < 200ms", Options { abort: true, after_s: Some(0) }).unwrap();
    let search = World { thresholds: vec![aborts], ..world(100, &[]) }.run();
    assert_eq!(search.steps().iter().find(|step| step.rate == rate(160)).unwrap().measured_s, 2);
    assert_finds(&search, 100, 0.05);
}

#[test]
fn the_search_waits_for_a_target_that_stays_down_but_not_for_ever() {
    let fragile = |outage_s| World { queue_max_us: 50_000, outage_s, ..world(110, &["p95 < 200ms"]) }.run();
    assert_finds(&fragile(40), 110, 0.05);
    let dead = fragile(1_000);
    assert_eq!((found(&dead), dead.activity()), (80.0, Err(Ending::NotRecovered)));
}

#[test]
fn a_backlog_that_outlasts_the_time_for_recovery_ends_the_search() {
    let mut world = world(90, &["p95 < 200ms"]);
    world.spec.recovery_s = 2;
    let search = world.run();
    assert_eq!((found(&search), search.activity()), (80.0, Err(Ending::NotRecovered)));
}

#[test]
fn a_saturated_generator_is_told_from_a_saturated_target() {
    let fast = || world(100_000, &["p95 < 200ms"]);
    let cases = [
        (World { generator_limit: (100, 990), ..fast() }, GeneratorLimit::Cpu),
        (World { generator_limit: (100, 100), ..fast() }, GeneratorLimit::ScheduleLag),
        // Lag that is small beside the latency, but would make a run invalid.
        (
            World { generator_limit: (100, 100), latency_us: 1_000_000, ..world(100_000, &["p95 < 1200ms"]) },
            GeneratorLimit::ScheduleLag,
        ),
        (World { users_max: 10, latency_us: 100_000, ..fast() }, GeneratorLimit::MaxUsers),
    ];
    for (world, cause) in cases {
        let search = world.run();
        assert_finds(&search, 100, 0.05);
        assert_eq!(limit(&search), Some(StepVerdict::Limited(cause)));
    }
}

#[test]
fn a_disturbed_step_is_retried_a_few_times() {
    let healthy = || world(100, &["p95 < 200ms"]);
    let cases = [
        (World { lost_at_s: 20, ..healthy() }, Disturbance::WorkerLost),
        (World { paused: 20..22, ..healthy() }, Disturbance::MissedArrivals),
    ];
    for (world, cause) in cases {
        let search = world.run();
        let attempts: Vec<_> = search.steps()[1..3].iter().map(|step| (step.rate, step.verdict)).collect();
        assert_eq!(attempts, [(rate(20), StepVerdict::Disturbed(cause)), (rate(20), StepVerdict::Passed)]);
        assert_finds(&search, 100, 0.05);
    }
    let silent = World { paused: 0..u64::MAX, ..healthy() }.run();
    assert_eq!((silent.steps().len(), silent.activity()), (bracket::ATTEMPTS_MAX, Err(Ending::Disturbed)));
}

#[test]
fn a_step_that_the_run_time_cuts_off_is_not_evaluated() {
    let search = World { end_s: 28, ..world(100, &["p95 < 200ms"]) }.run();
    assert_eq!((search.steps().len(), found(&search), search.activity()), (1, 10.0, Err(Ending::Stopped)));
}
