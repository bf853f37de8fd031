//! Numbers as the web UI writes them (`ui/src/format.ts`).

use akrida_criteria::threshold::quantity::{Quantity, Unit};
use akrida_model::stats::metrics::Fixed;

use crate::milliseconds;
use crate::numbers::{finite, grouped};

/// A value that does not exist.
pub(super) const NONE: &str = "–";

/// Milliseconds: two decimals below 10 ms, whole ones above.
pub(super) fn ms(us: u64) -> String {
    if us < 10_000 { milliseconds::with_decimals(us, 2) } else { grouped(milliseconds::whole(us)) }
}

pub(super) fn optional_ms(us: Option<u64>) -> String {
    us.map_or_else(|| NONE.to_owned(), ms)
}

pub(super) fn mean_ms(us: Option<f64>) -> String {
    optional_ms(us.map(|us| us.round() as u64))
}

/// A number per second, without its unit.
pub(super) fn rate(per_s: f64) -> String {
    decimals(per_s * 10.0, 1)
}

/// One decimal, or two below 0.1 %.
pub(super) fn percent(ratio: f64) -> String {
    let number = if ratio > 0.0 && ratio < 0.001 { decimals(ratio * 1e4, 2) } else { decimals(ratio * 1e3, 1) };
    format!("{number} %")
}

/// A value with its unit.
pub(super) fn quantity(quantity: Quantity) -> String {
    let value = quantity.value;
    match quantity.unit {
        Unit::Microseconds => format!("{} ms", ms(value)),
        Unit::PartsPerMillion => percent(value as f64 / 1e6),
        Unit::MillionthsPerSecond => format!("{}/s", rate(value as f64 / 1e6)),
        Unit::Count => grouped(value),
        Unit::Decimal { .. } => number(Fixed(quantity.signed())),
    }
}

/// A plain number of a custom metric, with all of its decimals.
pub(super) fn number(number: Fixed) -> String {
    let text = number.to_string();
    let digits = text.trim_start_matches('-').split('.').next().unwrap_or_default();
    digits.parse().map_or_else(|_| text.clone(), |whole| text.replacen(digits, &grouped(whole), 1))
}

/// A number that is given in units of its last decimal place. Halves round up.
fn decimals(units: f64, places: usize) -> String {
    let (units, one) = (finite(units).round() as u64, 10_u64.pow(places as u32));
    format!("{}.{:0places$}", grouped(units / one), units % one)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_rounded_and_grouped_as_in_the_web_ui() {
        assert_eq!([0, 425, 9_994, 59_871, 1_234_567].map(ms), ["0.00", "0.43", "9.99", "60", "1,235"]);
        assert_eq!([0.0, 0.000_42, 0.029_078, 1.0].map(percent), ["0.0 %", "0.04 %", "2.9 %", "100.0 %"]);
        assert_eq!([0.25, 64_000.04, f64::NAN].map(rate), ["0.3", "64,000.0", "0.0"]);
        assert_eq!([Fixed(-1_234_500_000), Fixed(250_000)].map(number), ["-1,234.5", "0.25"]);
    }
}
