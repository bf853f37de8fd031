//! Turns the view of a run into an OTLP request. Every value is cumulative, so a lost export loses no count.

use std::collections::BTreeMap;

use akrida_criteria::threshold::quantity::{Quantity, Unit};
use akrida_criteria::threshold::result::Verdict;
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues, Metrics, StreamMetric};
use akrida_results::validity;
use akrida_results::view::{EndpointView, RunView, Status};

use super::proto::{self, CUMULATIVE, Metric};
use super::timeline::Window;
use crate::VERSION;

/// The bounds of latency buckets are these times each decade: from 100 µs to 70 s.
const BOUND_STEPS: [u64; 5] = [1, 2, 3, 5, 7];
const BOUND_DECADES_US: [u64; 6] = [100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000];

const PERCENTILES: [(&str, f64); 4] = [("50", 0.5), ("90", 0.9), ("95", 0.95), ("99", 0.99)];

/// The name of a metric after `akrida.`, its unit, and its description.
type Descriptor<'a> = (&'a str, &'a str, &'a str);

type Attributes = Vec<proto::KeyValue>;

/// The request for a view. `resource` overrides the default attributes.
pub(super) fn build(view: &RunView, window: Window, resource: &[(String, String)]) -> proto::ExportRequest {
    let (start_ns, end_ns) = (window.start_unix_ms * 1_000_000, window.end_unix_ms * 1_000_000);
    let mut batch = Batch { start_ns, end_ns, metrics: Vec::new() };
    batch.add_endpoints("request", &view.endpoints, Some(&view.total));
    batch.add_endpoints("group", &view.groups, None);
    batch.add_run(view);
    batch.add_thresholds(view);
    batch.add_builtins(&view.builtins);
    batch.add_custom(&view.metrics);
    batch.add_streams(&view.metrics);
    let scope = proto::Scope { name: "akrida".to_owned(), version: VERSION.to_owned() };
    proto::ExportRequest {
        resource_metrics: proto::ResourceMetrics {
            resource: build_resource(view, resource),
            scope_metrics: proto::ScopeMetrics { scope, metrics: batch.metrics },
        },
    }
}

/// Each run is an instance of its own, so concurrent runs share no series.
fn build_resource(view: &RunView, configured: &[(String, String)]) -> proto::Resource {
    let run = view.run.id.to_string();
    let mut all = BTreeMap::from([
        ("service.name", "akrida"),
        ("service.instance.id", run.as_str()),
        ("akrida.run.id", run.as_str()),
        ("akrida.run.scenario", &*view.run.scenario),
    ]);
    all.extend(view.run.profile.as_deref().map(|profile| ("akrida.run.profile", profile)));
    all.extend(configured.iter().map(|(key, value)| (key.as_str(), value.as_str())));
    proto::Resource { attributes: attributes(all) }
}

fn attributes<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Attributes {
    let attribute = |(key, value): (&str, &str)| proto::KeyValue {
        key: key.to_owned(),
        value: proto::AnyValue { string_value: Some(value.to_owned()) },
    };
    pairs.into_iter().map(attribute).collect()
}

struct Batch {
    start_ns: u64,
    end_ns: u64,
    metrics: Vec<Metric>,
}

impl Batch {
    /// The total has only percentiles: its counts would double every sum.
    fn add_endpoints(&mut self, kind: &str, endpoints: &[EndpointView], total: Option<&EndpointView>) {
        let key = |endpoint: &EndpointView| attributes([("method", &*endpoint.method), ("name", &*endpoint.name)]);
        let counts = |count: fn(&EndpointView) -> u64| {
            endpoints.iter().map(move |endpoint| (key(endpoint), count(endpoint) as f64))
        };
        let name = |suffix: &str| format!("{kind}.{suffix}");
        self.add_sum((&name("count"), "", "Completed, failures included."), counts(|endpoint| endpoint.requests));
        self.add_sum((&name("failures"), "", "Failures."), counts(|endpoint| endpoint.failures));
        let latencies = endpoints.iter().map(|endpoint| (key(endpoint), &endpoint.latency));
        self.add_histogram((&name("duration"), "s", "Latency, failures included."), latencies);
        let percentiles = endpoints.iter().chain(total).flat_map(|endpoint| {
            PERCENTILES.into_iter().filter_map(move |(percentile, quantile)| {
                let key = [key(endpoint), attributes([("percentile", percentile)])].concat();
                Some((key, seconds(endpoint.latency.quantile_us(quantile)?)))
            })
        });
        self.add_gauge((&name("percentile"), "s", "Latency percentiles of the run so far."), percentiles);
    }

    fn add_run(&mut self, view: &RunView) {
        let plain = |count: u64| (Vec::new(), count as f64);
        let while_active = |users: u64| if view.status == Status::Stopped { 0 } else { users };
        let classes = view.users_per_class.iter();
        let users = classes.map(|(class, users)| (attributes([("class", &**class)]), while_active(*users) as f64));
        self.add_gauge(("users", "", "Running users."), users);
        self.add_gauge(("users.target", "", "Planned users."), [plain(while_active(view.run.target_users))]);
        self.add_sum(("response.size", "By", "Bytes of response bodies."), [plain(view.total.content_bytes)]);
        let exceptions = view.exceptions.iter().map(|exception| exception.count).sum();
        self.add_sum(("exceptions", "", "Exceptions of users."), [plain(exceptions)]);
        let dropped = view.arrivals.map(|arrivals| plain(arrivals.dropped));
        self.add_sum(("arrivals.dropped", "", "Arrivals that found no free user."), dropped);
        let verdicts = [validity::Verdict::Valid, validity::Verdict::Degraded, validity::Verdict::Invalid];
        let verdicts = verdicts
            .map(|verdict| (attributes([("verdict", verdict.as_str())]), flag(verdict == view.validity.verdict)));
        self.add_gauge(("run.validity", "", "1 for the validity of the run."), verdicts);
    }

    fn add_thresholds(&mut self, view: &RunView) {
        // A threshold may be given twice. One without data has failed only once the run has ended.
        let results = view.thresholds.iter();
        let results = results.filter(|result| result.verdict != Verdict::NoData || view.status == Status::Stopped);
        let results: BTreeMap<_, _> = results.map(|result| (&*result.text, result)).collect();
        let key = |text: &str| attributes([("threshold", text)]);
        let passed = results.iter().map(|(text, result)| (key(text), flag(result.verdict.is_kept())));
        self.add_gauge(("threshold.passed", "", "1 if the threshold would pass if the run ended now."), passed);
        let observed = results.iter().filter_map(|(text, result)| Some((key(text), in_base_unit(result.observed?))));
        self.add_gauge(("threshold.observed", "", "The value that decides the threshold."), observed);
    }

    fn add_builtins(&mut self, metrics: &Metrics) {
        let select = |kind| metrics.select(kind).map(label_by_name);
        let counters = select(MetricKind::Counter).map(|(key, values)| (key, values.sum().to_f64()));
        self.add_sum(("builtin.counter", "", "Built-in counters."), counters);
        let times = select(MetricKind::Time).map(|(key, values)| (key, values.times()));
        self.add_histogram(("builtin.time", "s", "Built-in times."), times);
    }

    fn add_custom(&mut self, metrics: &Metrics) {
        let declared = |kind| metrics.select(kind).map(label_by_name);
        let counters = declared(MetricKind::Counter).map(|(key, values)| (key, values.sum().to_f64()));
        self.add_sum(("custom.counter", "", "Counters that the scenario declares."), counters);
        let rates = declared(MetricKind::Rate).flat_map(|(key, values)| {
            let hits = values.sum().to_f64();
            [("true", hits), ("false", values.count() as f64 - hits)]
                .map(|(result, count)| ([key.clone(), attributes([("result", result)])].concat(), count))
        });
        self.add_sum(("custom.rate", "", "Values of the rates that the scenario declares."), rates);
        let gauges = declared(MetricKind::Gauge).filter_map(|(key, values)| Some((key, values.last()?.to_f64())));
        self.add_gauge(("custom.gauge", "", "Gauges that the scenario declares."), gauges);
        self.add_summary(("custom.trend", "", "Trends that the scenario declares."), declared(MetricKind::Trend));
    }

    fn add_streams(&mut self, metrics: &Metrics) {
        for wanted in StreamMetric::ALL {
            let streams = metrics.select_streams(wanted).map(label_by_name);
            let name = format!("stream.{}", wanted.as_str());
            if wanted.kind() == MetricKind::Time {
                let times = streams.map(|(key, values)| (key, values.times()));
                self.add_histogram((&name, "s", "Time until an event of a stream."), times);
            } else {
                self.add_summary((&name, "", "Events per second of each stream."), streams);
            }
        }
    }

    fn add_gauge(&mut self, descriptor: Descriptor<'_>, values: impl IntoIterator<Item = (Attributes, f64)>) {
        let gauge = |data_points| Metric { gauge: Some(proto::Gauge { data_points }), ..Metric::default() };
        self.add(descriptor, self.number_points(values), gauge);
    }

    fn add_sum(&mut self, descriptor: Descriptor<'_>, values: impl IntoIterator<Item = (Attributes, f64)>) {
        self.add(descriptor, self.number_points(values), |data_points| Metric {
            sum: Some(proto::Sum { data_points, aggregation_temporality: CUMULATIVE, is_monotonic: true }),
            ..Metric::default()
        });
    }

    fn add_histogram<'a>(
        &mut self,
        descriptor: Descriptor<'_>,
        values: impl Iterator<Item = (Attributes, &'a Histogram)>,
    ) {
        let bounds_us = BOUND_DECADES_US.map(|decade| BOUND_STEPS.map(|step| step * decade)).concat();
        let points = values.map(|(attributes, times)| proto::HistogramPoint {
            start_time_unix_nano: self.start_ns,
            time_unix_nano: self.end_ns,
            count: times.count(),
            sum: Some(seconds(times.sum_us())),
            bucket_counts: count_by_bounds(times, &bounds_us),
            explicit_bounds: bounds_us.iter().copied().map(seconds).collect(),
            attributes,
            min: times.min_us().map(seconds),
            max: times.max_us().map(seconds),
        });
        let points = points.collect();
        self.add(descriptor, points, |data_points| Metric {
            histogram: Some(proto::Histogram { data_points, aggregation_temporality: CUMULATIVE }),
            ..Metric::default()
        });
    }

    fn add_summary<'a>(
        &mut self,
        descriptor: Descriptor<'_>,
        values: impl Iterator<Item = (Attributes, &'a MetricValues)>,
    ) {
        let quantiles = |values: &MetricValues| {
            let quantiles = PERCENTILES.into_iter().filter_map(|(_, quantile)| {
                let value = values.percentile((quantile * 1e5).round() as u32)?.to_f64();
                Some(proto::ValueAtQuantile { quantile, value })
            });
            quantiles.collect()
        };
        let points = values.map(|(attributes, values)| proto::SummaryPoint {
            start_time_unix_nano: self.start_ns,
            time_unix_nano: self.end_ns,
            count: values.count(),
            sum: values.sum().to_f64(),
            quantile_values: quantiles(values),
            attributes,
        });
        let points = points.collect();
        let summary = |data_points| Metric { summary: Some(proto::Summary { data_points }), ..Metric::default() };
        self.add(descriptor, points, summary);
    }

    fn number_points(&self, values: impl IntoIterator<Item = (Attributes, f64)>) -> Vec<proto::NumberPoint> {
        let point = |(attributes, value)| proto::NumberPoint {
            start_time_unix_nano: self.start_ns,
            time_unix_nano: self.end_ns,
            as_double: Some(value),
            attributes,
        };
        values.into_iter().map(point).collect()
    }

    /// Some receivers reject a metric without points.
    fn add<P>(&mut self, descriptor: Descriptor<'_>, points: Vec<P>, wrap: impl FnOnce(Vec<P>) -> Metric) {
        let (name, unit, description) = descriptor;
        if !points.is_empty() {
            let (name, unit, description) = (format!("akrida.{name}"), unit.to_owned(), description.to_owned());
            self.metrics.push(Metric { name, unit, description, ..wrap(points) });
        }
    }
}

fn label_by_name<'a>((name, values): (&str, &'a MetricValues)) -> (Attributes, &'a MetricValues) {
    (attributes([("name", name)]), values)
}

/// A bucket includes its upper bound. A fine bucket that straddles a bound counts below it: an error of 0.1 %.
fn count_by_bounds(times: &Histogram, bounds_us: &[u64]) -> Vec<u64> {
    let mut counts = vec![0; bounds_us.len() + 1];
    for (lowest_us, _, count) in times.buckets() {
        counts[bounds_us.partition_point(|bound_us| *bound_us < lowest_us)] += count;
    }
    counts
}

fn seconds(microseconds: u64) -> f64 {
    microseconds as f64 / 1e6
}

fn flag(value: bool) -> f64 {
    u8::from(value).into()
}

/// Seconds, a ratio from 0 to 1, a rate per second, or a plain number.
fn in_base_unit(quantity: Quantity) -> f64 {
    if quantity.unit == Unit::Count { quantity.value as f64 } else { Fixed(quantity.signed()).to_f64() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bucket_includes_its_upper_bound_and_the_last_has_none() {
        let mut times = Histogram::new(3);
        [0, 100, 101, 200, 5_000_000].into_iter().for_each(|us| times.record(us));
        assert_eq!(count_by_bounds(&times, &[100, 200, 300]), [2, 2, 0, 1]);
    }

    #[test]
    fn configured_attributes_replace_the_defaults() {
        let configured = ["a", "b"].map(|name| ("service.name".to_owned(), name.to_owned()));
        let mut found = build_resource(&RunView::before_the_first(), &configured).attributes;
        found.retain(|attribute| attribute.key == "service.name");
        assert_eq!(found, attributes([("service.name", "b")]));
    }
}
