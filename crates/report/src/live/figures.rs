//! Formats numbers compactly.

use akrida_model::stats::histogram::Histogram;
use akrida_text::numbers::{grouped, ms};

/// A count: exact up to six digits, then in millions or thousand millions.
pub(super) fn count(n: u64) -> String {
    match n {
        0..1_000_000 => grouped(n),
        1_000_000..1_000_000_000 => format!("{:.1}M", n as f64 / 1e6),
        _ => format!("{:.1}G", n as f64 / 1e9),
    }
}

/// A quantile of latencies in milliseconds; `-` without any.
pub(super) fn quantile_ms(latency: &Histogram, quantile: f64) -> String {
    latency.quantile_us(quantile).map_or_else(|| "-".to_owned(), ms)
}

/// The largest latency in milliseconds; `-` without any.
pub(super) fn max_ms(latency: &Histogram) -> String {
    latency.max_us().map_or_else(|| "-".to_owned(), ms)
}

/// Whole seconds as `m:ss` or `h:mm:ss`.
pub(super) fn clock(seconds: f64) -> String {
    let s = seconds.max(0.0) as u64;
    let (hours, minutes, seconds) = (s / 3_600, s / 60 % 60, s % 60);
    if hours > 0 { format!("{hours}:{minutes:02}:{seconds:02}") } else { format!("{minutes}:{seconds:02}") }
}

/// One column for each value, as high as it is compared with the largest.
pub(super) fn sparkline(values: &[f64]) -> String {
    const HEIGHTS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    let largest = values.iter().copied().fold(0.0, f64::max);
    let height = |value: f64| if largest > 0.0 { (value / largest * 7.0).round().clamp(0.0, 7.0) as usize } else { 0 };
    values.iter().map(|value| HEIGHTS[height(*value)]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_stay_short() {
        assert_eq!([999_999, 12_345_678, u64::MAX].map(count), ["999,999", "12.3M", "18446744073.7G"]);
        assert_eq!([-1.0, 61.9, 3_725.0].map(clock), ["0:00", "1:01", "1:02:05"]);
    }

    #[test]
    fn a_sparkline_spans_from_nothing_to_the_largest() {
        assert_eq!(sparkline(&[0.0, 50.0, 100.0]), "▁▅█");
        assert_eq!(sparkline(&[0.0, 0.0]), "▁▁");
        assert_eq!(sparkline(&[f64::NAN, 1.0]), "▁█");
    }
}
