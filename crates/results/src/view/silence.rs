//! Finds a target that stopped answering before the end of a run.
//!
//! Users that wait for it send nothing more, so only their few pending requests are missing from the statistics:
//! percentiles and failure rates appear as good as before.

use std::fmt;

use akrida_model::limits::INTERVAL;
use akrida_model::stats::metrics::Metrics;
use akrida_model::stats::metrics::builtin::{INTERRUPTED, SENT_BEFORE_RESET};
use akrida_model::stats::unanswered::RequestState;
use akrida_state::limits;
use akrida_state::run::{Run, RunPhase};

use super::{HistoryPoint, RunView, history, progress};

/// A time at the end of a run in which no request ended, though some were under way.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Silence {
    /// Its length in seconds.
    length_s: f64,
    /// Requests that had no answer when the run ended.
    under_way: u64,
}

/// Whether streams had events until shortly before this instant of plan time. Those that outlast a run are interrupted,
/// though their target answers.
fn is_streaming(metrics: &Metrics, until_us: u64) -> bool {
    let quiet_us = metrics.last_event_us().map(|at_us| until_us.saturating_sub(at_us));
    quiet_us.is_some_and(|us| u128::from(us) < limits::STREAM_SILENCE_MAX.as_micros())
}

impl Silence {
    /// The one at the end of a run. While it goes on, requests may still be answered.
    pub(crate) fn from_run(run: &Run) -> Option<Self> {
        let total = &run.stats().total;
        let owed =
            total.count(&INTERRUPTED).saturating_sub(total.unanswered.count(|state| state != RequestState::Pending));
        // The series lacks the answers that a reset has left out.
        let has_only_left_out = SENT_BEFORE_RESET.count_in(&total.builtins) > 0 && total.requests() == 0;
        let is_over = run.phase() == RunPhase::Ended
            && owed > 0
            && !has_only_left_out
            && !is_streaming(&total.metrics, run.measured_until_us());
        is_over.then(|| Self::at_the_end(&history::points(run), owed, progress::target_users(run))).flatten()
    }

    /// How long one would have lasted, had a request been under way: for workers that do not tell. What follows the stop is
    /// left out, since users that are killed still log out.
    pub(crate) fn find_possible_length_s(run: &Run) -> Option<f64> {
        let end_s = run.plan().ends_at_us().map_or(u64::MAX, |end_us| end_us / 1_000_000);
        let mut points = history::points(run);
        points.retain(|point| point.second < end_s);
        let length_s = Self::at_the_end(&points, 1, progress::target_users(run))?.length_s;
        // They report only every 3 s, so a short run can end before its first report.
        (length_s >= limits::SILENCE_DEGRADED.as_secs_f64()).then_some(length_s)
    }

    /// The one at the end of a run, from the view of a master before 0.3.0.
    #[must_use]
    pub fn from_view(view: &RunView) -> Option<Self> {
        let since_ms = view.run.statistics_since_unix_ms.saturating_sub(view.run.started_unix_ms);
        let until_us = since_ms.saturating_mul(1_000).saturating_add((view.elapsed_s * 1e6) as u64);
        Self::at_the_end(&view.history, view.interrupted, view.run.target_users)
            .filter(|_| !is_streaming(&view.metrics, until_us))
    }

    /// The silence at the end of this series, if `interrupted` requests were cut off there. Users may pause for long
    /// and responses may be slow, so a silence counts if it is twice as long as any before it and many requests are
    /// missing, or if there was no response at all. Once a run stops, users exit as they get their responses, and the
    /// few that wait longer are not representative of the target. So a silence counts only while more than half of the
    /// peak users, or of `target_users`, remain.
    #[must_use]
    pub fn at_the_end(series: &[HistoryPoint], interrupted: u64, target_users: u64) -> Option<Self> {
        let (mut length_s, mut longest_before_s, mut before_s, mut requests) = (0.0_f64, 0.0_f64, 0.0_f64, 0_u64);
        let mut most_users = 0_u64;
        for point in series {
            most_users = most_users.max(point.users);
            if point.requests > 0 {
                longest_before_s = longest_before_s.max(length_s);
                before_s += length_s + point.width_s;
                requests = requests.saturating_add(point.requests);
                length_s = 0.0;
            } else if point.users > most_users.min(target_users) / 2 {
                length_s += point.width_s;
            }
        }
        let counts = if requests == 0 {
            length_s >= INTERVAL.as_secs_f64()
        } else {
            length_s >= limits::SILENCE_DEGRADED.as_secs_f64().max(2.0 * longest_before_s)
                && requests as f64 * length_s >= limits::SILENCE_REQUESTS_MIN * before_s
        };
        (interrupted > 0 && counts).then_some(Self { length_s, under_way: interrupted })
    }
}

/// "no request ended in the last 8 s, though 5 were under way"
impl fmt::Display for Silence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { length_s, under_way } = self;
        let were = if *under_way == 1 { "was" } else { "were" };
        write!(f, "no request ended in the last {length_s:.0} s, though {under_way} {were} in flight")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is found in a series with so many requests and users in each second.
    fn found(seconds: &[(u64, u64)], interrupted: u64) -> Option<String> {
        let most_users = seconds.iter().map(|(_, users)| *users).max().unwrap_or(0);
        found_with_target(seconds, interrupted, most_users)
    }

    fn found_with_target(seconds: &[(u64, u64)], interrupted: u64, target_users: u64) -> Option<String> {
        let point = |(second, (requests, users)): (usize, &(u64, u64))| HistoryPoint {
            second: second as u64,
            unix_ms: 0,
            width_s: 1.0,
            users: *users,
            requests: *requests,
            failures: 0,
            rps: 0.0,
            failures_per_s: 0.0,
            mean_us: None,
            p50_us: None,
            p95_us: None,
            p99_us: None,
            untimed: 0,
        };
        let series: Vec<_> = seconds.iter().enumerate().map(point).collect();
        Silence::at_the_end(&series, interrupted, target_users).map(|silence| silence.to_string())
    }

    #[test]
    fn a_target_that_stopped_answering_is_found() {
        let series = [&[(50, 5); 3][..], &[(0, 5); 7], &[(0, 0)]].concat();
        let text = "no request ended in the last 7 s, though 5 were in flight";
        assert_eq!(found(&series, 5).as_deref(), Some(text));
        assert_eq!(found(&series, 0), None, "users paused, and nobody waited");
    }

    #[test]
    fn a_target_that_never_answered_is_found_sooner() {
        let text = "no request ended in the last 2 s, though 1 was in flight";
        assert_eq!(found(&[(0, 1), (0, 1)], 1).as_deref(), Some(text));
        assert_eq!(found(&[], 1), None, "the run has hardly begun");
    }

    #[test]
    fn short_silences_and_those_as_before_are_none() {
        assert_eq!(found(&[&[(50, 5); 9][..], &[(0, 5); 4]].concat(), 5), None);
        let slow = [&[(0, 10); 6][..], &[(10, 10)], &[(0, 10); 8]].concat();
        assert_eq!(found(&slow, 10), None, "an answer takes so long");
    }

    #[test]
    fn a_short_run_of_a_single_user_that_pauses_has_none() {
        assert_eq!(found(&[&[(0, 1); 2][..], &[(1, 1)], &[(0, 1); 7]].concat(), 1), None);
    }

    #[test]
    fn a_few_users_that_take_long_to_stop_are_no_silence() {
        let series = [&[(500, 50); 9][..], &[(40, 2)], &[(0, 1); 30]].concat();
        assert_eq!(found(&series, 1), None);
    }

    #[test]
    fn a_target_that_hangs_after_the_load_was_lowered_is_found() {
        let series = [&[(500, 50); 9][..], &[(100, 10)], &[(0, 10); 7]].concat();
        assert!(found_with_target(&series, 10, 10).is_some());
    }

    #[test]
    fn seconds_without_users_are_no_silence() {
        assert_eq!(found(&[&[(50, 5); 3][..], &[(0, 0); 20]].concat(), 2), None);
    }
}
