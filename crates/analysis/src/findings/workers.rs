//! A worker that sees higher latencies than the others.

use akrida_model::plan::Plan;
use akrida_model::stats::breakdown::{Breakdown, Counts};

use super::{DIFFERENCE_MIN_US, Evidence, Finding, FindingKind, format_us};

const FACTOR_MIN: f64 = 1.6;
const REQUESTS_MIN: u64 = 50;

/// Four fifths of at least five points must show this factor, so that one stall is no finding.
const POINT_FACTOR_MIN: f64 = 1.3;

/// With fewer users of each class on each worker, workers differ in what they request.
const USERS_PER_CLASS_MIN: u64 = 10;

pub(super) fn find_slowest(breakdown: &Breakdown, plan: &Plan, classes: usize) -> Option<Finding> {
    let totals = breakdown.worker_totals();
    let users_min = USERS_PER_CLASS_MIN * (classes * totals.len()) as u64;
    if classes > 1 && plan.plain_plans().any(|load| load.arrivals().is_none() && load.users_max() < users_min) {
        return None;
    }
    let busy = totals.iter().filter(|(_, counts)| counts.timed >= REQUESTS_MIN);
    let (slowest, own) = busy.max_by_key(|(_, counts)| counts.latency_sum_us / counts.timed)?;
    let others: Counts = totals.iter().filter(|(worker, _)| worker != slowest).map(|(_, counts)| *counts).sum();
    let (own_us, others_us) = (own.mean_us()?, others.mean_us()?.max(1.0));
    // The others may only be quick to fail.
    if own_us < (FACTOR_MIN * others_us).max(others_us + DIFFERENCE_MIN_US)
        || others.fail_ratio() > own.fail_ratio() + 0.1
    {
        return None;
    }
    let [own, others] =
        [true, false].map(|is_own| breakdown.combined_worker_series(|worker| (worker == *slowest) == is_own));
    let points = own?.into_iter().zip(others?).filter(|(own, _)| !breakdown.is_warm_up(own.span));
    let slower: Vec<_> = points
        .filter_map(|(own, others)| Some(own.counts.mean_us()? > POINT_FACTOR_MIN * others.counts.mean_us()?))
        .collect();
    let is_lasting = slower.len() >= 5 && 5 * slower.iter().filter(|is| **is).count() >= 4 * slower.len();
    let text = format!(
        "Worker {} sees {:.1} times the latency of the others: a mean of {} against {}.",
        slowest.name,
        own_us / others_us,
        format_us(own_us),
        format_us(others_us)
    );
    is_lasting.then(|| Finding::new(FindingKind::Worker, text, Evidence::Workers, Some(slowest.name.to_string())))
}
