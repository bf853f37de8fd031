//! Users that waited until they were stopped, and the time that this has cost.

use akrida_model::stats::histogram::Histogram;
use akrida_state::run::Run;
use akrida_text::numbers::count_of;

use crate::check::to_s;

/// Users that made no progress until they were stopped.
pub(super) struct Stuck {
    users: u64,
    pub(super) user_us: u64,
    since_us: u64,
    place: String,
    /// When the one that waited longest was stopped, in plan time. The others are taken to be stopped with it.
    until_us: u64,
    /// How many have waited how long.
    waits_us: Vec<(u64, u64)>,
}

impl Stuck {
    /// Those whose wait is over a limit. `since_us` is the start of the longest.
    pub(super) fn select(run: &Run, waits: &Histogram, limit_us: u64, since_us: u64, place: String) -> Option<Self> {
        let over = waits.buckets().filter(|(wait_us, ..)| *wait_us > limit_us);
        let waits_us = Vec::from_iter(over.map(|(wait_us, _, count)| (wait_us, count)));
        let users = waits_us.iter().map(|(_, count)| *count).fold(0, u64::saturating_add);
        // A wait may have begun before the statistics, and goes on while users stop.
        let until_us = since_us.saturating_add(waits.max_us()?);
        let after_end_us = until_us.saturating_sub(run.plan().ends_at_us().unwrap_or(u64::MAX));
        let count_us = |wait_us: u64| wait_us.saturating_sub(after_end_us).min(find_measured_us(run));
        let user_us = waits_us.iter().map(|(wait_us, count)| count_us(*wait_us).saturating_mul(*count));
        let user_us = user_us.fold(0, u64::saturating_add);
        (users > 0).then_some(Self { users, user_us, since_us, place, until_us, waits_us })
    }

    pub(super) fn count_at(&self, at_us: u64) -> u64 {
        let waiting =
            self.waits_us.iter().filter(|(wait_us, _)| (1..=*wait_us).contains(&self.until_us.saturating_sub(at_us)));
        waiting.map(|(_, count)| *count).fold(0, u64::saturating_add)
    }

    /// "10 users stuck since 3 s in locustfile.py:14 (say)"
    pub(super) fn describe(&self) -> String {
        format!("{} stuck since {:.0} s in {}", count_of(self.users, "user"), to_s(self.since_us), self.place)
    }
}

pub(super) fn find_measured_us(run: &Run) -> u64 {
    run.measured_until_us().saturating_sub(run.stats().since_us)
}
