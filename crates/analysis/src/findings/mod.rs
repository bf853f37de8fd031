//! Findings: a few statements on what went wrong in a run, each with the evidence for it. A healthy run has none.

mod generator;
mod periods;
mod saturation;
mod workers;

use akrida_model::stats::breakdown::{Counts, Span};
use akrida_model::stats::run::RunStats;
use akrida_text::numbers::grouped;

pub use crate::finding::{AffectedEndpoint, Evidence, Finding, FindingKind};
use crate::finding::{DIFFERENCE_MIN_US, format_us};
use crate::measured::MeasuredRun;
pub use generator::{Generator, Incident};

const FINDINGS_MAX: usize = 5;

/// What findings need to know about a run, beyond its measurements.
#[derive(Clone, Debug, Default)]
pub struct Circumstances {
    /// The number of its user classes.
    pub classes: usize,
    /// Whether a script drives the load, so that the plan does not describe it.
    pub is_scripted: bool,
    /// Whether a threshold on anything but failures was missed. Periods that the load or a cold start explains then count.
    pub is_too_slow: bool,
    /// Whether its failures were more than allowed. Even a few then count.
    pub has_too_many_failures: bool,
    /// How long its workers may take from one report of requests to the next, if that is more than a point of its series.
    pub report_interval_us: u64,
    pub generator: Generator,
}

/// A point of a series, after the warm-up.
#[derive(Clone, Copy, Debug)]
struct Point {
    span: Span,
    counts: Counts,
}

/// The findings of an ended run, after those of its comparison.
#[must_use]
pub fn find(
    run: &MeasuredRun<'_>,
    stats: &RunStats,
    circumstances: &Circumstances,
    compared: &[Finding],
) -> Vec<Finding> {
    let points = stats.series.points().filter(|(_, point)| point.from_us >= stats.since_us).map(|(_, point)| Point {
        span: Span { segment: stats.segment, from_us: point.from_us, to_us: point.to_us },
        counts: Counts {
            requests: point.requests,
            failures: point.failures,
            timed: point.requests.saturating_sub(point.untimed),
            latency_sum_us: point.latency_sum_us,
            max_us: 0,
        },
    });
    let points = join_points(points, circumstances.report_interval_us);
    // A generator at its limit causes these, too.
    let plan = run.plan.filter(|_| run.facts.validity != "INVALID");
    let mut periods = periods::find(run, stats, circumstances);
    // A second period of one kind is worth less than the first finding of another.
    let further = Vec::from_iter(periods.iter_mut().flat_map(|same| same.split_off(same.len().min(1))));
    let others = [
        plan.and_then(|plan| saturation::find(plan, &points)),
        run.plan.and_then(|plan| workers::find_slowest(run.breakdown, plan, circumstances.classes)),
        find_slow_connections(run).filter(|_| compared.iter().all(|one| one.kind != FindingKind::Phase)),
    ];
    let own = periods.into_iter().flatten().chain(others.into_iter().flatten()).chain(further);
    compared.iter().cloned().chain(own).take(FINDINGS_MAX).collect()
}

/// Requests are dated by their report, so a point that is narrower than the time between two has no true rate.
fn join_points(points: impl Iterator<Item = Point>, width_min_us: u64) -> Vec<Point> {
    let mut joined = Vec::<Point>::new();
    for point in points {
        match joined.last_mut().filter(|last| last.span.width_us() < width_min_us) {
            Some(last) => {
                last.span.to_us = point.span.to_us;
                last.counts.merge(point.counts);
            }
            None => joined.push(point),
        }
    }
    joined
}

fn find_slow_connections(run: &MeasuredRun<'_>) -> Option<Finding> {
    // Every run opens a connection for each user.
    let total = run
        .lines
        .first()
        .filter(|total| total.phases[0].count() >= 20 && total.requests >= 3 * run.facts.load.users)?;
    let phases_us = total.phases_us()?;
    let (setup_us, all_us) = (phases_us[0] + phases_us[1], phases_us.iter().sum::<f64>());
    let text = format!(
        "Most of the time is in connecting{}: {} of {} per request; {} of {} requests opened a connection.",
        if phases_us[1] > 0.0 { " and the TLS handshake" } else { "" },
        format_us(setup_us),
        format_us(all_us),
        grouped(total.phases[0].count()),
        grouped(total.requests)
    );
    (setup_us >= DIFFERENCE_MIN_US && setup_us > all_us / 2.0)
        .then(|| Finding::new(FindingKind::Phase, text, Evidence::Phases, None))
}

/// Seconds since the start of a run, as `2:10` or `1:02:10`.
#[must_use]
pub fn clock(seconds: u64) -> String {
    let (hours, minutes, seconds) = (seconds / 3_600, seconds / 60 % 60, seconds % 60);
    if hours > 0 { format!("{hours}:{minutes:02}:{seconds:02}") } else { format!("{minutes}:{seconds:02}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joined_points_have_the_rate_of_workers_that_report_every_third_second() {
        let points = (0..).zip([0, 60, 0, 0, 60, 0]).map(|(second, requests)| Point {
            span: Span { segment: 0, from_us: second * 1_000_000, to_us: (second + 1) * 1_000_000 },
            counts: Counts { requests, ..Counts::default() },
        });
        let list_rates = |width_min_us| {
            let joined = join_points(points.clone(), width_min_us);
            Vec::from_iter(joined.iter().map(|point| point.counts.requests * 1_000_000 / point.span.width_us()))
        };
        assert_eq!((list_rates(3_000_000), list_rates(0)), (vec![20, 20], vec![0, 60, 0, 0, 60, 0]));
    }
}
