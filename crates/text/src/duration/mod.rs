//! Parses and formats durations such as `500ms` or `1m30s`.
//!
//! A duration is a sum of terms, each a number and a unit. Callers add their own bounds and word their own errors.

mod of_files;
mod unit;

use std::time::Duration;

use crate::decimal::Decimal;
pub use of_files::duration_of;
use unit::{HOUR, NANOSECOND, SECOND, WEEK};

/// What a place accepts. All accept `us`, `ms`, `s`, `m` and `h`, fractions, and spaces between terms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    /// Flags, scenarios, configuration files and Locust's forms. A bare number is seconds, no space precedes a unit,
    /// and fractions are rounded to nanoseconds.
    Standard,
    /// Thresholds. A unit is required, since `p95 < 300` could mean seconds or milliseconds. Every term is a whole
    /// number of microseconds, and their sum fits in 64 bits.
    Threshold,
    /// The built-in target. A unit is required except for `0`. Units range from `ns` to years and have long names
    /// (`5sec`, `2 minutes`). Nothing is rounded.
    Target,
}

/// Why a text is not a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DurationError {
    /// It is empty, or a number is malformed or too large.
    Invalid,
    /// It starts with a minus sign.
    Negative,
    /// A number has no unit.
    MissingUnit,
    /// The syntax has no such unit.
    UnknownUnit,
    /// A term is not a whole number of microseconds that fits in 64 bits.
    Inexact,
}

/// Parses a duration; space around it is ignored.
///
/// # Errors
/// If the syntax does not accept the text.
pub fn parse(text: &str, syntax: Syntax) -> Result<Duration, DurationError> {
    let mut rest = text.trim();
    match syntax {
        _ if rest.is_empty() => return Err(DurationError::Invalid),
        _ if rest.starts_with('-') => return Err(DurationError::Negative),
        Syntax::Standard if rest.starts_with(is_of_number) && rest.parse::<f64>().is_ok() => {
            return multiply_rounding(rest, SECOND).ok_or(DurationError::Invalid);
        }
        Syntax::Target if rest == "0" => return Ok(Duration::ZERO),
        _ => {}
    }
    let longest = if syntax == Syntax::Threshold { Duration::from_micros(u64::MAX) } else { Duration::MAX };
    let mut total = Duration::ZERO;
    while !rest.is_empty() {
        let sum = total.checked_add(take_term(&mut rest, syntax)?);
        total = sum.filter(|sum| *sum <= longest).ok_or(DurationError::Invalid)?;
        rest = rest.trim_start();
    }
    Ok(total)
}

/// Formats a duration such as `1m 30s 500ms`, down to the shortest unit of the syntax.
#[must_use]
pub fn format(duration: Duration, syntax: Syntax) -> String {
    let mut rest_ns = duration.as_nanos();
    let mut terms = Vec::new();
    for unit in unit::all(syntax).filter(|unit| unit.length != WEEK) {
        let count = rest_ns / unit.length.as_nanos();
        rest_ns %= unit.length.as_nanos();
        if count > 0 {
            let plural = if count > 1 && unit.length > HOUR { "s" } else { "" };
            terms.push(format!("{count}{}{plural}", unit.symbol));
        }
    }
    if terms.is_empty() { "0s".to_owned() } else { terms.join(" ") }
}

/// Takes a number and its unit off the front of a text.
fn take_term(rest: &mut &str, syntax: Syntax) -> Result<Duration, DurationError> {
    let is_target = syntax == Syntax::Target;
    let number = take_while(rest, |next| is_of_number(next) || (is_target && next.is_whitespace()));
    if syntax == Syntax::Threshold {
        *rest = rest.trim_start();
    }
    let is_cut_short = rest.is_empty();
    let unit = match take_while(rest, |next| next.is_ascii_alphabetic() || (is_target && next == 'µ')) {
        "" => Err(DurationError::MissingUnit),
        name => unit::find(name, syntax).ok_or(DurationError::UnknownUnit),
    };
    match syntax {
        Syntax::Standard if is_cut_short => Err(DurationError::Invalid),
        Syntax::Standard => multiply_rounding(number, unit?).ok_or(DurationError::Invalid),
        Syntax::Threshold => {
            let number = Decimal::parse(number).ok_or(DurationError::Invalid)?;
            number.times(unit?.as_micros() as u64).map(Duration::from_micros).ok_or(DurationError::Inexact)
        }
        Syntax::Target => {
            multiply_exactly(&number.replace(char::is_whitespace, ""), unit?).ok_or(DurationError::Invalid)
        }
    }
}

fn take_while<'t>(rest: &mut &'t str, belongs: impl Fn(char) -> bool) -> &'t str {
    let (taken, tail) = rest.split_at(rest.find(|next| !belongs(next)).unwrap_or(rest.len()));
    *rest = tail;
    taken
}

fn is_of_number(character: char) -> bool {
    character.is_ascii_digit() || character == '.'
}

fn multiply_rounding(number: &str, unit: Duration) -> Option<Duration> {
    Duration::try_from_secs_f64(number.parse::<f64>().ok()? * unit.as_secs_f64()).ok()
}

/// A fraction must come to whole nanoseconds, or to whole seconds if the unit is an hour or longer.
fn multiply_exactly(number: &str, unit: Duration) -> Option<Duration> {
    let multiply_whole = |digits: &str| {
        let count = digits.parse::<u64>().ok()?;
        if unit < SECOND {
            count.checked_mul(unit.subsec_nanos().into()).map(Duration::from_nanos)
        } else {
            count.checked_mul(unit.as_secs()).map(Duration::from_secs)
        }
    };
    let Some((whole, fraction)) = number.split_once('.') else { return multiply_whole(number) };
    if unit == NANOSECOND {
        return None;
    }
    let numerator = fraction.parse::<u64>().ok()?;
    let denominator = 10_u64.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    let share_of = |steps: u64| {
        let scaled = numerator.checked_mul(steps)?;
        scaled.is_multiple_of(denominator).then_some(scaled / denominator)
    };
    let part = if unit < HOUR {
        Duration::from_nanos(share_of(unit.as_nanos() as u64)?)
    } else {
        Duration::from_secs(share_of(unit.as_secs())?)
    };
    multiply_whole(whole)?.checked_add(part)
}

#[cfg(test)]
mod tests;
