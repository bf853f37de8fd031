//! Judges the outcome of a drill.

use std::time::Duration;

use akrida_api::Drill;

use super::outcome::DrillOutcome;

/// All workers are attached again within this time.
pub const ATTACHED_WITHIN: Duration = Duration::from_secs(15);

/// When its master falls silent, the web UI tries another one after 4 s and receives an update within 2 s more.
const FEED_GAP_MAX: Duration = Duration::from_secs(7);

/// From this schedule lag on a measurement is invalid.
const LAG_P99_MAX_US: u64 = 100_000;

/// A worker that is killed takes along what it has not delivered: that of so many seconds at most.
const UNDELIVERED_S: f64 = 3.0;

/// The share of the load that may be missing while the users of a killed worker are taken over.
const MISSING_WITH_WORKER: f64 = 0.25;

/// What is good enough.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Goals {
    /// The longest time without a leader.
    pub leader_within: Duration,
    /// The least load, as a share of the plan.
    pub load_at_least: f64,
}

impl Goals {
    /// Why an outcome is not good enough; nothing if it is.
    #[must_use]
    pub fn missed_by(&self, outcome: &DrillOutcome) -> Vec<String> {
        let mut missed = Vec::new();
        let mut unless = |is_good: bool, reason: String| missed.extend((!is_good).then_some(reason));
        let seconds = |span: Duration| format!("{:.2} s", span.as_secs_f64());
        let DrillOutcome { leaderless, attached, counted, feed_gap: [_, feed_gap], .. } = outcome;
        let kills_worker = outcome.drill == Drill::KillWorker;
        unless(
            *leaderless <= self.leader_within,
            format!("no leader for {}, goal {}", seconds(*leaderless), seconds(self.leader_within)),
        );
        let is_attached = attached.is_some_and(|span| span <= ATTACHED_WITHIN);
        unless(is_attached, format!("not all workers reconnected within {}", seconds(ATTACHED_WITHIN)));
        unless(*feed_gap <= FEED_GAP_MAX, format!("the live feed was silent for {}", seconds(*feed_gap)));
        unless(!outcome.has_ended_run, "the run ended, because it lost its workers".to_owned());
        if let Some(load) = &outcome.load {
            let least = if kills_worker { self.load_at_least - MISSING_WITH_WORKER } else { self.load_at_least };
            load.describe_shortfall(least).into_iter().for_each(|reason| unless(false, reason));
            let lag_us = load.lag_p99_us[1].unwrap_or(0);
            let lag_ms = lag_us as f64 / 1e3;
            unless(lag_us <= LAG_P99_MAX_US, format!("the generator was late: schedule lag p99 {lag_ms:.0} ms"));
        }
        let undelivered = outcome.load.as_ref().map_or(0.0, |load| load.before_per_s * UNDELIVERED_S);
        let lost_max = if kills_worker { undelivered as u64 } else { 0 };
        unless(counted.lost <= lost_max, format!("{} samples were lost", counted.lost));
        unless(counted.doubled == 0, format!("{} samples were counted twice", counted.doubled));
        missed
    }
}

#[cfg(test)]
mod tests {
    use super::super::table::tests::outcome;
    use super::super::{Load, RequestCounts};
    use super::*;

    const GOALS: Goals = Goals { leader_within: Duration::from_secs(2), load_at_least: 0.98 };

    #[test]
    fn a_good_drill_misses_nothing() {
        assert_eq!(GOALS.missed_by(&outcome(Drill::KillLeader)), Vec::<String>::new());
    }

    #[test]
    fn each_goal_can_be_missed() {
        let good = outcome(Drill::KillLeader);
        let load = good.load.clone().expect("load");
        let bad = DrillOutcome {
            leaderless: Duration::from_millis(2_350),
            attached: None,
            has_ended_run: true,
            feed_gap: [Duration::from_secs(1), Duration::from_secs(9)],
            load: Some(Load { delivered: Some(0.5), lag_p99_us: [None, Some(250_000)], ..load }),
            counted: RequestCounts { lost: 3, doubled: 4, received: None },
            ..good
        };
        assert_eq!(
            GOALS.missed_by(&bad),
            [
                "no leader for 2.35 s, goal 2.00 s",
                "not all workers reconnected within 15.00 s",
                "the live feed was silent for 9.00 s",
                "the run ended, because it lost its workers",
                "the load fell to 50.0 % of the plan, goal 98 %",
                "the generator was late: schedule lag p99 250 ms",
                "3 samples were lost",
                "4 samples were counted twice",
            ]
        );
    }

    #[test]
    fn a_killed_worker_may_take_its_last_samples_along_and_no_other_drill_may() {
        let lossy =
            |drill| DrillOutcome { counted: RequestCounts { lost: 90, ..RequestCounts::default() }, ..outcome(drill) };
        assert_eq!(GOALS.missed_by(&lossy(Drill::KillWorker)), Vec::<String>::new());
        assert_eq!(GOALS.missed_by(&lossy(Drill::KillFollower)), ["90 samples were lost"]);
    }
}
