//! False alarms and power of comparisons: `cargo run --release -p akrida-analysis --example known_truth [PAIRS [SEED]]`.

#![allow(clippy::print_stdout, reason = "it prints its table")]

#[path = "../tests/synthetic/mod.rs"]
mod synthetic;

use akrida_analysis::baseline::pool;
use akrida_analysis::comparison::{Comparison, Rules};
use akrida_analysis::estimates::Estimates;
use fastrand::Rng;
use synthetic::{normal, wander};

#[derive(Clone, Copy, Debug)]
enum Latencies {
    /// With this sigma.
    LogNormal(f64),
    /// 70 % near 20 ms, and 30 % near 200 ms.
    Bimodal,
    /// Pareto's, with the index 1.5.
    HeavyTailed,
    /// Log-normal, and each endpoint's level wanders by this much.
    Correlated(f64),
    /// Narrow, and all endpoints wander together.
    CorrelatedTogether(f64),
    /// Log-normal, and whole runs differ by this much; five baselines.
    RunsDiffer(f64),
}

fn run(random: &mut Rng, latencies: Latencies, endpoints: usize, slowdown: f64) -> Estimates {
    let levels = match latencies {
        Latencies::Correlated(deviation) => (0..endpoints).map(|_| wander(random, deviation)).collect(),
        Latencies::CorrelatedTogether(deviation) | Latencies::RunsDiffer(deviation) => vec![wander(random, deviation)],
        _ => Vec::new(),
    };
    synthetic::run(random, endpoints, 1_000.0, |random, endpoint, second| {
        let noise = normal(random);
        let ms = match latencies {
            Latencies::LogNormal(sigma) => 50.0 * (sigma * noise).exp(),
            Latencies::Bimodal => (0.25 * noise).exp() * if random.f64() < 0.7 { 20.0 } else { 200.0 },
            Latencies::HeavyTailed => 30.0 / (1.0 - random.f64()).powf(1.0 / 1.5),
            Latencies::Correlated(_) => 50.0 * levels[endpoint][second] * (0.5 * noise).exp(),
            Latencies::CorrelatedTogether(_) => 50.0 * levels[0][second] * (0.1 * noise).exp(),
            Latencies::RunsDiffer(_) => 50.0 * levels[0][0] * (0.5 * noise).exp(),
        };
        (ms * if endpoint == 0 { slowdown } else { 1.0 }, random.f64() < 0.01)
    })
}

fn main() {
    let argument = |at, default: u64| std::env::args().nth(at).map_or(default, |text| text.parse().expect("a number"));
    let (pairs, mut random) = (argument(1, 1_000), Rng::with_seed(argument(2, 1)));
    let kinds = [
        Latencies::LogNormal(0.5),
        Latencies::LogNormal(1.0),
        Latencies::Bimodal,
        Latencies::HeavyTailed,
        Latencies::Correlated(0.1),
        Latencies::Correlated(0.3),
        Latencies::CorrelatedTogether(0.2),
        Latencies::RunsDiffer(0.05),
    ];
    for (endpoints, latencies) in [1, 20, 200].into_iter().flat_map(|endpoints| kinds.map(|kind| (endpoints, kind))) {
        let kept = if matches!(latencies, Latencies::RunsDiffer(_)) { 5 } else { 1 };
        let mut baselines: Vec<_> = (0..kept).map(|_| run(&mut random, latencies, endpoints, 1.0)).collect();
        let (mut alarms, mut found) = (0, 0);
        for _ in 0..pairs {
            let (base, [same, slower]) =
                (pool(baselines.clone()), [1.0, 1.25].map(|slowdown| run(&mut random, latencies, endpoints, slowdown)));
            let compare = |new| Comparison::between(&base, new, &Rules::new(None));
            alarms += u32::from(compare(&same).regressed);
            found += u32::from(compare(&slower).figures.iter().any(|one| one.regression && one.endpoint == "GET /0"));
            // As in a pipeline, the unchanged run is the next baseline.
            baselines.remove(0);
            baselines.push(same);
        }
        let [alarms, found] = [alarms, found].map(|count| f64::from(count) * 100.0 / pairs as f64);
        println!("{endpoints:>3} endpoints: {alarms:>4.1} % false alarms, {found:>5.1} % found, {latencies:?}");
    }
}
