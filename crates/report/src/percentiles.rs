//! The percentiles that the outputs show, and their column titles.

use akrida_model::stats::histogram::Histogram;

/// The percentile columns of the console table and of the CSV files.
#[derive(Clone, Debug, PartialEq)]
pub struct Columns {
    /// From 0 to 1.
    pub quantiles: Vec<f64>,
    /// Whether a percentile is the value above its share of all values, and not the last one within it, and a terminal gets
    /// whole tables.
    pub is_as_in_locust: bool,
}

impl Default for Columns {
    /// Those of Locust.
    fn default() -> Self {
        let quantiles = vec![0.5, 0.66, 0.75, 0.8, 0.9, 0.95, 0.98, 0.99, 0.999, 0.9999, 1.0];
        Self { quantiles, is_as_in_locust: false }
    }
}

impl Columns {
    /// Such as `99.9%`.
    pub(crate) fn titles(&self) -> impl Iterator<Item = String> {
        self.quantiles.iter().map(|quantile| format!("{}%", (quantile * 1e8).round() / 1e6))
    }

    /// In microseconds; 0 without samples, as in Locust.
    pub(crate) fn values_us(&self, histogram: &Histogram) -> impl Iterator<Item = u64> {
        self.quantiles.iter().map(move |&quantile| self.value_us(histogram, quantile).unwrap_or(0))
    }

    pub(crate) fn value_us(&self, histogram: &Histogram, quantile: f64) -> Option<u64> {
        let (count, is_shifted) = (histogram.count() as f64, self.is_as_in_locust && quantile < 1.0);
        at_us(histogram, if is_shifted { ((count * quantile).floor() + 0.5) / count } else { quantile })
    }
}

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

#[cfg(test)]
mod tests {
    use akrida_model::stats::histogram::Exact;

    use super::*;

    #[test]
    fn the_last_percentile_is_the_maximum_also_of_rounded_times() {
        let exact = Exact { sum_us: 1_236_567, min_us: 2_000, max_us: 1_234_567 };
        let rounded = Histogram::from_counts(3, [(2_000, 1), (1_230_000, 1)], exact);
        assert!(at_us(&rounded, 0.99) < Some(1_234_567));
        assert_eq!([at_us(&rounded, 1.0), at_us(&Histogram::new(3), 1.0)], [Some(1_234_567), None]);
    }

    #[test]
    fn the_ranks_differ_only_at_an_exact_boundary() {
        let exact = Exact { sum_us: 5_950, min_us: 10, max_us: 1_000 };
        let times = Histogram::from_counts(3, [(10, 95), (1_000, 5)], exact);
        for (is_as_in_locust, expected) in [(false, [10, 10, 1_000]), (true, [10, 1_000, 1_000])] {
            let columns = Columns { quantiles: vec![0.949, 0.95, 0.951], is_as_in_locust };
            assert_eq!(Vec::from_iter(columns.values_us(&times)), expected);
            assert_eq!(Vec::from_iter(columns.values_us(&Histogram::new(3))), [0; 3]);
            assert_eq!(Vec::from_iter(columns.titles()), ["94.9%", "95%", "95.1%"]);
        }
    }
}
