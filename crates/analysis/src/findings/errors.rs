//! When failures began, and what they have in common.

use std::collections::BTreeMap;

use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::endpoint::EndpointKind;
use akrida_model::stats::errors::ErrorKey;
use akrida_model::stats::measurements::Measurements;

use super::{Evidence, Finding, FindingKind, Point, clock};
use crate::distributions::deviance;
use crate::estimates::Figure;

/// The evidence for a change point. It is the best of all points, so a single test's 10 would be too little.
const DEVIANCE_MIN: f64 = 20.0;

const FAILURES_MIN: u64 = 5;
const RISE_MIN: f64 = 5.0;
const ENDPOINT_RATIO_MIN: f64 = 0.1;
const STEADY_RATIO_MIN: f64 = 0.01;

pub(super) fn find(points: &[Point], total: &Measurements) -> Option<Finding> {
    let all =
        Some(points.iter().map(|point| point.counts).sum::<Counts>()).filter(|all| all.failures >= FAILURES_MIN)?;
    let ratio = |counts: Counts| Figure::FailRatio.format(counts.fail_ratio());
    let when = match find_onset(points, all) {
        Some((at_s, before, after)) if before.failures == 0 => {
            format!("Errors began at {}, and {} of requests failed from then on", clock(at_s), ratio(after))
        }
        Some((at_s, before, after)) => {
            format!("Errors rose at {} from {} to {} of requests", clock(at_s), ratio(before), ratio(after))
        }
        None if all.fail_ratio() >= STEADY_RATIO_MIN => format!("{} of requests failed", ratio(all)),
        None => {
            let failing = total
                .endpoints
                .iter()
                .filter(|(key, measured)| key.kind == EndpointKind::Request && measured.failures() >= FAILURES_MIN);
            let (key, counts) = failing
                .map(|(key, measured)| (key, Counts::of_endpoint(measured)))
                .filter(|(_, counts)| counts.fail_ratio() >= ENDPOINT_RATIO_MIN)
                .max_by_key(|(_, counts)| counts.failures)?;
            let text = format!("{} of the requests of {key} failed.", ratio(counts));
            return Some(Finding {
                kind: FindingKind::Errors,
                text,
                evidence: Evidence::Failures,
                subject: Some(key.to_string()),
            });
        }
    };
    let by_both = find_common(total, |key| {
        (format!("\"{:.120}\" on {}", key.text, key.endpoint), Some(key.endpoint.to_string()))
    });
    let by_text = || find_common(total, |key| (format!("\"{:.120}\"", key.text), None));
    let by_name = || find_common(total, |key| (format!("on {}", key.endpoint), Some(key.endpoint.to_string())));
    let (common, subject) = by_both.or_else(by_text).or_else(by_name).unwrap_or_default();
    Some(Finding { kind: FindingKind::Errors, text: format!("{when}{common}."), evidence: Evidence::Failures, subject })
}

/// The second from which failures are most clearly more frequent, with the counts before it and from it on.
fn find_onset(points: &[Point], all: Counts) -> Option<(u64, Counts, Counts)> {
    let splits = points.iter().scan(Counts::default(), |sum, point| {
        let before = *sum;
        sum.merge(point.counts);
        Some((
            point.span.from_us / 1_000_000,
            before,
            Counts { requests: all.requests - before.requests, failures: all.failures - before.failures, ..all },
        ))
    });
    let evidence = |split: &(u64, Counts, Counts)| {
        [split.1, split.2]
            .map(|side| deviance(side.requests as f64, side.fail_ratio(), all.fail_ratio()))
            .iter()
            .sum::<f64>()
    };
    let rises =
        splits.filter(|(_, before, after)| before.requests > 0 && after.fail_ratio() > RISE_MIN * before.fail_ratio());
    let best = rises
        .clone()
        .max_by(|one, other| evidence(one).total_cmp(&evidence(other)))
        .filter(|best| evidence(best) >= DEVIANCE_MIN)?;
    // The point in which they begin has only a few.
    Some(rises.filter(|split| split.1.failures == 0 && split.0 + 1 >= best.0).last().unwrap_or(best))
}

/// The description, with its subject, that fits two thirds of all failures.
fn find_common(
    total: &Measurements,
    describe: fn(&ErrorKey) -> (String, Option<String>),
) -> Option<(String, Option<String>)> {
    let mut counts: BTreeMap<_, u128> = BTreeMap::new();
    for (key, count) in total.errors.iter().filter(|(key, _)| key.endpoint.kind == EndpointKind::Request) {
        *counts.entry(describe(key)).or_default() += u128::from(count.occurrences);
    }
    let all = counts.values().sum::<u128>().max(1);
    let ((text, subject), count) = counts.into_iter().find(|(_, count)| 3 * count >= 2 * all)?;
    let share = if count == all { "all".to_owned() } else { format!("{} % of them", count * 100 / all) };
    Some((format!(", {share} {text}"), subject))
}
