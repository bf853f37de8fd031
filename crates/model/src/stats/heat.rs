//! The heat map of a run: the distribution of its latencies over time, coarse enough to be kept and drawn whole.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::histogram::Histogram;
use crate::limits;

/// Bands that each doubling of the latency has: a band is at most a quarter of its lower bound wide.
const BANDS_PER_DOUBLING: u64 = 4;

/// Counts of requests by second of plan time and band of latency. With more columns than `limits::HEAT_COLUMNS_MAX` all
/// become twice as wide, so the whole run is always there, and which interval came first makes no difference.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeatMap {
    /// How often the width was doubled.
    doublings: u32,
    columns: BTreeMap<u64, Column>,
}

/// The requests of a column: band and count, by ascending band.
type Column = Vec<(u8, u64)>;

/// The band in which a latency is.
fn band_of(us: u64) -> u8 {
    let us = us.max(BANDS_PER_DOUBLING);
    let doublings = u64::from(us.ilog2()) - 2;
    (doublings * BANDS_PER_DOUBLING + ((us >> doublings) & (BANDS_PER_DOUBLING - 1))) as u8
}

/// The shortest latency of a band, in microseconds.
#[must_use]
pub fn lowest_of(band: u8) -> u64 {
    let (doublings, part) = (u64::from(band) / BANDS_PER_DOUBLING, u64::from(band) % BANDS_PER_DOUBLING);
    (BANDS_PER_DOUBLING + part) << doublings
}

impl HeatMap {
    /// Adds the latencies of requests that ended in a second of plan time.
    pub fn add(&mut self, second: u64, latency: &Histogram) {
        if latency.is_empty() {
            return;
        }
        let column = self.columns.entry(second >> self.doublings).or_default();
        for (lowest_us, highest_us, count) in latency.buckets() {
            count_in(column, band_of(lowest_us + (highest_us - lowest_us) / 2), count);
        }
        while self.columns.len() > limits::HEAT_COLUMNS_MAX {
            self.widen();
        }
    }

    /// Seconds that a column is wide.
    #[must_use]
    pub fn width_s(&self) -> u64 {
        1 << self.doublings
    }

    /// The columns that have requests, oldest first: their first second, and the count of each band that has any.
    pub fn columns(&self) -> impl Iterator<Item = (u64, &[(u8, u64)])> {
        self.columns.iter().map(|(place, column)| (place << self.doublings, &column[..]))
    }

    fn widen(&mut self) {
        self.doublings += 1;
        for (place, column) in std::mem::take(&mut self.columns) {
            let wider = self.columns.entry(place >> 1).or_default();
            column.into_iter().for_each(|(band, count)| count_in(wider, band, count));
        }
    }
}

fn count_in(column: &mut Column, band: u8, count: u64) {
    match column.binary_search_by_key(&band, |(known, _)| *known) {
        Ok(at) => column[at].1 = column[at].1.saturating_add(count),
        Err(at) => column.insert(at, (band, count)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn latency(values_us: &[u64]) -> Histogram {
        let mut histogram = Histogram::new(limits::LATENCY_DIGITS);
        values_us.iter().for_each(|us| histogram.record(*us));
        histogram
    }

    #[test]
    fn bands_follow_each_other_without_a_gap() {
        let last = band_of(u64::MAX);
        for band in 0..last {
            let (lowest, next) = (lowest_of(band), lowest_of(band + 1));
            assert!(lowest < next && next - lowest <= lowest.div_ceil(4), "{band}");
            assert_eq!((band_of(lowest), band_of(next - 1), band_of(next)), (band, band, band + 1));
        }
        assert_eq!((band_of(0), band_of(3)), (0, 0), "shorter ones do not exist");
    }

    #[test]
    fn a_long_run_has_all_its_requests_in_bounded_columns_whatever_came_first() {
        let seconds = limits::HEAT_COLUMNS_MAX as u64 * 5;
        let (mut forth, mut back) = (HeatMap::default(), HeatMap::default());
        (0..seconds).for_each(|second| forth.add(second, &latency(&[1_000, 90_000 + second])));
        (0..seconds).rev().for_each(|second| back.add(second, &latency(&[1_000, 90_000 + second])));
        assert_eq!(forth, back);
        assert_eq!(forth.width_s(), 8);
        assert!(forth.columns().count() <= limits::HEAT_COLUMNS_MAX);
        let requests = forth.columns().flat_map(|(_, bands)| bands).map(|(_, count)| count);
        assert_eq!(requests.sum::<u64>(), 2 * seconds);
        assert_eq!(forth.columns().nth(1), Some((8, &[(band_of(1_000), 8), (band_of(90_000), 8)][..])));
    }
}
