//! Thresholds on custom metrics: their limits, which metrics they fit, and their observed values.
//!
//! The expression alone determines what a threshold applies to. A limit without a unit, `count`, `sum`, `value` and
//! `rate` are valid only for a custom metric. A duration applies to requests, and to a stream's trend only if no
//! request has the name.

use akrida_model::stats::metrics::builtin::{Builtin, PREFIX};
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricKinds, MetricValues, StreamMetric, is_metric_name};
use akrida_text::excerpt::shown;
use akrida_text::likeness::closest;

use super::measure::Fraction;
use super::parse::{limit_of, ratio_ppm};
use super::quantity::{Quantity, Unit};
use super::{Metric, Threshold};

/// What only custom metrics have.
const NAMED: [(&str, Metric); 4] =
    [("count", Metric::Count), ("sum", Metric::Sum), ("value", Metric::Value), ("rate", Metric::Rate)];

/// The metric of this name, if the target may be a custom metric.
pub(super) fn metric(word: &str, target: &str) -> Option<Metric> {
    let may_be_custom = is_metric_name(target) || StreamMetric::split(target).is_some() || target.starts_with(PREFIX);
    NAMED.into_iter().find(|(name, _)| may_be_custom && *name == word).map(|(_, metric)| metric)
}

/// The limit of a threshold on a custom metric; `None` if it is one on requests.
pub(super) fn limit(metric: Metric, target: &str, text: &str) -> Option<Result<Quantity, String>> {
    let is_event_rate = matches!(StreamMetric::split(target), Some((StreamMetric::EventsPerS, _)));
    let number = text.strip_suffix("/s").filter(|_| is_event_rate).unwrap_or(text).parse().map(Quantity::decimal);
    match metric {
        Metric::Rate if text.ends_with("/s") => {
            Some(limit_of(text, Unit::MillionthsPerSecond).map(|value| Unit::MillionthsPerSecond.to_quantity(value)))
        }
        Metric::Rate => Some(
            ratio_ppm(text)
                .map(|value| Unit::PartsPerMillion.to_quantity(value))
                .map_err(|reason| format!("{reason}; the rate of a counter is written as 5/s")),
        ),
        Metric::Count | Metric::Sum | Metric::Value => {
            Some(number.map_err(|_| format!("invalid limit {text:?}: expected a number, such as 100 or -2.5")))
        }
        _ if metric.is_of_distribution() && (is_metric_name(target) || is_event_rate) => number.ok().map(Ok),
        _ => None,
    }
}

impl Metric {
    fn is_of_distribution(self) -> bool {
        matches!(self, Self::Percentile(_) | Self::Mean | Self::Min | Self::Max)
    }
}

impl Threshold {
    /// Whether it can only be about a custom metric.
    #[must_use]
    pub fn is_custom(&self) -> bool {
        self.metric == Metric::Rate || matches!(self.limit.unit, Unit::Decimal { .. })
    }

    /// Checks it against the metrics that a scenario declares.
    ///
    /// # Errors
    /// If it needs a metric that is not declared, or asks for what its metric does not have.
    pub fn check_metric(&self, declared: &MetricKinds) -> Result<(), String> {
        // A script's program has checked its own.
        let Some(name) = self.target.as_deref().filter(|_| !self.is_of_script()) else { return Ok(()) };
        self.check_builtin(name)?;
        let known = declared.get(name).copied().or_else(|| Builtin::find(name).map(Builtin::kind));
        let kind = match (StreamMetric::split(name), known) {
            (None, Some(kind)) => kind,
            _ if !self.is_custom() => return Ok(()),
            (Some((metric, _)), _) => metric.kind(),

            (None, None) => {
                let of_requests = match self.metric {
                    Metric::Count => "; requests are counted by `requests`",
                    Metric::Rate => "; the rate of requests is `rps`",
                    Metric::Sum | Metric::Value => "",
                    _ => "; the limit of a latency needs a unit, such as 300ms",
                };
                return Err(format!("{}{of_requests}", undeclared(name, declared)));
            }
        };
        let allowed = match kind {
            MetricKind::Counter => "count with a number, or rate with a limit such as 5/s",
            MetricKind::Rate => "rate with a share such as 95%, or count with a number",
            MetricKind::Gauge => "value, min, max or count, with a number without a unit",
            MetricKind::Trend => "a percentile, median, mean, min, max, sum or count, with a number without a unit",
            MetricKind::Time => "a percentile, median, mean, min or max with a duration, or count with a number",
        };
        if self.fits(kind) { Ok(()) } else { Err(format!("`{name}` is a {}; allowed: {allowed}", kind.as_str())) }
    }

    /// Whether a metric of this kind provides the threshold's statistic, in the unit of its limit.
    pub(super) fn fits(&self, kind: MetricKind) -> bool {
        match (kind, self.metric, self.limit.unit) {
            (_, Metric::Count, _)
            | (MetricKind::Counter | MetricKind::Trend, Metric::Sum, _)
            | (MetricKind::Counter, Metric::Rate, Unit::MillionthsPerSecond)
            | (MetricKind::Rate, Metric::Rate, Unit::PartsPerMillion)
            | (MetricKind::Gauge, Metric::Value | Metric::Min | Metric::Max, Unit::Decimal { .. }) => true,
            (MetricKind::Trend, metric, Unit::Decimal { .. }) | (MetricKind::Time, metric, Unit::Microseconds) => {
                metric.is_of_distribution()
            }
            _ => false,
        }
    }

    /// The statistic of the values recorded during `width_us`, in millionths. Without values, additive statistics are
    /// 0.
    pub(super) fn custom_figure(&self, values: Option<&MetricValues>, width_us: u64) -> Option<Fraction> {
        let sum = values.map_or(0, |values| values.sum().0);
        let value = match self.metric {
            Metric::Rate if self.is_per_second() => return Fraction::new(sum.saturating_mul(1_000_000), width_us),
            Metric::Rate | Metric::Mean => return Fraction::new(sum, values?.count()),
            Metric::Count => match values {
                Some(values) if values.kind() != MetricKind::Counter => Fixed::whole(values.count()),
                _ => Fixed(sum),
            },
            Metric::Sum => Fixed(sum),
            Metric::Value => values?.last()?,
            Metric::Min => values?.min()?,
            Metric::Max => values?.max()?,
            Metric::Percentile(thousandths) => values?.percentile(thousandths)?,
            _ => return None,
        };
        Fraction::new(value.0, 1)
    }
}

/// The error for a name that is not among the declared metrics.
#[must_use]
pub fn undeclared(name: &str, declared: &MetricKinds) -> String {
    let names: Vec<&str> = declared.keys().map(|name| &**name).filter(|name| is_metric_name(name)).collect();
    let hint = match closest(name, names.iter().copied()) {
        _ if Builtin::short_names().any(|short| short == name) => format!("the built-in one is `{PREFIX}{name}`"),
        Some(meant) => format!("did you mean `{meant}`?"),
        None if names.is_empty() => "declare it under `metrics`".to_owned(),
        None => format!("declared under `metrics`: {}", names.join(", ")),
    };
    format!("undeclared metric `{}` ({hint})", shown(name))
}

#[cfg(test)]
mod tests;
