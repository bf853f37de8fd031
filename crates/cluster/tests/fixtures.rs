//! Values that the samples of several formats are built from. Changing one changes those samples.

use akrida_model::ids::{Incarnation, LogIndex, RunId, Seq, WorkerId};
use akrida_model::stats::delta::{Delta, Interval};
use akrida_model::stats::measurements::Measurements;
use akrida_state::command::Command;
use akrida_state::{ClusterState, Entry};

/// The first delta of worker `w1` in run 7.
pub(crate) fn first_delta(interval: Interval) -> Delta {
    let (worker, incarnation) = (WorkerId("w1".into()), Incarnation(1));
    Delta { run: RunId(7), worker, incarnation, seq: Seq(1), interval, last: false, exchanges_so_far: 0 }
}

/// The first second of a run with one user.
pub(crate) fn first_second(measurements: Measurements) -> Interval {
    Interval { to_us: 1_000_000, users: vec![1], measurements, ..Interval::default() }
}

/// The state after these commands, none of which may be rejected.
pub(crate) fn state_after(commands: impl IntoIterator<Item = Command>) -> ClusterState {
    let mut state = ClusterState::default();
    for (index, command) in (1..).zip(commands) {
        state.apply(&Entry { index: LogIndex(index), time_ms: 1_000, request: None, command }).reply.unwrap();
    }
    state
}
