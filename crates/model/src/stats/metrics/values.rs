//! The aggregate of the values of one metric.

use serde::{Deserialize, Serialize};

use super::{Fixed, MetricKind};
use crate::limits::LATENCY_DIGITS;
use crate::stats::histogram::Histogram;

/// What is kept of the values of a metric. Merging in any order equals recording in one place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MetricValues {
    kind: MetricKind,
    count: u64,
    sum: Fixed,
    min: Fixed,
    max: Fixed,
    /// Plan time and value. Of two at the same instant, a merge keeps the greater value.
    last: (u64, Fixed),
    /// Of a trend: the millionths of the values from 0 up, and the magnitudes of those below.
    positive: Histogram,
    negative: Histogram,
}

impl MetricValues {
    /// Without any value.
    #[must_use]
    pub fn new(kind: MetricKind) -> Self {
        let (zero, empty) = (Fixed(0), Histogram::new(LATENCY_DIGITS));
        Self {
            kind,
            count: 0,
            sum: zero,
            min: zero,
            max: zero,
            last: (0, zero),
            positive: empty.clone(),
            negative: empty,
        }
    }

    /// A counter of so many events.
    pub(super) fn from_count(count: u64) -> Self {
        let one = Fixed::whole(1);
        Self { count, sum: Fixed::whole(count), min: one, max: one, ..Self::new(MetricKind::Counter) }
    }

    pub(super) fn from_times(times: &Histogram) -> Self {
        let (mut values, exact) = (Self::new(MetricKind::Time), times.exact());
        let [sum, min, max] = [exact.sum_us, exact.min_us, exact.max_us].map(|us| Fixed(us.into()));
        values.positive.merge(times);
        values.add(times.count(), sum, (min, max));
        values
    }

    /// Records a value that is [within range](Fixed::within_range), at an instant of plan time.
    pub fn record(&mut self, value: Fixed, at_us: u64) {
        if self.kind.is_trend() {
            let histogram = if value.0 < 0 { &mut self.negative } else { &mut self.positive };
            histogram.record(u64::try_from(value.0.unsigned_abs()).unwrap_or(u64::MAX));
        }
        if at_us >= self.last.0 {
            self.last = (at_us, value);
        }
        self.add(1, value, (value, value));
    }

    /// Adds values that were recorded elsewhere or at another time.
    pub fn merge(&mut self, other: &Self) {
        if other.count == 0 || other.kind != self.kind {
            return;
        }
        self.last = if self.count == 0 { other.last } else { self.last.max(other.last) };
        self.positive.merge(&other.positive);
        self.negative.merge(&other.negative);
        self.add(other.count, other.sum, (other.min, other.max));
    }

    fn add(&mut self, count: u64, sum: Fixed, (min, max): (Fixed, Fixed)) {
        (self.min, self.max) = if self.count == 0 { (min, max) } else { (self.min.min(min), self.max.max(max)) };
        self.count = self.count.saturating_add(count);
        self.sum.0 = self.sum.0.saturating_add(sum.0);
    }

    /// Takes values out of the sum again.
    pub fn subtract_sum(&mut self, other: &Self) {
        self.sum.0 = self.sum.0.saturating_sub(other.sum.0);
    }

    /// Drops what only percentiles need.
    pub fn forget_distribution(&mut self) {
        (self.positive, self.negative) = (Histogram::new(LATENCY_DIGITS), Histogram::new(LATENCY_DIGITS));
    }

    /// How the values are aggregated.
    #[must_use]
    pub fn kind(&self) -> MetricKind {
        self.kind
    }

    /// The number of values.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Their exact sum.
    #[must_use]
    pub fn sum(&self) -> Fixed {
        self.sum
    }

    /// The exact minimum; `None` without values, as the following.
    #[must_use]
    pub fn min(&self) -> Option<Fixed> {
        (self.count > 0).then_some(self.min)
    }

    /// The exact maximum.
    #[must_use]
    pub fn max(&self) -> Option<Fixed> {
        (self.count > 0).then_some(self.max)
    }

    /// The mean; of a rate, its share.
    #[must_use]
    pub fn mean(&self) -> Option<Fixed> {
        (self.count > 0).then(|| Fixed::quotient(self.sum.0, self.count.into()))
    }

    /// The last value by plan time.
    #[must_use]
    pub fn last(&self) -> Option<Fixed> {
        (self.count > 0).then_some(self.last.1)
    }

    pub(super) fn last_at_us(&self) -> u64 {
        self.last.0
    }

    /// The microseconds of a [`MetricKind::Time`].
    #[must_use]
    pub fn times(&self) -> &Histogram {
        &self.positive
    }

    /// A percentile of a trend by nearest rank, in thousandths of a percent. It is the roundest number in its bucket, so a
    /// value of three significant digits comes out as it was recorded, and any other within 0.1 %.
    #[must_use]
    pub fn percentile(&self, thousandths: u32) -> Option<Fixed> {
        let rank = (u128::from(self.count) * u128::from(thousandths)).div_ceil(100_000);
        self.at_rank(u64::try_from(rank).unwrap_or(u64::MAX).max(1), find_roundest)
    }

    /// A quantile that is linear between the two nearest values. `ppm` is at most a million.
    #[must_use]
    pub fn interpolate(&self, ppm: u32) -> Option<Fixed> {
        self.interpolate_by(ppm, find_roundest)
    }

    /// The least and the greatest that this quantile of the unrounded values can be.
    #[must_use]
    pub fn bound_quantile(&self, ppm: u32) -> Option<[Fixed; 2]> {
        Some([self.interpolate_by(ppm, i128::min)?, self.interpolate_by(ppm, i128::max)?])
    }

    fn interpolate_by(&self, ppm: u32, choose: BucketChoice) -> Option<Fixed> {
        let position = i128::from(self.count.checked_sub(1)?) * i128::from(ppm);
        let index = u64::try_from(position / 1_000_000).ok()?;
        let low = if index == 0 { self.min } else { self.at_rank(index + 1, choose)? };
        let high = self.at_rank(index.saturating_add(2).min(self.count), choose)?;
        Some(Fixed(
            low.0 + Fixed::quotient(high.0.saturating_sub(low.0).saturating_mul(position % 1_000_000), 1_000_000).0,
        ))
    }

    fn at_rank(&self, rank: u64, choose: BucketChoice) -> Option<Fixed> {
        let below_zero = self.negative.count();
        let [inner, outer] = if rank <= below_zero {
            find_bucket(&self.negative, below_zero - rank + 1)?.map(|end| -end)
        } else {
            find_bucket(&self.positive, rank - below_zero)?
        };
        let value = choose(inner, outer);
        Some(if rank >= self.count { self.max } else { Fixed(value).max(self.min).min(self.max) })
    }
}

/// Takes a value from the ends of a bucket, the one nearer to 0 first.
type BucketChoice = fn(i128, i128) -> i128;

fn find_bucket(histogram: &Histogram, rank: u64) -> Option<[i128; 2]> {
    let mut seen = 0_u64;
    let (lowest, highest, _) = histogram.buckets().find(|(_, _, count)| {
        seen = seen.saturating_add(*count);
        seen >= rank
    })?;
    Some([lowest, highest].map(i128::from))
}

fn find_roundest(inner: i128, outer: i128) -> i128 {
    let mut rounded = (0..=u64::MAX.ilog10()).rev().map(|zeros| outer - outer % 10_i128.pow(zeros));
    rounded.find(|round| round.abs() >= inner.abs()).unwrap_or(outer)
}
