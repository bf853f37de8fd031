//! Numbers that may be missing.

pub(super) use akrida_text::numbers::{ms, percent, rate};

/// A value that does not exist.
pub(super) const NONE: &str = "–";

pub(super) fn optional_ms(us: Option<u64>) -> String {
    us.map_or_else(|| NONE.to_owned(), ms)
}

pub(super) fn mean_ms(us: Option<f64>) -> String {
    optional_ms(us.map(|us| us.round() as u64))
}
