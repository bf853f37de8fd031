//! The percentiles that the outputs show, and their column titles.

use akrida_model::stats::histogram::Histogram;

/// The columns of the console table and of the CSV files, as Locust has them.
pub const REPORTED: [(f64, &str); 11] = [
    (0.5, "50%"),
    (0.66, "66%"),
    (0.75, "75%"),
    (0.8, "80%"),
    (0.9, "90%"),
    (0.95, "95%"),
    (0.98, "98%"),
    (0.99, "99%"),
    (0.999, "99.9%"),
    (0.9999, "99.99%"),
    (1.0, "100%"),
];

/// The columns of the HTML report: Locust's, and the tail that it leaves out.
pub const IN_HTML: [(f64, &str); 10] = [
    (0.5, "Median"),
    (0.6, "p60"),
    (0.7, "p70"),
    (0.8, "p80"),
    (0.9, "p90"),
    (0.95, "p95"),
    (0.99, "p99"),
    (0.999, "p99.9"),
    (0.9999, "p99.99"),
    (1.0, "Max"),
];

/// The percentile in microseconds; `None` for want of samples. The last one is the exact maximum, also where Locust has rounded
/// the times.
#[must_use]
pub fn at_us(histogram: &Histogram, quantile: f64) -> Option<u64> {
    if quantile < 1.0 { histogram.quantile_us(quantile) } else { histogram.max_us() }
}

/// The same, or 0 where Locust shows 0 for want of samples.
#[must_use]
pub fn or_zero_us(histogram: &Histogram, quantile: f64) -> u64 {
    at_us(histogram, quantile).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::histogram::Exact;

    use super::*;

    #[test]
    fn the_last_percentile_is_the_maximum_also_of_rounded_times() {
        let exact = Exact { sum_us: 1_236_567, min_us: 2_000, max_us: 1_234_567 };
        let rounded = Histogram::from_counts(3, [(2_000, 1), (1_230_000, 1)], exact);
        assert!(or_zero_us(&rounded, 0.99) < 1_234_567);
        assert_eq!([or_zero_us(&rounded, 1.0), or_zero_us(&Histogram::new(3), 1.0)], [1_234_567, 0]);
    }
}
