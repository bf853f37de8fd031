//! Thresholds that a run has to keep, as data.
//!
//! A threshold is written as `p95(/products/[id]) < 300ms for 30s` ([`parse`]). It is judged on merged statistics alone,
//! once a second behind the watermark and finally at the end of the run ([`evaluate`]), so that every master comes to
//! the same verdict. Limits are whole numbers of small units and comparisons are exact: nothing here is a float.

mod builtin;
pub mod coverage;
pub mod custom;
pub mod evaluate;
mod measure;
pub mod parse;
pub mod quantity;
pub mod result;
pub mod script;
mod seconds;
pub mod without_samples;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use akrida_model::limits::{WATERMARK_WAIT, WATERMARK_WAIT_MAX};
use quantity::{Quantity, Unit};
use serde::{Deserialize, Serialize};

/// A condition that a run has to meet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Threshold {
    /// The expression as it was written.
    pub text: Arc<str>,
    /// What is measured.
    pub metric: Metric,
    /// What it is measured of: the name of requests or of a transaction, possibly with the method in front (`GET /a`,
    /// `GROUP checkout`); all requests when `None`.
    pub target: Option<Arc<str>>,
    /// How the observed value is compared with the limit.
    pub operator: Operator,
    /// The limit, in the unit of the metric.
    pub limit: Quantity,
    pub judged: Judged,
    /// Whether the run is stopped as soon as the threshold has failed.
    pub abort: bool,
    /// Seconds since the start of the statistics in which nothing is judged.
    pub after_s: u32,
}

/// When a threshold is judged, and on what.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Judged {
    /// On everything that the run measured, at its end.
    AtEnd,
    /// On everything measured so far, every second, and at the end.
    Continuously,
    /// On the current window (`limits::CURRENT_WINDOW`), every second: it fails once it was violated for so many seconds
    /// without a break.
    Sustained {
        /// So many seconds, at least 1.
        violated_s: u32,
    },
}

/// The statistic that a threshold checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Metric {
    /// A percentile of the latencies, in thousandths of a percent (99 900 is p99.9), as `Histogram::quantile_us`.
    Percentile(u32),
    /// The mean latency.
    Mean,
    /// The shortest latency.
    Min,
    /// The longest latency.
    Max,
    /// Failed requests among all.
    FailRatio,
    /// Requests per second.
    Rps,
    /// Failed requests per second.
    FailuresPerS,
    /// Requests, failed ones included.
    Requests,
    /// Failed requests.
    Failures,
    /// Arrivals of an open model that were planned and not started.
    MissedArrivals,
    /// The total of a counter, or the number of values of another custom metric.
    Count,
    /// The sum of the values of a custom metric.
    Sum,
    /// The last value of a gauge.
    Value,
    /// The ratio of a rate metric, or a counter's increase per second; the unit of the limit determines which.
    Rate,
    /// A statistic of a metric that a script recorded itself, evaluated by the rules in [`script`].
    #[serde(rename = "K6")]
    Script(script::Aggregate),
}

/// How an observed value must compare with the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operator {
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
    /// `==`
    Equal,
    /// `!=`, which only scripts have.
    NotEqual,
}

impl Threshold {
    /// Whether the threshold needs per-second data during the run, and not only the cumulative totals.
    fn needs_seconds(&self) -> bool {
        match self.judged {
            Judged::AtEnd => false,
            Judged::Continuously => self.is_per_second(),
            Judged::Sustained { .. } => true,
        }
    }

    fn is_per_second(&self) -> bool {
        self.limit.unit == Unit::MillionthsPerSecond
    }

    /// How long a second waits for a worker that does not report, until it is judged without that worker. Rates and counts
    /// are lower then, and seem to violate a limit that they have to reach.
    fn wait_max(&self) -> Duration {
        // Over the whole run, counts are judged by what they may still become.
        let adds_up = self.is_per_second()
            || matches!(
                self.metric,
                Metric::Sum | Metric::Script(script::Aggregate::Count | script::Aggregate::PerSecond)
            )
            || self.metric.is_count() && self.judged != Judged::Continuously;
        let has_to_be_high = match self.operator {
            Operator::Greater | Operator::GreaterOrEqual => true,
            Operator::Equal => self.limit.value > 0,
            Operator::Less | Operator::LessOrEqual | Operator::NotEqual => false,
        };
        if adds_up && has_to_be_high { WATERMARK_WAIT_MAX } else { WATERMARK_WAIT }
    }
}

impl Metric {
    /// The unit of the metric's values and limits, unless a custom metric has another.
    #[must_use]
    pub fn unit(self) -> Unit {
        match self {
            Self::Percentile(_) | Self::Mean | Self::Min | Self::Max => Unit::Microseconds,
            Self::FailRatio | Self::Rate => Unit::PartsPerMillion,
            Self::Rps | Self::FailuresPerS => Unit::MillionthsPerSecond,
            Self::Requests | Self::Failures | Self::MissedArrivals => Unit::Count,
            Self::Count | Self::Sum | Self::Value | Self::Script(_) => Unit::Decimal { is_negative: false, places: 0 },
        }
    }

    fn is_count(self) -> bool {
        matches!(self, Self::Requests | Self::Failures | Self::Count)
    }

    /// Whether a threshold on this metric limits failed requests.
    #[must_use]
    pub fn is_of_failures(self) -> bool {
        matches!(self, Self::FailRatio | Self::FailuresPerS | Self::Failures)
    }

    /// Whether the value for a whole run can only grow.
    #[must_use]
    pub fn only_grows(self) -> bool {
        self.is_count() || self == Self::Max
    }
}

impl fmt::Display for Threshold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
