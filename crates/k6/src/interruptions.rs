//! Finds the iterations that k6 has interrupted, which its output does not count.
//!
//! Every iteration ends with a sample of `data_sent`, and only a complete one with a sample of `iterations`.

use std::collections::HashMap;

use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{INTERRUPTED_ITERATIONS, ITERATION_STALLS};
use akrida_model::stats::recorder::Recorder;

/// No shorter silence is a stall.
const STALL_MIN_US: u64 = 2_000_000;

/// The iterations of one of a script's scenarios. Instants are in plan time.
#[derive(Default)]
pub(crate) struct Interruptions {
    vus: HashMap<u64, Vu>,
    last_sample_us: u64,
    /// The longest time between two samples of a VU: a request, a sleep, or the wait for an arrival.
    longest_gap_us: u64,
    /// Whether that has included the time between two iterations.
    has_seen_idle_gap: bool,
}

#[derive(Default)]
struct Vu {
    last_sample_us: Option<u64>,
    /// Whether that sample has ended an iteration.
    is_idle: bool,
    /// If its iteration has ended and is not known to be complete: how long there had been no sample.
    silence_us: Option<u64>,
}

impl Interruptions {
    pub(crate) fn add_sample(&mut self, number: u64, metric: &[u8], now_us: u64, recorder: &mut Recorder) {
        let vu = self.vus.entry(number).or_default();
        match metric {
            b"data_received" | b"iteration_duration" => return,
            b"iterations" => vu.silence_us = None,
            _ => {}
        }
        if let Some(silence_us) = vu.silence_us.take() {
            record(silence_us, self.longest_gap_us, recorder);
            // It may have been switched off since.
            vu.last_sample_us = None;
        }
        if metric == b"data_sent" {
            // When the iteration of an idle VU began is unknown, and so at first is how long VUs are idle.
            let own_us = vu.last_sample_us.filter(|_| !vu.is_idle || self.has_seen_idle_gap);
            vu.silence_us = Some(now_us.saturating_sub(own_us.unwrap_or(self.last_sample_us)));
            return;
        }
        if let Some(before_us) = vu.last_sample_us.replace(now_us) {
            self.longest_gap_us = self.longest_gap_us.max(now_us.saturating_sub(before_us));
            self.has_seen_idle_gap |= vu.is_idle;
        }
        (vu.is_idle, self.last_sample_us) = (metric == b"iterations", now_us);
    }

    /// No more samples follow.
    pub(crate) fn finish(&mut self, recorder: &mut Recorder) {
        let silences_us = self.vus.drain().filter_map(|(_, vu)| vu.silence_us);
        silences_us.for_each(|silence_us| record(silence_us, self.longest_gap_us, recorder));
    }
}

fn record(silence_us: u64, longest_gap_us: u64, recorder: &mut Recorder) {
    recorder.add(&INTERRUPTED_ITERATIONS, 1);
    if silence_us > STALL_MIN_US.max(longest_gap_us.saturating_mul(2)) {
        recorder.record_builtin(&ITERATION_STALLS, Fixed(silence_us.into()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Interrupted and stalled iterations. An event is a VU, a request, a complete or an interrupted iteration, and a second.
    fn count(events: &str) -> (u64, u64) {
        let (mut scenario, mut recorder) = (Interruptions::default(), Recorder::default());
        for event in events.split(' ') {
            let metrics = match &event[1..2] {
                "r" => "http_reqs",
                "c" => "data_sent data_received iteration_duration iterations",
                _ => "data_sent data_received",
            };
            let [vu, second]: [u64; 2] = [&event[..1], &event[2..]].map(|number| number.parse().unwrap());
            metrics
                .split(' ')
                .for_each(|name| scenario.add_sample(vu, name.as_bytes(), second * 1_000_000, &mut recorder));
        }
        scenario.finish(&mut recorder);
        let measured = recorder.drain();
        (measured.count(&INTERRUPTED_ITERATIONS), measured.count(&ITERATION_STALLS))
    }

    #[test]
    fn an_interrupted_iteration_has_stalled_only_after_an_unusual_silence() {
        for (what, events, expected) in [
            ("none is interrupted", "1r0 1c9 1r9 1c30", (0, 0)),
            ("it was just under way", "1r0 1c1 1r1 1i2", (1, 0)),
            ("it sleeps as before", "1r0 1c10 1r10 1i19", (1, 0)),
            ("it was switched off and on", "1r0 1i1 1r9 1i10", (2, 0)),
            ("it was idle", "1r0 1c0 2r5 2c5 3r8 3c8 1i9", (1, 0)),
            ("the target never answers", "1i9 2i9", (2, 2)),
            ("another VU goes on", "1r0 2r0 2c1 2r2 2c3 2r4 2c5 1i5", (1, 1)),
            ("its first request hangs", "1r0 1c0 1r1 1c1 2r8 2c8 1i9", (1, 1)),
        ] {
            assert_eq!(count(events), expected, "{what}");
        }
    }
}
