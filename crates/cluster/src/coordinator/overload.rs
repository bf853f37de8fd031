//! Chooses how often workers report: by their number and their names, and less often while a backlog does not shrink.
//!
//! As in CoDel, the measure of a backlog is the minimum lag over a window: a burst, or the catch-up after an election, does not raise it.

use std::mem::take;
use std::time::Duration;

use akrida_state::run::{Run, RunPhase};
use akrida_wire::limits::INTERVAL_WIDTH_MAX_S;
use akrida_wire::{IntervalWidth, ToWorker};

use super::deltas::Deltas;
use super::run_control::RunControl;
use super::{At, Coordinator, Output, to};
use crate::limits;

const SECOND_US: u64 = 1_000_000;
const LAG_MAX_US: u64 = limits::LAG_MAX.as_micros() as u64;

/// The clocks of two machines drift apart by less than one part in so many.
const DRIFT_DIVISOR: u64 = 1_000;

/// Less than this part of the log's rate overloads no leader: the lag has another cause, which wider intervals leave alone.
const LIGHT_DIVISOR: u64 = 4;

/// The lag of one run's statistics, and the width of intervals that follows from it.
#[derive(Debug, Default)]
pub(super) struct Overload {
    /// `None` as long as this leader has ordered none.
    order: Option<IntervalWidth>,
    /// The widest interval that was seen without an order: that of an earlier leader.
    inherited_s: u32,
    sampled_us: u64,
    live_workers: Option<usize>,
    /// The deltas since `planned_s` was set, and their names.
    deltas: usize,
    names: usize,
    /// The narrowest width that leaves the leader a reserve.
    planned_s: u32,
    window: Option<Window>,
    /// The minimum lag of the window before.
    previous_lag_us: Option<u64>,
    /// The part of the lag that drifting clocks explain.
    drift_us: u64,
    /// How long the leader has kept up at this width.
    calm_us: u64,
    /// Whether the last change narrowed the intervals.
    has_narrowed: bool,
    /// How often that was too early.
    relapses: u32,
}

#[derive(Clone, Copy, Debug)]
struct Window {
    since_us: u64,
    lag_us: u64,
    bytes: u64,
}

impl Overload {
    /// Notes a new delta.
    pub(super) fn count(&mut self, bytes: usize, names: usize, interval_s: u32) {
        (self.deltas, self.names) = (self.deltas + 1, self.names + names);
        self.window.iter_mut().for_each(|window| window.bytes += bytes as u64);
        self.inherited_s = self.inherited_s.max(interval_s);
    }

    /// How many workers took part at the last sample.
    pub(super) fn live_workers(&self) -> Option<usize> {
        self.live_workers
    }

    /// How much longer than usual a worker may take for its next delta.
    pub(super) fn extra_width(&self) -> Duration {
        Duration::from_secs(u64::from(self.width_s()) - 1)
    }

    fn width_s(&self) -> u32 {
        self.order.map_or(self.inherited_s, |order| order.width_s).max(1)
    }

    /// Plans the width for so many workers, once a tenth have reported. Returns an order if it is above the one in force.
    fn plan(&mut self, workers: usize, plan_us: u64) -> Option<IntervalWidth> {
        if self.deltas <= workers / 10 {
            return None;
        }
        let rows = workers * (limits::DELTA_COST_ROWS + take(&mut self.names) / take(&mut self.deltas));
        let fits = |width_s: &u32| rows <= limits::ROWS_PER_S_MAX * *width_s as usize;
        self.planned_s = limits::INTERVAL_WIDTHS_S.into_iter().find(fits).unwrap_or(INTERVAL_WIDTH_MAX_S);
        (self.planned_s > self.width_s()).then(|| self.order(self.planned_s, plan_us))
    }

    fn order(&mut self, width_s: u32, plan_us: u64) -> IntervalWidth {
        *self.order.insert(IntervalWidth { width_s, from_s: plan_us / SECOND_US + limits::INTERVAL_WIDTH_AHEAD_S })
    }

    /// Takes a sample of the lag. At the end of each window it returns the order that is in force.
    fn sample(&mut self, lag_us: u64, plan_us: u64, now_us: u64, bytes_per_s: u64) -> Option<IntervalWidth> {
        let window_us = (limits::LAG_WINDOW.as_micros() as u64).max(u64::from(self.width_s()) * SECOND_US);
        let window = self.window.get_or_insert(Window { since_us: now_us, lag_us, bytes: 0 });
        window.lag_us = window.lag_us.min(lag_us);
        if now_us.saturating_sub(window.since_us) < window_us {
            return None;
        }
        let Window { lag_us, bytes, .. } = std::mem::replace(window, Window { since_us: now_us, lag_us, bytes: 0 });
        self.drift_us = lag_us.min(self.drift_us + window_us / DRIFT_DIVISOR);
        let is_shrinking = self.previous_lag_us.replace(lag_us).is_none_or(|previous_us| lag_us < previous_us);
        let is_heavy = bytes >= bytes_per_s.saturating_mul(window_us / SECOND_US) / LIGHT_DIVISOR;
        let backlog_us = lag_us - self.drift_us;
        self.calm_us = if backlog_us < LAG_MAX_US / 2 { self.calm_us + window_us } else { 0 };
        let (width_s, mut widths_s) = (self.width_s(), limits::INTERVAL_WIDTHS_S.into_iter());
        let next_s = if backlog_us > LAG_MAX_US && is_heavy && !is_shrinking {
            widths_s.find(|wider_s| *wider_s > width_s)
        } else if self.calm_us >= (limits::NARROW_AFTER.as_micros() as u64) << self.relapses.min(6) {
            widths_s.rfind(|narrower_s| (self.planned_s..width_s).contains(narrower_s))
        } else {
            None
        };
        if let Some(next_s) = next_s {
            self.relapses += u32::from(self.has_narrowed && next_s > width_s);
            (self.has_narrowed, self.calm_us) = (next_s < width_s, 0);
        }
        // Workers that joined since an earlier leader's order need one, too.
        let inherited_s = Some(width_s).filter(|width_s| *width_s > 1 && self.order.is_none());
        if let Some(width_s) = next_s.or(inherited_s) {
            self.order(width_s, plan_us);
        }
        self.order
    }
}

impl Coordinator {
    /// Samples the lag once a second, and sends workers the resulting interval width.
    pub(super) fn control_overload(&mut self, run: &Run, at: At<'_>) -> Vec<Output> {
        let (now_us, plan_us) = (at.now.mono_us, self.plan_now_us(run.id(), at));
        let Some(RunControl { deltas: Deltas { overload, .. }, .. }) = self.runs.get_mut(&run.id()) else {
            return Vec::new();
        };
        if now_us.saturating_sub(overload.sampled_us) < SECOND_US {
            return Vec::new();
        }
        let live = run.live().count();
        (overload.sampled_us, overload.live_workers) = (now_us, Some(live));
        // A search needs every second.
        let may_widen = run.phase() == RunPhase::Active && run.search().is_none();
        let Some(plan_us) = plan_us.filter(|_| may_widen) else {
            return Vec::new();
        };
        // The median of workers that are sending: one that is cut off or catching up does not indicate leader overload.
        let silent_us = (limits::DELTAS_OVERDUE + overload.extra_width()).as_micros() as u64;
        let reported = run.live().filter_map(|(_, participant)| {
            let delta_us = self.sessions.get(&participant.worker)?.delta_us?;
            let until_s = run.stats().workers.get(&participant.worker).map_or(0, |stats| stats.until_s);
            (now_us.saturating_sub(delta_us) < silent_us).then_some(until_s)
        });
        let mut until_s: Vec<u64> = reported.collect();
        until_s.sort_unstable();
        let Some(median_s) = until_s.get(until_s.len() / 2) else { return Vec::new() };
        let lag_us = plan_us.saturating_sub(median_s.saturating_mul(SECOND_US));
        let planned = overload.plan(live, plan_us);
        let Some(width) = overload.sample(lag_us, plan_us, now_us, self.settings.statistics_bytes_per_s).or(planned)
        else {
            return Vec::new();
        };
        run.live().map(|(_, live)| to(&live.worker, ToWorker::IntervalWidth { run: run.id(), width })).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RATE: u64 = 1_000;

    /// The changes of width, with their second, in so many seconds with this lag and these bytes in each.
    fn changes(
        overload: &mut Overload,
        seconds: u64,
        bytes: usize,
        lag_s: impl Fn(u64, u32) -> f64,
    ) -> Vec<(u64, u32)> {
        let mut changes = Vec::new();
        for second in 0..seconds {
            let (before_s, now_us) = (overload.width_s(), second * SECOND_US);
            overload.count(bytes, 0, 0);
            overload.sample((lag_s(second, before_s) * 1e6) as u64, now_us, now_us, RATE);
            changes.extend((overload.width_s() != before_s).then(|| (second, overload.width_s())));
        }
        changes
    }

    #[test]
    fn a_growing_backlog_widens_step_by_step_and_calm_narrows_again() {
        let lag_s = |second, _| if second < 30 { second as f64 } else { 0.5 };
        let changes = changes(&mut Overload::default(), 300, 1_000, lag_s);
        assert_eq!(changes, [(10, 2), (15, 5), (20, 10), (80, 5), (140, 2), (200, 1)]);
    }

    #[test]
    fn catching_up_light_traffic_and_drifting_clocks_change_nothing() {
        let unchanged = |seconds, bytes, lag_s: fn(u64, u32) -> f64| {
            assert_eq!(changes(&mut Overload::default(), seconds, bytes, lag_s), []);
        };
        unchanged(100, 1_000, |second, _| (60.0 - second as f64).max(0.5));
        unchanged(100, 10, |second, _| second as f64);
        unchanged(86_400, 1_000, |second, _| second as f64 / 2_000.0);
    }

    #[test]
    fn narrowing_too_early_is_retried_ever_later() {
        let changes = changes(&mut Overload::default(), 600, 1_000, |_, width_s| if width_s > 1 { 0.5 } else { 9.0 });
        let waits_s: Vec<u64> = changes.chunks_exact(2).map(|pair| pair[1].0 - pair[0].0).collect();
        assert_eq!(waits_s, [60, 120, 240]);
    }

    #[test]
    fn many_workers_with_many_names_report_less_often_before_any_lag() {
        let plan = |overload: &mut Overload, workers, names| {
            (0..workers).for_each(|_| overload.count(1, names, 0));
            overload.plan(workers, 0).map(|order| order.width_s)
        };
        let cells = [(100, 500), (1_000, 100), (1_000, 500), (2_000, 500), (10_000, 500)];
        let widths_s = cells.map(|(workers, names)| plan(&mut Overload::default(), workers, names));
        assert_eq!(widths_s, [None, None, Some(2), Some(5), Some(10)]);

        for (workers_left, narrowed) in [(2_000, vec![]), (1_000, vec![(60, 2)])] {
            let mut overload = Overload::default();
            assert_eq!([2_000, workers_left].map(|workers| plan(&mut overload, workers, 500)), [Some(5), None]);
            assert_eq!(changes(&mut overload, 300, 1_000, |_, _| 0.5), narrowed);
        }
    }

    #[test]
    fn a_new_leader_takes_over_the_width_that_workers_use() {
        let mut overload = Overload::default();
        overload.count(1, 0, 5);
        assert_eq!(changes(&mut overload, 70, 1_000, |_, _| 0.5), [(60, 2)]);
    }
}
