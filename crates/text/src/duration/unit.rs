//! The units of durations.

use std::time::Duration;

use super::Syntax;

pub(super) const NANOSECOND: Duration = Duration::from_nanos(1);
pub(super) const MICROSECOND: Duration = Duration::from_micros(1);
pub(super) const SECOND: Duration = Duration::from_secs(1);
pub(super) const HOUR: Duration = Duration::from_secs(3_600);
pub(super) const WEEK: Duration = Duration::from_secs(7 * 86_400);

/// A unit and its names.
pub(super) struct Unit {
    pub(super) length: Duration,
    pub(super) symbol: &'static str,
    /// Further names, for [`Syntax::Target`] only.
    aliases: &'static [&'static str],
}

/// Longest first. A year has 365.25 days and a month 30.44.
static UNITS: [Unit; 10] = [
    Unit { length: Duration::from_secs(31_557_600), symbol: "year", aliases: &["years", "y", "yr", "yrs"] },
    Unit { length: Duration::from_secs(2_630_016), symbol: "month", aliases: &["months", "M"] },
    Unit { length: WEEK, symbol: "week", aliases: &["weeks", "w", "wk", "wks"] },
    Unit { length: Duration::from_secs(86_400), symbol: "day", aliases: &["days", "d"] },
    Unit { length: HOUR, symbol: "h", aliases: &["hr", "hrs", "hour", "hours"] },
    Unit { length: Duration::from_secs(60), symbol: "m", aliases: &["min", "mins", "minute", "minutes"] },
    Unit { length: SECOND, symbol: "s", aliases: &["sec", "secs", "second", "seconds"] },
    Unit { length: Duration::from_millis(1), symbol: "ms", aliases: &["msec", "millis"] },
    Unit { length: MICROSECOND, symbol: "us", aliases: &["usec", "µs"] },
    Unit { length: NANOSECOND, symbol: "ns", aliases: &["nsec", "nanos"] },
];

/// The units of a syntax, longest first.
pub(super) fn all(syntax: Syntax) -> impl Iterator<Item = &'static Unit> {
    UNITS.iter().filter(move |unit| syntax == Syntax::Target || (MICROSECOND..=HOUR).contains(&unit.length))
}

/// The length of the unit that has this name in a syntax.
pub(super) fn find(name: &str, syntax: Syntax) -> Option<Duration> {
    let has_name = |unit: &&Unit| unit.symbol == name || (syntax == Syntax::Target && unit.aliases.contains(&name));
    all(syntax).find(has_name).map(|unit| unit.length)
}
