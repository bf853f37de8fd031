//! Throughput that stops following the load.

use akrida_model::plan::Plan;
use akrida_model::stats::breakdown::{Counts, Span};
use akrida_text::numbers::whole;

use super::{DIFFERENCE_MIN_US, Evidence, Finding, FindingKind, Point, format_us};
use crate::baseline::{mean, median};
use crate::estimates::Figure;
use crate::load::level;

/// Steps that a ramp is divided into.
const PARTS_MAX: usize = 24;

const SATURATION_POINTS_MIN: usize = 8;

/// By how much of its peak the load may change within a point that stands for one level.
const STEP_CHANGE_MAX: f64 = 0.25;

/// The statistics at one load level.
struct Step {
    load: f64,
    requests: f64,
    per_s: f64,
    mean_us: f64,
}

pub(super) fn find(plan: &Plan, points: &[Point]) -> Option<Finding> {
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
    is_saturated.then(|| Finding::new(FindingKind::Saturation, text, Evidence::Throughput, None))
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
        assert_eq!(find(&plan, &Vec::from_iter(points)).map(|finding| finding.text), None);
    }
}
