//! Periods in which an endpoint failed more often than otherwise, and the failures outside of them.

use std::collections::BTreeMap;
use std::ops::Range;

use akrida_model::stats::breakdown::{Counts, Point};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};

use super::segmentation::{Model, Weighted, divide, evidence_min, join};
use super::series::{RunSeries, find_bounds_us, is_no_lower, length_us, overlap_us};
use super::{Explanation, Message, Period, Symptom};
use crate::baseline::median;
use crate::distributions::deviance;

const FAILURES_MIN: u64 = 5;

/// A ratio has risen if it is so many times as high, or higher by so much.
const RISE_FACTOR_MIN: f64 = 5.0;
const RISE_MIN: f64 = 0.3;

/// Failures outside of periods count from these shares of an endpoint's requests, and of all.
const ENDPOINT_RATIO_MIN: f64 = 0.1;
const TOTAL_RATIO_MIN: f64 = 0.01;

/// How far from a brief period the first and the last failure may be, and still belong to it.
const REACH_MIN_US: u64 = 3_000_000;

/// A failure may be counted in the point after or before its own time, by so much.
const SKEW_MAX_US: u64 = 1_000_000;

/// The requests that ended in a point.
#[derive(Clone, Debug)]
struct Trials {
    during_us: Range<u64>,
    counts: Counts,
}

/// Points with more failures than the others.
struct Rise {
    during_us: Range<u64>,
    bounds_us: Range<u64>,
    explanation: Option<Explanation>,
}

pub(super) fn find<'a>(run: &RunSeries<'a>) -> Vec<Period<'a>> {
    let has_enough = |points: &[Point]| sum(points.iter()).failures >= FAILURES_MIN;
    let tested = run.endpoints.iter().filter(|(_, points)| has_enough(points)).count() + 1;
    let (mut periods, mut pooled) = (Vec::new(), Vec::new());
    for (key, points) in &run.endpoints {
        let rises = if has_enough(points) { find_rises(run, &pool(&[points]), tested) } else { Vec::new() };
        periods.extend(rises.iter().filter_map(|rise| measure(run, key, points, rise, &rises)));
        if rises.is_empty() {
            pooled.push((*key, points));
        }
    }
    // Endpoints with few requests show an outage only together. One that often fails would turn a change of the mix
    // into a period.
    let fails_often = |points: &[Point]| has_enough(points) && sum(points.iter()).fail_ratio() >= RISE_MIN;
    let series = Vec::from_iter(pooled.iter().map(|(_, points)| *points).filter(|points| !fails_often(points)));
    let rises = find_rises(run, &pool(&series), tested);
    for rise in &rises {
        periods.extend(pooled.iter().filter_map(|(key, points)| measure(run, key, points, rise, &rises)));
    }
    periods
}

fn sum<'p>(points: impl Iterator<Item = &'p Point>) -> Counts {
    points.map(|point| point.counts).sum()
}

fn is_within(point: &Point, during_us: &Range<u64>) -> bool {
    overlap_us(&(point.span.from_us..point.span.to_us), during_us) > 0
}

/// The sum of some series, without empty points.
fn pool(series: &[&Vec<Point>]) -> Vec<Trials> {
    let all = series.iter().take(1).copied().flatten().enumerate().map(|(at, point)| Trials {
        during_us: point.span.from_us..point.span.to_us,
        counts: sum(series.iter().map(|points| &points[at])),
    });
    all.filter(|trials| trials.counts.requests > 0).collect()
}

fn has_risen(ratio: f64, usual: f64) -> bool {
    ratio > (RISE_FACTOR_MIN * usual).min(usual + RISE_MIN)
}

fn find_rises(run: &RunSeries<'_>, series: &[Trials], tested: usize) -> Vec<Rise> {
    let weigh =
        |Trials { counts, .. }: &Trials| Weighted { value: counts.fail_ratio(), weight: counts.requests as f64 };
    let segments = divide(&Vec::from_iter(series.iter().map(weigh)), Model::Ratio);
    let count = |points: &Range<usize>| series[points.clone()].iter().map(|trials| trials.counts).sum::<Counts>();
    // One more failure keeps a brief segment that happens to have none from being the standard.
    let cautious = segments.iter().map(|segment| count(&segment.points));
    let lowest =
        cautious.map(|counts| (counts.failures as f64 + 1.0) / (counts.requests as f64 + 1.0)).fold(1.0, f64::min);
    let (high, low): (Vec<_>, Vec<_>) = segments.iter().partition(|segment| has_risen(segment.mean, lowest));
    let usual: Counts = low.iter().map(|segment| count(&segment.points)).sum();
    let load = |trials: &Trials| run.load_at(trials.during_us.start);
    let usual_load = low.iter().flat_map(|segment| &series[segment.points.clone()]).map(load).fold(0.0, f64::max);
    let widened = high.iter().map(|segment| widen(series, segment.points.clone(), usual.fail_ratio()));
    let significant = join(widened).into_iter().filter(|points| {
        let own = count(points);
        let common = [own, usual].into_iter().sum::<Counts>().fail_ratio();
        let evidence = [own, usual].map(|side| deviance(side.requests as f64, side.fail_ratio(), common));
        own.failures >= FAILURES_MIN && evidence[0] + evidence[1] >= evidence_min(tested, series.len())
    });
    let rises = significant.map(|points| {
        let own_load = median(series[points.clone()].iter().map(load));
        Rise {
            during_us: series[points.start].during_us.start..series[points.end - 1].during_us.end,
            bounds_us: find_bounds_us(series, &points, |trials| trials.during_us.clone()),
            explanation: (!is_no_lower(usual_load, own_load)).then_some(Explanation::Load(own_load)),
        }
    });
    rises.collect()
}

/// Failures begin and end with a few, which the segment beside them takes in. They belong to the period as far as they
/// adjoin it, and so do the very first and last of a series if they are near.
fn widen(series: &[Trials], points: Range<usize>, usual: f64) -> Range<usize> {
    let is_high = |one: &&Trials| has_risen(one.counts.fail_ratio(), usual);
    let start = points.start - series[..points.start].iter().rev().take_while(is_high).count();
    let end = points.end + series[points.end..].iter().take_while(is_high).count();
    let during_us = series[start].during_us.start..series[end - 1].during_us.end;
    let reach_us = (length_us(&during_us) / 4).max(REACH_MIN_US);
    let is_near = |at: &usize| {
        let own_us = &series[*at].during_us;
        during_us.start.saturating_sub(own_us.end).max(own_us.start.saturating_sub(during_us.end)) <= reach_us
    };
    let has_failures = |one: &Trials| one.counts.failures > 0;
    let first = series.iter().position(has_failures).filter(is_near);
    let last = series.iter().rposition(has_failures).filter(is_near);
    first.map_or(start, |at| at.min(start))..last.map_or(end, |at| end.max(at + 1))
}

/// The part of an endpoint in one of some rises, if it has any.
fn measure<'a>(
    run: &RunSeries<'a>,
    endpoint: &'a EndpointKey,
    points: &[Point],
    rise: &Rise,
    all: &[Rise],
) -> Option<Period<'a>> {
    let counts = sum(points.iter().filter(|point| is_within(point, &rise.during_us)));
    let usual = sum(points.iter().filter(|point| all.iter().all(|rise| !is_within(point, &rise.during_us))));
    has_risen(counts.fail_ratio(), usual.fail_ratio()).then(|| {
        let messages = list_messages(run, endpoint);
        Period {
            endpoint,
            during_us: narrow(&messages, points, &rise.during_us),
            bounds_us: rise.bounds_us.clone(),
            symptom: Symptom::Failing { counts, usual, is_scattered: false },
            explanation: rise.explanation,
            messages,
        }
    })
}

fn list_messages<'a>(run: &RunSeries<'a>, endpoint: &EndpointKey) -> Vec<Message<'a>> {
    let own = run.stats.total.errors.iter().filter(|(key, _)| key.endpoint == *endpoint);
    let messages = own.map(|(key, count)| Message {
        text: &key.text,
        occurrences: count.occurrences,
        seen_us: count.first_seen_us..count.last_seen_us.saturating_add(1),
    });
    messages.collect()
}

/// The points of a long run are wide, but each message has the exact times of its first and last occurrence.
fn narrow(messages: &[Message<'_>], points: &[Point], during_us: &Range<u64>) -> Range<u64> {
    let failing = points.iter().filter(|point| is_within(point, during_us) && point.counts.failures > 0);
    let mut spans = failing.map(|point| point.span);
    let Some(first) = spans.next() else { return during_us.clone() };
    let last = spans.next_back().unwrap_or(first);
    let starts_us = messages.iter().map(|message| message.seen_us.start);
    let near_start = first.from_us.saturating_sub(SKEW_MAX_US)..first.to_us;
    let from_us = starts_us.filter(|us| near_start.contains(us)).min().unwrap_or(first.from_us);
    let ends_us = messages.iter().map(|message| message.seen_us.end);
    let near_end = last.from_us.max(from_us) + 1..=last.to_us.saturating_add(SKEW_MAX_US);
    from_us..ends_us.filter(|us| near_end.contains(us)).max().unwrap_or(last.to_us)
}

/// The failures that are in none of the periods, from the first to the last, if they are many or `is_any_too_many`.
pub(super) fn find_others<'a>(run: &RunSeries<'a>, periods: &[Period<'_>], is_any_too_many: bool) -> Vec<Period<'a>> {
    let mut by_endpoint: BTreeMap<&EndpointKey, Vec<&Period<'_>>> = BTreeMap::new();
    periods.iter().for_each(|period| by_endpoint.entry(period.endpoint).or_default().push(period));
    let is_many = |counts: Counts, ratio_min| counts.failures >= FAILURES_MIN && counts.fail_ratio() >= ratio_min;
    let (mut others, mut scattered) = (Vec::new(), Counts::default());
    for (endpoint, measured) in run.stats.total.endpoints.iter().filter(|(key, _)| key.kind == EndpointKind::Request) {
        let own = by_endpoint.remove(endpoint).unwrap_or_default();
        let known: Counts = own.iter().map(|period| period.count_failures()).sum();
        let counts = Counts {
            requests: measured.requests().saturating_sub(known.requests),
            failures: measured.failures().saturating_sub(known.failures),
            ..Counts::default()
        };
        let is_scattered = !is_many(counts, ENDPOINT_RATIO_MIN);
        scattered.merge(if is_scattered { counts } else { Counts::default() });
        if counts.failures == 0 {
            continue;
        }
        let mut messages = list_messages(run, endpoint);
        messages.retain(|one| {
            own.iter().all(|period| overlap_us(&period.during_us, &one.seen_us) < length_us(&one.seen_us))
        });
        let seen = messages.iter().map(|message| message.seen_us.clone());
        let during_us = seen.reduce(|one, other| one.start.min(other.start)..one.end.max(other.end));
        let during_us = during_us.unwrap_or_else(|| run.measured_us.clone());
        others.push(Period {
            endpoint,
            bounds_us: if is_scattered { 0..u64::MAX } else { during_us.clone() },
            during_us,
            symptom: Symptom::Failing { counts, usual: Counts::default(), is_scattered },
            explanation: None,
            messages,
        });
    }
    let is_all = periods.is_empty() && others.iter().all(Period::is_scattered);
    others
        .retain(|period| !period.is_scattered() || is_many(scattered, TOTAL_RATIO_MIN) || (is_any_too_many && is_all));
    others
}
