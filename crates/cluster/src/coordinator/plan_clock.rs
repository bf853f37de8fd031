//! The leader's clock of plan time: monotonic, anchored at the launch, or taken over from the workers.

use std::collections::BTreeMap;

use akrida_model::ids::{RunId, WorkerId};
use akrida_state::limits::LAUNCH_AHEAD;

use super::Now;
use crate::limits;

/// Plan time of a run.
#[derive(Debug, Default)]
pub(super) struct PlanClock {
    run: Option<RunId>,
    anchor: Option<Anchor>,
    /// Since when reports are awaited.
    since_us: u64,
    /// The instant of plan time 0 as each worker has it; `None` of those that have not begun. Once the clock is confirmed,
    /// only of those that are ahead of it.
    reports: BTreeMap<WorkerId, Option<i64>>,
}

#[derive(Clone, Copy, Debug)]
struct Anchor {
    /// The instant of plan time 0 on the leader's monotonic clock.
    zero_us: i64,
    /// Whether no worker has confirmed it.
    is_guess: bool,
}

/// Plan time as a leader knows it, in microseconds; negative before the first user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reading {
    /// This leader launched the run, or workers have reported it.
    Confirmed(i64),
    /// A lower bound: it continues from the last statistics, so it leaves out the time without a leader.
    Estimated(i64),
    Unknown,
}

impl Reading {
    pub(super) fn lower_bound_us(self) -> Option<i64> {
        match self {
            Self::Confirmed(plan_us) | Self::Estimated(plan_us) => Some(plan_us),
            Self::Unknown => None,
        }
    }
}

/// What the replicated state records about a run's progress, for settling plan time.
#[derive(Clone, Copy, Debug)]
pub(super) struct StoredTimes {
    /// How many take part.
    pub(super) live: usize,
    /// Up to where there are statistics.
    pub(super) until_us: u64,
    /// If so, the load may have begun although there are none.
    pub(super) has_lost_workers: bool,
    /// By the wall clock. If not, those that await the launch may be newcomers after an outage of those that had begun.
    pub(super) is_launch_recent: bool,
}

impl PlanClock {
    /// The clock of a run that begins in `limits::LAUNCH_AHEAD`.
    pub(super) fn launched(run: RunId, now: Now) -> Self {
        Self { run: Some(run), anchor: Some(ahead(now)), ..Self::default() }
    }

    /// The clock of a run that another leader has launched.
    pub(super) fn unknown(run: RunId, now: Now) -> Self {
        Self { run: Some(run), since_us: now.mono_us, ..Self::default() }
    }

    pub(super) fn is_of(&self, run: RunId) -> bool {
        self.run == Some(run)
    }

    /// Plan time of a run.
    pub(super) fn read(&self, run: RunId, mono_us: u64) -> Reading {
        let Some(anchor) = self.anchor.filter(|_| self.is_of(run)) else { return Reading::Unknown };
        let plan_us = (mono_us as i64).saturating_sub(anchor.zero_us);
        if anchor.is_guess { Reading::Estimated(plan_us) } else { Reading::Confirmed(plan_us) }
    }

    /// Records a worker's plan time. Returns whether that may have completed a majority.
    pub(super) fn report(&mut self, worker: &WorkerId, run: RunId, plan_us: Option<u64>, now: Now) -> bool {
        let zero_us = plan_us.map(|plan_us| (now.mono_us as i64).saturating_sub_unsigned(plan_us));
        let is_ahead = |anchor: Anchor| {
            let ahead_us = zero_us.map_or(0, |zero_us| anchor.zero_us.saturating_sub(zero_us));
            ahead_us > limits::PLAN_TIME_BEHIND_MAX.as_micros() as i64
        };
        self.is_of(run)
            && self.confirmed().is_none_or(is_ahead)
            && self.reports.insert(worker.clone(), zero_us).flatten().is_none()
    }

    fn confirmed(&self) -> Option<Anchor> {
        self.anchor.filter(|anchor| !anchor.is_guess)
    }

    /// Whether `settle` has nothing to do.
    pub(super) fn is_settled(&self) -> bool {
        self.run.is_none() || (self.confirmed().is_some() && self.reports.is_empty())
    }

    /// Adopts the median of the workers' reports, once a majority has reported, or at least one has and
    /// `limits::PLAN_TIME_WAIT` has passed. If all of them await the launch, the run launches now. Without reports,
    /// plan time resumes from the statistics.
    ///
    /// A report that the network has held back makes the clock late, never early. So a majority can move it forward later.
    pub(super) fn settle(&mut self, known: StoredTimes, now: Now) {
        if self.is_settled() {
            return;
        }
        let waited_us = now.mono_us.saturating_sub(self.since_us);
        let majority = self.reports.len() > known.live / 2;
        let has_waited = self.confirmed().is_none() && waited_us >= limits::PLAN_TIME_WAIT.as_micros() as u64;
        if majority || (has_waited && !self.reports.is_empty()) {
            let have_all_reported = self.reports.len() >= known.live;
            let unconfirmed = || match known.until_us {
                0 if !known.has_lost_workers && (known.is_launch_recent || have_all_reported) => ahead(now),
                until_us => from_statistics(until_us, now),
            };
            self.anchor = self.median().or(self.anchor).or_else(|| Some(unconfirmed()));
            if self.confirmed().is_some() {
                self.reports.clear();
            }
        } else if self.anchor.is_none() && waited_us >= limits::PLAN_TIME_GUESS_AFTER.as_micros() as u64 {
            self.anchor = Some(from_statistics(known.until_us, now));
        }
    }

    fn median(&self) -> Option<Anchor> {
        let mut zeros: Vec<i64> = self.reports.values().flatten().copied().collect();
        zeros.sort_unstable();
        zeros.get(zeros.len().checked_sub(1)? / 2).map(|zero_us| Anchor { zero_us: *zero_us, is_guess: false })
    }
}

fn ahead(now: Now) -> Anchor {
    let zero_us = now.mono_us.saturating_add(LAUNCH_AHEAD.as_micros() as u64) as i64;
    Anchor { zero_us, is_guess: false }
}

fn from_statistics(until_us: u64, now: Now) -> Anchor {
    Anchor { zero_us: (now.mono_us as i64).saturating_sub_unsigned(until_us), is_guess: true }
}
