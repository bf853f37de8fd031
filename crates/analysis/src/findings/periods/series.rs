//! The series in which periods are sought, and the load at each time.

use std::ops::Range;

use akrida_model::plan::Plan;
use akrida_model::stats::breakdown::{Breakdown, Point};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::run::RunStats;
use akrida_text::numbers::whole;

use crate::load::level;

/// A load counts as no lower than another from this share of it.
const SAME_LOAD_MIN: f64 = 0.95;

/// The measured time of a run.
pub(super) struct RunSeries<'a> {
    /// Each endpoint's points. All have the same spans.
    pub(super) endpoints: Vec<(&'a EndpointKey, Vec<Point>)>,
    pub(super) percentile_width_us: u64,
    pub(super) measured_us: Range<u64>,
    pub(super) stats: &'a RunStats,
    /// `None` if the load is not planned.
    plan: Option<&'a Plan>,
    /// The start of each point, and the load in it.
    loads: Vec<(u64, f64)>,
}

impl<'a> RunSeries<'a> {
    pub(super) fn new(breakdown: &'a Breakdown, stats: &'a RunStats, plan: Option<&'a Plan>) -> Self {
        let mut endpoints = breakdown.endpoint_series(|key| key.kind == EndpointKind::Request);
        endpoints.iter_mut().for_each(|(_, points)| points.retain(|point| !breakdown.is_warm_up(point.span)));
        endpoints.retain(|(_, points)| points.iter().any(|point| point.counts.requests > 0));
        let spans = Vec::from_iter(endpoints.iter().take(1).flat_map(|(_, points)| points).map(|point| point.span));
        let end_us = plan.and_then(Plan::ends_at_us).unwrap_or(u64::MAX);
        let loads = match plan {
            // What ends after the plan was sent under its last load.
            Some(plan) => measure_plan(
                plan,
                &Vec::from_iter(spans.iter().map(|span| span.from_us.midpoint(span.to_us).min(end_us.max(1) - 1))),
            ),
            None => Vec::from_iter(spans.iter().enumerate().map(|(at, span)| {
                let requests: f64 = endpoints.iter().map(|(_, points)| points[at].counts.requests as f64).sum();
                requests * 1e6 / span.width_us().max(1) as f64
            })),
        };
        Self {
            endpoints,
            percentile_width_us: breakdown.percentile_width_s().saturating_mul(1_000_000),
            measured_us: stats.since_us..stats.until_us.min(end_us).max(stats.since_us),
            stats,
            plan,
            loads: spans.iter().map(|span| span.from_us).zip(loads).collect(),
        }
    }

    pub(super) fn load_at(&self, at_us: u64) -> f64 {
        let started = self.loads.partition_point(|(from_us, _)| *from_us <= at_us);
        self.loads.get(started.saturating_sub(1)).map_or(0.0, |(_, load)| *load)
    }

    /// When the load first stops rising.
    pub(super) fn find_ramp_end_us(&self) -> u64 {
        self.loads.windows(2).find(|pair| pair[1].1 <= pair[0].1).map_or(u64::MAX, |pair| pair[0].0)
    }

    /// `200 users`; `None` if the plan has several loads.
    pub(super) fn describe_load(&self, load: f64) -> Option<String> {
        let unit = match self.plan.map(|plan| Vec::from_iter(plan.plain_plans())).as_deref() {
            None => "requests/s",
            Some([one]) if one.arrivals().is_some() => "arrivals/s",
            Some([_]) => "users",
            Some(_) => return None,
        };
        Some(format!("{} {unit}", whole(load)))
    }

    /// The times in which no request at all ended. In a long run, they are known more exactly than the points of endpoints.
    pub(super) fn find_silences_us(&self) -> Vec<Range<u64>> {
        let points = Vec::from_iter(self.stats.series.points().map(|(_, point)| point));
        let same = points.chunk_by(|one, next| (one.requests == 0) == (next.requests == 0));
        same.filter(|same| same[0].requests == 0).map(|same| same[0].from_us..same[same.len() - 1].to_us).collect()
    }
}

/// Users or arrivals per second. Several loads have different units, so each counts as a share of its peak.
fn measure_plan(plan: &Plan, times_us: &[u64]) -> Vec<f64> {
    let levels = plan.plain_plans().map(|plan| Vec::from_iter(times_us.iter().map(|at_us| level(plan, *at_us))));
    let levels = Vec::from_iter(levels);
    let peak =
        |own: &Vec<f64>| if levels.len() > 1 { own.iter().copied().fold(f64::MIN_POSITIVE, f64::max) } else { 1.0 };
    let peaks = Vec::from_iter(levels.iter().map(peak));
    (0..times_us.len()).map(|at| levels.iter().zip(&peaks).map(|(own, peak)| own[at] / peak).sum()).collect()
}

pub(super) fn is_no_lower(load: f64, other: f64) -> bool {
    load >= SAME_LOAD_MIN * other
}

pub(super) fn overlap_us(one: &Range<u64>, other: &Range<u64>) -> u64 {
    one.end.min(other.end).saturating_sub(one.start.max(other.start))
}

pub(super) fn length_us(range: &Range<u64>) -> u64 {
    range.end.saturating_sub(range.start)
}

/// From the end of the point before some points to the start of the one after them.
pub(super) fn find_bounds_us<T>(all: &[T], points: &Range<usize>, during: impl Fn(&T) -> Range<u64>) -> Range<u64> {
    let from_us = points.start.checked_sub(1).map_or(0, |before| during(&all[before]).end);
    from_us..all.get(points.end).map_or(u64::MAX, |after| during(after).start)
}
