//! Adds up many histograms. Each costs its own buckets, where a merge also costs those of the result.

use super::buckets::Bucket;
use super::histogram::{Histogram, Malformed, convert};
use super::measurements::EndpointMeasurements;
use super::packed_histogram::PackedHistogram;
use crate::limits::{LATENCY_DIGITS, PHASE_DIGITS};

const BLOCK: usize = 16;

/// Dense counters. Their sum equals what [`Histogram::merge`] makes of the same histograms.
#[derive(Clone, Debug)]
pub struct HistogramSum {
    /// Count, sum, minimum and maximum; no buckets.
    totals: Histogram,
    /// By bucket index.
    counts: Vec<u64>,
    /// For each block of counts, whether any is above zero.
    is_touched: Vec<bool>,
}

impl HistogramSum {
    /// An empty sum with this many significant digits.
    #[must_use]
    pub fn new(digits: u8) -> Self {
        Self { totals: Histogram::new(digits), counts: Vec::new(), is_touched: Vec::new() }
    }

    pub fn add(&mut self, histogram: &Histogram) {
        self.totals.merge_totals(histogram.count(), histogram.exact());
        histogram.buckets.iter().for_each(|&(bucket, count)| self.add_bucket(histogram.digits(), bucket, count));
    }

    /// Adds a serialized histogram.
    ///
    /// # Errors
    /// When [`PackedHistogram::count`] fails. Some buckets may have been added then.
    #[inline]
    pub fn add_packed(&mut self, packed: &PackedHistogram<'_>) -> Result<(), Malformed> {
        if packed.bucket_count() == 0 { Ok(()) } else { self.add_packed_buckets(packed) }
    }

    fn add_packed_buckets(&mut self, packed: &PackedHistogram<'_>) -> Result<(), Malformed> {
        let digits = packed.digits();
        let count = packed.read_buckets(
            #[inline(always)]
            |bucket, count| self.add_bucket(digits, bucket, count),
        )?;
        self.totals.merge_totals(count, packed.exact());
        Ok(())
    }

    /// Returns the sum, and starts again at zero.
    pub fn take(&mut self) -> Histogram {
        let empty = Histogram::new(self.totals.digits());
        let mut sum = std::mem::replace(&mut self.totals, empty);
        sum.buckets = self.take_buckets().into();
        sum
    }

    pub(super) fn take_buckets(&mut self) -> Vec<Bucket> {
        let mut buckets = Vec::with_capacity(self.is_touched.iter().filter(|is_touched| **is_touched).count() * BLOCK);
        for (at, (is_touched, counts)) in self.is_touched.iter_mut().zip(self.counts.chunks_mut(BLOCK)).enumerate() {
            if std::mem::take(is_touched) {
                // Which counts are zero is unpredictable, so it is no branch.
                let (mut block, mut length) = ([(0, 0); BLOCK], 0);
                for (offset, count) in counts.iter_mut().enumerate() {
                    let count = std::mem::take(count);
                    block[length % BLOCK] = ((at * BLOCK + offset) as u32, count);
                    length += usize::from(count > 0);
                }
                buckets.extend_from_slice(&block[..length]);
            }
        }
        buckets.shrink_to_fit();
        buckets
    }

    #[inline(always)]
    fn add_bucket(&mut self, digits: u8, bucket: u32, count: u64) {
        let own = self.totals.digits();
        let at = if digits == own { bucket } else { convert(bucket, digits, own) } as usize;
        if at >= self.counts.len() {
            self.grow(at);
        }
        self.counts[at] = self.counts[at].saturating_add(count);
        self.is_touched[at / BLOCK] = true;
    }

    #[cold]
    fn grow(&mut self, bucket: usize) {
        let mut counts = vec![0; (bucket + 1).next_power_of_two().max(BLOCK)];
        counts[..self.counts.len()].copy_from_slice(&self.counts);
        self.is_touched.resize(counts.len() / BLOCK, false);
        self.counts = counts;
    }
}

/// The sum of serialized measurements of an endpoint, as [`EndpointMeasurements::merge`] makes it.
#[derive(Clone, Debug)]
pub struct EndpointSum {
    /// In the order of their fields in [`EndpointMeasurements`].
    pub histograms: [HistogramSum; 6],
    /// The fields that are not histograms.
    counters: EndpointMeasurements,
}

impl Default for EndpointSum {
    fn default() -> Self {
        let digits = [LATENCY_DIGITS, LATENCY_DIGITS, LATENCY_DIGITS, PHASE_DIGITS, PHASE_DIGITS, PHASE_DIGITS];
        Self { histograms: digits.map(HistogramSum::new), counters: EndpointMeasurements::default() }
    }
}

impl EndpointSum {
    /// Adds bytes, and requests without a response time.
    #[inline]
    pub fn add_counters(&mut self, content_bytes: u64, untimed_ok: u64, untimed_failed: u64) {
        let counters = &mut self.counters;
        counters.content_bytes = counters.content_bytes.saturating_add(content_bytes);
        counters.untimed.ok = counters.untimed.ok.saturating_add(untimed_ok);
        counters.untimed.failed = counters.untimed.failed.saturating_add(untimed_failed);
    }

    /// Returns the sum, and starts again at zero.
    pub fn take(&mut self) -> EndpointMeasurements {
        let [ok_latency, failed_latency, corrected, connect, tls, first_byte] =
            self.histograms.each_mut().map(HistogramSum::take);
        let EndpointMeasurements { content_bytes, untimed, .. } = std::mem::take(&mut self.counters);
        EndpointMeasurements { ok_latency, failed_latency, corrected, content_bytes, connect, tls, first_byte, untimed }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_sum_equals_the_merge(
            parts in prop::collection::vec((1_u8..=4, prop::collection::vec((0_u64..3_000_000, 1_u64..300), 0..30)), 0..6),
        ) {
            let (mut merged, mut sum, mut packed_sum) = (Histogram::new(3), HistogramSum::new(3), HistogramSum::new(3));
            for (digits, counts) in parts {
                let exact = crate::stats::histogram::Exact { sum_us: 7, min_us: digits.into(), max_us: 3_000_000 };
                let part = Histogram::from_counts(digits, counts, exact);
                merged.merge(&part);
                sum.add(&part);
                packed_sum.add_packed(&PackedHistogram::parse(&part.to_bytes())?)?;
            }
            prop_assert_eq!(&sum.take(), &merged);
            prop_assert_eq!(&packed_sum.take(), &merged);
            prop_assert_eq!(sum.take(), Histogram::new(3));
        }
    }
}
