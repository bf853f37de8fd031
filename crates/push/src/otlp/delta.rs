//! Delta temporality: sums and histograms minus those of the last delivered export.

use std::collections::BTreeMap;

use super::proto::{DELTA, ExportRequest, KeyValue};

/// A series, by its attributes and its start, which a reset of the statistics changes.
type SeriesKey<'a> = (Vec<Option<&'a str>>, u64);

fn key_of(attributes: &[KeyValue], start_ns: u64) -> SeriesKey<'_> {
    (attributes.iter().map(|one| one.value.string_value.as_deref()).collect(), start_ns)
}

/// Both exports are cumulative.
pub(super) fn subtract(mut export: ExportRequest, delivered: Option<&ExportRequest>) -> ExportRequest {
    let delivered = delivered
        .map(|delivered| &delivered.resource_metrics)
        .filter(|delivered| delivered.resource == export.resource_metrics.resource);
    for metric in &mut export.resource_metrics.scope_metrics.metrics {
        let before = delivered.and_then(|all| all.scope_metrics.metrics.iter().find(|one| one.name == metric.name));
        if let Some(sum) = &mut metric.sum {
            let points = before.iter().flat_map(|metric| &metric.sum).flat_map(|sum| &sum.data_points);
            let points: BTreeMap<_, _> =
                points.map(|point| (key_of(&point.attributes, point.start_time_unix_nano), point)).collect();
            sum.aggregation_temporality = DELTA;
            for point in &mut sum.data_points {
                let Some(old) = points.get(&key_of(&point.attributes, point.start_time_unix_nano)) else { continue };
                point.as_double = point.as_double.zip(old.as_double).map(|(new, old)| (new - old).max(0.0));
                point.start_time_unix_nano = old.time_unix_nano;
            }
        }
        if let Some(histogram) = &mut metric.histogram {
            let points =
                before.iter().flat_map(|metric| &metric.histogram).flat_map(|histogram| &histogram.data_points);
            let points: BTreeMap<_, _> =
                points.map(|point| (key_of(&point.attributes, point.start_time_unix_nano), point)).collect();
            histogram.aggregation_temporality = DELTA;
            for point in &mut histogram.data_points {
                let Some(old) = points.get(&key_of(&point.attributes, point.start_time_unix_nano)) else { continue };
                point
                    .bucket_counts
                    .iter_mut()
                    .zip(&old.bucket_counts)
                    .for_each(|(new, old)| *new = new.saturating_sub(*old));
                point.count = point.bucket_counts.iter().sum();
                point.sum = point.sum.zip(old.sum).map(|(new, old)| (new - old).max(0.0));
                // The extremes of the interval are not known.
                (point.start_time_unix_nano, point.min, point.max) = (old.time_unix_nano, None, None);
            }
        }
    }
    export
}
