//! Keeps a reset of the statistics at its plan time, also when a worker or the leader is absent then.

use akrida_model::limits::INTERVAL;
use akrida_model::stats::delta::Interval;
use akrida_state::run::{Run, RunPhase};

use crate::limits::RESET_DELAY_MAX;

const DELAY_MAX_US: u64 = RESET_DELAY_MAX.as_micros() as u64;

/// The statistics segment in which an interval counts. A worker that has missed a reset still names the earlier one,
/// which would drop all that it has sent since then. `None` until the warm-up that it follows has been ended.
pub(super) fn find_segment(interval: &Interval, run: &Run) -> Option<u32> {
    if find_warm_up_end_us(run).is_some_and(|end_us| is_after(interval, end_us)) {
        return None;
    }
    let stats = run.stats();
    Some(if is_after(interval, stats.since_us) { interval.segment.max(stats.segment) } else { interval.segment })
}

/// The plan time of an automatic reset that is due. A leader that is late dates it back to the end of the warm-up.
pub(super) fn date_reset_us(run: &Run, now_us: u64) -> u64 {
    let end_us = find_warm_up_end_us(run).map(|end_us| end_us.max(run.stats().until_us));
    end_us.filter(|end_us| now_us.saturating_sub(*end_us) > DELAY_MAX_US).unwrap_or(now_us)
}

/// The end of a warm-up that goes on, if no edit of the plan can move it.
fn find_warm_up_end_us(run: &Run) -> Option<u64> {
    let spec = run.spec();
    let can_reset = run.phase() == RunPhase::Active && run.search().is_none() && !spec.is_segmented();
    (can_reset && run.is_warming_up() && !spec.reset_when_spawned).then_some(spec.warm_up_ms * 1_000)
}

/// An interval that spans the instant goes where its larger part is, unless its worker has ended it for the reset.
fn is_after(interval: &Interval, at_us: u64) -> bool {
    let (before_us, after_us) = (at_us.saturating_sub(interval.from_us), interval.to_us.saturating_sub(at_us));
    let is_regular = interval.to_us.is_multiple_of(INTERVAL.as_micros() as u64);
    after_us >= before_us.max(DELAY_MAX_US) && (before_us == 0 || is_regular)
}
