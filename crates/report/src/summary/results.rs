//! How a run was judged: its verdict, validity, thresholds and capacity search.

use std::sync::Arc;

use akrida_criteria::search::step::Step;
use akrida_criteria::threshold;
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_criteria::threshold::quantity::{self, Quantity};
use akrida_criteria::threshold::result::{self, ThresholdResult};
use akrida_model::stats::metrics::Fixed;
use akrida_results::view::search::{Outcome, SearchView, cause};
use akrida_results::{validity, verdict};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Number;

use super::checks::{Check, Evidence};
use crate::search;

#[derive(Serialize, JsonSchema)]
pub(super) struct RunVerdict<'v> {
    /// Whether the exit code is 0.
    passed: bool,
    /// The exit code of the run.
    exit_code: u8,
    /// Why it has failed.
    reasons: Vec<String>,
    /// What would fail it under a stricter gate.
    warnings: Vec<String>,
    /// The five kinds of evidence; none for a run that started before all masters had version 0.4.0.
    #[schemars(extend("optional" = true))]
    accounts: Vec<Evidence>,
    /// What was checked: at most 20 of one code and status.
    #[schemars(extend("optional" = true))]
    checks: Vec<Check<'v>>,
}

impl<'v> RunVerdict<'v> {
    pub(super) fn new(verdict: &'v verdict::Verdict, exit_code: u8) -> Self {
        Self {
            passed: verdict.has_passed(),
            exit_code,
            reasons: verdict.reasons.clone(),
            warnings: verdict.warnings.clone(),
            accounts: verdict.evidence.iter().map(Evidence::new).collect(),
            checks: verdict.checks.iter().map(Check::new).collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Validity {
    verdict: Verdict,
    reasons: Vec<Reason>,
}

impl Validity {
    pub(super) fn new(validity: &validity::Validity) -> Self {
        let reasons = validity.reasons.iter().cloned();
        Self {
            verdict: Verdict::new(validity.verdict),
            reasons: reasons.map(|(weight, reason)| Reason { verdict: Verdict::new(weight), reason }).collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
struct Reason {
    verdict: Verdict,
    reason: String,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
enum Verdict {
    Valid,
    Degraded,
    Invalid,
}

impl Verdict {
    fn new(verdict: validity::Verdict) -> Self {
        match verdict {
            validity::Verdict::Valid => Self::Valid,
            validity::Verdict::Degraded => Self::Degraded,
            validity::Verdict::Invalid => Self::Invalid,
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Threshold {
    /// The threshold as it was written.
    text: Arc<str>,
    /// `aborted`: it failed and stopped the run. `no_data`: there was no data to evaluate.
    verdict: ThresholdVerdict,
    /// The deciding value; null if there was none.
    observed: Option<Number>,
    /// The unit of `observed`: microseconds, a share of the whole (0 to 1), per second, pieces, or a plain number of a
    /// custom metric.
    unit: Option<Unit>,
    /// When it failed in the course of the run, in seconds since the run began.
    violation: Option<Violation>,
    /// Why there is no observed value.
    reason: Option<Arc<str>>,
    /// The threshold's limit: `metric` as it was written, `of` the endpoint or null for all requests, `value` in
    /// `unit`.
    #[schemars(extend("optional" = true))]
    limit: Option<Limit>,
}

impl Threshold {
    pub(super) fn new(result: &ThresholdResult) -> Self {
        let (observed, unit) = result.observed.map(split_quantity).unzip();
        Self {
            text: result.text.clone(),
            verdict: match result.verdict {
                result::Verdict::Passed => ThresholdVerdict::Passed,
                result::Verdict::Failed => ThresholdVerdict::Failed,
                result::Verdict::Aborted => ThresholdVerdict::Aborted,
                result::Verdict::NoData => ThresholdVerdict::NoData,
            },
            observed,
            unit,
            violation: result.violation.map(|span| Violation { since_s: span.since_s, failed_at_s: span.failed_at_s }),
            reason: result.reason.as_ref().map(|reason| reason.to_string().into()),
            limit: parse(&result.text, Options::default()).ok().map(Limit::new),
        }
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum ThresholdVerdict {
    Passed,
    Failed,
    Aborted,
    NoData,
}

#[derive(Serialize, JsonSchema)]
struct Violation {
    /// Violated since then without a break.
    since_s: u64,
    /// When the threshold failed, in seconds of plan time.
    failed_at_s: u64,
}

#[derive(Serialize, JsonSchema)]
struct Limit {
    metric: Arc<str>,
    of: Option<Arc<str>>,
    value: Number,
    unit: Unit,
}

impl Limit {
    fn new(threshold: threshold::Threshold) -> Self {
        let (value, unit) = split_quantity(threshold.limit);
        let metric = threshold.text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.' && c != '_').next();
        Self { metric: metric.unwrap_or_default().into(), of: threshold.target, value, unit }
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Unit {
    Us,
    Ratio,
    PerS,
    Count,
    Number,
}

/// Shares of the whole and rates per second are fractions.
fn split_quantity(quantity: Quantity) -> (Number, Unit) {
    let fraction = |value| Number::from_f64(value).expect("a quotient of integers is finite");
    match quantity.unit {
        quantity::Unit::Microseconds => (quantity.value.into(), Unit::Us),
        quantity::Unit::PartsPerMillion => (fraction(quantity.value as f64 / 1e6), Unit::Ratio),
        quantity::Unit::MillionthsPerSecond => (fraction(quantity.value as f64 / 1e6), Unit::PerS),
        quantity::Unit::Count => (quantity.value.into(), Unit::Count),
        quantity::Unit::Decimal { .. } => (fraction(Fixed(quantity.signed()).to_f64()), Unit::Number),
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Search {
    /// Unless it is `found`, rate_per_s is only a lower bound.
    outcome: SearchOutcome,
    /// The result, for people.
    conclusion: String,
    /// The highest rate that passed.
    rate_per_s: Option<f64>,
    /// The lowest rate above it that failed or was limited by the generator.
    limit_per_s: Option<f64>,
    lowest_per_s: f64,
    highest_per_s: f64,
    step_s: u64,
    /// As a fraction: 0.05 for 5 %.
    precision: f64,
    /// In the order in which they ran.
    steps: Vec<SearchStep>,
}

impl Search {
    pub(super) fn new(search: &SearchView) -> Self {
        let (spec, bracket) = (search.spec, search.bracket());
        Self {
            outcome: match search.outcome {
                Outcome::Running(_) => SearchOutcome::Running,
                Outcome::Found => SearchOutcome::Found,
                Outcome::AboveRange => SearchOutcome::AboveRange,
                Outcome::BelowRange => SearchOutcome::BelowRange,
                Outcome::GeneratorLimited => SearchOutcome::GeneratorLimited,
                Outcome::NotRecovered => SearchOutcome::NotRecovered,
                Outcome::Disturbed => SearchOutcome::Disturbed,
                Outcome::Stopped => SearchOutcome::Stopped,
            },
            conclusion: search.conclusion(),
            rate_per_s: bracket.held.map(|step| step.rate.as_per_second()),
            limit_per_s: bracket.limit.map(|step| step.rate.as_per_second()),
            lowest_per_s: spec.lowest.as_per_second(),
            highest_per_s: spec.highest.as_per_second(),
            step_s: spec.step_s,
            precision: spec.precision_ppm as f64 / 1e6,
            steps: search.steps.iter().map(SearchStep::new).collect(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum SearchOutcome {
    Running,
    Found,
    AboveRange,
    BelowRange,
    GeneratorLimited,
    NotRecovered,
    Disturbed,
    Stopped,
}

#[derive(Serialize, JsonSchema)]
struct SearchStep {
    /// The arrival rate.
    planned_per_s: f64,
    /// Tasks that finished per second.
    achieved_per_s: f64,
    /// When its measurement began, in seconds of the run.
    from_s: u64,
    measured_s: u64,
    ended_early: bool,
    /// Without the settling time, and with those that ended after the step's load.
    requests: u64,
    failures: u64,
    /// From when requests were due; null without requests.
    p50_us: Option<u64>,
    p95_us: Option<u64>,
    p99_us: Option<u64>,
    #[schemars(extend("enum" = ["passed", "failed", "generator_limited", "disturbed"]))]
    verdict: &'static str,
    /// Why it did not pass, for people.
    cause: Option<String>,
}

impl SearchStep {
    fn new(step: &Step) -> Self {
        let [p50_us, p95_us, p99_us] = step.percentiles_us.map_or([None; 3], |us| us.map(Some));
        Self {
            planned_per_s: step.rate.as_per_second(),
            achieved_per_s: search::achieved_per_s(step),
            from_s: step.from_s,
            measured_s: step.measured_s,
            ended_early: step.ended_early,
            requests: step.requests,
            failures: step.failures,
            p50_us,
            p95_us,
            p99_us,
            verdict: search::verdict(step),
            cause: cause(step),
        }
    }
}
