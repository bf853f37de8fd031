//! The results of thresholds.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::parse::{Options, parse};
use super::quantity::Quantity;

/// The verdict on one threshold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThresholdResult {
    /// The threshold as it was written.
    pub text: Arc<str>,
    /// Whether it was kept.
    pub verdict: Verdict,
    /// The deciding value: that of the whole run or, with `for`, that of the window in which the threshold failed, or
    /// else of the window that came closest to the limit or exceeded it most.
    pub observed: Option<Quantity>,
    /// When it failed in the course of the run.
    pub violation: Option<Violation>,
    /// Why the observed value is missing or inexact.
    pub reason: Option<Reason>,
}

/// Why an observed value is missing or inexact. It is sent as the text by which releases before 0.5.0 know it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    /// The metric of a script is empty.
    #[serde(rename = "no samples")]
    NoSamples,
    /// A script's program may decide otherwise.
    #[serde(rename = "within 0.1 % of its limit, which the rounded samples cannot tell apart")]
    WithinRounding,
    /// No decision depends on it.
    #[serde(untagged)]
    Other(Arc<str>),
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoSamples => "no samples",
            Self::WithinRounding => "within 0.1 % of its limit, which the rounded samples cannot tell apart",
            Self::Other(text) => text,
        })
    }
}

/// Whether a threshold was kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// It was kept.
    Passed,
    /// It was not.
    Failed,
    /// It was not, and the run was stopped because of it.
    Aborted,
    /// There was no data to evaluate.
    NoData,
}

/// When a threshold was violated, in seconds of plan time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// Violated since then without a break.
    pub since_s: u64,
    /// Failed then.
    pub failed_at_s: u64,
}

impl Verdict {
    /// Whether the threshold lets the run pass. One without data does not: an unmeasured limit does not count as met.
    #[must_use]
    pub fn is_kept(self) -> bool {
        self == Self::Passed
    }

    /// In words.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Aborted => "aborted the run",
            Self::NoData => "no data",
        }
    }
}

impl ThresholdResult {
    /// The observed value, rounded unless it could then not be told from the limit.
    #[must_use]
    pub fn format_observed(&self) -> Option<String> {
        let (observed, limit) = (self.observed?, parse(&self.text, Options::default()).map(|parsed| parsed.limit));
        let rounded = observed.format_rounded();
        let is_ambiguous = limit.is_ok_and(|limit| limit != observed && limit.format_rounded() == rounded);
        Some(if is_ambiguous { observed.to_string() } else { rounded })
    }
}

/// `p95(/a) < 300ms for 30s: failed, was 412 ms, violated from 61s to 91s`
impl fmt::Display for ThresholdResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.text, self.verdict.as_str())?;
        if let Some(observed) = self.format_observed() {
            write!(f, ", was {observed}")?;
        }
        if let Some(Violation { since_s, failed_at_s }) = self.violation {
            write!(f, ", violated from {since_s}s to {failed_at_s}s")?;
        }
        if let Some(reason) = &self.reason {
            write!(f, ", {reason}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::threshold::quantity::Unit;

    #[test]
    fn a_value_is_rounded_unless_that_hides_why_it_failed() {
        let format = |us| {
            let (text, observed) = ("max <= 300ms".into(), Some(Unit::Microseconds.to_quantity(us)));
            ThresholdResult { text, verdict: Verdict::Failed, observed, violation: None, reason: None }
                .format_observed()
        };
        assert_eq!([1_258_495, 300_040].map(format).map(Option::unwrap), ["1,258 ms", "300.04ms"]);
    }
}
