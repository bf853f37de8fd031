//! Computes the exact value of a metric from merged statistics.

use std::cmp::Ordering;
use std::ops::Range;

use akrida_model::limits::{CURRENT_WINDOW, LATENCY_DIGITS};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::{Fixed, MetricValues};
use akrida_model::stats::run::RunStats;
use serde::Deserialize;

use super::quantity::{Quantity, Unit};
use super::seconds::Seconds;
use super::{Judged, Metric, Operator, Threshold};

/// What thresholds are judged on.
#[derive(Clone, Copy, Debug)]
pub struct Observations<'a> {
    /// The merged statistics.
    pub stats: &'a RunStats,
    /// Up to when the run was measured, in plan time: rates are over the time until then.
    pub until_us: u64,
    /// Arrivals of an open model that were planned since the start of the statistics and not started.
    pub missed_arrivals: u64,
}

/// A value as a fraction: a mean or a rate need not be an integer in its unit.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fraction {
    numerator: i128,
    /// Never 0.
    denominator: i128,
}

/// What a threshold found.
#[derive(Clone, Copy, Debug)]
pub(super) enum Found {
    Figure(Fraction),
    /// There were no requests to take it from.
    NoRequests,
    /// No request or transaction of that name occurred since the start of the statistics.
    NoSuchName,
}

/// The requests, or the values of a custom metric, that a threshold applies to.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Sample {
    requests: u64,
    failures: u64,
    latency: Histogram,
    #[serde(default)]
    values: Option<MetricValues>,
    /// Requests that could not be built: failures, but no throughput.
    #[serde(default)]
    unsent: u64,
}

akrida_model::layout!(Sample { requests, failures, latency } optional { values } since 7 { unsent });

impl Fraction {
    /// Nothing when the denominator is 0.
    pub(super) fn new(numerator: i128, denominator: u64) -> Option<Self> {
        (denominator > 0).then_some(Self { numerator, denominator: denominator.into() })
    }

    fn whole(value: u64) -> Self {
        Self { numerator: value.into(), denominator: 1 }
    }

    /// `part × scale / whole`; nothing when the whole is 0.
    fn from_share(part: u64, scale: u64, whole: u64) -> Option<Self> {
        Self::new(i128::from(part) * i128::from(scale), whole)
    }

    /// The nearest quantity in the unit of a limit.
    pub(super) fn rounded(self, limit: Quantity) -> Quantity {
        limit.with_signed(Fixed::quotient(self.numerator, self.denominator).0)
    }

    /// Compares the value with a limit.
    fn compared(self, limit: Quantity) -> Ordering {
        self.numerator.cmp(&limit.signed().saturating_mul(self.denominator))
    }

    /// Whether the value satisfies the limit.
    pub(super) fn keeps(self, operator: Operator, limit: Quantity) -> bool {
        let order = self.compared(limit);
        match operator {
            Operator::Less => order.is_lt(),
            Operator::LessOrEqual => order.is_le(),
            Operator::Greater => order.is_gt(),
            Operator::GreaterOrEqual => order.is_ge(),
            Operator::Equal => order.is_eq(),
            Operator::NotEqual => order.is_ne(),
        }
    }

    /// Whether a value that can only grow may still end up satisfying the limit.
    pub(super) fn may_still_keep(self, operator: Operator, limit: Quantity) -> bool {
        let order = self.compared(limit);
        match operator {
            Operator::Less => order.is_lt(),
            Operator::LessOrEqual | Operator::Equal => order.is_le(),
            Operator::Greater | Operator::GreaterOrEqual | Operator::NotEqual => true,
        }
    }
}

impl Threshold {
    /// The value since the start of the statistics.
    pub(super) fn total(&self, figures: &Observations<'_>) -> Found {
        let stats = figures.stats;
        if self.metric == Metric::MissedArrivals {
            return Found::Figure(Fraction::whole(figures.missed_arrivals));
        }
        let Some(sample) = self.sample(stats, &stats.total) else { return Found::NoSuchName };
        let width_us = self.active_us(stats, stats.since_us..figures.until_us);
        sample.figure(self, width_us).map_or(Found::NoRequests, Found::Figure)
    }

    /// The cumulative value in a run in progress. A rate covers only the first `until_s` seconds of plan time, because
    /// some workers have not reported the later ones.
    pub(super) fn so_far(&self, stats: &RunStats, seconds: &Seconds, until_s: u64) -> Option<Fraction> {
        let mut sample = self.sample(stats, &stats.total)?;
        if self.is_per_second() {
            seconds.select(self, until_s..u64::MAX).for_each(|later| sample.count_less(later));
        }
        sample.figure(self, self.active_us(stats, stats.since_us..until_s.saturating_mul(1_000_000)))
    }

    /// The value in the window that ends `until_s` seconds into plan time.
    pub(super) fn in_window(&self, stats: &RunStats, seconds: &Seconds, until_s: u64) -> Option<Fraction> {
        let from_s = until_s.saturating_sub(CURRENT_WINDOW.as_secs());
        let from_us = stats.since_us.max(from_s * 1_000_000);
        let mut measured = seconds.select(self, from_s..until_s);
        let mut sample = measured.next()?.clone();
        measured.for_each(|second| sample.merge(second));
        sample.figure(self, self.active_us(stats, from_us..until_s * 1_000_000))
    }

    /// The part of a span in which the loads ran that have sent the target.
    fn active_us(&self, stats: &RunStats, within_us: Range<u64>) -> u64 {
        let sources = &stats.total.sources;
        let loads = self.target.as_deref().filter(|_| self.is_per_second()).map_or(0, |target| {
            let of_endpoints = sources.endpoints.iter().filter(|(key, _)| names(key, target)).map(|(_, loads)| loads);
            of_endpoints.chain(sources.metrics.get(target)).fold(0, |all, loads| all | loads)
        });
        sources.active_us(loads, within_us)
    }

    /// Whether the threshold applies to the requests of an endpoint.
    #[must_use]
    pub fn applies_to(&self, key: &EndpointKey) -> bool {
        self.target.as_deref().is_none_or(|target| names(key, target))
    }

    /// Its limit in microseconds, if it is an upper bound of latencies.
    #[must_use]
    pub fn latency_limit_us(&self) -> Option<u64> {
        let is_upper_bound = matches!(self.operator, Operator::Less | Operator::LessOrEqual);
        (is_upper_bound && self.limit.unit == Unit::Microseconds && !self.is_custom()).then_some(self.limit.value)
    }

    /// The value if the unanswered requests had finished when they were cut off, and their count, if that value
    /// violates the limit. The true value can only be higher. With `for`, a request must have been over the limit for
    /// that long.
    pub(super) fn broken_by_unanswered(&self, stats: &RunStats) -> Option<(Fraction, u64)> {
        let limit_us = self.latency_limit_us()?;
        let Measurements { endpoints, unanswered, unfinished_timings, .. } = &stats.total;
        let mut requests = endpoints.keys().chain(unanswered.0.keys()).filter(|key| key.kind == EndpointKind::Request);
        let is_of_requests = self.target.is_none() || requests.any(|key| self.applies_to(key));
        let rows = if is_of_requests { unanswered } else { unfinished_timings };
        let rows = rows.0.iter().filter(|(key, _)| self.applies_to(key));
        // A threshold that names a wait bounds it.
        let ages: Vec<_> =
            rows.map(|(_, row)| row.select(|state| self.target.is_some() || !state.may_wait())).collect();
        let ages = Histogram::sum_of(LATENCY_DIGITS, &ages);
        let over_limit_us = ages.max_us()?.checked_sub(limit_us)?;
        if let Judged::Sustained { violated_s } = self.judged {
            let judged_us =
                stats.until_us.saturating_sub(stats.since_us).saturating_sub(u64::from(self.after_s) * 1_000_000);
            over_limit_us.min(judged_us).checked_sub(u64::from(violated_s) * 1_000_000)?;
        }
        let mut sample = self.sample(stats, &stats.total).unwrap_or_default();
        if let Some(values) = sample.values.take().filter(|values| !is_of_requests && self.fits(values.kind())) {
            sample.latency.merge(values.times());
        }
        sample.latency.merge(&ages);
        let figure = sample.figure(self, 0).filter(|figure| !figure.keeps(self.operator, self.limit))?;
        Some((figure, ages.count()))
    }

    /// Whether it limits a latency, and the waits that are left out of the latencies would break that limit.
    #[must_use]
    pub fn is_broken_by_waits(&self, stats: &RunStats) -> bool {
        let rows = || stats.total.omissions.0.iter().filter(|(key, _)| self.applies_to(key)).map(|(_, row)| row);
        let with_waits = Histogram::sum_of(LATENCY_DIGITS, rows().map(|row| &row.with_waits));
        let limit_us = self.latency_limit_us().filter(|_| !with_waits.is_empty());
        let Some((limit_us, sample)) =
            limit_us.and_then(|limit_us| Some((limit_us, self.sample(stats, &stats.total)?)))
        else {
            return false;
        };
        let without_waits = Histogram::sum_of(LATENCY_DIGITS, rows().map(|row| &row.without_waits));
        let replace = |of: &dyn Fn(&Histogram) -> u64| {
            u128::from(of(&sample.latency).saturating_sub(of(&without_waits))) + u128::from(of(&with_waits))
        };
        let over = replace(&|all| all.buckets().filter(|(us, ..)| *us > limit_us).map(|(.., count)| count).sum());
        let count = u128::from(sample.latency.count());
        match self.metric {
            Metric::Percentile(thousandths) => over * 100_000 > count * u128::from(100_000 - thousandths.min(100_000)),
            Metric::Mean => replace(&Histogram::sum_us) > count * u128::from(limit_us),
            Metric::Max => over > 0,
            _ => over >= count,
        }
    }

    /// What was measured at those of some endpoints that the target names: at all requests without a target, at transactions
    /// only where no request has the name; and of the custom metric of that name. `None` if the name has not occurred since the
    /// start of the statistics, and need not be that of a metric.
    pub(super) fn sample(&self, stats: &RunStats, measured: &Measurements) -> Option<Sample> {
        let is_named = |key: &EndpointKey| self.applies_to(key);
        let names = || stats.total.endpoints.keys().chain(stats.total.omissions.0.keys());
        let occurs = |kind: &EndpointKind| names().any(|key| key.kind == *kind && is_named(key));
        let kind = match self.target {
            None => Some(EndpointKind::Request),
            Some(_) => [EndpointKind::Request, EndpointKind::Group].into_iter().find(occurs),
        };
        let name = self.target.as_deref().unwrap_or_default();
        if kind.is_none() && !self.is_custom() && stats.total.find_metric(name).is_none() {
            return None;
        }
        let unsent = measured.omissions.count_unsent(|key| Some(key.kind) == kind && is_named(key));
        let mut sample = Sample { values: measured.find_metric(name), unsent, ..Sample::default() };
        let mut latencies = Vec::new();
        for (_, measured) in measured.endpoints.iter().filter(|(key, _)| Some(key.kind) == kind && is_named(key)) {
            sample.requests = sample.requests.saturating_add(measured.requests());
            sample.failures = sample.failures.saturating_add(measured.failures());
            latencies.extend(measured.latencies());
        }
        sample.latency = Histogram::sum_of(LATENCY_DIGITS, latencies);
        Some(sample)
    }
}

impl Default for Sample {
    fn default() -> Self {
        Self { requests: 0, failures: 0, latency: Histogram::new(LATENCY_DIGITS), values: None, unsent: 0 }
    }
}

impl Sample {
    /// Takes out the counts of one of so many seconds.
    pub(super) fn take_counts(&mut self, seconds: u64) -> Self {
        let [requests, failures, unsent] = [self.requests, self.failures, self.unsent].map(|count| count / seconds);
        let share = Self { requests, failures, unsent, ..Self::default() };
        self.count_less(&share);
        share
    }

    /// Adds other requests.
    pub(super) fn merge(&mut self, other: &Self) {
        self.requests = self.requests.saturating_add(other.requests);
        self.failures = self.failures.saturating_add(other.failures);
        self.unsent = self.unsent.saturating_add(other.unsent);
        self.latency.merge(&other.latency);
        if let Some(values) = &other.values {
            self.values.get_or_insert_with(|| MetricValues::new(values.kind())).merge(values);
        }
    }

    /// Takes requests out of the counts again. Their latencies stay.
    fn count_less(&mut self, other: &Self) {
        self.requests = self.requests.saturating_sub(other.requests);
        self.failures = self.failures.saturating_sub(other.failures);
        self.unsent = self.unsent.saturating_sub(other.unsent);
        if let (Some(values), Some(other)) = (&mut self.values, &other.values) {
            values.subtract_sum(other);
        }
    }

    /// Keeps the counts alone.
    pub(super) fn forget_latencies(&mut self) {
        self.latency = Self::default().latency;
        self.values.iter_mut().for_each(MetricValues::forget_distribution);
    }

    /// The value for requests that finished within `width_us`; `None` if there is no data.
    fn figure(&self, threshold: &Threshold, width_us: u64) -> Option<Fraction> {
        let values = self.values.as_ref().filter(|values| threshold.fits(values.kind()));
        if threshold.is_custom() || (values.is_some() && self.requests == 0) {
            return threshold.custom_figure(values, width_us);
        }
        let (latency, failures) = (&self.latency, self.failures.saturating_add(self.unsent));
        let per_s = |count| Fraction::from_share(count, 1_000_000_000_000, width_us);
        match threshold.metric {
            Metric::Percentile(thousandths) => {
                latency.quantile_us(f64::from(thousandths) / 100_000.0).map(Fraction::whole)
            }
            Metric::Mean => Fraction::from_share(latency.sum_us(), 1, latency.count()),
            Metric::Min => latency.min_us().map(Fraction::whole),
            Metric::Max => latency.max_us().map(Fraction::whole),
            Metric::FailRatio => Fraction::from_share(failures, 1_000_000, self.requests.saturating_add(self.unsent)),
            Metric::Rps => per_s(self.requests),
            Metric::FailuresPerS => per_s(failures),
            Metric::Requests => Some(Fraction::whole(self.requests)),
            Metric::Failures => Some(Fraction::whole(failures)),
            Metric::MissedArrivals | Metric::Count | Metric::Sum | Metric::Value | Metric::Rate | Metric::Script(_) => {
                None
            }
        }
    }
}

/// Whether a target names an endpoint: its name, or its method and its name.
fn names(key: &EndpointKey, target: &str) -> bool {
    let with_method = || target.strip_prefix(&*key.method).and_then(|rest| rest.strip_prefix(' '));
    *key.name == *target || with_method() == Some(&key.name)
}
