//! Finds the time in mid-run in which no user ran, though the plan had some, where workers did not report their load:
//! in runs of release 0.1.0, and before the cluster version has risen.

use akrida_model::plan::Plan;
use akrida_model::stats::series::Point;
use akrida_notice::Code;
use akrida_state::limits;
use akrida_state::run::Run;
use akrida_text::numbers::grouped;

use crate::check::{Check, Status, format_interval, to_s};

/// A time without any user, in plan time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Idle {
    from_us: u64,
    to_us: u64,
    /// Users that the plan had at its beginning.
    users: u64,
}

impl Idle {
    /// No scenario can accept it: there was no load.
    pub(super) fn to_check(self) -> Check {
        let interval = format_interval(to_s(self.from_us), to_s(self.to_us));
        let text = format!("no users ran {interval}, though {} were requested", grouped(self.users));
        Check::new(Code::UsersWithoutWorker, Status::Degraded, text).with_counts(self.users, 0)
    }
}

/// The longest such time of a run that lost its leader or workers. In others, users have left by themselves.
pub(super) fn find_longest(run: &Run) -> Option<Idle> {
    if run.elections_us().is_empty() && run.losses().is_empty() {
        return None;
    }
    let idle = longest(run.stats().series.points().map(|(_, point)| point), run.plan(), run.stats().since_us)?;
    run.load_measured_since_us().is_none_or(|since_us| idle.from_us < since_us).then_some(idle)
}

/// The longest time after `since_us` without users and requests that lies between others with them. Where the plan had
/// no users in between, those of its next stage may just take long to start.
fn longest<'a>(points: impl Iterator<Item = &'a Point>, plan: &Plan, since_us: u64) -> Option<Idle> {
    let mut found: Vec<Idle> = Vec::new();
    let mut open: Option<Idle> = None;
    let mut has_run = false;
    for point in points {
        let users = plan.users_at(point.from_us).min(plan.users_at(point.to_us));
        if point.users > 0 || point.requests > 0 {
            found.extend(open.take());
            has_run = true;
        } else if users == 0 {
            (open, has_run) = (None, false);
        } else if has_run {
            let idle = open.get_or_insert(Idle { from_us: point.from_us.max(since_us), to_us: 0, users });
            idle.to_us = point.to_us;
        }
    }
    let length_us = |idle: &Idle| idle.to_us.saturating_sub(idle.from_us);
    let longest = found.into_iter().max_by_key(length_us)?;
    (length_us(&longest) >= limits::IDLE_DEGRADED.as_micros() as u64).then_some(longest)
}

#[cfg(test)]
mod tests {
    use akrida_model::plan::rate::SpawnRate;

    use super::*;

    fn idle(users: &[u64], plan: &Plan, since_s: u64) -> Option<(u64, u64, u64)> {
        let point = |(second, users): (usize, &u64)| {
            let from_us = second as u64 * 1_000_000;
            Point { from_us, to_us: from_us + 1_000_000, users: *users, ..Point::default() }
        };
        let points: Vec<Point> = users.iter().enumerate().map(point).collect();
        let found = longest(points.iter(), plan, since_s * 1_000_000)?;
        Some((found.from_us / 1_000_000, found.to_us / 1_000_000, found.users))
    }

    fn one_user() -> Plan {
        Plan::new(1, SpawnRate::ONE_PER_SECOND, None)
    }

    #[test]
    fn a_time_without_users_between_others_with_them_is_found() {
        assert_eq!(idle(&[1, 1, 0, 0, 0, 0, 1], &one_user(), 0), Some((2, 6, 1)));
        assert_eq!(idle(&[1, 1, 0, 0, 0, 0, 1], &one_user(), 3), Some((3, 6, 1)), "the warm-up does not count");
    }

    #[test]
    fn it_degrades_a_run() {
        let check = Idle { from_us: 14_000_000, to_us: 29_000_000, users: 20 }.to_check();
        let message = "no users ran from 14 s to 29 s, though 20 were requested";
        assert_eq!((check.status, &*check.message), (Status::Degraded, message));
    }

    #[test]
    fn starts_ends_and_moments_are_no_such_time() {
        for users in [&[0, 0, 0, 0, 0, 1, 1][..], &[1, 1, 0, 0, 0, 0, 0], &[1, 1, 0, 0, 1, 1, 1]] {
            assert_eq!(idle(users, &one_user(), 0), None, "{users:?}");
        }
    }

    #[test]
    fn where_the_plan_has_no_users_nobody_is_missed() {
        let rate = SpawnRate::ONE_PER_SECOND;
        let plan = one_user().edited(2_000_000, 0, rate).edited(4_000_000, 1, rate);
        assert_eq!(idle(&[1, 1, 0, 0, 0, 0, 0, 0, 1], &plan, 0), None);
    }
}
