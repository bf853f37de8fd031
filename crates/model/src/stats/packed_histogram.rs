//! Reads a serialized histogram in place, without allocating.

use super::histogram::{Exact, Malformed, bucket_of};
use super::varint;

/// The bytes of [`Histogram::to_bytes`](super::histogram::Histogram::to_bytes), with a valid header.
#[derive(Clone, Copy, Debug)]
pub struct PackedHistogram<'a> {
    digits: u8,
    exact: Exact,
    bucket_count: usize,
    buckets: &'a [u8],
}

impl<'a> PackedHistogram<'a> {
    /// Reads the header.
    ///
    /// # Errors
    /// When it is truncated or invalid.
    #[inline(always)]
    pub fn parse(bytes: &'a [u8]) -> Result<Self, Malformed> {
        // Most histograms of an endpoint are empty.
        if let [digits @ 1..=5, 0, 0, 0, 0] = *bytes {
            return Ok(Self {
                digits,
                exact: Exact { sum_us: 0, min_us: 0, max_us: 0 },
                bucket_count: 0,
                buckets: &[],
            });
        }
        let (&digits, mut rest) = bytes.split_first().ok_or(Malformed)?;
        let mut next = || varint::read(&mut rest).ok_or(Malformed);
        let (length, min_us, max_us, sum_us) = (next()?, next()?, next()?, next()?);
        if !(1..=5).contains(&digits) || min_us > max_us || length > rest.len() as u64 / 2 {
            return Err(Malformed);
        }
        Ok(Self { digits, exact: Exact { sum_us, min_us, max_us }, bucket_count: length as usize, buckets: rest })
    }

    /// The significant decimal digits of the buckets.
    #[must_use]
    pub fn digits(&self) -> u8 {
        self.digits
    }

    /// Sum, minimum and maximum.
    #[must_use]
    pub fn exact(&self) -> Exact {
        self.exact
    }

    #[inline]
    pub(super) fn bucket_count(&self) -> usize {
        self.bucket_count
    }

    /// Validates the buckets, and returns the number of values.
    ///
    /// # Errors
    /// When they are truncated, followed by more bytes, or invalid.
    #[inline]
    pub fn count(&self) -> Result<u64, Malformed> {
        if self.buckets.is_empty() { Ok(0) } else { self.read_buckets(|_, _| {}) }
    }

    /// Visits the index and count of each bucket, and returns the number of values.
    #[inline(always)]
    pub(super) fn read_buckets(&self, mut visit: impl FnMut(u32, u64)) -> Result<u64, Malformed> {
        let mut read = Progress { bucket_max: bucket_of(self.digits, u64::MAX).into(), bucket: 0, total: 0 };
        let (mut rest, mut left) = (self.buckets, self.bucket_count);
        while left > 0 && (left == self.bucket_count || rest.len() != 2 * left) {
            let (distance, count) = read_pair(&mut rest).ok_or(Malformed)?;
            visit(read.advance(distance, count)?, count);
            left -= 1;
        }
        if rest.len() != 2 * left {
            return Err(Malformed);
        }
        // Each number that is left has one byte, so reading one need not wait for the one before.
        for pair in rest.chunks_exact(2) {
            if (pair[0] | pair[1]) >= 0x80 {
                return Err(Malformed);
            }
            visit(read.advance(pair[0].into(), pair[1].into())?, pair[1].into());
        }
        Ok(read.total)
    }
}

/// The last bucket that was read, and the values so far.
struct Progress {
    bucket_max: u64,
    bucket: u64,
    total: u64,
}

impl Progress {
    /// Validates the next bucket, and returns its index.
    #[inline(always)]
    fn advance(&mut self, distance: u64, count: u64) -> Result<u32, Malformed> {
        self.bucket = self.bucket.saturating_add(distance);
        if self.bucket > self.bucket_max || count == 0 || (distance == 0 && self.total > 0) {
            return Err(Malformed);
        }
        // As `merge` does: what it made of two hostile histograms is in the log, and every master must read it.
        self.total = self.total.saturating_add(count);
        Ok(self.bucket as u32)
    }
}

/// Reads a distance and a count. Whether the distance has one byte or two is unpredictable, so it is no branch.
#[inline(always)]
fn read_pair(bytes: &mut &[u8]) -> Option<(u64, u64)> {
    if let [first, second, third, ..] = **bytes {
        let extra = first >> 7;
        let mask = 0_u8.wrapping_sub(extra);
        let (high, count) = (second & mask, (third & mask) | (second & !mask));
        if (high | count) < 0x80 {
            *bytes = &bytes[2 + usize::from(extra)..];
            return Some((u64::from(first & 0x7f) | (u64::from(high) << 7), u64::from(count)));
        }
    }
    if let [distance @ ..0x80, count @ ..0x80] = **bytes {
        *bytes = &[];
        return Some((distance.into(), count.into()));
    }
    let (pair, rest) = read_long_pair(bytes)?;
    *bytes = rest;
    Some(pair)
}

/// It takes and returns the bytes by value, so that the caller's stay in registers.
#[inline(never)]
fn read_long_pair(mut bytes: &[u8]) -> Option<((u64, u64), &[u8])> {
    Some(((varint::read(&mut bytes)?, varint::read(&mut bytes)?), bytes))
}
