//! Fixed-point numbers: their sums are exact, and the same in any order.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::limits::METRIC_VALUE_MAX;

/// A number in millionths. Stored as two halves, since MessagePack has no integer of this size.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "(i64, u64)", into = "(i64, u64)")]
pub struct Fixed(pub i128);

/// Why a value cannot be recorded. No text quotes the value, so that like failures are counted together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidNumber {
    /// It is something else, or NaN.
    #[error("is not a number")]
    NotANumber,
    /// It exceeds `limits::METRIC_VALUE_MAX`.
    #[error("is out of range; allowed: -{METRIC_VALUE_MAX} to {METRIC_VALUE_MAX}")]
    OutOfRange,
    /// It is meant for a counter.
    #[error("is negative, and a counter only grows; a trend has a sum, too")]
    Negative,
}

impl Fixed {
    /// Digits after the decimal point.
    pub const PLACES: usize = 6;
    /// Millionths in one.
    pub const SCALE: i128 = 1_000_000;

    #[must_use]
    pub fn whole(number: u64) -> Self {
        Self(i128::from(number) * Self::SCALE)
    }

    /// The nearest to `millionths / divisor`, for a divisor above 0.
    #[must_use]
    pub fn quotient(millionths: i128, divisor: i128) -> Self {
        Self(millionths.saturating_add(millionths.signum() * (divisor / 2)) / divisor)
    }

    /// The number, if a single value may be so large.
    ///
    /// # Errors
    /// If it may not.
    pub fn within_range(self) -> Result<Self, InvalidNumber> {
        let max = Self::whole(METRIC_VALUE_MAX).0;
        if (-max..=max).contains(&self.0) { Ok(self) } else { Err(InvalidNumber::OutOfRange) }
    }

    /// The nearest float.
    #[must_use]
    pub fn to_f64(self) -> f64 {
        // A division would round twice.
        self.to_string().parse().unwrap_or_default()
    }

    /// Reads digits with at most one point among them, and rounds half up.
    fn from_digits(whole: &str, fraction: &str) -> Option<i128> {
        let mut digits = whole.bytes().chain(fraction.bytes().chain(std::iter::repeat(b'0')).take(Self::PLACES));
        let rounding = fraction.as_bytes().get(Self::PLACES).is_some_and(|digit| *digit >= b'5');
        let truncated = digits.try_fold(0_i128, |sum, digit| sum.checked_mul(10)?.checked_add((digit - b'0').into()));
        truncated?.checked_add(rounding.into())
    }
}

/// Reads a decimal number, with or without sign and exponent.
impl FromStr for Fixed {
    type Err = InvalidNumber;

    fn from_str(text: &str) -> Result<Self, InvalidNumber> {
        let text = text.trim();
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        if whole.is_empty() || !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
            // A finite float is displayed as plain digits.
            let float = text.parse::<f64>().ok().filter(|float| float.is_finite());
            return float.ok_or(InvalidNumber::NotANumber)?.to_string().parse();
        }
        let millionths = Self::from_digits(whole, fraction).ok_or(InvalidNumber::OutOfRange)?;
        Ok(Self(if text.starts_with('-') { -millionths } else { millionths }))
    }
}

/// Without trailing zeros: `-19.99`, `3`.
impl fmt::Display for Fixed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (magnitude, scale) = (self.0.unsigned_abs(), Self::SCALE.unsigned_abs());
        let sign = if self.0 < 0 { "-" } else { "" };
        let text = format!("{sign}{}.{:06}", magnitude / scale, magnitude % scale);
        f.write_str(text.trim_end_matches('0').trim_end_matches('.'))
    }
}

impl From<(i64, u64)> for Fixed {
    fn from((high, low): (i64, u64)) -> Self {
        Self((i128::from(high) << 64) | i128::from(low))
    }
}

impl From<Fixed> for (i64, u64) {
    fn from(number: Fixed) -> Self {
        ((number.0 >> 64) as i64, number.0 as u64)
    }
}
