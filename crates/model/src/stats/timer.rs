//! Collects the times of one interval.

use hdrhistogram::Histogram as Dense;

use super::histogram::{Exact, Histogram};
use crate::limits;

/// From so many values on, a dense histogram is cheaper than a list: it has thousands of buckets to clear and to scan.
const LISTED_MAX: usize = 512;

/// Times in microseconds, with their exact sum, minimum and maximum.
#[derive(Debug)]
pub(super) struct Timer<const DIGITS: u8> {
    listed: Vec<u64>,
    /// The values after the listed ones.
    dense: Option<Box<Dense<u64>>>,
    exact: Exact,
}

impl<const DIGITS: u8> Default for Timer<DIGITS> {
    fn default() -> Self {
        Self { listed: Vec::new(), dense: None, exact: Exact { sum_us: 0, min_us: u64::MAX, max_us: 0 } }
    }
}

impl<const DIGITS: u8> Timer<DIGITS> {
    pub(super) fn record(&mut self, value_us: u64) {
        let within_range_us = value_us.min(limits::LATENCY_MAX.as_micros() as u64);
        match &mut self.dense {
            Some(dense) => dense.record(within_range_us).expect("it resizes to take every value up to the bound"),
            None => self.list(within_range_us),
        }
        self.exact.sum_us = self.exact.sum_us.saturating_add(value_us);
        self.exact.min_us = self.exact.min_us.min(value_us);
        self.exact.max_us = self.exact.max_us.max(value_us);
    }

    fn list(&mut self, value_us: u64) {
        self.listed.push(value_us);
        if self.listed.len() == LISTED_MAX {
            self.dense = Some(Box::new(Dense::new(DIGITS).expect("digits are between 1 and 5")));
        }
    }

    pub(super) fn into_histogram(self) -> Histogram {
        let dense = self.dense.iter().flat_map(|dense| dense.iter_recorded());
        let dense = dense.map(|step| (step.value_iterated_to(), step.count_at_value()));
        Histogram::from_counts(DIGITS, self.listed.iter().map(|us| (*us, 1)).chain(dense), self.exact)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_histogram_is_the_same_on_both_sides_of_the_limit_of_the_list() {
        for count in [0, 1, LISTED_MAX - 1, LISTED_MAX, LISTED_MAX + 1, 5 * LISTED_MAX] {
            let (mut timer, mut expected) = (Timer::<3>::default(), Histogram::new(3));
            for value_us in (0..count as u64).map(|at| at * at * 7_919 % 30_000_000) {
                timer.record(value_us);
                expected.record(value_us);
            }
            assert_eq!(timer.into_histogram(), expected, "{count} values");
        }
    }
}
