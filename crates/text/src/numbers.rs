//! Numbers for people, as the web UI writes them (`ui/src/format.ts`). Halves round up.

use std::fmt::Display;

/// A number with a comma between groups of three digits, and with all of its decimals: `-1,234,567.25`.
#[must_use]
pub fn grouped(number: impl Display) -> String {
    let mut text = number.to_string();
    let start = text.find(|one: char| one.is_ascii_digit()).unwrap_or(0);
    let length = text[start..].bytes().take_while(u8::is_ascii_digit).count();
    (1..length).rev().skip(2).step_by(3).for_each(|at| text.insert(start + at, ','));
    text
}

/// Rounded to a whole number.
#[must_use]
pub fn whole(number: f64) -> String {
    grouped(number.round())
}

/// `1 user`, `1,200 users`
#[must_use]
pub fn count_of(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", grouped(count), if count == 1 { "" } else { "s" })
}

/// Milliseconds: two decimals below 10 ms, whole ones above.
#[must_use]
pub fn ms(us: u64) -> String {
    if us < 10_000 { decimals(us as f64 / 10.0, 2) } else { grouped(us.saturating_add(500) / 1_000) }
}

/// A number per second, without its unit.
#[must_use]
pub fn rate(per_s: f64) -> String {
    decimals(per_s * 10.0, 1)
}

/// One decimal, or two below 0.1 %. What is more than none never reads as none, nor less than all as all.
#[must_use]
pub fn percent(ratio: f64) -> String {
    let number = match ratio {
        _ if ratio > 0.0 && ratio < 0.000_05 => "<0.01".to_owned(),
        _ if ratio > 0.0 && ratio < 0.001 => decimals(ratio * 1e4, 2),
        0.999_5..1.0 => ">99.9".to_owned(),
        _ => decimals(ratio * 1e3, 1),
    };
    format!("{number} %")
}

/// A number that is given in units of its last decimal place.
fn decimals(units: f64, places: usize) -> String {
    let (units, one) = (if units.is_finite() { units.round() as u64 } else { 0 }, 10_u64.pow(places as u32));
    format!("{}.{:0places$}", grouped(units / one), units % one)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_rounded_and_grouped_as_in_the_web_ui() {
        assert_eq!([0, 999, 1_000, 1_234_567].map(grouped), ["0", "999", "1,000", "1,234,567"]);
        assert_eq!([0, 425, 9_994, 59_871, 1_234_567].map(ms), ["0.00", "0.43", "9.99", "60", "1,235"]);
        assert_eq!([0.0, 0.000_42, 0.029_078, 1.0].map(percent), ["0.0 %", "0.04 %", "2.9 %", "100.0 %"]);
        assert_eq!([0.25, 64_000.04, f64::NAN].map(rate), ["0.3", "64,000.0", "0.0"]);
        assert_eq!([-123_456.789_1, 0.25].map(grouped), ["-123,456.7891", "0.25"]);
        assert_eq!([1e-6, 0.999_999].map(percent), ["<0.01 %", ">99.9 %"]);
        assert_eq!([1, 1_200].map(|count| count_of(count, "user")), ["1 user", "1,200 users"]);
    }
}
