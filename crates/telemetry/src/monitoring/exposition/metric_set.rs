//! The metrics of one scrape, as the Prometheus client's types.

use akrida_model::stats::histogram::Histogram;
use prometheus::proto::{self, Metric, MetricFamily, MetricType};

use crate::monitoring::exported_runs::{ExportedRun, Labelling};

/// Upper bounds of the latency histogram's buckets, in microseconds.
const BOUNDS_US: [u64; 16] = [
    1_000, 2_000, 5_000, 10_000, 20_000, 50_000, 100_000, 200_000, 500_000, 1_000_000, 2_000_000, 5_000_000,
    10_000_000, 20_000_000, 30_000_000, 60_000_000,
];

/// Names and values of labels.
pub(super) type Labels<'a, const N: usize> = [(&'a str, &'a str); N];

/// The metric families of one scrape.
#[derive(Default)]
pub(super) struct MetricSet {
    pub(super) families: Vec<MetricFamily>,
}

impl MetricSet {
    /// Adds the metrics of one run. A name must appear in one family only.
    pub(super) fn merge(&mut self, of_run: Self, exported: &ExportedRun) {
        let run = &exported.run.run;
        let labels = labelled([("run", &run.id.to_string()), ("scenario", &run.scenario)]).take_label();
        for mut family in of_run.families {
            match if family.get_field_type() == MetricType::GAUGE { exported.gauges } else { exported.counters } {
                Labelling::Omitted => continue,
                Labelling::Plain => {}
                Labelling::ByRun => family
                    .mut_metric()
                    .iter_mut()
                    .for_each(|metric| metric.set_label([metric.get_label(), &labels].concat())),
            }
            match self.families.iter_mut().find(|known| known.name() == family.name()) {
                Some(known) => known.mut_metric().extend(family.take_metric()),
                None => self.families.push(family),
            }
        }
    }

    /// Adds a gauge without labels.
    pub(super) fn gauge(&mut self, name: &str, help: &str, value: f64) {
        self.gauges(name, help, [([], value)]);
    }

    /// The same as a whole number.
    pub(super) fn count(&mut self, name: &str, help: &str, value: u64) {
        self.gauge(name, help, value as f64);
    }

    /// 1 if it is so, or 0.
    pub(super) fn flag(&mut self, name: &str, help: &str, value: bool) {
        self.count(name, help, value.into());
    }

    /// Adds a gauge with one series per label set; adds nothing if there is none.
    pub(super) fn gauges<'a, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels<'a, N>, f64)>,
    ) {
        let metric = |(labels, value): (Labels<'a, N>, f64)| {
            let mut gauge = proto::Gauge::default();
            gauge.set_value(value);
            let mut metric = labelled(labels);
            metric.set_gauge(gauge);
            metric
        };
        self.family(MetricType::GAUGE, name, help, values.into_iter().map(metric).collect());
    }

    /// Adds a counter without labels.
    pub(super) fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.counters(name, help, [([], value)]);
    }

    /// Adds a counter with one series per label set.
    pub(super) fn counters<'a, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels<'a, N>, u64)>,
    ) {
        self.totals(name, help, values.into_iter().map(|(labels, value)| (labels, value as f64)));
    }

    /// The same for numbers that need not be whole.
    pub(super) fn totals<'a, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels<'a, N>, f64)>,
    ) {
        let metric = |(labels, value): (Labels<'a, N>, f64)| {
            let mut counter = proto::Counter::default();
            counter.set_value(value);
            let mut metric = labelled(labels);
            metric.set_counter(counter);
            metric
        };
        self.family(MetricType::COUNTER, name, help, values.into_iter().map(metric).collect());
    }

    /// Times in buckets, one histogram for each set of labels.
    pub(super) fn times<'a, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels<'a, N>, &'a Histogram)>,
    ) {
        let metric = |(labels, times): (Labels<'a, N>, &Histogram)| {
            let mut metric = labelled(labels);
            metric.set_histogram(in_buckets(times));
            metric
        };
        self.family(MetricType::HISTOGRAM, name, help, values.into_iter().map(metric).collect());
    }

    /// Quantiles with count and sum, one summary for each set of labels.
    pub(super) fn summaries<'a, const N: usize>(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels<'a, N>, proto::Summary)>,
    ) {
        let metric = |(labels, summary): (Labels<'a, N>, proto::Summary)| {
            let mut metric = labelled(labels);
            metric.set_summary(summary);
            metric
        };
        self.family(MetricType::SUMMARY, name, help, values.into_iter().map(metric).collect());
    }

    fn family(&mut self, kind: MetricType, name: &str, help: &str, metrics: Vec<Metric>) {
        if metrics.is_empty() {
            return;
        }
        let mut family = MetricFamily::default();
        family.set_name(name.to_owned());
        family.set_help(help.to_owned());
        family.set_field_type(kind);
        family.set_metric(metrics);
        self.families.push(family);
    }
}

fn labelled<const N: usize>(labels: Labels<'_, N>) -> Metric {
    let pair = |(name, value): (&str, &str)| {
        let mut pair = proto::LabelPair::default();
        pair.set_name(name.to_owned());
        pair.set_value(value.to_owned());
        pair
    };
    Metric::from_label(labels.into_iter().map(pair).collect())
}

/// The same times in few, wide buckets. One of the fine buckets that a bound lies in counts below it, which is off by as
/// much as a fine bucket is wide: 0.1 % of the time.
fn in_buckets(times: &Histogram) -> proto::Histogram {
    let mut fine = times.buckets().peekable();
    let mut below = 0_u64;
    let bucket = |bound_us: u64| {
        while let Some((_, _, count)) = fine.next_if(|(lowest_us, ..)| *lowest_us <= bound_us) {
            below = below.saturating_add(count);
        }
        let mut bucket = proto::Bucket::default();
        bucket.set_upper_bound(bound_us as f64 / 1e6);
        bucket.set_cumulative_count(below);
        bucket
    };
    let mut histogram = proto::Histogram::default();
    histogram.set_bucket(BOUNDS_US.into_iter().map(bucket).collect());
    histogram.set_sample_count(times.count());
    histogram.set_sample_sum(times.sum_us() as f64 / 1e6);
    histogram
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_hold_all_that_is_not_above_them() {
        let mut times = Histogram::new(3);
        [1, 1_000, 1_001, 5_000, 59_000_000, 61_000_000].into_iter().for_each(|us| times.record(us));
        let told = in_buckets(&times);
        let counts: Vec<u64> = told.get_bucket().iter().map(proto::Bucket::cumulative_count).collect();
        assert_eq!(counts, [2, 3, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 5]);
        assert_eq!((told.get_sample_count(), told.get_sample_sum()), (6, 120.007_002));
        assert!(BOUNDS_US.is_sorted());
    }
}
