//! The custom and built-in metrics of the run. Their names are labels, so none collides with a metric of the master.

use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics, StreamMetric};
use prometheus::proto;

use super::metric_set::MetricSet;

/// In thousandths of a percent.
const PERCENTILES: [u32; 4] = [50_000, 90_000, 95_000, 99_000];

impl MetricSet {
    pub(super) fn builtins(&mut self, metrics: &Metrics) {
        let totals =
            metrics.select(MetricKind::Counter).map(|(name, values)| ([("name", name)], values.sum().to_f64()));
        self.totals("locust_builtin_total", "Built-in counters of the run.", totals);
        let times = metrics.select(MetricKind::Time).map(|(name, values)| ([("name", name)], values.times()));
        self.times("locust_builtin_seconds", "Built-in times of the run.", times);
    }

    pub(super) fn custom(&mut self, metrics: &Metrics) {
        let declared = |kind| metrics.select(kind);
        let of_streams = |wanted| metrics.select_streams(wanted).map(|(name, values)| ([("name", name)], values));
        let totals = declared(MetricKind::Counter).map(|(name, values)| ([("name", name)], values.sum().to_f64()));
        self.totals("locust_custom_counter_total", "Counters that the scenario declares.", totals);
        let results = declared(MetricKind::Rate).flat_map(|(name, values)| {
            let hits = u64::try_from(values.sum().0 / Fixed::SCALE).unwrap_or_default();
            let counts = [("true", hits), ("false", values.count().saturating_sub(hits))];
            counts.map(|(result, count)| ([("name", name), ("result", result)], count))
        });
        self.counters("locust_custom_rate_total", "Values of the rates that the scenario declares.", results);
        let last =
            declared(MetricKind::Gauge).filter_map(|(name, values)| Some(([("name", name)], values.last()?.to_f64())));
        self.gauges("locust_custom_gauge", "Last values of the gauges that the scenario declares.", last);
        let trends = declared(MetricKind::Trend).map(|(name, values)| ([("name", name)], summary(values)));
        self.summaries("locust_custom_trend", "Trends that the scenario declares, over the whole run.", trends);
        let times = |metric| of_streams(metric).map(|(labels, values)| (labels, values.times()));
        self.times("locust_stream_first_event_seconds", "Time to the first event.", times(StreamMetric::FirstEvent));
        self.times("locust_stream_event_gap_seconds", "Time between two events.", times(StreamMetric::EventGap));
        let rates = of_streams(StreamMetric::EventsPerS).map(|(labels, values)| (labels, summary(values)));
        self.summaries("locust_stream_events_per_second", "Events per second of each stream.", rates);
    }
}

fn summary(values: &MetricValues) -> proto::Summary {
    let quantiles = PERCENTILES.into_iter().filter_map(|thousandths| {
        let mut quantile = proto::Quantile::default();
        quantile.set_quantile(f64::from(thousandths) / 1e5);
        quantile.set_value(values.percentile(thousandths)?.to_f64());
        Some(quantile)
    });
    let mut summary = proto::Summary::default();
    summary.set_quantile(quantiles.collect());
    summary.set_sample_count(values.count());
    summary.set_sample_sum(values.sum().to_f64());
    summary
}
