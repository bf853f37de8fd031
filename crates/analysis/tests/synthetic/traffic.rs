//! Runs whose requests are recorded second by second, through the statistics that real runs use.

#![allow(dead_code, reason = "the test and the example each use a part")]

use std::ops::Range;

use akrida_analysis::estimates::RunFacts;
use akrida_analysis::findings::{self, Circumstances, Finding};
use akrida_analysis::measured::MeasuredRun;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::breakdown::Breakdown;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::{MergedInterval, MergedIntervals, RunStats};
use akrida_model::stats::unanswered::RequestState;
use fastrand::Rng;

/// Poisson arrivals at each endpoint.
#[derive(Clone)]
pub(crate) struct Traffic {
    pub(crate) seconds: u64,
    pub(crate) warm_up_s: u64,
    pub(crate) endpoints: usize,
    /// Of each endpoint.
    pub(crate) per_s: f64,
    pub(crate) noise: Noise,
    /// By how much each endpoint's level wanders. It forgets its past within 5 s.
    pub(crate) wander: f64,
    pub(crate) fail_ratio: f64,
    pub(crate) plan: Plan,
}

/// How latencies scatter around 50 ms.
#[derive(Clone, Copy)]
pub(crate) enum Noise {
    /// With this sigma.
    LogNormal(f64),
    /// A fifth takes ten times as long.
    Bimodal,
    /// With the index 1.5.
    Pareto,
}

/// What becomes of an arrival.
#[derive(Clone, Copy)]
pub(crate) enum Answer {
    /// By this factor.
    Slower(f64),
    /// Within a millisecond.
    Fails(&'static str),
    /// After so many seconds.
    FailsAfter(f64),
    /// In this second of the run.
    At(f64),
    Unsent,
}

pub(crate) struct Recorded {
    stats: RunStats,
    breakdown: Breakdown,
    plan: Plan,
}

type Shape = fn() -> (&'static str, Traffic);

/// Shapes in which five seconds at three times the latency are to be found.
pub(crate) const SHAPES: [Shape; 12] = [
    || ("log-normal, σ = 0.5", Traffic::default()),
    || ("20 s", Traffic { seconds: 20, ..Traffic::default() }),
    || ("3 requests/s, σ = 0.3", Traffic { per_s: 3.0, noise: Noise::LogNormal(0.3), ..Traffic::default() }),
    || ("20 requests/s, σ = 1", Traffic { per_s: 20.0, noise: Noise::LogNormal(1.0), ..Traffic::default() }),
    || ("Pareto, index 1.5", Traffic { noise: Noise::Pareto, ..Traffic::default() }),
    || ("20 requests/s, bimodal", Traffic { per_s: 20.0, noise: Noise::Bimodal, ..Traffic::default() }),
    || ("fluctuates by 10 %", Traffic { wander: 0.1, ..Traffic::default() }),
    || ("0.2 % fail", Traffic { fail_ratio: 0.002, ..Traffic::default() }),
    || ("50 endpoints", Traffic { endpoints: 50, ..Traffic::default() }),
    || ("20 endpoints fluctuate by 10 %", Traffic { endpoints: 20, wander: 0.1, ..Traffic::default() }),
    || ("10 minutes", Traffic { seconds: 600, ..Traffic::default() }),
    || ("15 minutes, Pareto", Traffic { seconds: 900, noise: Noise::Pareto, ..Traffic::default() }),
];

impl Default for Traffic {
    fn default() -> Self {
        Self {
            seconds: 60,
            warm_up_s: 0,
            endpoints: 3,
            per_s: 10.0,
            noise: Noise::LogNormal(0.5),
            wander: 0.0,
            fail_ratio: 0.0,
            plan: Plan::new(1, SpawnRate::ONE_PER_SECOND, None),
        }
    }
}

fn normal(random: &mut Rng) -> f64 {
    (-2.0 * (1.0 - random.f64()).ln()).sqrt() * (std::f64::consts::TAU * random.f64()).cos()
}

/// `GET /a`, `GET /b` and so on.
fn name(endpoint: usize) -> EndpointKey {
    let letter = char::from(b'a' + (endpoint % 26) as u8).to_string();
    EndpointKey::request("GET", &format!("/{}", letter.repeat(1 + endpoint / 26)))
}

impl Noise {
    fn draw(self, random: &mut Rng) -> f64 {
        match self {
            Self::LogNormal(sigma) => (sigma * normal(random)).exp(),
            Self::Bimodal => (0.25 * normal(random)).exp() * if random.f64() < 0.8 { 1.0 } else { 10.0 },
            Self::Pareto => 0.63 / (1.0 - random.f64()).powf(1.0 / 1.5),
        }
    }
}

impl Traffic {
    pub(crate) fn count_requests(&self) -> f64 {
        self.seconds as f64 * self.endpoints as f64 * self.per_s
    }

    /// `answer` gets the endpoint and the second in which a request is sent.
    pub(crate) fn record(&self, seed: u64, answer: impl Fn(usize, f64) -> Answer) -> Recorded {
        let (random, mut seconds) = (&mut Rng::with_seed(seed), vec![Measurements::default(); self.seconds as usize]);
        for (endpoint, key) in (0..self.endpoints).map(|endpoint| (endpoint, name(endpoint))) {
            let (memory, mut level, mut at_s) = ((-0.2_f64).exp(), normal(random), 0.0);
            let levels = Vec::from_iter((0..self.seconds).map(|_| {
                level = memory * level + (1.0 - memory * memory).sqrt() * normal(random);
                (self.wander * level).exp()
            }));
            loop {
                at_s -= (1.0 - random.f64()).ln() / self.per_s;
                let Some(level) = levels.get(at_s as usize) else { break };
                let by_chance = (random.f64() < self.fail_ratio).then_some("by chance");
                let (latency_s, failure) = match answer(endpoint, at_s) {
                    Answer::Slower(factor) => (0.05 * factor * level * self.noise.draw(random), by_chance),
                    Answer::Fails(text) => (0.001, Some(text)),
                    Answer::FailsAfter(latency_s) => (latency_s, Some("status was 502")),
                    Answer::At(second) => (second - at_s, None),
                    Answer::Unsent => continue,
                };
                record_request(&mut seconds, &key, at_s..at_s + latency_s, failure);
            }
        }
        let (mut stats, mut breakdown) = (RunStats::default(), Breakdown::new(0, 0));
        for (second, measurements) in (0..).zip(seconds) {
            if second > 0 && second == self.warm_up_s {
                stats.reset_totals(1, second * 1_000_000);
                breakdown.reset(1, true);
            }
            let (from_us, to_us) = (second * 1_000_000, (second + 1) * 1_000_000);
            let interval = MergedInterval { from_us, to_us, measurements, ..MergedInterval::default() };
            let intervals = MergedIntervals { seconds: [((stats.segment, second), interval)].into() };
            stats.merge(&intervals);
            breakdown.add(&intervals, &stats.total);
        }
        breakdown.finish();
        Recorded { stats, breakdown, plan: self.plan.clone() }
    }
}

fn record_request(seconds: &mut [Measurements], key: &EndpointKey, during_s: Range<f64>, failure: Option<&str>) {
    let ([from_us, to_us], end_us) =
        ([during_s.start, during_s.end].map(|s| (s * 1e6) as u64), seconds.len() as u64 * 1_000_000);
    let second = &mut seconds[(to_us.min(end_us - 1) / 1_000_000) as usize];
    if to_us >= end_us {
        let row = second.unanswered.row_mut(key);
        row.until_us = end_us;
        return row.ages_mut(RequestState::Pending).record(end_us - from_us);
    }
    let measured = second.endpoints.entry(key.clone()).or_default();
    let Some(text) = failure else { return measured.ok_latency.record(to_us - from_us) };
    measured.failed_latency.record(to_us - from_us);
    let count = second.errors.entry(ErrorKey::bounded(key.clone(), text)).or_insert(ErrorCount::at(to_us, 0));
    count.merge(ErrorCount::at(to_us, 1));
}

impl Recorded {
    pub(crate) fn find(&self, circumstances: &Circumstances) -> Vec<Finding> {
        let run = MeasuredRun {
            facts: RunFacts::default(),
            plan: Some(&self.plan),
            lines: Vec::new(),
            metrics: &self.stats.total.metrics,
            builtins: &self.stats.total.builtins,
            observed: Vec::new(),
            higher_is_better: Vec::new(),
            breakdown: &self.breakdown,
        };
        findings::find(&run, &self.stats, circumstances, &[])
    }
}

/// The share of steady runs without any finding, and that of runs whose five slow seconds are found: with the right
/// endpoint alone, and both ends within 2 s or one point. The period begins at random after the first third.
pub(crate) fn measure_rates(traffic: &Traffic, seeds: Range<u64>) -> [f64; 2] {
    let (mut counts, runs) = ([0.0; 2], seeds.clone().count() as f64);
    for seed in seeds {
        let steady = traffic.record(2 * seed, |_, _| Answer::Slower(1.0));
        counts[0] += f64::from(steady.find(&Circumstances::default()).is_empty());
        let third_s = traffic.seconds as f64 / 3.0;
        let from_s = third_s + Rng::with_seed(!seed).f64() * (2.0 * third_s - 5.0);
        let run = traffic.record(2 * seed + 1, |endpoint, at_s| {
            Answer::Slower(if endpoint == 0 && (from_s..from_s + 5.0).contains(&at_s) { 3.0 } else { 1.0 })
        });
        let margin_s = (run.breakdown.percentile_width_s() as f64).max(2.0);
        let is_near = |found: Option<u64>, true_s: f64| found.is_some_and(|s| (s as f64 - true_s).abs() <= margin_s);
        counts[1] += f64::from(run.find(&Circumstances::default()).iter().any(|finding| {
            let is_timely = is_near(finding.from_s, from_s) && is_near(finding.to_s, from_s + 5.0);
            is_timely && matches!(&finding.endpoints[..], [only] if only.name == "/a")
        }));
    }
    counts.map(|count| count / runs)
}
