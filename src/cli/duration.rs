//! Spans of time as options take them: what scenario files take, too, and so all that Locust does.

use std::time::Duration;

use akrida_kind::options::SPAN_MAX;
use akrida_text::duration::duration_of;

/// Parses a duration; a bare number means seconds.
///
/// # Errors
/// A message with the allowed values if the duration is invalid or longer than [`SPAN_MAX`].
pub(crate) fn parse(text: &str) -> Result<Duration, String> {
    let span = duration_of(text).map_err(|_| {
        format!("invalid duration \"{text}\"; expected one such as 300, 300s, 500ms, 20m, 1h30m, 3h30m10s")
    })?;
    if span > SPAN_MAX {
        return Err(format!("\"{text}\" is too long; allowed: up to {}h", SPAN_MAX.as_secs() / 3_600));
    }
    Ok(span)
}

/// Reads a span that must not be zero.
///
/// # Errors
/// As [`parse`], and if the span is zero.
pub(crate) fn parse_positive(text: &str) -> Result<Duration, String> {
    match parse(text)? {
        Duration::ZERO => Err(format!("invalid duration \"{text}\"; allowed: more than 0s")),
        span => Ok(span),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_of_locust_and_ours() {
        for (text, millis) in [
            ("300", 300_000),
            ("300s", 300_000),
            ("20m", 1_200_000),
            ("3h", 10_800_000),
            ("1h30m", 5_400_000),
            ("3h30m10s", 12_610_000),
            ("1h10s", 3_610_000),
            ("500ms", 500),
            ("1.5s", 1_500),
            ("1.5", 1_500),
            ("0.25h", 900_000),
            ("1s250ms", 1_250),
            ("1m 30s", 90_000),
            ("0", 0),
        ] {
            assert_eq!(parse(text), Ok(Duration::from_millis(millis)), "{text}");
        }
    }

    #[test]
    fn what_is_no_span_is_refused() {
        for text in ["", " ", "s", "1x", "-1", "1 s", "1h1", "1.2.3s", "NaN", "1H", "٣s"] {
            assert!(parse(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn spans_end_at_ten_years() {
        assert_eq!(parse("87600h"), Ok(SPAN_MAX));
        assert!(parse("87600h1ms").expect_err("too long").contains("87600h"));
        assert!(parse(&"9".repeat(60)).is_err());
    }

    #[test]
    fn a_run_time_of_nothing_is_refused() {
        assert!(parse_positive("0s").is_err());
        assert!(parse_positive("1ms").is_ok());
    }

    #[test]
    fn each_error_has_its_message() {
        let invalid = "invalid duration TEXT; expected one such as 300, 300s, 500ms, 20m, 1h30m, 3h30m10s";
        for (text, reason) in [
            (" 1d", invalid),
            ("-1", invalid),
            ("87601h", "TEXT is too long; allowed: up to 87600h"),
            ("0ms", "invalid duration TEXT; allowed: more than 0s"),
        ] {
            assert_eq!(parse_positive(text), Err(reason.replace("TEXT", &format!("{text:?}"))));
        }
    }
}
