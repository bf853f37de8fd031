//! Measures the load during a drill: against the plan, and against the request rate before it.

use std::time::Duration;

use akrida_model::stats::histogram::Histogram;
use akrida_model::stats::metrics::builtin::PROCESS_STALL;
use akrida_results::view::shortfall::LoadTotals;
use akrida_results::view::{HistoryPoint, RunView};
use serde::{Deserialize, Serialize};

use crate::script_load::ScriptLoad;

/// Seconds at the end of a series that may lack the statistics of some workers.
const UNSETTLED_S: u64 = 2;

/// How far the reports of a healthy worker may be behind, beside the width of its intervals.
const UNREPORTED_MAX_S: f64 = 2.0;

/// Standard errors by which the request rate may fall by chance.
const CHANCE_ERRORS: f64 = 4.0;

/// The statistics of a run at one moment. No clock decides what was before a drill: it is what the run knew then.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Checkpoint {
    settled_s: u64,
    statistics_since_unix_ms: u64,
    load_totals: Vec<LoadTotals>,
    schedule_lag: Option<Histogram>,
    #[serde(default)]
    script: ScriptLoad,
    #[serde(default)]
    counts: Counts,
    /// Whether the run has sent any request since its launch.
    #[serde(default)]
    has_sent: bool,
}

/// Since the statistics of a run began, or between two moments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    pub requests: u64,
    pub failures: u64,
    /// Requests that the generator could not send.
    unsent: u64,
    /// For how long Locust processes were blocked.
    stalled_us: u64,
}

impl Counts {
    fn from_view(view: &RunView) -> Self {
        Self {
            requests: view.total.requests,
            failures: view.total.failures,
            unsent: view.generator_errors.iter().map(|(_, count)| *count).fold(0, u64::saturating_add),
            stalled_us: PROCESS_STALL.times_in(&view.builtins).map_or(0, Histogram::sum_us),
        }
    }

    fn since(self, earlier: Self) -> Self {
        Self {
            requests: self.requests.saturating_sub(earlier.requests),
            failures: self.failures.saturating_sub(earlier.failures),
            unsent: self.unsent.saturating_sub(earlier.unsent),
            stalled_us: self.stalled_us.saturating_sub(earlier.stalled_us),
        }
    }

    fn to_sent_share(self) -> f64 {
        if self.unsent == 0 { 1.0 } else { self.requests as f64 / (self.requests as f64 + self.unsent as f64) }
    }
}

impl Checkpoint {
    #[must_use]
    pub fn from_view(view: &RunView) -> Self {
        Self {
            settled_s: view.history.last().map_or(0, |last| last.second.saturating_sub(UNSETTLED_S)),
            statistics_since_unix_ms: view.run.statistics_since_unix_ms,
            load_totals: view.load_totals.clone(),
            schedule_lag: view.schedule_lag.clone(),
            script: ScriptLoad::from_view(view),
            counts: Counts::from_view(view),
            // Only the audit outlasts a reset of the statistics.
            has_sent: view.total.requests > 0
                || view.incidents.audit.merged > 0
                || view.history.iter().any(|point| point.requests > 0),
        }
    }

    /// Whether the run is old enough for a control window to begin.
    #[must_use]
    pub fn has_settled(&self) -> bool {
        self.settled_s > 0
    }
}

/// The request rate in one interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rate {
    pub unix_ms: u64,
    pub width_s: f64,
    pub per_s: f64,
}

/// What the generator did before and during a drill.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Load {
    /// The share of the planned load that was delivered; `None` if the run does not report it, as with a script.
    pub delivered: Option<f64>,
    /// By how many requests per second the rate may fall by chance; `None` if the plan may have changed it.
    pub chance_per_s: Option<f64>,
    /// Requests per second in the control window before.
    pub before_per_s: f64,
    /// Requests per second from the beginning of the drill on.
    pub during_per_s: f64,
    /// The worst second from then on.
    pub worst_per_s: f64,
    /// The 99th percentile of the schedule lag before and during, in microseconds: how late the generator was.
    pub lag_p99_us: [Option<u64>; 2],
    /// Seconds of the drill that some worker has not reported, so that `delivered` does not cover them.
    pub unreported_s: f64,
    /// From the control window on.
    pub rates: Vec<Rate>,
    /// In the drill.
    pub script: ScriptLoad,
    /// In the drill.
    pub counts: Counts,
}

impl Load {
    /// Compares the control window, which lies between the checkpoints, with the `observed` time after it. `None` if the
    /// run has sent nothing before the fault, or has neither evidence of its load nor a request rate to compare with.
    #[must_use]
    pub fn measure([start, begin]: &[Checkpoint; 2], end: &RunView, observed: Duration) -> Option<Self> {
        let after = Checkpoint::from_view(end);
        let (from, until, last) = (start.settled_s, begin.settled_s, after.settled_s);
        let history = fill_gaps(&end.history);
        let rates = |after: u64, up_to: u64| -> Vec<&HistoryPoint> {
            history.iter().filter(|point| point.second > after && point.second <= up_to).collect()
        };
        let (mut before, during) = (rates(from, until), rates(until, last));
        let is_reset = begin.statistics_since_unix_ms != after.statistics_since_unix_ms;
        let delivered = LoadTotals::find_least_share(&end.load_totals, if is_reset { &[] } else { &begin.load_totals });
        let counts = after.counts.since(if is_reset { Counts::default() } else { begin.counts });
        // Users that exist count as delivered, even while they cannot send.
        let delivered = delivered.map(|share| share * counts.to_sent_share());
        if delivered.is_none() && before.iter().all(|point| point.requests == 0) {
            // With long waits, the control window may be empty by chance.
            before = history.iter().filter(|point| point.second <= until).collect();
        }
        let before_per_s = mean(&before).unwrap_or(0.0);
        if !begin.has_sent || (delivered.is_none() && before_per_s == 0.0) {
            return None;
        }
        // Users count as delivered while they exist, so only the rate shows that they have stopped sending.
        let is_steady =
            end.arrivals.is_none() && before.iter().chain(&during).all(|point| point.users == end.user_count);
        let lag = |from: &Checkpoint, to: &Checkpoint| {
            let lag = to.schedule_lag.as_ref()?;
            let since = from.schedule_lag.as_ref().map_or_else(|| lag.clone(), |earlier| lag.since(earlier));
            Histogram::quantile_us(&since, 0.99)
        };
        let goes_on = !is_reset && end.run.stop_reason.is_none();
        let unreported_s = after.load_totals.first().filter(|_| goes_on).map_or(0.0, |totals| {
            let earlier_us = begin.load_totals.first().map_or(0, |totals| totals.compared_us);
            let unreported_s = observed.as_secs_f64() - totals.compared_us.saturating_sub(earlier_us) as f64 / 1e6;
            let width_s = before.iter().chain(&during).map(|point| point.width_s).fold(1.0, f64::max);
            if unreported_s > UNREPORTED_MAX_S + width_s { unreported_s } else { 0.0 }
        });
        let rate = |point: &HistoryPoint| Rate { unix_ms: point.unix_ms, width_s: point.width_s, per_s: point.rps };
        Some(Self {
            unreported_s,
            counts,
            script: after.script.since(begin.script),
            rates: rates(from, last + 1).into_iter().map(rate).collect(),
            delivered,
            chance_per_s: estimate_chance_per_s(&before, during.len()).filter(|_| is_steady || delivered.is_none()),
            before_per_s,
            during_per_s: mean(&during).unwrap_or(0.0),
            worst_per_s: during.iter().map(|point| point.rps).reduce(f64::min).unwrap_or(0.0),
            lag_p99_us: [lag(start, begin), lag(begin, &after)],
        })
    }

    /// The load during the drill as a share of the plan, or else of the request rate before.
    #[must_use]
    pub fn share(&self) -> f64 {
        self.delivered.unwrap_or(self.during_per_s / self.before_per_s)
    }

    /// The worst second as a share of the request rate before, if there was any.
    #[must_use]
    pub fn worst_share(&self) -> Option<f64> {
        (self.before_per_s > 0.0).then(|| self.worst_per_s / self.before_per_s)
    }

    /// Why the load was below this share, if it was.
    #[must_use]
    pub fn describe_shortfall(&self, least: f64) -> Option<String> {
        let Self { before_per_s, during_per_s, .. } = self;
        if let Some(delivered) = self.delivered.filter(|delivered| *delivered < least) {
            return Some(format!(
                "the load fell to {:.1} % of the plan, goal {} %",
                100.0 * delivered,
                (least * 1e6).round() / 1e4
            ));
        }
        if let Some(reason) = self.script.describe_shortfall(least) {
            return Some(reason);
        }
        if self.counts.stalled_us > 0 {
            return Some(format!(
                "a Locust process was blocked for {:.1} s or more",
                self.counts.stalled_us as f64 / 1e6
            ));
        }
        if self.unreported_s > 0.0 {
            return Some(format!("the load of {:.0} s is unknown: a worker has stopped reporting", self.unreported_s));
        }
        (during_per_s + self.chance_per_s? < least * before_per_s).then(|| {
            format!("the load fell from {before_per_s:.0} to {during_per_s:.0} requests/s, more than chance explains")
        })
    }
}

/// No worker has reported a request for a second without a point.
fn fill_gaps(history: &[HistoryPoint]) -> Vec<HistoryPoint> {
    let mut filled = Vec::from_iter(history.first().copied());
    for [before, next] in history.array_windows() {
        let end_s = before.second + before.width_s.ceil() as u64;
        filled.extend((end_s < next.second).then(|| HistoryPoint {
            second: end_s,
            unix_ms: before.unix_ms + (end_s - before.second) * 1_000,
            width_s: (next.second - end_s) as f64,
            requests: 0,
            rps: 0.0,
            ..*before
        }));
        filled.push(*next);
    }
    filled
}

/// Random waits scatter the rate at least as a Poisson process does. With long waits, a window may also miss one request
/// of each user.
fn estimate_chance_per_s(before: &[&HistoryPoint], during_points: usize) -> Option<f64> {
    let (rate, count) = (mean(before)?, before.len() as f64);
    let variance = before.iter().map(|point| (point.rps - rate).powi(2)).sum::<f64>() / (count - 1.0).max(1.0);
    let per_window = 1.0 / count + 1.0 / during_points.max(1) as f64;
    let users = before.iter().map(|point| point.users).max()? as f64;
    Some(CHANCE_ERRORS * (variance.max(rate) * per_window).sqrt() + users * per_window)
}

fn mean(points: &[&HistoryPoint]) -> Option<f64> {
    let (requests, width_s) =
        points.iter().fold((0, 0.0), |(requests, width), point| (requests + point.requests, width + point.width_s));
    (width_s > 0.0).then(|| requests as f64 / width_s)
}

#[cfg(test)]
mod tests {
    use akrida_model::stats::measurements::Measurements;
    use akrida_model::stats::metrics::Fixed;

    use super::*;

    fn run(seconds: &[u64]) -> RunView {
        let point = |(second, requests): (usize, &u64)| HistoryPoint {
            second: second as u64,
            unix_ms: 0,
            width_s: 1.0,
            users: 1,
            requests: *requests,
            failures: 0,
            rps: *requests as f64,
            failures_per_s: 0.0,
            mean_us: None,
            p50_us: None,
            p95_us: None,
            p99_us: None,
            untimed: 0,
        };
        RunView { history: seconds.iter().enumerate().map(point).collect(), ..RunView::before_the_first() }
    }

    fn measure([start, begin, end]: [&RunView; 3], observed_s: u64) -> Option<Load> {
        Load::measure(&[start, begin].map(Checkpoint::from_view), end, Duration::from_secs(observed_s))
    }

    #[test]
    fn seconds_that_a_worker_has_not_reported_are_not_taken_for_delivered() {
        let view = |length: usize, compared_s: u64| RunView {
            load_totals: vec![LoadTotals {
                planned_milli: compared_s,
                missing_milli: 0,
                compared_us: compared_s * 1_000_000,
            }],
            ..run(&[100; 20][..length])
        };
        let judge =
            |compared_s| measure([&view(3, 2), &view(8, 7), &view(18, compared_s)], 10)?.describe_shortfall(0.98);
        assert_eq!(judge(15), None);
        assert_eq!(judge(9).as_deref(), Some("the load of 8 s is unknown: a worker has stopped reporting"));
    }

    #[test]
    fn the_seconds_of_the_drill_are_held_against_those_before() {
        // The last second of each view lacks a worker.
        let start = run(&[0, 100, 100, 50]);
        let begin = run(&[0, 100, 100, 100, 100, 100, 100, 50]);
        let end = run(&[0, 100, 100, 100, 100, 100, 100, 60, 100, 100, 100, 70, 20]);
        let load = measure([&start, &begin, &end], 0).expect("load");
        assert_eq!((load.before_per_s, load.during_per_s, load.worst_per_s), (100.0, 92.0, 60.0));
        assert_eq!((load.share(), load.worst_share()), (0.92, Some(0.6)));
    }

    #[test]
    fn seconds_without_any_worker_are_seconds_without_requests() {
        let mut end = run(&[100; 18]);
        end.history.retain(|point| !(9..11).contains(&point.second));
        let load = measure([&run(&[100; 3]), &run(&[100; 8]), &end], 0).expect("load");
        assert_eq!((load.during_per_s, load.worst_share()), (80.0, Some(0.0)));
    }

    /// Eight seconds before the drill, and eight in it. `missing` is of 100 planned in the drill.
    fn judge(before: [u64; 8], during: [u64; 8], missing: u64, is_ramp: bool) -> Option<String> {
        let seconds = [&before[..], &during, &[0, 0]].concat();
        let view = |length: usize, planned_milli, missing_milli| RunView {
            load_totals: vec![LoadTotals { planned_milli, missing_milli, compared_us: 0 }],
            user_count: if is_ramp { 9 } else { 1 },
            ..run(&seconds[..length])
        };
        let views = [view(3, 10, 7), view(10, 50, 7), view(18, 150, 7 + missing)];
        measure(views.each_ref(), 0).expect("load").describe_shortfall(0.98)
    }

    #[test]
    fn a_ramp_is_judged_by_its_plan() {
        assert_eq!(judge([600; 8], [100; 8], 0, true), None);
        let reason = judge([100; 8], [170; 8], 43, true);
        assert_eq!(reason.as_deref(), Some("the load fell to 57.0 % of the plan, goal 98 %"));
    }

    #[test]
    fn a_steady_load_may_fall_by_chance_and_no_more() {
        assert_eq!(judge([9, 12, 7, 11, 10, 13, 8, 10], [8; 8], 0, false), None);
        assert_eq!(judge([0, 500, 0, 0, 500, 0, 0, 500], [0, 0, 500, 0, 0, 500, 0, 0], 0, false), None);
        let reason = judge([300; 8], [300, 0, 0, 300, 300, 300, 300, 300], 0, false);
        assert_eq!(reason.as_deref(), Some("the load fell from 300 to 225 requests/s, more than chance explains"));
    }

    #[test]
    fn users_that_exist_and_cannot_send_deliver_nothing() {
        let view = |length: usize| {
            let load_totals = vec![LoadTotals { planned_milli: length as u64, missing_milli: 0, compared_us: 0 }];
            let mut view = RunView { load_totals, ..run(&[100; 18][..length]) };
            view.total.requests = 100 * length as u64;
            view
        };
        let judge = |end: &RunView| measure([&view(3), &view(10), end], 0).expect("load").describe_shortfall(0.98);
        assert_eq!(judge(&view(18)), None);
        let limited = RunView { generator_errors: vec![("no local ports left".into(), 200)], ..view(18) };
        assert_eq!(judge(&limited).as_deref(), Some("the load fell to 80.0 % of the plan, goal 98 %"));
        let mut measured = Measurements::default();
        measured.record(&PROCESS_STALL, Fixed(1_500_000));
        let blocked = RunView { builtins: measured.collect_builtins(), ..view(18) };
        assert_eq!(judge(&blocked).as_deref(), Some("a Locust process was blocked for 1.5 s or more"));
    }

    /// A run whose users all exist as planned, after so many of these seconds.
    fn planned(seconds: &[u64], length: usize) -> RunView {
        let load_totals = vec![LoadTotals { planned_milli: length as u64, missing_milli: 0, compared_us: 0 }];
        RunView { load_totals, ..run(&seconds[..length]) }
    }

    #[test]
    fn users_that_sent_nothing_before_the_fault_are_no_evidence() {
        let only_after = [&[0; 10][..], &[5; 8]].concat();
        for seconds in [&[0; 18][..], &only_after] {
            assert_eq!(measure([3, 10, 18].map(|length| planned(seconds, length)).each_ref(), 0), None);
        }
    }

    #[test]
    fn long_waits_may_leave_the_control_window_empty() {
        let seconds = [&[2][..], &[0; 17]].concat();
        let judge = |views: [RunView; 3]| measure(views.each_ref(), 0).expect("load").describe_shortfall(0.98);
        assert_eq!(judge([5, 10, 18].map(|length| planned(&seconds, length))), None);
        assert_eq!(judge([5, 10, 18].map(|length| run(&seconds[..length]))), None, "a script");
        let mut since_reset = [5, 10, 18].map(|length| planned(&[0; 18], length));
        since_reset.iter_mut().for_each(|view| view.incidents.audit.merged = 2);
        assert_eq!(judge(since_reset), None);
    }

    #[test]
    fn without_load_there_is_nothing_to_compare() {
        let none = run(&[]);
        assert_eq!(measure([&none, &none, &none], 0), None);
        assert_eq!(measure([&run(&[0; 3]), &run(&[0; 6]), &run(&[0; 12])], 0), None);
    }
}
