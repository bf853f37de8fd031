//! What became of the planned time of users: it is delivered, unless they had finished, were gone or were stuck.

use akrida_model::stats::metrics::builtin::{INTERVALS_WITH_UNEXPLAINED_ENDS, ITERATION_STALLS};
use akrida_model::stats::user_time::{ClassTime, Timeline};
use akrida_notice::Code;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::run::Run;
use akrida_text::numbers::count_of;
use akrida_text::one_line::one_line;

use crate::check::{Check, Status, to_s};
use crate::evidence::stalls::{self, stall_min_us};
use crate::evidence::stuck::{Stuck, find_measured_us};
use crate::evidence::unless;
use crate::view::inactive_users::InactiveUsers;

/// The share of all user time that may be lost, and of the rate of a pacing.
const LOST_SHARE_MAX: f64 = 0.1;

/// That of one class. A small one may be all that tests some endpoints.
const LOST_SHARE_OF_CLASS_MAX: f64 = 0.5;

/// Less would be shown as 0 %.
const SHOWN_SHARE_MIN: f64 = 0.005;

const SPANS_MAX: u64 = 120;
const SECOND_US: u64 = 1_000_000;

pub(crate) struct Ledger<'r> {
    classes: Vec<Class<'r>>,
    /// Users in requests that are overdue, and interrupted iterations. These have checks of their own, and no class.
    in_requests: Vec<Stuck>,
    /// Whether a user that has finished was to go on. One of a load that counts iterations was not.
    plans_finished: bool,
    /// Whether some that count as finished may be gone.
    has_unexplained_ends: bool,
}

struct Class<'r> {
    name: &'r str,
    time: &'r ClassTime,
    stuck: Option<Stuck>,
}

impl<'r> Ledger<'r> {
    /// `None` under the rules of earlier releases, which count every user that was started as delivered.
    pub(crate) fn from_run(run: &'r Run) -> Option<Self> {
        let total = &run.stats().total;
        let to_class = |(name, time): (&'r std::sync::Arc<str>, &'r ClassTime)| {
            let limit_us = stall_min_us(find_measured_us(run)).max(time.longest_silence_us.saturating_mul(2));
            let stuck = time.open_silences.as_ref().and_then(|open| {
                Stuck::select(run, &open.lengths, limit_us, open.since_us, one_line(&open.place).to_string())
            });
            Class { name, time, stuck }
        };
        let of_script = total.times(&ITERATION_STALLS).and_then(|waits| {
            let since_us = run.measured_until_us().saturating_sub(waits.max_us()?);
            Stuck::select(run, waits, 0, since_us, "an iteration".to_owned())
        });
        (run.rules_version() >= RELEASE_0_5).then(|| Self {
            classes: total.user_time.0.iter().map(to_class).collect(),
            in_requests: stalls::list_stuck(run).into_iter().chain(of_script).collect(),
            plans_finished: run.plan().loads().iter().all(|load| load.iterations.is_none()),
            has_unexplained_ends: total.count(&INTERVALS_WITH_UNEXPLAINED_ENDS) > 0,
        })
    }

    pub(super) fn check(&self) -> Vec<Check> {
        let is_much_lost = self.find_share(Class::lost_us) > LOST_SHARE_MAX;
        self.classes.iter().flat_map(|class| class.check(is_much_lost)).collect()
    }

    /// The share of the reported user time that was spent working, or waiting by plan.
    pub(super) fn find_delivered_share(&self) -> f64 {
        let in_requests_us: f64 = self.in_requests.iter().map(|stuck| stuck.user_us as f64).sum();
        let in_requests = in_requests_us / self.sum(Class::planned_us).max(in_requests_us).max(1.0);
        (1.0 - self.find_share(Class::lost_us) - self.find_finished_share() - in_requests).max(0.0)
    }

    /// What is not delivered, for the line of the evidence.
    pub(super) fn describe(&self) -> Vec<String> {
        let stuck = self.list_stuck();
        let others = stuck.clone().count().saturating_sub(1);
        let elsewhere =
            if others > 0 { format!(" and more in {}", count_of(others as u64, "other place")) } else { String::new() };
        let stuck = stuck.max_by_key(|stuck| stuck.user_us).map(|worst| worst.describe() + &elsewhere);
        let gone_since_us =
            self.classes.iter().filter_map(|class| class.time.timeline.gone_since_us).min().unwrap_or(0);
        let paced_us = self.sum(|class| class.time.paced_us);
        let missed = 1.0 - paced_us / (paced_us + self.sum(|class| class.time.overrun_us));
        let show = |share: f64| (share >= SHOWN_SHARE_MIN).then_some(100.0 * share);
        let gone = show(self.find_share(|class| class.time.gone_us));
        let finished =
            if self.has_unexplained_ends { "ended (Locust's workers do not report why)" } else { "finished" };
        let parts = [
            stuck,
            gone.map(|percent| format!("{percent:.0} % gone since {:.0} s", to_s(gone_since_us))),
            show(self.find_finished_share()).map(|percent| format!("{percent:.0} % {finished}")),
            show(missed).map(|percent| format!("pacing at {:.0} % of its rate", 100.0 - percent)),
        ];
        parts.into_iter().flatten().collect()
    }

    /// The spans of an ended run in which users delivered no load.
    pub(crate) fn list_inactive(&self, run: &Run) -> Vec<InactiveUsers> {
        let (from_us, to_us) = (run.stats().since_us / SECOND_US * SECOND_US, run.measured_until_us());
        let width_us = to_us.saturating_sub(from_us).div_ceil(SPANS_MAX * SECOND_US).max(1) * SECOND_US;
        let count = |at_us: u64| self.count_inactive(at_us, to_us.min(at_us.saturating_add(width_us)));
        let all = Vec::from_iter((from_us..to_us).step_by(width_us as usize).map(count));
        let alike = all.chunk_by(|one, next| one.counts() == next.counts());
        let joined = alike.filter_map(|alike| Some(InactiveUsers { to_s: alike.last()?.to_s, ..*alike.first()? }));
        joined.filter(|span| span.counts() != [0; 3]).collect()
    }

    /// Those in the middle of a span.
    fn count_inactive(&self, from_us: u64, to_us: u64) -> InactiveUsers {
        let at_us = from_us.midpoint(to_us);
        let count = |of: &dyn Fn(&Timeline) -> f64| {
            self.classes.iter().map(|class| of(&class.time.timeline)).sum::<f64>().round() as u64
        };
        InactiveUsers {
            from_s: to_s(from_us),
            to_s: to_s(to_us),
            finished: if self.plans_finished { count(&|times| times.finished_us.find_rate_at(at_us)) } else { 0 },
            gone: count(&|times| times.gone_us.find_rate_at(at_us)),
            stuck: self.list_stuck().map(|stuck| stuck.count_at(at_us)).fold(0, u64::saturating_add),
        }
    }

    fn list_stuck(&self) -> impl Iterator<Item = &Stuck> + Clone {
        self.classes.iter().filter_map(|class| class.stuck.as_ref()).chain(&self.in_requests)
    }

    fn find_finished_share(&self) -> f64 {
        if self.plans_finished { self.find_share(|class| class.time.finished_us) } else { 0.0 }
    }

    fn find_share(&self, part_us: impl Fn(&Class<'r>) -> u64) -> f64 {
        self.sum(part_us) / self.sum(Class::planned_us).max(1.0)
    }

    fn sum(&self, of: impl Fn(&Class<'r>) -> u64) -> f64 {
        self.classes.iter().map(|class| of(class) as f64).sum()
    }
}

impl Class<'_> {
    fn planned_us(&self) -> u64 {
        self.time.live_us.saturating_add(self.time.finished_us).saturating_add(self.time.gone_us)
    }

    fn stuck_us(&self) -> u64 {
        self.stuck.as_ref().map_or(0, |stuck| stuck.user_us.min(self.time.live_us))
    }

    fn lost_us(&self) -> u64 {
        self.time.gone_us.saturating_add(self.stuck_us())
    }

    fn check(&self, is_much_lost: bool) -> Vec<Check> {
        let Self { name, time, .. } = self;
        let share = |part_us: u64| part_us as f64 / self.planned_us().max(1) as f64;
        let lost = share(self.lost_us());
        let is_gap = lost > if is_much_lost { LOST_SHARE_MAX } else { LOST_SHARE_OF_CLASS_MAX };
        let to_check = |code, part_us: u64, what: String| {
            let percent = 100.0 * share(part_us);
            let text = format!("{name}: {what}, which cost {percent:.0} % of its planned time");
            let check = Check::new(code, unless(!is_gap, Status::Gap), text).about(name);
            (share(part_us) >= SHOWN_SHARE_MIN).then(|| check.with_values(0.0, percent))
        };
        let gone = time.timeline.gone_since_us.and_then(|since_us| {
            let what = format!("from {:.0} s on, users ended after a failure or before any work", to_s(since_us));
            to_check(Code::UsersGone, time.gone_us, what)
        });
        let stuck = self.stuck.as_ref().and_then(|stuck| to_check(Code::UsersStuck, self.stuck_us(), stuck.describe()));
        let reached = time.paced_us as f64 / time.paced_us.saturating_add(time.overrun_us) as f64;
        let slow = (reached < 1.0 - LOST_SHARE_MAX).then(|| {
            let text = format!("{name}: its tasks reached {:.0} % of the rate of their pacing", 100.0 * reached);
            Check::new(Code::PacingMissed, Status::Note, text).about(name).with_values(100.0, 100.0 * reached)
        });
        [gone, stuck, slow].into_iter().flatten().collect()
    }
}
