//! Compares the load during a drill with that before it, from the time series of the run.

use akrida_model::stats::histogram::Histogram;
use akrida_results::view::{HistoryPoint, RunView};

/// Seconds at the end of a series that may lack the statistics of some workers.
const UNSETTLED_S: u64 = 2;

/// What the generator did before and during a drill.
#[derive(Clone, Debug, PartialEq)]
pub struct Load {
    /// Requests per second in the control window before.
    pub before_per_s: f64,
    /// Requests per second from the beginning of the drill on.
    pub during_per_s: f64,
    /// The worst second from then on.
    pub worst_per_s: f64,
    /// The 99th percentile of the schedule lag before and during, in microseconds: how late the generator was.
    pub lag_p99_us: [Option<u64>; 2],
}

impl Load {
    /// Compares the seconds of a run up to the beginning of a drill with those from then on. `views` are the run at the
    /// start of the control window, at the beginning of the drill, and after it. `None` if there was no load before.
    ///
    /// No clock decides what was before: it is what the run knew when the drill began.
    #[must_use]
    pub fn from_views(views: [&RunView; 3]) -> Option<Self> {
        let [start, begin, end] = views;
        let settled = |view: &RunView| view.history.last().map_or(0, |last| last.second.saturating_sub(UNSETTLED_S));
        let (from, until, last) = (settled(start), settled(begin), settled(end));
        let rates = |after: u64, up_to: u64| -> Vec<&HistoryPoint> {
            end.history.iter().filter(|point| point.second > after && point.second <= up_to).collect()
        };
        let (before, during) = (rates(from, until), rates(until, last));
        let before_per_s = mean(&before).filter(|rate| *rate > 0.0)?;
        let lag = |from: &RunView, to: &RunView| {
            let lag = to.schedule_lag.as_ref()?;
            let since = from.schedule_lag.as_ref().map_or_else(|| lag.clone(), |earlier| lag.since(earlier));
            Histogram::quantile_us(&since, 0.99)
        };
        Some(Self {
            before_per_s,
            during_per_s: mean(&during)?,
            worst_per_s: during.iter().map(|point| point.rps).fold(f64::INFINITY, f64::min),
            lag_p99_us: [lag(start, begin), lag(begin, end)],
        })
    }

    /// The load during the drill as a share of that before.
    #[must_use]
    pub fn share(&self) -> f64 {
        self.during_per_s / self.before_per_s
    }

    /// The same of the worst second.
    #[must_use]
    pub fn worst_share(&self) -> f64 {
        self.worst_per_s / self.before_per_s
    }
}

fn mean(points: &[&HistoryPoint]) -> Option<f64> {
    let (requests, width_s) =
        points.iter().fold((0, 0.0), |(requests, width), point| (requests + point.requests, width + point.width_s));
    (width_s > 0.0).then(|| requests as f64 / width_s)
}

#[cfg(test)]
mod tests {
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

    #[test]
    fn the_seconds_of_the_drill_are_held_against_those_before() {
        // The last second of each view lacks a worker.
        let start = run(&[0, 100, 100, 50]);
        let begin = run(&[0, 100, 100, 100, 100, 100, 100, 50]);
        let end = run(&[0, 100, 100, 100, 100, 100, 100, 60, 100, 100, 100, 70, 20]);
        let load = Load::from_views([&start, &begin, &end]).expect("load");
        assert_eq!((load.before_per_s, load.during_per_s, load.worst_per_s), (100.0, 92.0, 60.0));
        assert_eq!((load.share(), load.worst_share()), (0.92, 0.6));
    }

    #[test]
    fn without_load_there_is_nothing_to_compare() {
        let none = run(&[]);
        assert_eq!(Load::from_views([&none, &none, &none]), None);
        assert_eq!(Load::from_views([&run(&[0; 3]), &run(&[0; 6]), &run(&[0; 12])]), None);
    }
}
