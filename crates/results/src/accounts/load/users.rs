//! Compares the users that workers reported with the plan. A shortfall misses what lasts only a moment.

use akrida_criteria::check_code::Code;
use akrida_model::numbers::grouped;
use akrida_model::stats::series::Point;
use akrida_state::delivery::Gap;
use akrida_state::run::Run;

use super::planned::{Author, Load, find_author, find_end_us, is_cut_off, is_reached, list_loads};
use crate::accounts::unless;
use crate::check::{Check, Status, to_s};
use crate::view::RunView;

/// Workers may follow the plan so late.
const DELAY_US: u64 = 1_000_000;

/// A gap may end so long before a change of the plan: spans are whole seconds, and workers may follow late.
const GAP_MARGIN_US: u64 = 1_000_000 + DELAY_US;

/// The most users of the closed loads since the last reset of the statistics.
pub(super) struct PeakUsers {
    pub(super) started: u64,
    /// Fewer than `wanted` if a ramp is cut off.
    planned: u64,
    pub(super) wanted: u64,
}

/// The last instant of a stage, and the users that the plan has then.
struct Level {
    at_us: u64,
    users: u64,
}

impl PeakUsers {
    pub(super) fn from_run(run: &Run) -> Self {
        let mut loads = list_loads(run.spec(), find_end_us(run));
        loads.retain(|load| load.plan.arrivals().is_none() && load.end_us > run.reset_us());
        let planned = loads.iter().map(|load| find_peak(run, load).map_or(0, |peak| peak.users)).sum::<u64>();
        let wanted = loads.iter().map(|load| count_wanted(run, load)).sum();
        Self { started: planned.saturating_sub(count_late(run, &loads)), planned, wanted }
    }
}

pub(super) fn check(run: &Run, view: &RunView) -> Option<Check> {
    check_late(run).or_else(|| check_ended(run, view))
}

fn list_levels(run: &Run, load: &Load<'_>) -> Vec<Level> {
    let begun = load.list_begun();
    let ends_us = begun.iter().skip(1).map(|(next, _)| next.starts_at_us).chain([load.end_us]);
    let levels = begun.iter().zip(ends_us).filter(|(_, end_us)| *end_us > run.reset_us());
    levels.map(|((_, users), end_us)| Level { at_us: end_us - 1, users: *users }).collect()
}

/// The last of the highest levels.
fn find_peak(run: &Run, load: &Load<'_>) -> Option<Level> {
    list_levels(run, load).into_iter().max_by_key(|level| level.users)
}

fn count_wanted(run: &Run, load: &Load<'_>) -> u64 {
    let stages = load.plan.stages();
    let first = match find_author(run) {
        Author::Operator => stages.len(),
        Author::Scenario | Author::Shape => stages.partition_point(|stage| stage.starts_at_us <= run.reset_us()),
    };
    let targets = stages[first.saturating_sub(1)..].iter().map(|stage| load.cap(stage.to_users));
    targets.chain(find_peak(run, load).map(|peak| peak.users)).max().unwrap_or(0)
}

/// Unless load is missing at a peak, all users have started, although some may have ended between two reports.
fn count_late(run: &Run, loads: &[Load<'_>]) -> u64 {
    // A load with iterations ends with them, and they are counted.
    let loads = || loads.iter().filter(|load| load.of_classes.is_none_or(|own| own.iterations.is_none()));
    let is_behind =
        |peak: Level| list_gaps(run).any(|gap| (gap.from_us..gap.to_us + GAP_MARGIN_US).contains(&peak.at_us));
    if !loads().filter_map(|load| find_peak(run, load)).any(is_behind) {
        return 0;
    }
    // Workers report the users of all loads together, and loads may follow each other.
    let count_all = |level: Level| loads().map(|load| load.cap(load.plan.users_at(level.at_us))).sum::<u64>();
    let planned = loads().flat_map(|load| list_levels(run, load)).map(count_all).max();
    let seen = list_points(run).filter(|point| point.to_us > run.reset_us()).map(|point| point.users).max();
    planned.zip(seen).map_or(0, |(planned, seen)| planned.saturating_sub(seen))
}

fn list_gaps(run: &Run) -> impl Iterator<Item = &Gap> {
    run.delivery().into_iter().flat_map(|delivery| &delivery.gaps)
}

fn list_points(run: &Run) -> impl DoubleEndedIterator<Item = &Point> {
    run.stats().series.points().map(|(_, point)| point)
}

fn check_late(run: &Run) -> Option<Check> {
    let PeakUsers { started, planned, wanted } = PeakUsers::from_run(run);
    // A plan that falls short by itself has a check of its own.
    let due = if is_reached(planned, wanted) { wanted } else { planned };
    let text = format!("at most {} of {} users ran: the others were late", grouped(started), grouped(due));
    // So has a lost worker, which a scenario can accept.
    let is_excused = !is_cut_off(run) || !run.losses().is_empty();
    (!is_reached(started, due))
        .then(|| Check::new(Code::UsersNotReached, unless(is_excused, Status::Gap), text).with_counts(due, started))
}

/// Users that their test has ended count as delivered, so only this note reports them.
fn check_ended(run: &Run, view: &RunView) -> Option<Check> {
    let plan = run.plan();
    let end_us = plan.ends_at_us().filter(|_| view.incidents.users_out_of_rows.is_empty())?;
    let count_due = |point: &Point| point.from_us.checked_sub(DELAY_US).map_or(0, |at_us| plan.users_at(at_us));
    // In a ramp-down or a gap, users may be missing for other reasons.
    let is_conclusive = |point: &&Point| {
        (1..=plan.users_at(point.to_us)).contains(&count_due(point))
            && !list_gaps(run).any(|gap| gap.from_us < point.to_us && point.from_us < gap.to_us)
    };
    let last = list_points(run).filter(|point| point.to_us.saturating_add(DELAY_US) <= end_us).rfind(is_conclusive)?;
    let planned = plan.users_at(last.to_us);
    let text = format!(
        "{} of {} users were left at {:.0} s: the others had ended",
        grouped(last.users),
        grouped(planned),
        to_s(last.to_us)
    );
    (last.users <= count_due(last) / 2)
        .then(|| Check::new(Code::UsersEnded, Status::Note, text).with_counts(planned, last.users))
}
