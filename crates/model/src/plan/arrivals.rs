//! The open model: arrivals at a rate, whatever the target does.
//!
//! Arrival `n` (from 0) is due at the first instant at which the integral of the rate reaches `n`, the first one as soon as
//! there is a rate. All in integers: a rate is millionths of an arrival per second, so that its integral over microseconds
//! counts in 10⁻¹² arrivals.

mod delay;
mod held_rate;
mod source;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::rate::SpawnRate;
use crate::limits;
use held_rate::HeldRate;
pub use source::{ArrivalShare, ArrivalSource, Timetable};

/// One arrival in units of the integral.
const ARRIVAL: u128 = 1_000_000_000_000;

/// Arrivals over plan time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArrivalPlan {
    /// Stages that follow each other; never empty.
    stages: Vec<RateStage>,
    /// How arrivals lie around their instants.
    pub distribution: Distribution,
    /// The most users that serve them, over all workers.
    pub users_max: u64,
    /// What happens to an arrival for which no user is free.
    pub late: LatePolicy,
    /// Rates that were set by hand, by ascending start. The stages count up to the first of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    held: Vec<HeldRate>,
}

/// A rate that is held or changes evenly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateStage {
    /// Rate at the start.
    pub from: ArrivalRate,
    /// Rate at the end.
    pub to: ArrivalRate,
    /// Its length; `None` for a last stage that does not end by itself.
    pub length_us: Option<u64>,
}

/// Arrivals per second, in millionths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ArrivalRate {
    per_million_s: u64,
}

/// How arrivals lie around their instants.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Distribution {
    /// Evenly: the gaps follow the rate.
    #[default]
    Uniform,
    /// As a Poisson process: the gaps are exponentially distributed, as of many users who know nothing of each other.
    Poisson,
}

impl Distribution {
    /// The word for it in scenarios and reports.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Uniform => "uniform",
            Self::Poisson => "poisson",
        }
    }
}

/// What happens to an arrival for which no user is free.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LatePolicy {
    /// It waits for a user, up to a minute; the wait is part of its latency.
    #[default]
    Queue,
    /// It is dropped and counted.
    Drop,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// It decides the class. With even gaps it is the arrival's number in the whole plan.
    pub index: u64,
    /// When it is due, in plan time.
    pub due_us: u64,
    /// How much later than planned that is, on one side of a paired run.
    pub stagger_us: u64,
}

impl ArrivalRate {
    /// No arrivals.
    pub const ZERO: Self = Self { per_million_s: 0 };

    /// A rate of so many millionths of an arrival per second.
    #[must_use]
    pub fn from_millionths(per_million_s: u64) -> Self {
        Self { per_million_s }
    }

    /// The rate in millionths of an arrival per second.
    #[must_use]
    pub fn millionths(self) -> u64 {
        self.per_million_s
    }

    /// A rate; `None` unless it is finite, not negative and at most `limits::ARRIVAL_RATE_MAX_PER_S`.
    #[must_use]
    pub fn per_second(rate: f64) -> Option<Self> {
        let valid = (0.0..=limits::ARRIVAL_RATE_MAX_PER_S).contains(&rate);
        valid.then_some(Self { per_million_s: (rate * 1e6).round() as u64 })
    }

    #[must_use]
    pub fn as_per_second(self) -> f64 {
        self.per_million_s as f64 / 1e6
    }
}

/// As scenarios write it: `12.5/s`.
impl std::fmt::Display for ArrivalRate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/s", self.as_per_second())
    }
}

/// As many arrivals as users would be started.
impl From<SpawnRate> for ArrivalRate {
    fn from(rate: SpawnRate) -> Self {
        Self { per_million_s: rate.users_per_million_s() }
    }
}

impl RateStage {
    /// The rate so long after its start; beyond its end that of the end.
    fn rate_at(&self, us: u64) -> ArrivalRate {
        let Some(length) = self.length_us.filter(|length| us < *length) else { return self.to };
        let (from, to) = (self.from.per_million_s, self.to.per_million_s);
        let change = (u128::from(from.abs_diff(to)) * u128::from(us) / u128::from(length)) as u64;
        ArrivalRate { per_million_s: if to >= from { from + change } else { from - change } }
    }

    /// The integral over the first `us` of the stage; beyond its end that of the whole stage.
    fn integral(&self, us: u64) -> u128 {
        let us = u128::from(self.length_us.map_or(us, |length| us.min(length)));
        let (from, to) = (u128::from(self.from.per_million_s), u128::from(self.to.per_million_s));
        let Some(length) = self.length_us.map(u128::from).filter(|length| *length > 0) else { return from * us };
        // Rounded down either way, or a ramp to 0 would reach its whole integral early, and have one more arrival.
        let change = from.abs_diff(to) * us * us;
        if to >= from { from * us + change / (2 * length) } else { from * us - change.div_ceil(2 * length) }
    }

    /// The first instant at which the integral reaches `level`; `None` if it never does, or if the rate is 0 throughout.
    fn instant_of(&self, level: u128) -> Option<u64> {
        if self.from == self.to {
            let rate = u128::from(self.from.per_million_s);
            let us = (rate > 0).then(|| level.div_ceil(rate)).and_then(|us| u64::try_from(us).ok())?;
            return self.length_us.is_none_or(|length| us <= length).then_some(us);
        }
        let length = self.length_us?;
        if self.integral(length) < level {
            return None;
        }
        let (mut low, mut high) = (0, length);
        while low < high {
            let middle = low + (high - low) / 2;
            if self.integral(middle) >= level { high = middle } else { low = middle + 1 }
        }
        Some(low)
    }
}

impl ArrivalPlan {
    /// A plan; `None` without stages, or with a stage other than the last that has no length, or when it is longer than
    /// `limits::ARRIVAL_PLAN_MAX`.
    #[must_use]
    pub fn new(stages: Vec<RateStage>, distribution: Distribution, users_max: u64, late: LatePolicy) -> Option<Self> {
        let (last, before) = stages.split_last()?;
        let length_us = stages.iter().map(|stage| u128::from(stage.length_us.unwrap_or(0))).sum::<u128>();
        let valid = before.iter().all(|stage| stage.length_us.is_some())
            && (last.length_us.is_some() || last.from == last.to)
            && length_us <= limits::ARRIVAL_PLAN_MAX.as_micros();
        valid.then_some(Self { stages, distribution, users_max, late, held: Vec::new() })
    }

    /// The same plan with another rate from an instant on, which then holds, and served by so many users. What was due
    /// before that instant stays due, under the same number; of several edits at one instant the last one counts. Of very
    /// many edits the oldest are forgotten, but not how many arrivals there were.
    #[must_use]
    pub fn edited(&self, at_us: u64, rate: ArrivalRate, users_max: u64) -> Self {
        let mut edited = Self { users_max, ..self.clone() };
        edited.held.retain(|held| held.from_us < at_us);
        // Above 0 if the first arrival was due, even where a ramp has just begun and its integral is still rounded to 0.
        let level = edited.level_at(at_us).max(u128::from(edited.due_before(at_us) > 0));
        edited.held.push(HeldRate::new(at_us, rate, level));
        let forgotten = edited.held.len().saturating_sub(limits::LOAD_STAGES_MAX);
        edited.held.drain(..forgotten);
        edited
    }

    /// When each stage starts, in plan time; none counts any more once a rate was set by hand.
    #[must_use]
    pub fn stage_starts(&self) -> Vec<u64> {
        let stages = if self.held.is_empty() { &self.stages[..] } else { &[] };
        let start = |next_us: &mut u64, stage: &RateStage| {
            let start_us = *next_us;
            *next_us = start_us.saturating_add(stage.length_us.unwrap_or(0));
            Some(start_us)
        };
        stages.iter().scan(0, start).collect()
    }

    /// When the last edit takes effect; 0 without any.
    #[must_use]
    pub fn edited_at_us(&self) -> u64 {
        self.held.last().map_or(0, |held| held.from_us)
    }

    /// When a worker has to follow this plan at the latest: at its last edit, not counting one that only ends the
    /// arrivals. A search plans the start and the end of a step together.
    #[must_use]
    pub fn followed_from_us(&self) -> u64 {
        self.held.iter().rfind(|held| held.rate > ArrivalRate::ZERO).map_or(0, |held| held.from_us)
    }

    /// When the last stage ends; `None` if it does not.
    #[must_use]
    pub fn length(&self) -> Option<Duration> {
        let us = self.stages.iter().map(|stage| stage.length_us).sum::<Option<u64>>()?;
        self.held.is_empty().then_some(Duration::from_micros(us))
    }

    /// The rate at an instant of plan time; after the last stage that of its end.
    #[must_use]
    pub fn rate_at(&self, at_us: u64) -> ArrivalRate {
        if let Some(held) = self.held.iter().rev().find(|held| held.from_us <= at_us) {
            return held.rate;
        }
        let (mut rate, mut since_us) = (ArrivalRate { per_million_s: 0 }, at_us);
        for stage in &self.stages {
            rate = stage.rate_at(since_us);
            let Some(beyond_us) = stage.length_us.and_then(|length| since_us.checked_sub(length)) else { break };
            since_us = beyond_us;
        }
        rate
    }

    /// The highest rate of the plan.
    #[must_use]
    pub fn peak(&self) -> ArrivalRate {
        let rates = self.stages.iter().flat_map(|stage| [stage.from, stage.to]);
        rates.chain(self.held.iter().map(|held| held.rate)).max().unwrap_or(ArrivalRate { per_million_s: 0 })
    }

    /// How many arrivals are due before an instant of plan time, with even gaps. Of a Poisson process it is what is
    /// expected.
    #[must_use]
    pub fn due_before(&self, at_us: u64) -> u64 {
        if self.instant_of(0).is_none_or(|first_us| at_us <= first_us) {
            return 0;
        }
        u64::try_from(self.level_at(at_us - 1) / ARRIVAL).unwrap_or(u64::MAX).saturating_add(1)
    }

    /// The integral of the rate up to an instant of plan time, in 10⁻¹² arrivals.
    fn level_at(&self, at_us: u64) -> u128 {
        match (self.held.iter().rev().find(|held| held.from_us <= at_us), self.held.first()) {
            (Some(held), _) => held.level_at(at_us),
            // Never more than there was later, whatever is forgotten.
            (None, Some(first)) => self.level_in_stages(at_us).min(first.level()),
            (None, None) => self.level_in_stages(at_us),
        }
    }

    fn level_in_stages(&self, at_us: u64) -> u128 {
        let mut level = 0;
        let mut start_us = 0;
        for stage in &self.stages {
            level += stage.integral(at_us.saturating_sub(start_us));
            start_us = start_us.saturating_add(stage.length_us.unwrap_or(u64::MAX));
        }
        level
    }

    /// The first instant at which the integral reaches `level`, in 10⁻¹² arrivals; for 0 the first one with a rate.
    fn instant_of(&self, level: u128) -> Option<u64> {
        if let Some(held) = self.held.iter().rev().find(|held| held.level() < level) {
            return held.instant_of(level);
        }
        let in_stages = self.instant_in_stages(level);
        match self.held.first() {
            // Nothing was due before the edits, and the stages do not apply after them.
            Some(first) if first.level() == 0 => {
                self.held.iter().find(|held| held.rate.per_million_s > 0).map(|held| held.from_us)
            }
            // It was reached by then, whatever is forgotten.
            Some(first) => Some(in_stages.map_or(first.from_us, |us| us.min(first.from_us))),
            None => in_stages,
        }
    }

    fn instant_in_stages(&self, level: u128) -> Option<u64> {
        let (mut before, mut start_us) = (0, 0_u64);
        for stage in &self.stages {
            if let Some(us) = stage.instant_of(level - before) {
                return start_us.checked_add(us);
            }
            let length_us = stage.length_us?;
            before += stage.integral(length_us);
            start_us += length_us;
        }
        None
    }
}

#[cfg(test)]
mod tests;
