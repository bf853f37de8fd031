//! Records requests and does nothing else, to measure what that costs: `record_samples SAMPLES`.
//!
//! They are like those of a plain GET: a latency, and the time to the first byte. Prints how many were recorded.

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::{EndpointId, Phases, Recorder, Sample};
use fastrand::Rng;

/// About as many as a core sends in the second after which a recorder is drained.
const SAMPLES_PER_DRAIN: u64 = 100_000;

fn main() {
    let Some(samples) = std::env::args().nth(1).and_then(|text| text.parse::<u64>().ok()) else {
        eprintln!("usage: record_samples SAMPLES");
        std::process::exit(2);
    };
    let (mut recorder, mut random) = (Recorder::default(), Rng::with_seed(1));
    let endpoint = recorder.endpoint(&EndpointKey::request("GET", "/"));
    let (mut left, mut recorded) = (samples, 0);
    while left > 0 {
        let now = left.min(SAMPLES_PER_DRAIN);
        (0..now).for_each(|_| recorder.record(&sample(endpoint, &mut random)));
        recorded += recorder.drain().total().requests();
        left -= now;
    }
    println!("{recorded}");
}

fn sample(endpoint: EndpointId, random: &mut Rng) -> Sample<'static> {
    // Over two decades, so that the histograms are used as they are in a run.
    let first_byte_us = random.u64(100..10_000);
    Sample {
        endpoint,
        latency_us: first_byte_us + 3,
        failure: None,
        class: Default::default(),
        content_bytes: 13,
        phases: Phases { first_byte_us: Some(first_byte_us), ..Phases::default() },
        lag_us: None,
        ended_us: 0,
    }
}
