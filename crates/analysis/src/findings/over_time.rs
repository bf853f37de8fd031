//! Throughput that stops following the load, and latency that rises without it.

use akrida_model::plan::Plan;
use akrida_model::stats::breakdown::{self, Breakdown, Counts};
use akrida_model::stats::endpoint::EndpointKind;

use super::{DIFFERENCE_MIN_US, Evidence, Finding, FindingKind, Point, clock, format_us};
use crate::baseline::{mean, median};
use crate::distributions::critical_z;
use crate::estimates::Figure;
use crate::load::{find_stages, level};

/// Steps that a ramp, and parts that a constant load, is divided into.
const PARTS_MAX: usize = 24;

const SATURATION_POINTS_MIN: usize = 8;

/// Ten seconds, without the first and the last.
const DRIFT_POINTS_MIN: usize = 8;

/// Kendall's rank correlation of latency with time. A level that merely wanders rarely reaches it.
const DRIFT_TAU_MIN: f64 = 0.8;

/// The statistics at one load level.
struct Step {
    load: f64,
    requests: f64,
    per_s: f64,
    mean_us: f64,
}

pub(super) fn find_saturation(plan: &Plan, points: &[Point]) -> Option<Finding> {
    let mut plans = plan.plain_plans();
    let own = plans.next().filter(|_| plans.next().is_none())?;
    let steps = measure_steps(
        own,
        &points[..points.partition_point(|point| point.span.from_us < plan.ends_at_us().unwrap_or(u64::MAX))],
    );
    let (top, highest) = (steps.last()?, steps.iter().map(|step| step.per_s).fold(0.0, f64::max));
    let at = steps.iter().position(|step| step.per_s >= 0.9 * highest)?;
    let (knee, beyond) = (&steps[at], &steps[at + 1..]);
    // Paced users and used-up data flatten the rate, too, but add no latency. The median is for a stall in one step.
    let later_us =
        median(beyond.iter().filter(|step| step.load >= 1.3 * knee.load).map(|step| step.mean_us)).min(top.mean_us);
    let is_saturated = top.load >= 1.5 * knee.load
        && knee.requests >= 20.0
        && later_us >= (1.25 * knee.mean_us).max(knee.mean_us + DIFFERENCE_MIN_US);
    let (unit, rate) =
        (if own.arrivals().is_some() { "arrivals/s" } else { "users" }, |step: &Step| Figure::Rps.format(step.per_s));
    let text = format!(
        "Throughput stopped growing at {} {:.0} {unit} ({}); at {:.0} it was {}, and mean latency had risen from {} to {}.",
        if at == 0 { "or below" } else { "about" },
        knee.load,
        rate(knee),
        top.load,
        rate(top),
        format_us(knee.mean_us),
        format_us(top.mean_us)
    );
    is_saturated.then_some(Finding {
        kind: FindingKind::Saturation,
        text,
        evidence: Evidence::Throughput,
        subject: None,
    })
}

/// By ascending load, up to the end of its peak.
fn measure_steps(plan: &Plan, points: &[Point]) -> Vec<Step> {
    let load = |point: &Point| level(plan, u64::midpoint(point.span.from_us, point.span.to_us));
    let peak = points.iter().map(load).fold(0.0, f64::max);
    let end = points.iter().rposition(|point| load(point) >= peak).map_or(0, |last| last + 1);
    // Where the load jumps within a few seconds, no point was measured at one level.
    if end < SATURATION_POINTS_MIN {
        return Vec::new();
    }
    let mut rising: Vec<_> = points[..end]
        .iter()
        .filter(|point| point.span.from_us > 0 && point.span.width_us() >= 500_000 && load(point) > 0.0)
        .collect();
    let step_of = |point: &Point| (load(point) / peak * PARTS_MAX as f64) as usize;
    rising.sort_by_key(|point| step_of(point));
    let steps = rising.chunk_by(|one, other| step_of(one) == step_of(other)).filter_map(|same| {
        let counts: Counts = same.iter().map(|point| point.counts).sum();
        let (requests, seconds) = (
            counts.requests.saturating_sub(counts.failures) as f64,
            same.iter().map(|point| point.span.width_us() as f64 / 1e6).sum::<f64>(),
        );
        Some(Step {
            load: mean(same.iter().copied().map(load)),
            requests,
            per_s: requests / seconds,
            mean_us: counts.mean_us()?,
        })
    });
    steps.collect()
}

/// By endpoint, since the aggregate also drifts when the mix of requests does.
pub(super) fn find_drift(plan: &Plan, breakdown: &Breakdown) -> Option<Finding> {
    let mut series = breakdown.endpoint_series(|key| key.kind == EndpointKind::Request);
    series.iter_mut().for_each(|(_, points)| points.retain(|point| !breakdown.is_warm_up(point.span)));
    let spans: Vec<_> = series.first()?.1.iter().map(|point| point.span).collect();
    let constant = find_stages(Some(plan), &spans)
        .into_iter()
        .filter(|stage| stage.is_constant)
        .max_by_key(|stage| stage.windows.len())?
        .windows;
    // Points that share their percentiles are one observation.
    let shared = (breakdown.percentile_width_s() / breakdown.endpoint_width_s()) as usize;
    let size = constant.len().div_ceil(PARTS_MAX).max(shared);
    let drifting: Vec<_> = series
        .iter()
        .filter_map(|(key, points)| Some((key, measure_drift(&points[constant.clone()], size, series.len())?)))
        .collect();
    let (key, [first_us, last_us]) =
        drifting.iter().max_by(|(_, one), (_, other)| (one[1] - one[0]).total_cmp(&(other[1] - other[0])))?;
    let others = Some(drifting.len() - 1)
        .filter(|others| *others > 0)
        .map(|others| format!("; {} endpoints drift in all", others + 1));
    let [from, to] = [spans[constant.start].from_us, spans[constant.end - 1].to_us].map(|us| clock(us / 1_000_000));
    let text = format!(
        "Latency drifts under constant load: from {from} to {to}, the median of {key} rose from {} to {}{}.",
        format_us(*first_us),
        format_us(*last_us),
        others.unwrap_or_default()
    );
    Some(Finding { kind: FindingKind::Drift, text, evidence: Evidence::Latency, subject: Some(key.to_string()) })
}

/// The first and the last median, if the Mann-Kendall test finds a rise in one of so many series.
fn measure_drift(points: &[breakdown::Point], part_size: usize, series: usize) -> Option<[f64; 2]> {
    let parts = points
        .chunks(part_size)
        .map(|part| mean(part.iter().filter_map(|point| Some(point.percentiles_us?[0] as f64))));
    let parts: Vec<_> = parts.filter(|us| us.is_finite()).collect();
    let count = Some(parts.len()).filter(|count| *count >= DRIFT_POINTS_MIN)? as f64;
    let pairs = parts
        .iter()
        .enumerate()
        .flat_map(|(at, earlier)| parts[at + 1..].iter().map(move |later| f64::from(later.total_cmp(earlier) as i8)));
    let score: f64 = pairs.sum();
    let is_steady = score >= DRIFT_TAU_MIN * count * (count - 1.0) / 2.0;
    let is_significant = score >= critical_z(10 * series) * (count * (count - 1.0) * (2.0 * count + 5.0) / 18.0).sqrt();
    let [first_us, last_us] = [&parts[..2], &parts[parts.len() - 2..]].map(|end| mean(end.iter().copied()));
    (is_steady && is_significant && last_us >= (1.25 * first_us).max(first_us + DIFFERENCE_MIN_US))
        .then_some([first_us, last_us])
}
