//! Bounds the list of a query's matches.

use minijinja::Value;

use crate::limits::{MATCHES_BYTES_MAX, MATCHES_MAX};

/// The error of a list beyond the limits.
pub const TOO_MANY_MATCHES: &str = "the matches exceed the limit of 100000, or of 16 MiB of text";

/// Collects texts, and gives up at the first one beyond the limits.
///
/// # Errors
/// That of a match, or [`TOO_MANY_MATCHES`].
pub fn collect_matches(matches: impl Iterator<Item = Result<Value, String>>) -> Result<Vec<Value>, String> {
    let mut bytes = 0;
    let within_limits = |(index, found): (usize, Result<Value, String>)| {
        let found = found?;
        bytes += found.as_str().map_or(0, str::len);
        if index < MATCHES_MAX && bytes <= MATCHES_BYTES_MAX { Ok(found) } else { Err(TOO_MANY_MATCHES.to_owned()) }
    };
    matches.enumerate().map(within_limits).collect()
}
