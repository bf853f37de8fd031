//! The load of a run in words: its model, its warm-up, and why it stopped.

use akrida_model::stats::histogram::Histogram;
use akrida_model::stop_reason::StopReason;
use akrida_results::view::RunView;
use akrida_text::numbers::{count_of, grouped};

use crate::numbers::finite;
use crate::{duration_text, milliseconds};

/// The sentence that goes with the latencies of an open model.
pub const LATENCY_FROM_DUE: &str = "Latency counts from when a request was due";

/// The title of the percentiles that count from when a request was sent.
pub const SERVICE_TIME: &str = "Service time (from when it was sent)";

/// The model: "closed" when users decide about the next request, "open" when arrivals come at a rate, "mixed"
/// when a run has loads of both kinds, as a script may.
#[must_use]
pub fn model(view: &RunView) -> &'static str {
    match view.arrivals {
        _ if view.script.is_some() => "mixed",
        Some(_) if view.loads.iter().any(|load| load.peak.is_none()) => "mixed",
        Some(_) => "open",
        None => "closed",
    }
}

/// "closed: up to 100 users, spawned at 10 per second, for 1 minute".
#[must_use]
pub fn model_in_words(view: &RunView) -> String {
    let run = &view.run;
    let limit = match run.run_time_s {
        Some(seconds) => format!(", for {}", seconds_in_words(finite(seconds))),
        None => String::new(),
    };
    let users = count_of(run.users_max, "user");
    if let Some(script) = view.script_rules() {
        return format!("set by a {} script: up to {users}", script.program);
    }
    match &view.arrivals {
        _ if !view.loads.is_empty() => format!("{}: up to {users}{limit}", model(view)),
        Some(_) if view.replay.is_some() => {
            format!("open: the requests of an access log, served by at most {users}{limit}")
        }
        Some(arrivals) => {
            let peak = arrivals.peak.as_per_second();
            let distribution = arrivals.distribution.as_str();
            format!("open: up to {peak} arrivals per second ({distribution}), served by at most {users}{limit}")
        }
        None if run.stages > 1 => format!("closed: up to {users}, in {} stages{limit}", run.stages),
        None => format!("closed: up to {users}, spawned at {} per second{limit}", finite(run.spawn_rate_per_s)),
    }
}

/// The title of the threshold results, which in a search are those of one step.
#[must_use]
pub fn thresholds_title(view: &RunView) -> String {
    let step = view.search.as_ref().and_then(|search| search.bracket().reported());
    step.map_or_else(|| "Thresholds".to_owned(), |step| format!("Thresholds at {}", step.rate))
}

/// Describes how a warm-up affects the statistics; `None` for a run without one. Failures during it appear in no table,
/// yet they may be failed logins of users that then went on to other tasks.
#[must_use]
pub fn warm_up(view: &RunView) -> Option<String> {
    let run = &view.run;
    let warm_up_s = Some(finite(run.warm_up_s)).filter(|seconds| *seconds > 0.0)?;
    let length = seconds(warm_up_s);
    if run.is_warming_up {
        return Some(format!("not over when the run ended: these are results of the warm-up of {length}"));
    }
    let early = view.history.iter().filter(|point| point.unix_ms < run.statistics_since_unix_ms);
    let (requests, failures) = early
        .fold((0_u64, 0_u64), |(requests, failures), point| (requests + point.requests, failures + point.failures));
    let failed = format!("; {} of {} requests in them failed", grouped(failures), grouped(requests));
    Some(format!("the first {length} do not count{}", if failures > 0 { &*failed } else { "" }))
}

/// "p50 1.21 ms, p99 4.45 ms, max 28 ms"; `None` if nothing was planned.
#[must_use]
pub fn schedule_lag(lag: &Histogram) -> Option<String> {
    let [p50, p99, max] = [lag.quantile_us(0.5)?, lag.quantile_us(0.99)?, lag.max_us()?].map(milliseconds::for_table);
    Some(format!("p50 {p50} ms, p99 {p99} ms, max {max} ms"))
}

/// Why a run stopped, as a key of the summary.
#[must_use]
pub fn stop_reason(reason: StopReason) -> &'static str {
    match reason {
        StopReason::RunTime => "run_time",
        StopReason::Requested | StopReason::Interrupted => "requested",
        StopReason::Threshold => "threshold",
        StopReason::DataExhausted => "data_exhausted",
        StopReason::WorkerLost => "worker_lost",
        StopReason::NoWorkerReady => "no_worker_ready",
        StopReason::Quit => "quit",
        StopReason::Iterations => "iterations",
        StopReason::SearchEnded => "search_ended",
    }
}

/// "10 s", "1.5 s".
fn seconds(seconds: f64) -> String {
    format!("{seconds} s")
}

/// Whole seconds in words, others as "1.5 s".
fn seconds_in_words(length_s: f64) -> String {
    if length_s.fract() == 0.0 { duration_text::in_words(length_s as u64) } else { seconds(length_s) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample_view;

    #[test]
    fn each_model_is_told_by_what_drives_it() {
        let mut view = sample_view::busy();
        assert_eq!(model_in_words(&view), "closed: up to 100 users, spawned at 10 per second, for 1 minute");
        (view.run.stages, view.run.users_max, view.run.target_users) = (3, 250, 0);
        assert_eq!(model_in_words(&view), "closed: up to 250 users, in 3 stages, for 1 minute");
        assert_eq!(
            model_in_words(&sample_view::open()),
            "open: up to 100 arrivals per second (poisson), served by at most 1 user, for 1.5 s"
        );
    }

    #[test]
    fn a_run_that_ends_in_its_warm_up_says_so() {
        let mut view = sample_view::open();
        view.run.is_warming_up = true;
        assert!(warm_up(&view).is_some_and(|text| text.starts_with("not over")));
        view.run.warm_up_s = 0.0;
        assert_eq!(warm_up(&view), None);
    }

    #[test]
    fn failures_in_a_warm_up_are_told_though_they_do_not_count() {
        let mut view = sample_view::open();
        assert_eq!(warm_up(&view).as_deref(), Some("the first 10 s do not count; 10 of 20 requests in them failed"));
        view.history.iter_mut().for_each(|point| point.failures = 0);
        assert_eq!(warm_up(&view).as_deref(), Some("the first 10 s do not count"));
    }
}
