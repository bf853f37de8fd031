//! Merging the intervals of workers.

use super::*;

fn interval(second: u64, latencies_us: &[u64], users: u64) -> Interval {
    let mut measurements = Measurements::default();
    let endpoint = measurements.endpoints.entry(EndpointKey::request("GET", "/")).or_default();
    latencies_us.iter().for_each(|us| endpoint.ok_latency.record(*us));
    Interval {
        from_us: second * 1_000_000,
        to_us: (second + 1) * 1_000_000,
        segment: 0,
        users: vec![users],
        cpu_permille: 100,
        measurements,
        ..Interval::default()
    }
}

fn worker(name: &str) -> WorkerId {
    WorkerId(name.into())
}

fn merged(stats: &mut RunStats, worker_name: &str, interval: &Interval) {
    let mut intervals = MergedIntervals::default();
    intervals.add(&worker(worker_name), interval);
    stats.merge(&intervals);
}

#[test]
fn the_current_window_is_ten_seconds() {
    let mut stats = RunStats::default();
    (0..30).for_each(|second| merged(&mut stats, "w", &interval(second, &vec![second; second as usize], 1)));
    assert_eq!(total_of(&stats.current([]).endpoints).requests(), (20..30).sum::<u64>());
    assert!((stats.current([]).width_s - 10.0).abs() < 1e-9);
    let last = Interval { to_us: 30_250_000, ..interval(30, &[], 0) };
    merged(&mut stats, "w", &last);
    assert_eq!(total_of(&stats.current([]).endpoints).requests(), (21..30).sum::<u64>());
    assert!((stats.current([]).width_s - 9.25).abs() < 1e-9, "a second that is not over does not dilute the rate");
    assert_eq!(stats.total.total().requests(), (0..30).sum::<u64>());
}

/// The current rate of two workers that send 10 requests a second each, and cut their intervals at these seconds.
fn current_rate(cuts_s: [Vec<u64>; 2]) -> u64 {
    let mut stats = RunStats::default();
    for (name, cuts_s) in ["a", "b"].into_iter().zip(cuts_s) {
        for (from_s, to_s) in cuts_s.iter().zip(&cuts_s[1..]) {
            let reported = interval(*from_s, &vec![1; 10 * (to_s - from_s) as usize], 1);
            merged(&mut stats, name, &Interval { to_us: to_s * 1_000_000, ..reported });
        }
    }
    let current = stats.current(&[worker("a"), worker("b"), worker("new")]);
    (total_of(&current.endpoints).requests() as f64 / current.width_s).round() as u64
}

#[test]
fn a_late_report_does_not_lower_the_current_rate_and_a_silent_worker_does() {
    let rate =
        |width_s, lag_s: u64| current_rate([30, 30 - lag_s].map(|until_s| (0..=until_s).step_by(width_s).collect()));
    assert_eq!([0, 1, 3, 5, 6, 20].map(|lag_s| rate(1, lag_s)), [20, 20, 20, 20, 14, 10]);
    assert_eq!([rate(2, 2), rate(5, 0), rate(5, 5), rate(10, 0), rate(10, 10)], [20; 5]);
    assert_eq!([rate(5, 10), rate(10, 20)], [10; 2]);
}

#[test]
fn a_change_of_width_leaves_the_current_rate_as_it_is() {
    let cuts_s = [0, 1, 2, 4, 6, 8, 10, 15, 20, 30, 40, 45, 50, 52, 53, 70, 71];
    for last in 1..cuts_s.len() {
        assert_eq!(current_rate([(); 2].map(|()| cuts_s[..=last].to_vec())), 20, "at {} s", cuts_s[last]);
    }
}

#[test]
fn workers_merge_in_any_order_to_the_same_statistics() {
    let (mut ab, mut ba) = (RunStats::default(), RunStats::default());
    let (a, b) = (interval(3, &[5, 6], 2), interval(3, &[7], 4));
    merged(&mut ab, "a", &a);
    merged(&mut ab, "b", &b);
    merged(&mut ba, "b", &b);
    merged(&mut ba, "a", &a);
    assert_eq!(ab, ba);
    assert_eq!(ab.users_per_class(), [6]);
    assert_eq!(ab.series.points().map(|(_, point)| (point.requests, point.users)).collect::<Vec<_>>(), [(3, 6)]);
}

#[test]
fn the_last_second_of_a_run_has_the_users_of_workers_that_ended_them_and_reported_before_others() {
    let mut stats = RunStats::default();
    for name in ["a", "b"] {
        merged(&mut stats, name, &interval(3, &[1], 5));
    }
    for name in ["a", "b"] {
        merged(&mut stats, name, &interval(4, &[1], 5));
        merged(&mut stats, name, &Interval { to_us: 5_100_000, ..interval(5, &[], 0) });
    }
    let users: Vec<_> = stats.series.points().map(|(_, point)| point.users).collect();
    assert_eq!(users[..2], [10, 10]);
}

#[test]
fn seconds_in_which_nobody_ran_show_it_whichever_worker_reports_first() {
    let mut stats = RunStats::default();
    for name in ["a", "b"] {
        merged(&mut stats, name, &interval(3, &[1], 5));
    }
    for name in ["a", "b"] {
        (4..6).for_each(|second| merged(&mut stats, name, &interval(second, &[], 0)));
    }
    let users: Vec<_> = stats.series.points().map(|(_, point)| point.users).collect();
    assert_eq!(users, [10, 0, 0]);
}

#[test]
fn a_backlog_that_workers_report_one_after_the_other_shows_the_users_of_each_second() {
    let mut stats = RunStats::default();
    let users_at = |second| if (1..40).contains(&second) { 0 } else { 5 };
    ["a", "b", "c"].iter().for_each(|name| merged(&mut stats, name, &interval(0, &[1], 5)));
    for name in ["a", "b"] {
        (1..42).for_each(|second| merged(&mut stats, name, &interval(second, &[], users_at(second))));
    }
    stats.forget_users_of(&worker("c"));
    let users: Vec<_> = stats.series.points().map(|(_, point)| point.users).collect();
    assert_eq!(users, [vec![15], vec![0; 39], vec![10; 2]].concat());
}

#[test]
fn a_reset_forgets_what_came_before_it_and_what_comes_late_from_before() {
    let mut stats = RunStats::default();
    merged(&mut stats, "w", &interval(0, &[1], 1));
    stats.reset(1, 500_000);
    merged(&mut stats, "w", &interval(0, &[1], 1));
    assert!(stats.total.endpoints.is_empty());
    merged(&mut stats, "w", &Interval { segment: 1, ..interval(1, &[1], 1) });
    assert_eq!(stats.total.total().requests(), 1);
}

#[test]
fn cpu_use_before_a_reset_does_not_count_after_it() {
    let mut stats = RunStats::default();
    let at_full_speed = |second| Interval { cpu_permille: 1_000, ..interval(second, &[1], 1) };
    (0..40).for_each(|second| merged(&mut stats, "w", &at_full_speed(second)));
    assert_eq!(stats.workers[&worker("w")].saturated.longest_s, 40);
    stats.reset_totals(1, 40_000_000);
    merged(&mut stats, "w", &Interval { segment: 1, ..at_full_speed(40) });
    let known = &stats.workers[&worker("w")];
    assert_eq!((known.busy.longest_s, known.saturated.longest_s), (1, 1));
}

#[test]
fn an_interval_that_is_very_late_still_counts() {
    let mut stats = RunStats::default();
    (5..40).for_each(|second| merged(&mut stats, "w", &interval(second, &[1], 1)));
    merged(&mut stats, "slow", &interval(6, &[1, 1], 1));
    assert_eq!(stats.total.total().requests(), 37);
    assert_eq!(stats.series.points().map(|(_, point)| point.requests).sum::<u64>(), 37);
}

#[test]
fn a_point_is_as_wide_as_what_the_workers_measured() {
    let mut stats = RunStats::default();
    merged(&mut stats, "a", &Interval { to_us: 3_200_000, ..interval(3, &[1], 1) });
    merged(&mut stats, "b", &Interval { from_us: 3_100_000, to_us: 3_400_000, ..interval(3, &[1], 1) });
    let points: Vec<_> = stats.series.points().map(|(_, point)| (point.requests, point.width_us())).collect();
    assert_eq!(points, [(2, 400_000)]);
}

#[test]
fn a_kept_series_has_a_point_of_each_segment_of_the_second_that_was_cut() {
    let mut stats = RunStats::default();
    let warm_up = Interval { to_us: 3_400_000, ..interval(3, &[5], 2) };
    let counted = Interval { from_us: 3_400_000, segment: 1, ..interval(3, &[1], 2) };
    stats.reset_totals(1, 3_400_000);
    merged(&mut stats, "a", &counted);
    merged(&mut stats, "a", &warm_up);
    let points: Vec<_> = stats.series.points().map(|(_, point)| (point.from_us, point.width_us())).collect();
    assert_eq!(points, [(3_000_000, 400_000), (3_400_000, 600_000)]);
    assert_eq!(stats.total.total().requests(), 1, "the warm-up does not count");
    assert_eq!(stats.since_us, 3_400_000);

    stats.reset(2, 5_000_000);
    merged(&mut stats, "a", &counted);
    assert!(stats.series.is_empty(), "a reset forgets what comes late from before");
}
