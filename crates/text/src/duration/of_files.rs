//! Durations as files write them, such as `500ms` or `1m30s`.

use std::time::Duration;

use super::{DurationError, Syntax};
use crate::excerpt::shown;

/// Reads `2`, `2s`, `1.5s`, `500ms`, `1m30s`; a number without a unit is in seconds.
///
/// # Errors
/// What is wrong with the text.
pub fn duration_of(text: &str) -> Result<Duration, String> {
    super::parse(text, Syntax::Standard).map_err(|error| {
        let text = shown(text.trim());
        match error {
            DurationError::Negative => format!("{text:?} is negative"),
            DurationError::MissingUnit | DurationError::UnknownUnit => {
                format!("{text:?} has an unknown unit (us, ms, s, m, h)")
            }
            DurationError::Invalid | DurationError::Inexact => format!("invalid duration {text:?}"),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_with_and_without_units() {
        for (text, milliseconds) in [
            ("0", 0),
            ("2", 2_000),
            ("2s", 2_000),
            ("1.5s", 1_500),
            ("500ms", 500),
            ("1m30s", 90_000),
            ("1h 1s", 3_601_000),
        ] {
            assert_eq!(duration_of(text), Ok(Duration::from_millis(milliseconds)), "{text:?}");
        }
        for text in ["", "s", "-1s", "2 parsecs", "1.2.3s", "inf", "NaN", "5s3", "1e400", "ä"] {
            assert!(duration_of(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn the_edges_of_the_syntax_are_accepted() {
        for (text, nanoseconds) in [
            (" 2 ", 2_000_000_000),
            ("1e-3", 1_000_000),
            (".5", 500_000_000),
            ("5.", 5_000_000_000),
            (".5ms", 500_000),
            ("5.us", 5_000),
            ("0.0004us", 0),
            ("0.0006us", 1),
            ("0.001h", 3_600_000_000),
            ("1s1m1s", 62_000_000_000),
        ] {
            assert_eq!(duration_of(text), Ok(Duration::from_nanos(nanoseconds)), "{text:?}");
        }
    }

    #[test]
    fn each_error_has_its_message() {
        for (texts, reason) in [
            (&["", "s", "5s3", "1.2.3s", "1e400", "99999999999999999999h"][..], "invalid duration TEXT"),
            (&["-1s", "-1", "-"], "TEXT is negative"),
            (
                &["1 s", "+1", "1e3s", "1d", "1H", "1ns", "1µs", "1sec", "inf", "5%", "1.2.3x", "1s-1s"],
                "TEXT has an unknown unit (us, ms, s, m, h)",
            ),
        ] {
            for text in texts {
                assert_eq!(duration_of(&format!(" {text} ")), Err(reason.replace("TEXT", &format!("{text:?}"))));
            }
        }
    }
}
