//! The tables of custom and built-in metrics.

use akrida_criteria::threshold::quantity::Unit;
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics};
use akrida_text::numbers::grouped;

use super::format::NONE;
use crate::metrics::Figures;

/// The columns of [`rows`]: two of text, then numbers.
pub(super) const TITLES: [&str; 12] =
    ["Type", "Name", "Count", "Value", "Sum", "Min", "Mean", "Median", "p90", "p95", "p99", "Max"];

pub(super) fn rows(metrics: &Metrics) -> Vec<Vec<String>> {
    metrics.0.iter().map(|(name, values)| row(name, values)).collect()
}

fn row(name: &str, values: &MetricValues) -> Vec<String> {
    // Millionths of a second are microseconds, and those of a share are parts per million.
    let (value_unit, unit) = match values.kind() {
        MetricKind::Time => (None, Some(Unit::Microseconds)),
        MetricKind::Rate => (Some(Unit::PartsPerMillion), None),
        _ => (None, None),
    };
    let Figures { value, sum, min, mean, max } = Figures::from_values(values);
    let [p50, p90, p95, p99] = [50_000, 90_000, 95_000, 99_000].map(|at| values.percentile(at));
    let mut row = vec![values.kind().as_str().to_owned(), name.to_owned(), grouped(values.count())];
    row.push(cell(value, value_unit));
    row.extend([sum, min, mean, p50, p90, p95, p99, max].map(|number| cell(number, unit)));
    row
}

fn cell(number: Option<Fixed>, unit: Option<Unit>) -> String {
    let Some(number) = number else { return NONE.to_owned() };
    match (unit, u64::try_from(number.0)) {
        (Some(unit), Ok(millionths)) => unit.to_quantity(millionths).format_rounded(),
        _ => grouped(number),
    }
}
