//! Thresholds that a script defines on its own metrics. Values and rules follow the script's program, so that both
//! reach the same verdict.

use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues};
use akrida_model::stats::run::RunStats;
use serde::{Deserialize, Serialize};

use super::measure::{Fraction, Observations};
use super::result::{Reason, ThresholdResult, Verdict};
use super::{Metric, Operator, Threshold};

/// How often a threshold that aborts is checked.
pub(super) const ABORT_CHECK_EVERY_S: u64 = 2;

/// A statistic of a metric.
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
    /// The value as a numerator and a denominator; `None` if the metric is empty.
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

impl Threshold {
    /// Whether a script has defined it.
    #[must_use]
    pub fn is_of_script(&self) -> bool {
        matches!(self.metric, Metric::Script(_))
    }

    /// Whether it would be decided otherwise if each value of its metric were off by what rounding to millionths can cost.
    #[must_use]
    pub fn depends_on_rounding(&self, stats: &RunStats, duration_us: u64) -> bool {
        let decide = || {
            let (Metric::Script(aggregate), name) = (self.metric, self.target.as_ref()?) else { return None };
            let values = stats.total.metrics.0.get(name)?;
            let (Fixed(value), denominator) = aggregate.compute(values, duration_us)?;
            let count = i128::from(values.count());
            // Each value is off by half a millionth at most, so all is counted in halves.
            let error = match aggregate {
                Aggregate::Count if values.kind() != MetricKind::Counter => 0,
                Aggregate::Count | Aggregate::Share | Aggregate::Mean => count,
                Aggregate::PerSecond => count.saturating_mul(1_000_000),
                Aggregate::Value | Aggregate::Min | Aggregate::Max | Aggregate::Quantile(_) => 1,
            };
            let bound =
                |error| Fraction::new(value.saturating_mul(2).saturating_add(error), denominator.checked_mul(2)?);
            Some(is_limit_between(self, bound(-error)?, bound(error)?) && error > 0)
        };
        decide() == Some(true)
    }
}

fn measure(threshold: &Threshold, stats: &RunStats, duration_us: u64) -> Option<Fraction> {
    let Metric::Script(aggregate) = threshold.metric else { return None };
    let (numerator, denominator) =
        aggregate.compute(stats.total.metrics.0.get(threshold.target.as_ref()?)?, duration_us)?;
    Fraction::new(numerator.0, denominator)
}

/// Some workers have reported beyond `complete_s`. A rate gets the duration with which that causes no abort.
pub(super) fn measure_so_far(threshold: &Threshold, stats: &RunStats, complete_s: u64) -> Option<Fraction> {
    let is_upper_bound = matches!(threshold.operator, Operator::Less | Operator::LessOrEqual);
    let complete_us = complete_s.saturating_mul(1_000_000);
    // The load of one segment may have ended while others go on, at times without an active VU.
    let has_load_ended = match stats.total.script.ended_loads as usize {
        // Nothing counts them before cluster version 8.
        0 => stats.users() == 0,
        ended => ended >= stats.workers.len(),
    };
    let shortest_us = if has_load_ended { stats.total.script.limit_to_load_us(complete_us) } else { complete_us };
    let load_us = if is_upper_bound { stats.until_us } else { shortest_us };
    measure(threshold, stats, load_us.saturating_add(stats.total.script.hooks_us))
}

/// Whether the exact quantile may be on either side of the limit.
fn is_within_rounding(threshold: &Threshold, stats: &RunStats) -> Option<bool> {
    let Metric::Script(Aggregate::Quantile(ppm)) = threshold.metric else { return None };
    let [low, high] = stats.total.metrics.0.get(threshold.target.as_ref()?)?.bound_quantile(ppm)?;
    Some(low != high && is_limit_between(threshold, Fraction::new(low.0, 1)?, Fraction::new(high.0, 1)?))
}

/// Whether some values between two bounds keep a threshold, and others do not.
fn is_limit_between(threshold: &Threshold, low: Fraction, high: Fraction) -> bool {
    let limit = threshold.limit;
    match threshold.operator {
        Operator::Equal | Operator::NotEqual => {
            low.keeps(Operator::LessOrEqual, limit) && high.keeps(Operator::GreaterOrEqual, limit)
        }
        operator => low.keeps(operator, limit) != high.keeps(operator, limit),
    }
}

/// Without samples a ratio passes, and any other statistic is 0.
pub(super) fn judge(threshold: &Threshold, figures: &Observations<'_>) -> ThresholdResult {
    let measured = measure(threshold, figures.stats, figures.until_us);
    let figure = measured.or(Fraction::new(0, 1).filter(|_| threshold.metric != Metric::Script(Aggregate::Share)));
    let is_kept = figure.is_none_or(|figure| figure.keeps(threshold.operator, threshold.limit));
    let rounding = (is_within_rounding(threshold, figures.stats) == Some(true)).then_some(Reason::WithinRounding);
    ThresholdResult {
        text: threshold.text.clone(),
        verdict: if is_kept { Verdict::Passed } else { Verdict::Failed },
        observed: measured.map(|figure| figure.rounded(threshold.limit)),
        violation: None,
        reason: measured.map_or(Some(Reason::NoSamples), |_| rounding),
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::WorkerId;
    use akrida_model::stats::delta::Interval;
    use akrida_model::stats::run::MergedIntervals;

    use super::*;
    use crate::threshold::Judged;
    use crate::threshold::quantity::Quantity;

    /// Whether 100 iterations are over 20 a second after 10 s, if so many of two segments ended after 2 s.
    fn keeps_rate(ended_loads: u32) -> bool {
        let (mut stats, mut intervals) = (RunStats::default(), MergedIntervals::default());
        for number in 0..2 {
            let mut interval = Interval { from_us: 9_000_000, to_us: 10_000_000, ..Interval::default() };
            let mut values = MetricValues::new(MetricKind::Counter);
            values.record(Fixed::whole(50), 0);
            interval.measurements.metrics.0.insert("iterations".into(), values);
            let script = &mut interval.measurements.script;
            if number < ended_loads {
                (script.load_end_us, script.ended_loads) = (Some(2_000_000), 1);
            }
            intervals.add(&WorkerId(number.to_string().into()), &interval);
        }
        stats.merge(&intervals);
        let threshold = Threshold {
            text: "iterations: rate>20".into(),
            metric: Metric::Script(Aggregate::PerSecond),
            target: Some("iterations".into()),
            operator: Operator::Greater,
            limit: Quantity::decimal(Fixed::whole(20)),
            judged: Judged::Continuously,
            abort: true,
            after_s: 0,
        };
        measure_so_far(&threshold, &stats, 10).expect("has samples").keeps(threshold.operator, threshold.limit)
    }

    #[test]
    fn the_clock_of_a_rate_stops_only_when_all_segments_have_ended() {
        assert_eq!([0, 1, 2].map(keeps_rate), [false, false, true]);
    }
}
