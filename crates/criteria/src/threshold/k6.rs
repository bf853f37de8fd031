//! Thresholds of k6 scripts, with k6's syntax and rules.

use std::time::Duration;

use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues};
use akrida_model::stats::run::RunStats;
use serde::{Deserialize, Serialize};

use super::measure::{Fraction, Observations};
use super::quantity::Quantity;
use super::result::{ThresholdResult, Verdict};
use super::{Judged, Metric, Operator, Threshold};

/// How often k6 looks whether to abort.
pub(super) const ABORT_CHECK_EVERY_S: u64 = 2;

/// The reason in the result of a threshold whose metric is empty.
pub const NO_SAMPLES: &str = "no samples";

/// A figure of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Aggregate {
    /// A counter's sum, or the number of a trend's values.
    Count,
    /// `rate` of a counter.
    PerSecond,
    /// `rate` of a rate.
    Share,
    /// A gauge's last value.
    Value,
    /// `avg`.
    Mean,
    /// `min`.
    Min,
    /// `max`.
    Max,
    /// `med` or `p(N)`, in parts per million.
    Quantile(u32),
}

impl Aggregate {
    /// Reads a word such as `avg` or `p(99.9)`.
    #[must_use]
    pub fn parse(word: &str, is_counter: bool) -> Option<Self> {
        Some(match word {
            "count" => Self::Count,
            "rate" if is_counter => Self::PerSecond,
            "rate" => Self::Share,
            "value" => Self::Value,
            "avg" => Self::Mean,
            "min" => Self::Min,
            "max" => Self::Max,
            "med" => Self::Quantile(500_000),
            _ => {
                let percent: Fixed = word.strip_prefix("p(")?.strip_suffix(')')?.parse().ok()?;
                Self::Quantile(u32::try_from(percent.0 / 100).ok().filter(|ppm| *ppm <= 1_000_000)?)
            }
        })
    }

    /// The figure as a numerator and a denominator, unless the metric is empty.
    #[must_use]
    pub fn compute(self, values: &MetricValues, duration_us: u64) -> Option<(Fixed, u64)> {
        let last = values.last()?;
        Some(match self {
            Self::Count if values.kind() == MetricKind::Counter => (values.sum(), 1),
            Self::Count => (Fixed::whole(values.count()), 1),
            Self::PerSecond => (Fixed(values.sum().0.saturating_mul(1_000_000)), duration_us.max(1)),
            Self::Share | Self::Mean => (values.sum(), values.count()),
            Self::Value => (last, 1),
            Self::Min => (values.min()?, 1),
            Self::Max => (values.max()?, 1),
            Self::Quantile(ppm) => (values.interpolate(ppm)?, 1),
        })
    }
}

/// Reads an expression such as `p(95)<200` on a metric, whose name may have tags.
///
/// # Errors
/// If it is none, or its limit cannot be represented.
pub fn parse(
    metric: &str,
    expression: &str,
    is_counter: bool,
    abort_after: Option<Duration>,
) -> Result<Threshold, String> {
    let text = format!("{metric}: {expression}");
    let invalid = |expected: &str| format!("threshold `{text}`: expected {expected}");
    let is_sign = |character| "<>=!".contains(character);
    let (word, rest) = expression.split_at(expression.find(is_sign).unwrap_or(0));
    let number = rest.trim_start_matches(is_sign);
    let operator = match &rest[..rest.len() - number.len()] {
        "<" => Operator::Less,
        "<=" => Operator::LessOrEqual,
        ">" => Operator::Greater,
        ">=" => Operator::GreaterOrEqual,
        "==" | "===" => Operator::Equal,
        "!=" => Operator::NotEqual,
        _ => return Err(invalid("<, <=, >, >=, ==, === or !=")),
    };
    let aggregate = Aggregate::parse(word.trim(), is_counter)
        .ok_or_else(|| invalid("count, rate, value, avg, min, med, max or p(0) to p(100)"))?;
    let limit = number.parse().ok().filter(|limit: &Fixed| limit.0 != 0 || number.trim().parse() == Ok(0.0));
    Ok(Threshold {
        limit: Quantity::decimal(limit.ok_or_else(|| invalid("a finite limit, in steps of 0.000001"))?),
        text: text.into(),
        metric: Metric::K6(aggregate),
        target: Some(metric.into()),
        operator,
        judged: if abort_after.is_some() { Judged::Continuously } else { Judged::AtEnd },
        abort: abort_after.is_some(),
        after_s: abort_after.map_or(0, |delay| u32::try_from(delay.as_secs() + 1).unwrap_or(u32::MAX)),
    })
}

impl Threshold {
    /// Whether a k6 script has defined it.
    #[must_use]
    pub fn is_of_k6(&self) -> bool {
        matches!(self.metric, Metric::K6(_))
    }
}

fn measure(threshold: &Threshold, stats: &RunStats, duration_us: u64) -> Option<Fraction> {
    let Metric::K6(aggregate) = threshold.metric else { return None };
    let (numerator, denominator) =
        aggregate.compute(stats.total.metrics.0.get(threshold.target.as_ref()?)?, duration_us)?;
    Fraction::new(numerator.0, denominator)
}

/// Some workers have reported beyond `complete_s`. A rate gets the duration with which that causes no abort.
pub(super) fn measure_so_far(threshold: &Threshold, stats: &RunStats, complete_s: u64) -> Option<Fraction> {
    let is_upper_bound = matches!(threshold.operator, Operator::Less | Operator::LessOrEqual);
    measure(threshold, stats, if is_upper_bound { stats.until_us } else { complete_s.saturating_mul(1_000_000) })
}

/// Without samples a share passes, and any other figure is 0.
pub(super) fn judge(threshold: &Threshold, figures: &Observations<'_>) -> ThresholdResult {
    let measured = measure(threshold, figures.stats, figures.until_us);
    let figure = measured.or(Fraction::new(0, 1).filter(|_| threshold.metric != Metric::K6(Aggregate::Share)));
    let is_kept = figure.is_none_or(|figure| figure.keeps(threshold.operator, threshold.limit));
    ThresholdResult {
        text: threshold.text.clone(),
        verdict: if is_kept { Verdict::Passed } else { Verdict::Failed },
        observed: measured.map(|figure| figure.rounded(threshold.limit)),
        violation: None,
        reason: measured.is_none().then(|| NO_SAMPLES.into()),
    }
}
