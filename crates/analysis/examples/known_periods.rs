//! False alarms and power of findings: `cargo run --release -p akrida-analysis --example known_periods [RUNS [SEED]]`.

#![allow(clippy::print_stdout, reason = "it prints its table")]

#[path = "../tests/synthetic/traffic.rs"]
mod traffic;

use traffic::{Noise, SHAPES, Traffic, measure_rates};

fn main() {
    let mut numbers = std::env::args().skip(1).filter_map(|argument| argument.parse::<u64>().ok());
    let (runs, seed) = (numbers.next().unwrap_or(200), numbers.next().unwrap_or(1_000));
    let limits = [
        ("1 request/s, σ = 0.3", Traffic { per_s: 1.0, noise: Noise::LogNormal(0.3), ..Traffic::default() }),
        ("σ = 1", Traffic { noise: Noise::LogNormal(1.0), ..Traffic::default() }),
        ("bimodal", Traffic { noise: Noise::Bimodal, ..Traffic::default() }),
        ("fluctuates by 20 %", Traffic { wander: 0.2, ..Traffic::default() }),
        ("fluctuates by 30 %", Traffic { wander: 0.3, ..Traffic::default() }),
        ("an hour, one endpoint", Traffic { seconds: 3_600, endpoints: 1, ..Traffic::default() }),
    ];
    println!("{:<32} % of steady runs without a finding, % of slow periods found", "shape");
    for (name, traffic) in SHAPES.map(|shape| shape()).into_iter().chain(limits) {
        let [quiet, found] = measure_rates(&traffic, seed..seed + runs).map(|rate| 100.0 * rate);
        println!("{name:<32} {quiet:5.1} {found:5.1}");
    }
}
