//! A sparse HDR histogram: only the buckets that hold something.
//!
//! The bucket layout is that of HdrHistogram (`hdrhistogram`'s, lowest discernible value 1): values below
//! `2 × 10^digits`, rounded up to a power of two, are exact; above it each doubling has half as many buckets as that
//! power, so that a bucket is never wider than `10^-digits` of its value. Dense histograms live only in the recorder.

use serde::{Deserialize, Serialize};

use super::buckets::{Buckets, add_up_equal};
use super::packed_histogram::PackedHistogram;
use super::varint;

/// A mergeable histogram of values in microseconds with exact count, sum, minimum and maximum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Histogram {
    digits: u8,
    pub(super) buckets: Buckets,
    count: u64,
    sum_us: u64,
    min_us: u64,
    max_us: u64,
}

/// Exact statistics that accompany the buckets of a dense histogram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exact {
    /// The sum of all values.
    pub sum_us: u64,
    /// The smallest value.
    pub min_us: u64,
    /// The largest value.
    pub max_us: u64,
}

impl Histogram {
    /// An empty histogram with this many significant decimal digits (1 to 5).
    #[must_use]
    pub fn new(digits: u8) -> Self {
        debug_assert!((1..=5).contains(&digits), "digits are 1 to 5");
        Self { digits, buckets: Buckets::Empty, count: 0, sum_us: 0, min_us: 0, max_us: 0 }
    }

    /// Builds a histogram from external counts and their exact statistics. Counts for the same value are added.
    #[must_use]
    pub fn from_counts(digits: u8, counts: impl IntoIterator<Item = (u64, u64)>, exact: Exact) -> Self {
        let mut buckets: Vec<_> = counts
            .into_iter()
            .filter(|(_, count)| *count > 0)
            .map(|(us, count)| (bucket_of(digits, us), count))
            .collect();
        buckets.sort_unstable();
        add_up_equal(&mut buckets);
        if buckets.is_empty() {
            return Self::new(digits);
        }
        let count = buckets.iter().fold(0_u64, |sum, (_, count)| sum.saturating_add(*count));
        let Exact { sum_us, min_us, max_us } = exact;
        Self { buckets: buckets.into(), count, sum_us, min_us: min_us.min(max_us), max_us, digits }
    }

    /// What merging these into an empty one gives. Their buckets are added up when those of the sum are first read.
    #[must_use]
    pub fn sum_of<'a>(digits: u8, parts: impl IntoIterator<Item = &'a Self>) -> Self {
        let parts: Vec<&Self> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        let mut sum = Self { buckets: Buckets::sum_of(digits, &parts), ..Self::new(digits) };
        parts.iter().for_each(|part| sum.merge_totals(part.count, part.exact()));
        sum
    }

    /// Records one value. For tests and rare values; the hot path has a recorder.
    pub fn record(&mut self, value_us: u64) {
        let (index, buckets) = (bucket_of(self.digits, value_us), self.buckets.to_mut());
        match buckets.binary_search_by_key(&index, |(bucket, _)| *bucket) {
            Ok(at) => buckets[at].1 += 1,
            Err(at) => buckets.insert(at, (index, 1)),
        }
        self.min_us = if self.count == 0 { value_us } else { self.min_us.min(value_us) };
        self.max_us = self.max_us.max(value_us);
        self.count += 1;
        self.sum_us = self.sum_us.saturating_add(value_us);
    }

    /// Adds the content of another histogram. Both must have the same digits; if they differ, the other's buckets are
    /// mapped by their highest value.
    pub fn merge(&mut self, other: &Self) {
        if other.count == 0 {
            return;
        }
        self.merge_totals(other.count, other.exact());
        if self.digits != other.digits {
            let mapped = |&(bucket, count): &(u32, u64)| (convert(bucket, other.digits, self.digits), count);
            let added: Vec<_> = other.buckets.iter().map(mapped).collect();
            self.buckets.add(&added);
        } else if self.buckets.is_empty() {
            self.buckets = other.buckets.clone();
        } else {
            self.buckets.add(&other.buckets);
        }
    }

    /// Adds the count, sum, minimum and maximum of values whose buckets the caller adds.
    pub(super) fn merge_totals(&mut self, count: u64, exact: Exact) {
        if count > 0 {
            self.min_us = if self.count == 0 { exact.min_us } else { self.min_us.min(exact.min_us) };
            self.max_us = self.max_us.max(exact.max_us);
            self.count = self.count.saturating_add(count);
            self.sum_us = self.sum_us.saturating_add(exact.sum_us);
        }
    }

    pub(super) fn exact(&self) -> Exact {
        Exact { sum_us: self.sum_us, min_us: self.min_us, max_us: self.max_us }
    }

    /// Rounds the values up to fewer significant digits. The bucket layout, count, sum, minimum and maximum stay.
    pub fn round(&mut self, digits: u8) {
        if digits >= self.digits || self.is_empty() {
            return;
        }
        let (own, mut rounded) = (self.digits, Vec::new());
        for &(bucket, count) in self.buckets.iter() {
            match rounded.last_mut() {
                Some((highest, sum)) if bucket <= *highest => *sum = count.saturating_add(*sum),
                _ => rounded.push((convert(convert(bucket, own, digits), digits, own), count)),
            }
        }
        self.buckets = rounded.into();
    }

    /// What was recorded since an earlier state of this histogram. Minimum and maximum are those of the buckets.
    #[must_use]
    pub fn since(&self, earlier: &Self) -> Self {
        let before = |bucket: u32| {
            let found = earlier.buckets.binary_search_by_key(&bucket, |(known, _)| *known);
            found.map_or(0, |at| earlier.buckets[at].1)
        };
        let mut since = Self::new(self.digits);
        let grown = self.buckets.iter().map(|&(bucket, count)| (bucket, count.saturating_sub(before(bucket))));
        since.buckets = grown.filter(|(_, count)| *count > 0).collect::<Vec<_>>().into();
        since.count = since.buckets.iter().fold(0_u64, |sum, (_, count)| sum.saturating_add(*count));
        since.sum_us = self.sum_us.saturating_sub(earlier.sum_us);
        since.min_us = since.buckets.first().map_or(0, |(bucket, _)| lowest_of(self.digits, *bucket));
        since.max_us = since.buckets.last().map_or(0, |(bucket, _)| highest_of(self.digits, *bucket).min(self.max_us));
        since
    }

    /// The number of values.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Whether nothing was recorded.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The significant decimal digits of the buckets.
    #[must_use]
    pub fn digits(&self) -> u8 {
        self.digits
    }

    /// The exact sum.
    #[must_use]
    pub fn sum_us(&self) -> u64 {
        self.sum_us
    }

    /// The exact minimum; `None` when empty.
    #[must_use]
    pub fn min_us(&self) -> Option<u64> {
        (self.count > 0).then_some(self.min_us)
    }

    /// The exact maximum; `None` when empty.
    #[must_use]
    pub fn max_us(&self) -> Option<u64> {
        (self.count > 0).then_some(self.max_us)
    }

    /// The exact mean; `None` when empty.
    #[must_use]
    pub fn mean_us(&self) -> Option<f64> {
        (self.count > 0).then(|| self.sum_us as f64 / self.count as f64)
    }

    /// The value below or at which the fraction `quantile` (0 to 1) of all values lies: the highest value of the first
    /// bucket at which the count of values so far reaches `ceil(quantile × count)`, as HdrHistogram's
    /// `value_at_quantile`, but never outside the exact minimum and maximum. `None` when empty.
    #[must_use]
    pub fn quantile_us(&self, quantile: f64) -> Option<u64> {
        if self.count == 0 {
            return None;
        }
        let wanted = ((quantile.clamp(0.0, 1.0) * self.count as f64).ceil() as u64).clamp(1, self.count);
        let mut seen = 0_u64;
        for &(bucket, count) in self.buckets.iter() {
            seen = seen.saturating_add(count);
            if seen >= wanted {
                return Some(highest_of(self.digits, bucket).clamp(self.min_us, self.max_us));
            }
        }
        Some(self.max_us)
    }

    /// The buckets that hold something: lowest and highest value of each, and its count, ascending.
    pub fn buckets(&self) -> impl Iterator<Item = (u64, u64, u64)> + '_ {
        self.buckets
            .iter()
            .map(|&(bucket, count)| (lowest_of(self.digits, bucket), highest_of(self.digits, bucket), count))
    }
}

/// log2 of half the number of buckets of the first, exact range: of `2 × 10^digits`, rounded up to a power of two.
#[inline]
pub(super) fn half_bits(digits: u8) -> u32 {
    [0, 4, 7, 10, 14, 17][usize::from(digits)]
}

/// The bucket of another layout that holds the highest value of a bucket.
pub(super) fn convert(bucket: u32, from_digits: u8, to_digits: u8) -> u32 {
    bucket_of(to_digits, highest_of(from_digits, bucket))
}

#[inline]
pub(super) fn bucket_of(digits: u8, value: u64) -> u32 {
    let half_bits = half_bits(digits);
    let shift = (64 - value.leading_zeros()).saturating_sub(half_bits + 1);
    (shift << half_bits) + (value >> shift) as u32
}

fn lowest_of(digits: u8, bucket: u32) -> u64 {
    let half_bits = half_bits(digits);
    let shift = (bucket >> half_bits).saturating_sub(1);
    u64::from(bucket - (shift << half_bits)) << shift
}

fn highest_of(digits: u8, bucket: u32) -> u64 {
    let shift = (bucket >> half_bits(digits)).saturating_sub(1);
    lowest_of(digits, bucket) + ((1_u64 << shift) - 1)
}

/// Why bytes are not a histogram.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("malformed histogram")]
pub struct Malformed;

impl Histogram {
    /// The histogram as bytes: digits, count of buckets, minimum, maximum, sum, then for each bucket the distance to
    /// the previous index and the count, all as LEB128 variable-length integers.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(32 + self.buckets.len() * 3);
        bytes.push(self.digits);
        for value in [self.buckets.len() as u64, self.min_us, self.max_us, self.sum_us] {
            varint::write(&mut bytes, value);
        }
        let mut previous = 0;
        for &(bucket, count) in self.buckets.iter() {
            let distance = u64::from(bucket - previous);
            // Nearly all buckets of a merged histogram are such.
            if (distance | count) < 0x80 {
                bytes.extend_from_slice(&[distance as u8, count as u8]);
            } else {
                varint::write(&mut bytes, distance);
                varint::write(&mut bytes, count);
            }
            previous = bucket;
        }
        bytes
    }

    /// Reads what [`Histogram::to_bytes`] wrote.
    ///
    /// # Errors
    /// When the bytes are cut, have a surplus, or describe what no histogram holds.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Malformed> {
        let packed = PackedHistogram::parse(bytes)?;
        let mut buckets = Vec::with_capacity(packed.bucket_count());
        let count = packed.read_buckets(|bucket, count| buckets.push((bucket, count)))?;
        let Exact { sum_us, min_us, max_us } = packed.exact();
        Ok(Self { digits: packed.digits(), buckets: buckets.into(), count, sum_us, min_us, max_us })
    }
}

impl Serialize for Histogram {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.to_bytes())
    }
}

impl<'de> Deserialize<'de> for Histogram {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytes;
        impl<'de> serde::de::Visitor<'de> for Bytes {
            type Value = Histogram;
            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("the bytes of a histogram")
            }
            fn visit_bytes<E: serde::de::Error>(self, bytes: &[u8]) -> Result<Histogram, E> {
                Histogram::from_bytes(bytes).map_err(E::custom)
            }
            fn visit_seq<A: serde::de::SeqAccess<'de>>(self, mut sequence: A) -> Result<Histogram, A::Error> {
                let mut bytes = Vec::new();
                while let Some(byte) = sequence.next_element()? {
                    bytes.push(byte);
                }
                self.visit_bytes(&bytes)
            }
        }
        deserializer.deserialize_bytes(Bytes)
    }
}

#[cfg(test)]
mod tests {
    use hdrhistogram::Histogram as Dense;
    use proptest::prelude::*;

    use super::*;

    fn recorded(digits: u8, values: &[u64]) -> Histogram {
        let mut histogram = Histogram::new(digits);
        values.iter().for_each(|value| histogram.record(*value));
        histogram
    }

    fn dense(digits: u8, values: &[u64]) -> Dense<u64> {
        let mut dense = Dense::new(digits).expect("digits are valid");
        dense.auto(true);
        values.iter().for_each(|value| dense.record(*value).expect("resizes"));
        dense
    }

    #[test]
    fn percentiles_of_a_known_set_are_exact_to_the_digits_promised() {
        let values: Vec<u64> = (1..=100_000).collect();
        let histogram = recorded(3, &values);
        for (quantile, exact) in [(0.5, 50_000.0), (0.9, 90_000.0), (0.99, 99_000.0), (0.999, 99_900.0), (1.0, 1e5)] {
            let found = histogram.quantile_us(quantile).expect("not empty") as f64;
            assert!((found - exact).abs() / exact <= 0.001, "p{quantile}: {found} is not {exact}");
        }
        assert_eq!(histogram.quantile_us(0.0), Some(1));
        assert_eq!((histogram.min_us(), histogram.max_us()), (Some(1), Some(100_000)));
        assert_eq!(histogram.mean_us(), Some(50_000.5));
    }

    #[test]
    fn an_empty_histogram_has_no_figures() {
        let histogram = Histogram::new(3);
        assert_eq!((histogram.quantile_us(0.5), histogram.min_us(), histogram.mean_us()), (None, None, None));
    }

    #[test]
    fn the_first_range_is_exact() {
        let histogram = recorded(3, &[0, 1, 2047]);
        assert_eq!(histogram.buckets().collect::<Vec<_>>(), [(0, 0, 1), (1, 1, 1), (2047, 2047, 1)]);
    }

    #[test]
    fn what_was_merged_of_absurd_counts_can_be_read_again() {
        let exact = Exact { sum_us: u64::MAX, min_us: 1, max_us: 2 };
        let received = |us, count| Histogram::from_bytes(&Histogram::from_counts(3, [(us, count)], exact).to_bytes());
        let mut merged = received(1, u64::MAX).expect("one bucket");
        merged.merge(&received(2, 1).expect("another one"));
        assert_eq!((merged.count(), merged.quantile_us(1.0)), (u64::MAX, Some(1)));
        assert_eq!(merged.since(&Histogram::new(3)).count(), u64::MAX);
        assert_eq!(Histogram::from_bytes(&merged.to_bytes()), Ok(merged));
    }

    proptest! {
        #[test]
        fn sparse_equals_dense(values in prop::collection::vec(0_u64..4_000_000_000, 1..300), digits in 2_u8..=3) {
            let (sparse, dense) = (recorded(digits, &values), dense(digits, &values));
            let exact = Exact {
                sum_us: values.iter().sum(),
                min_us: *values.iter().min().expect("some"),
                max_us: *values.iter().max().expect("some"),
            };
            let counts = dense.iter_recorded().map(|step| (step.value_iterated_to(), step.count_at_value()));
            prop_assert_eq!(&Histogram::from_counts(dense.sigfig(), counts, exact), &sparse);
            for quantile in [0.0, 0.5, 0.9, 0.95, 0.99, 0.999, 1.0] {
                let found = dense.value_at_quantile(quantile);
                let expected = if quantile == 0.0 { dense.highest_equivalent(found) } else { found };
                prop_assert_eq!(sparse.quantile_us(quantile), Some(expected.clamp(exact.min_us, exact.max_us)));
            }
        }

        #[test]
        fn merging_equals_recording_in_one(
            left in prop::collection::vec(0_u64..100_000_000, 0..100),
            right in prop::collection::vec(0_u64..100_000_000, 0..100),
        ) {
            let mut merged = recorded(3, &left);
            merged.merge(&recorded(3, &right));
            prop_assert_eq!(merged, recorded(3, &[left, right].concat()));
        }

        #[test]
        fn a_sum_equals_the_merge_whatever_its_parts_become(
            values in prop::collection::vec(prop::collection::vec(0_u64..10_000, 0..50), 3),
            is_read in any::<bool>(),
        ) {
            let mut parts: Vec<_> = values.iter().map(|values| recorded(3, values)).collect();
            let inner = Histogram::sum_of(3, &parts[..2]);
            if is_read {
                prop_assert_eq!(&inner, &recorded(3, &values[..2].concat()));
            }
            let outer = Histogram::sum_of(3, [&inner, &parts[2]]);
            let mut changed = outer.clone();
            parts.iter_mut().chain([&mut changed]).for_each(|histogram| histogram.record(7));
            prop_assert_eq!(outer, recorded(3, &values.concat()));
            prop_assert_eq!(changed, recorded(3, &[values.concat(), vec![7]].concat()));
        }

        #[test]
        fn a_few_values_merge_into_many(
            many in prop::collection::vec(0_u64..4_000, 300..600),
            few in prop::collection::vec(0_u64..5_000, 1..8),
        ) {
            let mut merged = recorded(3, &many);
            merged.merge(&recorded(3, &few));
            prop_assert_eq!(merged, recorded(3, &[many, few].concat()));
        }

        #[test]
        fn rounding_equals_recording_with_fewer_digits(values in prop::collection::vec(0_u64..1_000_000, 1..100)) {
            let (mut rounded, coarse) = (recorded(3, &values), recorded(2, &values));
            rounded.round(2);
            prop_assert_eq!(rounded.buckets().count(), coarse.buckets().count());
            prop_assert_eq!((rounded.count(), rounded.exact()), (coarse.count(), coarse.exact()));
            for quantile in [0.0, 0.5, 0.99, 1.0] {
                prop_assert_eq!(rounded.quantile_us(quantile), coarse.quantile_us(quantile));
            }
        }

        #[test]
        fn bytes_round_trip(values in prop::collection::vec(any::<u64>().prop_map(|v| v >> 8), 0..100)) {
            let histogram = recorded(3, &values);
            prop_assert_eq!(Histogram::from_bytes(&histogram.to_bytes()), Ok(histogram));
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes in prop::collection::vec(any::<u8>(), 0..64)) {
            let _ = Histogram::from_bytes(&bytes);
        }

        #[test]
        fn cut_bytes_are_refused(values in prop::collection::vec(0_u64..1_000_000, 1..20), cut in any::<prop::sample::Index>()) {
            let bytes = recorded(3, &values).to_bytes();
            let kept = cut.index(bytes.len());
            prop_assert_eq!(Histogram::from_bytes(&bytes[..kept]), Err(Malformed));
        }
    }
}
