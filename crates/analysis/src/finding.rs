//! What a finding consists of, whether it is about one run or a comparison.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::estimates::Figure;

/// A smaller difference in latency is no finding.
pub(crate) const DIFFERENCE_MIN_US: f64 = 2_000.0;

/// A statement that the data supports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Finding {
    /// The category of the finding, for programs.
    pub kind: FindingKind,
    /// The finding in words.
    pub text: String,
    /// The chart or table that shows it.
    pub evidence: Evidence,
    /// The request, transaction, metric or worker that it is about.
    pub subject: Option<String>,
    /// The endpoints and the time of a slow or failing period, in a few words.
    #[serde(default)]
    pub headline: Option<String>,
    /// The start of that period, in seconds since the start of the run.
    #[serde(default)]
    pub from_s: Option<u64>,
    /// Its end.
    #[serde(default)]
    pub to_s: Option<u64>,
    /// Up to 20 of its endpoints, the most affected first.
    #[serde(default)]
    pub endpoints: Vec<AffectedEndpoint>,
}

/// An endpoint that was slow or failing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AffectedEndpoint {
    pub method: String,
    pub name: String,
}

impl Finding {
    /// One that is about no period.
    #[must_use]
    pub fn new(kind: FindingKind, text: String, evidence: Evidence, subject: Option<String>) -> Self {
        Self { kind, text, evidence, subject, headline: None, from_s: None, to_s: None, endpoints: Vec::new() }
    }
}

/// A kind of finding.
// Clients of earlier releases reject a run that has any other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FindingKind {
    Regression,
    Errors,
    Saturation,
    Phase,
    Worker,
    Drift,
}

/// A part of the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Evidence {
    Throughput,
    Latency,
    Failures,
    Phases,
    Workers,
    Comparison,
}

pub(crate) fn format_us(us: f64) -> String {
    Figure::P50Us.format(us)
}
