//! Throughput that stops following the load, and latency that rises without it.

use akrida_model::plan::Plan;
use akrida_model::stats::breakdown::{self, Breakdown, Counts, Span};
use akrida_model::stats::endpoint::EndpointKind;
use akrida_text::numbers::whole;

use super::{DIFFERENCE_MIN_US, Evidence, Finding, FindingKind, Point, clock, format_us};
use crate::baseline::{mean, median};
use crate::distributions::critical_z;
use crate::estimates::Figure;
use crate::load::{find_stages, level};

/// Steps that a ramp, and parts that a constant load, is divided into.
const PARTS_MAX: usize = 24;

const SATURATION_POINTS_MIN: usize = 8;

/// By how much of its peak the load may change within a point that stands for one level.
const STEP_CHANGE_MAX: f64 = 0.25;

/// Ten seconds, without the first and the last.
const DRIFT_POINTS_MIN: usize = 8;

/// On each side of a jump.
const JUMP_PARTS_MIN: usize = 4;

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
        "Throughput stopped growing at {} {} {unit} ({}); at {} it was {}, and mean latency had risen from {} to {}.",
        if at == 0 { "or below" } else { "about" },
        whole(knee.load),
        rate(knee),
        whole(top.load),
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
    let change = |span: Span| (level(plan, span.to_us - 1) - level(plan, span.from_us)).abs();
    let mut rising: Vec<_> = points[..end]
        .iter()
        .filter(|point| point.span.from_us > 0 && point.span.width_us() >= 500_000 && load(point) > 0.0)
        .filter(|point| change(point.span) <= STEP_CHANGE_MAX * peak)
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
    let rises = series.iter().filter_map(|(key, points)| {
        let parts = divide(&points[constant.clone()], size);
        Some((key, measure_drift(&parts, series.len()).or_else(|| measure_jump(&parts))?))
    });
    let rises: Vec<_> = rises.collect();
    let added_us = |rise: &Rise| rise.medians_us[1] - rise.medians_us[0];
    let (key, rise) = rises.iter().max_by(|(_, one), (_, other)| added_us(one).total_cmp(&added_us(other)))?;
    let others =
        if rises.len() > 1 { format!("; {} endpoints became slower in all", rises.len()) } else { String::new() };
    let [from, to] = [spans[constant.start].from_us, spans[constant.end - 1].to_us].map(|us| clock(us / 1_000_000));
    let when = rise.jump_at_us.map_or_else(
        || format!("drifts under constant load: from {from} to {to}"),
        |at_us| format!("jumps under constant load: at {}", clock(at_us / 1_000_000)),
    );
    let [first, last] = rise.medians_us.map(format_us);
    let text = format!("Latency {when}, the median of {key} rose from {first} to {last}{others}.");
    Some(Finding { kind: FindingKind::Drift, text, evidence: Evidence::Latency, subject: Some(key.to_string()) })
}

/// Some seconds of an endpoint that have latencies.
struct Part {
    from_us: u64,
    median_us: f64,
}

struct Rise {
    /// Before and after.
    medians_us: [f64; 2],
    /// `None` if it is steady.
    jump_at_us: Option<u64>,
}

fn divide(points: &[breakdown::Point], part_size: usize) -> Vec<Part> {
    let parts = points.chunks(part_size).map(|part| Part {
        from_us: part[0].span.from_us,
        median_us: mean(part.iter().filter_map(|point| Some(point.percentiles_us?[0] as f64))),
    });
    parts.filter(|part| part.median_us.is_finite()).collect()
}

/// If the Mann-Kendall test finds a rise in one of so many series.
fn measure_drift(parts: &[Part], series: usize) -> Option<Rise> {
    let parts = Vec::from_iter(parts.iter().map(|part| part.median_us));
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
        .then_some(Rise { medians_us: [first_us, last_us], jump_at_us: None })
}

/// The first part from which all are twice as slow as those before, up to the end. One part may be in between.
fn measure_jump(parts: &[Part]) -> Option<Rise> {
    let latencies = |parts: &[Part]| Vec::from_iter(parts.iter().map(|part| part.median_us));
    (JUMP_PARTS_MIN..=parts.len().checked_sub(JUMP_PARTS_MIN)?).find_map(|at| {
        let (before, after) = (latencies(&parts[..at]), latencies(&parts[at..]));
        let medians_us = [&before, &after].map(|side| median(side.iter().copied()));
        let limit_us = (2.0 * medians_us[0]).max(medians_us[0] + DIFFERENCE_MIN_US);
        // The first part may be a warm-up.
        let is_jump = before[1..at - 1].iter().all(|us| *us < limit_us) && after.iter().all(|us| *us >= limit_us);
        is_jump.then_some(Rise { medians_us, jump_at_us: Some(parts[at].from_us) })
    })
}

#[cfg(test)]
mod tests {
    use akrida_model::plan::rate::SpawnRate;

    use super::*;

    #[test]
    fn a_second_in_which_the_load_jumps_is_no_step_of_saturation() {
        let rate = SpawnRate::per_second(10.0).unwrap();
        let plan = Plan::new(1, rate, Some(10_000_000)).edited(5_100_000, 10, rate);
        // In the sixth second, all new users send a first request. Their slow logins follow.
        let seconds = [[(3, 20); 5].as_slice(), &[(32, 20)], &[(32, 45); 4]].concat();
        let points = (0..).zip(seconds).map(|(second, (requests, mean_ms))| Point {
            span: Span { segment: 0, from_us: second * 1_000_000, to_us: (second + 1) * 1_000_000 },
            counts: Counts {
                requests,
                timed: requests,
                latency_sum_us: requests * mean_ms * 1_000,
                ..Counts::default()
            },
        });
        assert_eq!(find_saturation(&plan, &Vec::from_iter(points)).map(|finding| finding.text), None);
    }

    #[test]
    fn a_jump_lasts_to_the_end_and_is_named_by_its_time() {
        let find = |latencies_ms: &[u32]| {
            let parts = (0..).zip(latencies_ms).map(|(from_us, ms)| Part { from_us, median_us: f64::from(*ms) * 1e3 });
            measure_jump(&Vec::from_iter(parts)).map(|rise| (rise.jump_at_us, rise.medians_us))
        };
        assert_eq!(find(&[90, 50, 52, 50, 49, 70, 900, 910, 900, 890]), Some((Some(6), [52e3, 900e3])));
        assert_eq!(find(&[50, 50, 50, 50, 900, 900, 900, 900, 50, 50]), None, "it has passed");
        assert_eq!(find(&[50, 50, 50, 50, 50, 50, 50, 50, 900, 900]), None, "too short to tell");
        assert_eq!(find(&[50, 900, 900, 50, 50, 50, 900, 900, 900, 900]), None, "it comes and goes");
        assert_eq!(find(&[1, 1, 1, 1, 1, 2, 2, 2, 2, 2]), None, "too small");
    }
}
