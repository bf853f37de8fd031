//! Observed values and limits: integers in a small unit, and their formatting.

use std::fmt;

use akrida_model::stats::metrics::Fixed;
use akrida_text::numbers::{grouped, ms, percent, rate};
use serde::{Deserialize, Serialize};

/// An observed value or a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quantity {
    /// How many of the unit.
    pub value: u64,
    pub unit: Unit,
}

/// The unit of an observed value or a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Unit {
    /// Millionths of a second.
    Microseconds,
    /// Millionths of the whole: 10 000 is 1 %.
    PartsPerMillion,
    MillionthsPerSecond,
    /// Pieces.
    Count,
    /// A plain number of a custom metric, whose digits are the value.
    Decimal {
        /// Its sign.
        is_negative: bool,
        /// Digits after the point: 6, or fewer if so many do not fit.
        places: u8,
    },
}

impl Quantity {
    /// With its unit, rounded for people.
    #[must_use]
    pub fn format_rounded(self) -> String {
        match self.unit {
            Unit::Microseconds => format!("{} ms", ms(self.value)),
            Unit::PartsPerMillion => percent(self.value as f64 / 1e6),
            Unit::MillionthsPerSecond => format!("{}/s", rate(self.value as f64 / 1e6)),
            Unit::Count => grouped(self.value),
            Unit::Decimal { .. } => grouped(Fixed(self.signed())),
        }
    }

    /// A plain number.
    #[must_use]
    pub fn decimal(number: Fixed) -> Self {
        let (mut digits, mut places) = (number.0.unsigned_abs(), Fixed::PLACES as u8);
        while digits > u64::MAX.into() && places > 0 {
            (digits, places) = (digits / 10, places - 1);
        }
        Unit::Decimal { is_negative: number.0 < 0, places }.to_quantity(u64::try_from(digits).unwrap_or(u64::MAX))
    }

    /// The value with its sign; that of a plain number in millionths.
    #[must_use]
    pub fn signed(self) -> i128 {
        let Unit::Decimal { is_negative, places } = self.unit else { return self.value.into() };
        let magnitude = i128::from(self.value) * 10_i128.pow((Fixed::PLACES as u32).saturating_sub(places.into()));
        if is_negative { -magnitude } else { magnitude }
    }

    /// The quantity of the same unit that has this [signed value](Self::signed).
    pub(super) fn with_signed(self, value: i128) -> Self {
        match self.unit {
            Unit::Decimal { .. } => Self::decimal(Fixed(value)),
            unit => unit.to_quantity(u64::try_from(value.max(0)).unwrap_or(u64::MAX)),
        }
    }
}

impl Unit {
    /// So many of this unit.
    #[must_use]
    pub fn to_quantity(self, value: u64) -> Quantity {
        Quantity { value, unit: self }
    }
}

/// As thresholds are written: `312ms`, `1.5s`, `0.45%`, `1002.3/s`, `12`.
impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.value;
        match self.unit {
            Unit::Microseconds if value == 0 => f.write_str("0ms"),
            Unit::Microseconds if value < 1_000 => write!(f, "{value}us"),
            Unit::Microseconds if value < 1_000_000 => write!(f, "{}ms", Decimals(value, 3)),
            Unit::Microseconds => write!(f, "{}s", Decimals(value, 6)),
            Unit::PartsPerMillion => write!(f, "{}%", Decimals(value, 4)),
            Unit::MillionthsPerSecond => write!(f, "{}/s", Decimals(value, 6)),
            Unit::Count => write!(f, "{value}"),
            Unit::Decimal { .. } => write!(f, "{}", Fixed(self.signed())),
        }
    }
}

/// A number whose last digits stand behind the point, without zeros at its end.
struct Decimals(u64, u32);

impl fmt::Display for Decimals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let one = 10_u64.pow(self.1);
        let (whole, rest) = (self.0 / one, self.0 % one);
        if rest == 0 {
            return write!(f, "{whole}");
        }
        let digits = format!("{rest:0width$}", width = self.1 as usize);
        write!(f, "{whole}.{}", digits.trim_end_matches('0'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_are_shown_as_they_are_written() {
        for (unit, value, text) in [
            (Unit::Microseconds, 0, "0ms"),
            (Unit::Microseconds, 999, "999us"),
            (Unit::Microseconds, 312_000, "312ms"),
            (Unit::Microseconds, 312_050, "312.05ms"),
            (Unit::Microseconds, 1_500_000, "1.5s"),
            (Unit::PartsPerMillion, 4_500, "0.45%"),
            (Unit::PartsPerMillion, 1_000_000, "100%"),
            (Unit::MillionthsPerSecond, 1_002_300_000, "1002.3/s"),
            (Unit::MillionthsPerSecond, 1, "0.000001/s"),
            (Unit::Count, 12, "12"),
        ] {
            assert_eq!(unit.to_quantity(value).to_string(), text);
        }
    }
}
