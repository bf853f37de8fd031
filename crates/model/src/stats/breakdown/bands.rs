//! A coarse histogram of latencies: 16 bands for each doubling, so the middle of a band is within 3.2 % of its values.

use super::counts::latencies;
use super::timeline::Cell;
use crate::stats::measurements::EndpointMeasurements;
use crate::stats::varint;

/// The percentiles of a series.
pub const PERCENTILES: [u64; 4] = [50, 90, 95, 99];

/// log2 of the number of bands for each doubling. The buckets of a `Histogram` never straddle a band.
const BAND_BITS: u32 = 4;

/// They reach beyond `limits::LATENCY_MAX`; the last one takes whatever is longer.
const BANDS: usize = 464;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Bands {
    counts: [u64; BANDS],
    /// The bands outside `first..end` are empty.
    first: usize,
    end: usize,
    max_us: u64,
}

impl Default for Bands {
    fn default() -> Self {
        Self { counts: [0; BANDS], first: BANDS, end: 0, max_us: 0 }
    }
}

fn band_of(us: u64) -> usize {
    let shift = (u64::BITS - us.leading_zeros()).saturating_sub(BAND_BITS + 1);
    ((shift << BAND_BITS) as usize + (us >> shift) as usize).min(BANDS - 1)
}

fn middle_us(band: usize) -> u64 {
    let shift = (band >> BAND_BITS).saturating_sub(1);
    (((band - (shift << BAND_BITS)) as u64) << shift) + (1 << shift) / 2
}

impl Bands {
    pub(super) fn add(&mut self, measured: &EndpointMeasurements) {
        for latency in latencies(measured) {
            self.max_us = self.max_us.max(latency.max_us().unwrap_or(0));
            latency.buckets().for_each(|(lowest_us, _, count)| self.count(band_of(lowest_us), count));
        }
    }

    fn count(&mut self, band: usize, count: u64) {
        self.counts[band] = self.counts[band].saturating_add(count);
        (self.first, self.end) = (self.first.min(band), self.end.max(band + 1));
    }

    /// The [`PERCENTILES`]; `None` when empty.
    pub(super) fn percentiles_us(&self) -> Option<[u64; PERCENTILES.len()]> {
        let value_us = |percent| middle_us(self.band_at(percent).0).min(self.max_us);
        (self.end > 0).then(|| PERCENTILES.map(value_us))
    }

    /// The band that a percentile is in, and the number of values up to its end.
    fn band_at(&self, percent: u64) -> (usize, u64) {
        let count = self.counts.iter().take(self.end).skip(self.first).fold(0, |sum, count| count.saturating_add(sum));
        let rank = (u128::from(count) * u128::from(percent)).div_ceil(100) as u64;
        let mut seen = 0_u64;
        for band in self.first..self.end {
            seen = seen.saturating_add(self.counts[band]);
            if seen >= rank {
                return (band, seen);
            }
        }
        (0, 0)
    }

    /// A histogram of at most five bands with the same [`PERCENTILES`]. Merging it with another would falsify them.
    pub(super) fn keep_only_percentiles(&self) -> Self {
        let (mut kept, mut before) = (Self { max_us: self.max_us, ..Self::default() }, 0);
        for (band, seen) in PERCENTILES.into_iter().chain([100]).map(|percent| self.band_at(percent)) {
            if seen > before {
                kept.count(band, seen - before);
                before = seen;
            }
        }
        kept
    }
}

/// The maximum, then the count of each band. A zero stands for empty bands, and is followed by their number.
impl Cell for Bands {
    fn merge_packed(&mut self, mut bytes: &[u8]) {
        self.max_us = self.max_us.max(varint::read(&mut bytes).unwrap_or(0));
        let mut band = 0;
        while let Some(count) = varint::read(&mut bytes).filter(|_| band < BANDS) {
            if count == 0 {
                band = band.saturating_add(varint::read(&mut bytes).unwrap_or(0) as usize);
            } else {
                self.count(band, count);
                band += 1;
            }
        }
    }

    fn pack(&self, bytes: &mut Vec<u8>) {
        if self.end == 0 {
            return;
        }
        varint::write(bytes, self.max_us);
        let mut next = 0;
        for band in (self.first..self.end).filter(|band| self.counts[*band] > 0) {
            if band > next {
                bytes.push(0);
                varint::write(bytes, (band - next) as u64);
            }
            varint::write(bytes, self.counts[band]);
            next = band + 1;
        }
    }
}
