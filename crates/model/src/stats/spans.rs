//! An amount over the time of a run, in bounded memory.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

const SECOND_US: u64 = 1_000_000;

/// Spans without an amount are left out. Beyond `MAX` of them, they get twice as wide.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spans<const MAX: usize> {
    /// Each span is two to this power seconds wide.
    width_power: u8,
    /// By the number of the span.
    amounts: BTreeMap<u64, u64>,
}

impl<const MAX: usize> Spans<MAX> {
    /// Spreads an amount evenly over the seconds of an interval.
    #[must_use]
    pub fn of_interval(from_us: u64, to_us: u64, amount: u64) -> Self {
        let first_s = from_us / SECOND_US;
        let seconds = to_us.div_ceil(SECOND_US).saturating_sub(first_s).clamp(1, MAX as u64);
        let parts = (0..seconds).map(|at| (first_s + at, amount / seconds + u64::from(at < amount % seconds)));
        Self { width_power: 0, amounts: parts.filter(|(_, part)| *part > 0).collect() }
    }

    /// Adds another. The order makes no difference.
    pub fn merge(&mut self, other: &Self) {
        self.widen_to(other.width_power);
        self.add(other);
        while self.amounts.len() > MAX && self.width_power < u8::MAX {
            self.widen_to(self.width_power + 1);
        }
    }

    /// The plan times of each span, and its amount.
    pub fn iter(&self) -> impl Iterator<Item = (Range<u64>, u64)> {
        let width_us = SECOND_US.saturating_mul(2_u64.saturating_pow(self.width_power.into()));
        self.amounts.iter().map(move |(number, amount)| {
            let from_us = number.saturating_mul(width_us);
            (from_us..from_us.saturating_add(width_us), *amount)
        })
    }

    /// The amount per microsecond in the span of a plan time.
    #[must_use]
    pub fn find_rate_at(&self, at_us: u64) -> f64 {
        let span = self.iter().find(|(times_us, _)| times_us.contains(&at_us));
        span.map_or(0.0, |(times_us, amount)| amount as f64 / (times_us.end - times_us.start) as f64)
    }

    fn widen_to(&mut self, width_power: u8) {
        if width_power > self.width_power {
            let narrow = std::mem::replace(self, Self { width_power, amounts: BTreeMap::new() });
            self.add(&narrow);
        }
    }

    fn add(&mut self, other: &Self) {
        for (number, added) in &other.amounts {
            let number = number.checked_shr((self.width_power - other.width_power).into()).unwrap_or(0);
            let known = self.amounts.entry(number).or_default();
            *known = known.saturating_add(*added);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_run_keeps_its_amounts_and_times_in_any_order() {
        let parts =
            Vec::from_iter((1_000..9_000).map(|at| Spans::of_interval(at * SECOND_US, (at + 2) * SECOND_US, 3)));
        let [mut forwards, mut backwards] = [(); 2].map(|()| Spans::<32>::default());
        parts.iter().for_each(|part| forwards.merge(part));
        parts.iter().rev().for_each(|part| backwards.merge(part));
        assert_eq!(forwards, backwards);
        assert!(forwards.iter().count() <= 32);
        assert_eq!(forwards.iter().map(|(_, amount)| amount).sum::<u64>(), 3 * 8_000);
        assert_eq!([500, 5_000].map(|second| (forwards.find_rate_at(second * SECOND_US) * 1e6).round() as u64), [0, 3]);
    }
}
