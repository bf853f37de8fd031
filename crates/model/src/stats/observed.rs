//! The series that a run's queries have returned, within a fixed size.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::breakdown::COLUMNS_MAX;
use super::metrics::Fixed;
use crate::observe::{QUERIES_MAX, SERIES_MAX};

/// Series of a query over the whole run, since pods come and go. Later ones count for its metric, and are not charted.
const SERIES_KEPT_MAX: usize = 2 * SERIES_MAX;

/// Length of the labels of a series, and of an error.
pub const TEXT_CHARS_MAX: usize = 400;

/// The results of each query, by its name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observed(pub BTreeMap<Arc<str>, Arc<QueryResults>>);

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct QueryResults {
    /// The time for which it had values.
    pub covered_us: u64,
    /// When it last had none, and why.
    pub error: Option<(u64, Arc<str>)>,
    /// How often the width of its points was doubled.
    doublings: u8,
    /// By labels, and by the first second of a point: the sum and the number of values.
    series: BTreeMap<Arc<str>, BTreeMap<u64, (Fixed, u64)>>,
    /// Why an answer was refused or partial, if one was.
    #[serde(default)]
    pub incomplete: Option<Arc<str>>,
    #[serde(default)]
    pub freshness: Freshness,
}

crate::layout!(QueryResults { covered_us, error, doublings, series } since 7 { incomplete, freshness });

/// Whether the values of a query were sampled during the run. The later variant wins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Freshness {
    #[default]
    Unknown,
    /// The server has repeated samples from before it.
    Stale,
    Fresh,
}

impl Observed {
    /// The results of a query, to be added to.
    pub fn query_mut(&mut self, name: &Arc<str>) -> &mut QueryResults {
        Arc::make_mut(self.0.entry(Arc::clone(name)).or_default())
    }

    /// Adds other results.
    pub fn merge(&mut self, other: &Self) {
        for (name, results) in &other.0 {
            if self.0.len() < QUERIES_MAX || self.0.contains_key(name) {
                self.query_mut(name).merge(results);
            }
        }
    }

    /// All names, labels and errors.
    pub fn texts(&self) -> impl Iterator<Item = &Arc<str>> {
        let errors = self.0.values().flat_map(|one| one.error.iter().map(|(_, text)| text).chain(&one.incomplete));
        let of_results = self.0.values().flat_map(|one| one.series.keys()).chain(errors);
        self.0.keys().chain(of_results)
    }
}

impl QueryResults {
    /// Adds a value.
    pub fn record(&mut self, labels: &Arc<str>, at_us: u64, value: Fixed) {
        self.add(labels, at_us / 1_000_000, (value, 1));
    }

    /// Seconds that a point covers.
    #[must_use]
    pub fn width_s(&self) -> u64 {
        1 << self.doublings.min(63)
    }

    /// The labels of each series, and the first second and the mean of each of its points.
    pub fn series(&self) -> impl Iterator<Item = (&Arc<str>, Vec<(u64, Fixed)>)> {
        let mean = |(second, (sum, count)): (&u64, &(Fixed, u64))| {
            (*second, Fixed::quotient(sum.0, i128::from(*count).max(1)))
        };
        self.series.iter().map(move |(labels, points)| (labels, points.iter().map(mean).collect()))
    }

    fn merge(&mut self, other: &Self) {
        self.covered_us = self.covered_us.saturating_add(other.covered_us);
        self.error = self.error.take().max(other.error.clone());
        self.incomplete = self.incomplete.take().max(other.incomplete.clone());
        self.freshness = self.freshness.max(other.freshness);
        self.add_all(&other.series);
        while self.series.values().any(|points| points.len() > COLUMNS_MAX) {
            self.doublings += 1;
            let narrow = std::mem::take(&mut self.series);
            self.add_all(&narrow);
        }
    }

    fn add_all(&mut self, series: &BTreeMap<Arc<str>, BTreeMap<u64, (Fixed, u64)>>) {
        for (labels, points) in series {
            points.iter().for_each(|(second, values)| self.add(labels, *second, *values));
        }
    }

    fn add(&mut self, labels: &Arc<str>, second: u64, (sum, count): (Fixed, u64)) {
        if self.series.len() < SERIES_KEPT_MAX || self.series.contains_key(labels) {
            let first_s = second - second % self.width_s();
            let point = self.series.entry(Arc::clone(labels)).or_default().entry(first_s).or_default();
            *point = (Fixed(point.0.0.saturating_add(sum.0)), point.1.saturating_add(count));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_series_keeps_the_means_of_wider_points() {
        let (mut total, name) = (Observed::default(), Arc::from("cpu"));
        for second in 0..1_000 {
            let mut delta = Observed::default();
            delta.query_mut(&name).record(&"".into(), second * 1_000_000, Fixed::whole(2 * second));
            delta.query_mut(&name).record(&format!("pod {second}").into(), second * 1_000_000, Fixed(0));
            total.merge(&delta);
        }
        let series: Vec<_> = total.0[&name].series().collect();
        assert_eq!((series.len(), series[0].1.len()), (SERIES_KEPT_MAX, 125));
        assert_eq!(series[0].1[1], (8, Fixed::whole(23)));
    }
}
