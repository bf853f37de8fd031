//! Makes the points of a long run equally wide.
//!
//! The time series keeps its newest seconds apart and joins older ones. A percentile of several seconds is the highest
//! of them, so a target that is always as fast would seem to get faster towards the end of the run, and one that gets
//! slower would not.

use akrida_results::view::HistoryPoint;

use crate::numbers::finite;

/// As many points are left at least: a single one that is very wide, as after a time without a leader, stays alone.
const POINTS_MIN: f64 = 256.0;

/// The points, joined until they are as wide as the widest. What counts, from this time on, is joined with nothing
/// before.
pub(super) fn with_even_widths(points: &[HistoryPoint], counts_from_ms: u64) -> Vec<HistoryPoint> {
    let widths_s = || points.iter().map(|point| finite(point.width_s).max(0.0));
    let widest_s = widths_s().fold(1.0, f64::max).min(widths_s().sum::<f64>() / POINTS_MIN);
    // The points at both ends may have a part of a second more.
    let width_s = (widest_s as u64).max(1);
    let place = |point: &HistoryPoint| (point.unix_ms >= counts_from_ms, point.second / width_s);
    let together = points.chunk_by(|one, next| place(one) == place(next));
    together.filter_map(|points| points.iter().copied().reduce(joined)).collect()
}

fn joined(one: HistoryPoint, next: HistoryPoint) -> HistoryPoint {
    let width_s = one.width_s + next.width_s;
    let requests = one.requests.saturating_add(next.requests);
    let failures = one.failures.saturating_add(next.failures);
    let sum_us = |point: &HistoryPoint| point.mean_us.map_or(0.0, |mean_us| mean_us * point.timed() as f64);
    let timed = one.timed().saturating_add(next.timed());
    HistoryPoint {
        width_s,
        users: one.users.max(next.users),
        requests,
        failures,
        rps: requests as f64 / width_s,
        failures_per_s: failures as f64 / width_s,
        mean_us: (timed > 0).then(|| (sum_us(&one) + sum_us(&next)) / timed as f64),
        untimed: requests.saturating_sub(timed),
        p50_us: one.p50_us.max(next.p50_us),
        p95_us: one.p95_us.max(next.p95_us),
        p99_us: one.p99_us.max(next.p99_us),
        ..one
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample_view;

    /// A point of so many seconds with 10 requests in each.
    fn point(second: u64, width_s: u64, p99_us: u64) -> HistoryPoint {
        let requests = 10 * width_s;
        let second = sample_view::point(second, 5, requests, 0);
        HistoryPoint { width_s: width_s as f64, rps: 10.0, p99_us: Some(p99_us), ..second }
    }

    #[test]
    fn a_target_that_is_always_as_fast_has_an_even_curve() {
        let older = (0..128).map(|at| point(at * 8, 8, 7_000));
        let newer = (1_024..2_048).map(|second| point(second, 1, second % 8 * 1_000));
        let even = with_even_widths(&older.chain(newer).collect::<Vec<_>>(), 0);
        assert_eq!(even.len(), 256);
        assert!(even.iter().all(|point| (point.requests, point.p99_us) == (80, Some(7_000))));
        assert!(even.iter().all(|point| (point.width_s - 8.0).abs() < 1e-9 && (point.rps - 10.0).abs() < 1e-9));
    }

    #[test]
    fn a_run_of_some_minutes_keeps_its_seconds() {
        let mut points: Vec<_> = (0..300).map(|second| point(second, 1, 1_000)).collect();
        points.push(point(300, 30, 1_000));
        assert_eq!(with_even_widths(&points, 0).len(), 301);
    }

    #[test]
    fn a_warm_up_stays_apart() {
        let mut points: Vec<_> = (0..512).map(|at| point(at * 4, 4, 1_000)).collect();
        points.extend((2_048..2_052).map(|second| point(second, 1, 1_000)));
        let counts_from_ms = points[513].unix_ms;
        let widths: Vec<_> =
            with_even_widths(&points, counts_from_ms)[511..].iter().map(|point| point.width_s).collect();
        assert_eq!(widths, [4.0, 1.0, 3.0]);
    }
}
