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
    /// The longest time between two samples of a VU in one iteration: a request, or a sleep.
    longest_gap_us: u64,
    /// The same from the end of an iteration, which includes the wait for an arrival.
    longest_idle_gap_us: Option<u64>,
}

#[derive(Clone, Copy, Default)]
struct Vu {
    last_sample_us: Option<u64>,
    /// Whether that sample has ended an iteration.
    is_idle: bool,
    /// Whether its iteration has opened a connection that may be silent for long.
    is_listening: bool,
    /// If its iteration has ended and is not known to be complete: how long there had been no sample.
    silence_us: Option<u64>,
}

impl Interruptions {
    pub(crate) fn add_sample(&mut self, number: u64, metric: &[u8], now_us: u64, recorder: &mut Recorder) {
        if matches!(metric, b"data_received" | b"iteration_duration") {
            return;
        }
        let mut vu = self.vus.get(&number).copied().unwrap_or_default();
        if let Some(silence_us) = vu.silence_us.take().filter(|_| metric != b"iterations") {
            self.record(vu, silence_us, recorder);
            // It may have been switched off since.
            vu = Vu::default();
        }
        if metric == b"data_sent" {
            // When the iteration of an idle VU began is unknown, and so at first is how long VUs are idle.
            let own_us = vu.last_sample_us.filter(|_| !vu.is_idle || self.longest_idle_gap_us.is_some());
            vu.silence_us = Some(now_us.saturating_sub(own_us.unwrap_or(self.last_sample_us)));
        } else {
            if let Some(before_us) = vu.last_sample_us.replace(now_us) {
                let longest_us =
                    if vu.is_idle { self.longest_idle_gap_us.get_or_insert(0) } else { &mut self.longest_gap_us };
                *longest_us = now_us.saturating_sub(before_us).max(*longest_us);
            }
            (vu.is_idle, self.last_sample_us) = (metric == b"iterations", now_us);
            vu.is_listening = !vu.is_idle && (vu.is_listening || matches!(metric, b"ws_sessions" | b"grpc_streams"));
        }
        self.vus.insert(number, vu);
    }

    /// No more samples follow.
    pub(crate) fn finish(&mut self, recorder: &mut Recorder) {
        for vu in std::mem::take(&mut self.vus).into_values() {
            vu.silence_us.into_iter().for_each(|silence_us| self.record(vu, silence_us, recorder));
        }
    }

    fn record(&self, vu: Vu, silence_us: u64, recorder: &mut Recorder) {
        recorder.add(&INTERRUPTED_ITERATIONS, 1);
        let usual_us = self.longest_idle_gap_us.filter(|_| vu.is_idle).unwrap_or(self.longest_gap_us);
        if !vu.is_listening && silence_us > STALL_MIN_US.max(usual_us.saturating_mul(2)) {
            recorder.record_builtin(&ITERATION_STALLS, Fixed(silence_us.into()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Interrupted and stalled iterations. An event is a VU, a request, a WebSocket, a complete or an interrupted iteration, and a second.
    fn count(events: &str) -> (u64, u64) {
        let (mut scenario, mut recorder) = (Interruptions::default(), Recorder::default());
        for event in events.split(' ') {
            let metrics = match &event[1..2] {
                "r" => "http_reqs",
                "w" => "ws_sessions ws_connecting",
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
            ("it listens", "1w0 1i60", (1, 0)),
            ("it hangs before its long sleep", "1r0 1c5 1r5 1c10 1i18", (1, 1)),
            ("the target never answers", "1i9 2i9", (2, 2)),
            ("another VU goes on", "1r0 2r0 2c1 2r2 2c3 2r4 2c5 1i5", (1, 1)),
            ("its first request hangs", "1r0 1c0 1r1 1c1 2r8 2c8 1i9", (1, 1)),
        ] {
            assert_eq!(count(events), expected, "{what}");
        }
    }
}
