//! Compares the users that workers reported with the plan: a peak may be missed although little load is missing.

use akrida_model::plan::classes;
use akrida_model::plan::loads::ClassLoad;
use akrida_model::stats::load_report::scale;
use akrida_model::stats::series::Point;
use akrida_notice::Code;
use akrida_state::delivery::Gap;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use super::planned::{Author, Load, find_author, find_end_us, is_cut_off, is_reached, list_loads};
use crate::check::{Check, Status, to_s};
use crate::evidence::unless;
use crate::view::RunView;

/// Workers may follow the plan so late.
const DELAY_US: u64 = 1_000_000;

/// A gap may end so long before a change of the plan: spans are whole seconds, and workers may follow late.
const GAP_MARGIN_US: u64 = 1_000_000 + DELAY_US;

/// The closed loads of a run since the last reset of its statistics.
pub(super) struct Users<'r> {
    run: &'r Run,
    loads: Vec<Load<'r>>,
}

/// The end of a stage.
#[derive(Clone, Copy)]
struct Level {
    end_us: u64,
    planned: u64,
    /// More than `planned` if its ramp is cut off.
    wanted: u64,
}

/// The last level of a rise.
struct Peak {
    level: Level,
    started: u64,
}

impl<'r> Users<'r> {
    pub(super) fn from_run(run: &'r Run) -> Self {
        let mut loads = list_loads(run.spec(), find_end_us(run));
        loads.retain(|load| load.plan.arrivals().is_none() && load.end_us > run.reset_us());
        Self { run, loads }
    }

    /// The most users that each load had, and the most that were asked for.
    pub(super) fn count(&self) -> (u64, u64) {
        self.loads.iter().fold((0, self.count_unstarted()), |(started, wanted), load| {
            let peaks = self.list_peaks(load);
            let planned = peaks.iter().map(|peak| peak.level.planned).max().unwrap_or(0);
            let most = peaks.iter().map(|peak| peak.started).max().unwrap_or(0);
            (started + most, wanted + self.count_wanted(load).max(planned))
        })
    }

    /// The peak that falls shortest.
    pub(super) fn check_late(&self) -> Option<Check> {
        // A ramp that is cut off has a check of its own.
        let count_due =
            |Level { planned, wanted, .. }| if is_reached(planned, wanted) { wanted.max(planned) } else { planned };
        let peaks = self.loads.iter().flat_map(|load| self.list_peaks(load));
        let (started, due, end_us) = peaks
            .map(|peak| (peak.started, count_due(peak.level), peak.level.end_us))
            .filter(|(started, due, _)| !is_reached(*started, *due))
            .min_by_key(|(started, due, _)| scale(1_000, *started, *due))?;
        let text = format!(
            "only {} of {} users had started at {:.0} s: the others were late",
            grouped(started),
            grouped(due),
            to_s(end_us)
        );
        // So has a lost worker, which a scenario can accept.
        let is_excused = !is_cut_off(self.run) || !self.run.losses().is_empty();
        Some(Check::new(Code::UsersNotReached, unless(is_excused, Status::Gap), text).with_counts(due, started))
    }

    /// Users that their test has ended count as delivered, so only this note reports them.
    pub(super) fn check_ended(&self, view: &RunView) -> Option<Check> {
        let last_points = self.list_timed().filter_map(|load| self.find_last_steady(load));
        let mut last_points = last_points.filter(|_| view.incidents.users_out_of_rows.is_empty());
        let last = last_points.find(|point| point.users <= self.count_planned(point.from_us - DELAY_US) / 2)?;
        let planned = self.count_planned(last.to_us);
        let text = format!(
            "{} of {} users were left at {:.0} s: the others had ended",
            grouped(last.users),
            grouped(planned),
            to_s(last.to_us)
        );
        Some(Check::new(Code::UsersEnded, Status::Note, text).with_counts(planned, last.users))
    }

    /// In a ramp-down or a gap, users may be missing for other reasons than that they have ended.
    fn find_last_steady(&self, load: &Load<'_>) -> Option<&'r Point> {
        self.list_points().filter(|point| point.to_us.saturating_add(DELAY_US) <= load.end_us).rfind(|point| {
            point.from_us.checked_sub(DELAY_US).is_some_and(|before_us| {
                load.plan.users_at(before_us) > 0
                    && self.count_planned(before_us) <= self.count_planned(point.to_us)
                    && !self.list_gaps().any(|gap| gap.from_us < point.to_us && point.from_us < gap.to_us)
            })
        })
    }

    fn list_peaks(&self, load: &Load<'_>) -> Vec<Peak> {
        let begun = load.list_begun();
        let ends_us = begun.iter().skip(1).map(|(next, _)| next.starts_at_us).chain([load.end_us]);
        let levels = begun.iter().zip(ends_us).filter(|(_, end_us)| *end_us > self.run.reset_us());
        let levels: Vec<_> = levels
            .map(|((stage, planned), end_us)| Level { end_us, planned: *planned, wanted: load.cap(stage.to_users) })
            .collect();
        let rises = levels.chunk_by(|level, next| level.planned <= next.planned).enumerate();
        let to_peak = |(at, rise): (usize, &[Level])| {
            let (low, high) = (rise.first()?, *rise.last()?);
            let from_us = match at {
                0 => load.of_classes.and_then(|own| own.starts_at_us()).unwrap_or(0).max(self.run.reset_us()),
                _ if low.planned < high.planned => low.end_us,
                _ => return None,
            };
            let seen = self.count_seen(from_us, high).filter(|_| is_timed(load));
            Some(Peak { level: high, started: seen.unwrap_or(high.planned) })
        };
        rises.filter_map(to_peak).collect()
    }

    /// `None` unless load is missing at the peak: all have started then, although some may have ended between two reports.
    fn count_seen(&self, from_us: u64, peak: Level) -> Option<u64> {
        self.list_gaps().find(|gap| gap.from_us < peak.end_us && peak.end_us <= gap.to_us + GAP_MARGIN_US)?;
        let points = self.list_points().filter(|point| from_us < point.to_us && point.from_us < peak.end_us);
        let (seen, planned) = (points.map(|point| point.users).max()?, self.count_planned(peak.end_us - 1));
        Some(scale(peak.planned, seen.min(planned), planned))
    }

    /// The users of loads that never began.
    fn count_unstarted(&self) -> u64 {
        let (spec, end_us) = (self.run.spec(), find_end_us(self.run));
        let closed = spec.plan.loads().iter().filter(|load| load.template().arrivals().is_none());
        let unstarted = closed.filter(|load| load.starts_at_us().is_none_or(|at_us| at_us >= end_us));
        let cap = |load: &ClassLoad| classes::users_max(&load.shares(&spec.shares)).unwrap_or(u64::MAX);
        unstarted.map(|load| load.template().users_max().min(cap(load))).sum()
    }

    fn count_wanted(&self, load: &Load<'_>) -> u64 {
        let stages = load.plan.stages();
        let next = match find_author(self.run) {
            Author::Operator => stages.len(),
            _ => stages.partition_point(|stage| stage.starts_at_us <= self.run.reset_us()),
        };
        stages[next.saturating_sub(1)..].iter().map(|stage| load.cap(stage.to_users)).max().unwrap_or(0)
    }

    /// Of all loads, since workers report their users together.
    fn count_planned(&self, at_us: u64) -> u64 {
        self.list_timed().map(|load| load.cap(load.plan.users_at(at_us))).sum()
    }

    fn list_timed(&self) -> impl Iterator<Item = &Load<'r>> {
        self.loads.iter().filter(|load| is_timed(load))
    }

    fn list_gaps(&self) -> impl Iterator<Item = &'r Gap> {
        self.run.delivery().into_iter().flat_map(|delivery| &delivery.gaps)
    }

    fn list_points(&self) -> impl DoubleEndedIterator<Item = &'r Point> {
        self.run.stats().series.points().map(|(_, point)| point)
    }
}

/// The users of other loads end with their iterations, which are counted.
fn is_timed(load: &Load<'_>) -> bool {
    load.of_classes.is_none_or(|own| own.iterations.is_none())
}
