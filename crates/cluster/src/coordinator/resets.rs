//! Keeps a reset of the statistics at its plan time, also when a worker or the leader is absent then.

use akrida_model::limits::INTERVAL;
use akrida_model::stats::delta::Interval;
use akrida_model::stats::run::{MergedInterval, MergedIntervals};
use akrida_state::command::Command;
use akrida_state::run::{Run, RunPhase};

use crate::limits::RESET_DELAY_MAX;

const DELAY_MAX_US: u64 = RESET_DELAY_MAX.as_micros() as u64;

/// The statistics segment in which an interval counts. A worker that has missed a reset still names the earlier one,
/// which would drop all that it has sent since then. `None` until the automatic reset that it follows is applied.
pub(super) fn find_segment(interval: &Interval, run: &Run) -> Option<u32> {
    let follows_warm_up = run.warm_up_end_us().is_some_and(|end_us| interval.from_us >= end_us);
    let follows = |reset_us| follows_warm_up || is_after(interval, reset_us);
    if find_planned_us(run).is_some_and(follows) {
        return None;
    }
    let stats = run.stats();
    Some(if follows(stats.since_us) { interval.segment.max(stats.segment) } else { interval.segment })
}

/// The warning for an interval that its worker should have ended for the last reset. An interval cannot be split.
pub(super) fn describe_missed(interval: &Interval, run: &Run) -> Option<String> {
    let stats = run.stats();
    let reset_us = if stats.recent.is_empty() { stats.since_us } else { run.reset_us() };
    let is_ordered = run.search().is_none() && (run.warm_up_end_us().is_none() || run.is_warming_up());
    let is_missed = interval.segment < stats.segment
        && (interval.from_us..interval.to_us).contains(&reset_us.saturating_add(DELAY_MAX_US));
    (is_ordered && is_missed).then(|| {
        format!(
            "the reset at {:.1} s reached it late, so requests around that time may be wrongly counted or left out",
            reset_us as f64 / 1e6
        )
    })
}

/// Keeps paused workers from moving the start of the statistics, by which rates are divided. Load reports keep their spans.
pub(super) fn align_with_reset(intervals: &mut MergedIntervals, run: &Run) {
    let stats = run.stats();
    let of_segment = intervals.seconds.range_mut((stats.segment, 0)..=(stats.segment, u64::MAX));
    let mut intervals = of_segment.map(|(_, interval)| interval);
    if !stats.recent.is_empty() {
        // Other workers have nothing from before the reset.
        let start_us = run.reset_us().min(stats.since_us);
        let spanning = intervals.filter(|interval| (interval.from_us..interval.to_us).contains(&start_us));
        spanning.for_each(|interval| set_start(interval, start_us));
    } else if let Some(first) = intervals.next().filter(|_| stats.segment > 0) {
        // A running worker begins within one interval. The time of a pause must count, as it does without a reset.
        let width = INTERVAL * first.measurements.resolution.interval_s.max(1);
        if first.from_us.saturating_sub(stats.since_us) > width.as_micros() as u64 {
            set_start(first, stats.since_us);
        }
    }
}

fn set_start(interval: &mut MergedInterval, from_us: u64) {
    interval.from_us = from_us;
    interval.old_side.iter_mut().for_each(|old| old.from_us = from_us);
}

/// The end of a warm-up that is still to come, and that workers keep by their own clocks.
pub(super) fn find_warm_up_end_us(run: &Run) -> Option<u64> {
    let is_in_plan = |at_us: &u64| run.plan().ends_at_us().is_none_or(|end_us| *at_us < end_us);
    run.warm_up_end_us().filter(|at_us| run.is_warming_up() && is_in_plan(at_us))
}

/// The automatic reset, if it is due. A leader that is late dates it back, for which a lower bound of plan time is enough.
pub(super) fn find_due(run: &Run, least_us: u64, confirmed_us: Option<u64>) -> Option<Command> {
    let planned_us = find_planned_us(run).filter(|planned_us| *planned_us <= least_us)?.max(run.stats().until_us);
    let is_late = least_us.saturating_sub(planned_us) > DELAY_MAX_US;
    let at_us = if run.warm_up_end_us().is_some() {
        // A worker that heard of it before its own clock gets there would take it for another reset.
        let is_plan_over = run.plan().ends_at_us().is_some_and(|end_us| end_us <= least_us);
        (is_late || is_plan_over).then_some(planned_us)?
    } else if is_late {
        planned_us
    } else {
        confirmed_us?
    };
    Some(Command::ResetStatistics { run: run.id(), at_us, keep_series: run.spec().warm_up_ms > 0 })
}

/// The plan time of the automatic reset, by the plan as it stands: the first instant after the statistics so far at
/// which the warm-up is over and the users of the current stage have started.
fn find_planned_us(run: &Run) -> Option<u64> {
    if run.phase() != RunPhase::Active || run.search().is_some() || run.spec().is_segmented() {
        return None;
    }
    let mut at_us = run.stats().until_us;
    loop {
        let reset_us = run.fresh_start_us(at_us)?;
        match run.plan().next_stage_us(at_us).filter(|next_us| *next_us <= reset_us) {
            Some(next_us) => at_us = next_us,
            None => return run.plan().ends_at_us().is_none_or(|end_us| reset_us < end_us).then_some(reset_us),
        }
    }
}

/// An interval that spans the instant goes where its larger part is, unless its worker has ended it for the reset.
fn is_after(interval: &Interval, at_us: u64) -> bool {
    let (before_us, after_us) = (at_us.saturating_sub(interval.from_us), interval.to_us.saturating_sub(at_us));
    let is_regular = interval.to_us.is_multiple_of(INTERVAL.as_micros() as u64);
    after_us >= before_us.max(DELAY_MAX_US) && (before_us == 0 || is_regular)
}
