//! The thresholds that hold without a sample, because there was nothing to count.

use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::unanswered::RequestState;

use super::measure::Fraction;
use super::result::{Reason, ThresholdResult, Verdict};
use super::script::Aggregate;
use super::{Metric, Operator, Threshold};

/// Passes those whose result rests only on the lack of samples. A name that no request had stays a failure.
pub fn excuse(thresholds: &[Threshold], results: &mut [ThresholdResult], total: &Measurements) {
    for (threshold, result) in thresholds.iter().zip(results).filter(|(_, result)| result.observed.is_none()) {
        let is_upper_bound = matches!(threshold.operator, Operator::Less | Operator::LessOrEqual | Operator::Equal);
        let allows_zero = Fraction::new(0, 1).is_some_and(|zero| zero.keeps(threshold.operator, threshold.limit));
        let reason = match threshold.metric {
            _ if !is_upper_bound || !allows_zero => None,
            Metric::Script(aggregate) => counts_errors(threshold, aggregate, total).then_some("nothing was counted"),
            metric if metric.is_of_failures() => {
                let may_wait = |key: &EndpointKey| thresholds.iter().any(|one| limits_wait(one, key));
                has_only_open(threshold, total, may_wait).then_some("its requests are still open, and none has failed")
            }
            _ => has_only_open(threshold, total, |key| limits_wait(threshold, key))
                .then_some("its requests are still open, and within the limit")
                .filter(|_| threshold.target.is_some() && threshold.latency_limit_us().is_some()),
        };
        if let Some(reason) = reason {
            (result.verdict, result.reason) = (Verdict::Passed, Some(Reason::Other(reason.into())));
        }
    }
}

/// A script's program knows the names of its metrics, but not their tags. A rate with tags may have been misspelt,
/// which only matters if the metric has counted anything under other tags.
fn counts_errors(threshold: &Threshold, aggregate: Aggregate, total: &Measurements) -> bool {
    let metric = threshold.target.as_deref().and_then(|target| target.split('{').next());
    match aggregate {
        Aggregate::Count | Aggregate::PerSecond => true,
        Aggregate::Share => metric.and_then(|name| total.metrics.0.get(name)).is_none_or(|values| values.sum().0 == 0),
        _ => false,
    }
}

/// Whether a threshold says how long the requests of this very name may take. Their ages have been checked against it.
fn limits_wait(threshold: &Threshold, key: &EndpointKey) -> bool {
    threshold.target.is_some() && threshold.latency_limit_us().is_some() && threshold.applies_to(key)
}

/// Whether its requests are streams or declared waits, and none has ended. Others that are open may hang.
fn has_only_open(threshold: &Threshold, total: &Measurements, may_wait: impl Fn(&EndpointKey) -> bool) -> bool {
    let mut rows = total.unanswered.0.iter().filter(|(key, _)| threshold.applies_to(key)).peekable();
    rows.peek().is_some() && rows.all(|(key, row)| may_wait(key) || !row.ages.contains_key(&RequestState::Pending))
}
