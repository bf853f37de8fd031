//! Reads the date of a cookie by the algorithm of RFC 6265, section 5.1.1, which takes what servers really write.

use std::ops::RangeInclusive;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

const MONTHS: [&str; 12] = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/// The instant of an `Expires` value. It is in UTC, whatever zone it names.
pub(super) fn parse(text: &str) -> Option<Timestamp> {
    let (mut time, mut day, mut month, mut year) = (None, None, None, None);
    for token in text.split(|c| matches!(c, '\t' | ' '..='/' | ';'..='@' | '['..='`' | '{'..='~')) {
        if time.is_none() && time_of(token).is_some() {
            time = time_of(token);
        } else if let (None, Some((number, _))) = (day, leading_number(token, 1..=2)) {
            day = Some(number as i8);
        } else if let (None, Some(number)) = (month, month_of(token)) {
            month = Some(number);
        } else if let (None, Some((number, _))) = (year, leading_number(token, 2..=4)) {
            year = Some(number);
        }
    }
    let year = match year? {
        year @ 0..=69 => year + 2000,
        year @ 70..=99 => year + 1900,
        100..=1600 => return None,
        year => year,
    };
    let [hour, minute, second] = time?;
    let date = DateTime::new(year, month?, day?, hour, minute, second, 0).ok()?;
    // The last day of 9999, a favourite for "never", is beyond a timestamp.
    Some(Offset::UTC.to_timestamp(date).unwrap_or(Timestamp::MAX))
}

/// The number that a token starts with, if it has so many digits, and the rest.
fn leading_number(token: &str, digits: RangeInclusive<usize>) -> Option<(i16, &str)> {
    let (number, rest) = token.split_at(token.bytes().take_while(u8::is_ascii_digit).count());
    Some((number.parse().ok().filter(|_| digits.contains(&number.len()))?, rest))
}

fn time_of(token: &str) -> Option<[i8; 3]> {
    let (hour, rest) = leading_number(token, 1..=2)?;
    let (minute, rest) = leading_number(rest.strip_prefix(':')?, 1..=2)?;
    let (second, _) = leading_number(rest.strip_prefix(':')?, 1..=2)?;
    Some([hour as i8, minute as i8, second as i8])
}

fn month_of(token: &str) -> Option<i8> {
    let start = token.get(..3)?;
    MONTHS.iter().zip(1..).find_map(|(name, number)| start.eq_ignore_ascii_case(name).then_some(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_read_in_any_order_and_spelling() {
        for (text, expected) in [
            ("Thu, 01 Jan 1970 00:00:00 UTC", "1970-01-01T00:00:00Z"),
            ("Thursday, 1-Jan-70 0:0:1 -0000", "1970-01-01T00:00:01Z"),
            ("Mon Feb  3 04:05:06 2031", "2031-02-03T04:05:06Z"),
            ("\"Mon, 3rd FEBRUARY 69 04:05:06.789 GMT+0100 (CET)\"", "2069-02-03T04:05:06Z"),
            ("04:05:06 2031 feb 03", "2031-02-03T04:05:06Z"),
        ] {
            assert_eq!(parse(text).map(|at| at.to_string()).as_deref(), Some(expected), "{text}");
        }
        assert_eq!(parse("Fri, 31 Dec 9999 23:59:59 GMT"), Some(Timestamp::MAX));
    }

    #[test]
    fn an_incomplete_or_impossible_date_is_none() {
        for text in
            ["", "0", "1 Jan 1970", "30 Feb 2031 00:00:00", "1 Jan 1600 00:00:00", "1 Jan 2031 24:00:00", "ää 1:2:3"]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
