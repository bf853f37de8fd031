//! Which exceptions outlive a reset, also if a worker reports them after it.

use akrida_model::stats::measurements::{ExceptionCount, ExceptionKey};

use super::*;
use crate::cluster_version::{RELEASE_0_4, RELEASE_0_5};

const SECOND: u64 = 1_000_000;

fn start(version: u32, spec: RunSpec) -> Log {
    let mut log = Log::with_workers(&["a"]);
    log.apply(Command::RaiseVersion(version)).expect("raises");
    log.start(spec).expect("starts");
    log.apply(Command::LaunchRun { run: RUN }).expect("launches");
    log
}

fn reset(log: &mut Log, at_s: u64, keep_series: bool) {
    log.apply(Command::ResetStatistics { run: RUN, at_us: at_s * SECOND, keep_series }).expect("resets");
}

/// Reports one exception for each of these segments, and returns the segments whose exceptions the run has.
fn report(log: &mut Log, segments: u32) -> Vec<String> {
    let mut intervals = MergedIntervals::default();
    for segment in 0..segments {
        let mut measurements = Measurements::default();
        let key = ExceptionKey { message: segment.to_string().into(), traceback: "".into() };
        measurements.exceptions.insert(key, ExceptionCount { count: 1, ..ExceptionCount::default() });
        intervals.add(&worker("a"), &Interval { segment, to_us: SECOND, measurements, ..Interval::default() });
    }
    let batch = DeltaBatch { run: RUN, parts: vec![part("a", 1, 1)], intervals };
    log.apply(Command::MergeDeltas(Box::new(batch))).expect("merges");
    log.run().stats().total.exceptions.keys().map(|key| key.message.to_string()).collect()
}

#[test]
fn an_operators_reset_clears_late_exceptions_too_from_version_8_on() {
    for (version, counted) in [(RELEASE_0_4, &["0", "1"][..]), (RELEASE_0_5, &["1"])] {
        let mut log = start(version, spec(LossPolicy::Replace));
        reset(&mut log, 1, false);
        assert_eq!(report(&mut log, 2), counted, "version {version}");
    }
}

#[test]
fn an_automatic_reset_keeps_those_since_the_operators() {
    let mut log = start(RELEASE_0_5, RunSpec { reset_when_spawned: true, ..spec(LossPolicy::Replace) });
    reset(&mut log, 1, false);
    reset(&mut log, 11, false);
    assert_eq!(report(&mut log, 3), ["1", "2"]);
}

#[test]
fn the_end_of_a_warm_up_clears_them_whatever_was_reset_in_it() {
    let mut log = start(RELEASE_0_5, RunSpec { warm_up_ms: 5_000, ..spec(LossPolicy::Replace) });
    reset(&mut log, 1, false);
    reset(&mut log, 5, true);
    assert_eq!(report(&mut log, 3), ["2"]);
}
