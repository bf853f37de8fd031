//! Judges the outcome of a drill.

use std::time::Duration;

use akrida_api::Drill;
use akrida_model::stop_reason::StopReason;
use akrida_state::drill::DrillLimits;

use crate::balancer::{BalancerOutcome, LoginState};
use crate::outcome::DrillOutcome;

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

impl Default for Goals {
    fn default() -> Self {
        Self { leader_within: Duration::from_secs(2), load_at_least: 0.98 }
    }
}

impl Goals {
    /// The limits of this drill, which some kinds of drill relax.
    #[must_use]
    pub fn derive_limits(&self, outcome: &DrillOutcome) -> DrillLimits {
        let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        let (least, lost_max) = if outcome.drill == Drill::KillWorker {
            let undelivered = outcome.load.as_ref().map_or(0.0, |load| load.before_per_s * UNDELIVERED_S);
            (self.load_at_least - MISSING_WITH_WORKER, undelivered as u64)
        } else {
            (self.load_at_least, 0)
        };
        DrillLimits {
            leader_within_ms: ms(self.leader_within.saturating_add(outcome.outage())),
            workers_within_ms: ms(ATTACHED_WITHIN),
            feed_gap_max_ms: ms(FEED_GAP_MAX + outcome.outage()),
            load_at_least_ppm: outcome.run.map(|_| (least.max(0.0) * 1e6).round() as u32),
            lag_p99_max_us: outcome.run.map(|_| LAG_P99_MAX_US),
            lost_max: outcome.run.map(|_| lost_max),
        }
    }

    /// Why an outcome is not good enough; nothing if it is.
    #[must_use]
    pub fn missed_by(&self, outcome: &DrillOutcome) -> Vec<String> {
        judge(outcome, &self.derive_limits(outcome))
    }
}

/// Knows no limits but those that the reports show.
fn judge(outcome: &DrillOutcome, limits: &DrillLimits) -> Vec<String> {
    let mut missed = Vec::new();
    let mut unless = |is_good: bool, reason: String| missed.extend((!is_good).then_some(reason));
    let DrillOutcome { attached, counted, feed_gap: [_, feed_gap], .. } = outcome;
    let [goal, attached_within, feed_gap_max] =
        [limits.leader_within_ms, limits.workers_within_ms, limits.feed_gap_max_ms].map(Duration::from_millis);
    let (leaderless, outage) = (outcome.time_without_leader(), outcome.outage());
    unless(leaderless <= goal, format!("no leader for {}, goal {}", format_seconds(leaderless), format_seconds(goal)));
    unless(leaderless >= outage / 2, "a master went on leading without a quorum".to_owned());
    let is_attached = attached.is_some_and(|span| span <= attached_within);
    unless(is_attached, format!("not all workers reconnected within {}", format_seconds(attached_within)));
    unless(*feed_gap <= feed_gap_max, format!("the live feed was silent for {}", format_seconds(*feed_gap)));
    match outcome.stop_reason {
        Some(StopReason::WorkerLost) => unless(false, "the run ended, because it lost its workers".to_owned()),
        Some(_) => unless(false, "the run ended before the drill did: use a run that lasts longer".to_owned()),
        None => {}
    }
    let is_measured = outcome.run.is_none() || outcome.load.is_some();
    unless(is_measured, "the load is unknown: the run sent no requests before the fault".to_owned());
    if let Some(load) = &outcome.load {
        let shortfall = limits.load_at_least().and_then(|least| load.describe_shortfall(least));
        shortfall.into_iter().for_each(|reason| unless(false, reason));
        let lag_us = load.lag_p99_us[1].unwrap_or(0);
        let is_on_time = limits.lag_p99_max_us.is_none_or(|max_us| lag_us <= max_us);
        unless(is_on_time, format!("the generator was late: schedule lag p99 {:.0} ms", lag_us as f64 / 1e3));
    }
    unless(counted.lost <= limits.lost_max.unwrap_or(0), format!("{} samples were lost", counted.lost));
    unless(counted.doubled == 0, format!("{} samples were counted twice", counted.doubled));
    let excused = if outage.is_zero() { Duration::ZERO } else { goal };
    missed.extend(outcome.balancer.iter().flat_map(|balancer| judge_balancer(balancer, feed_gap_max, excused)));
    missed
}

/// Requests that were sent in the `excused` time after the fault may fail.
fn judge_balancer(balancer: &BalancerOutcome, feed_gap_max: Duration, excused: Duration) -> Vec<String> {
    let failed: Vec<_> = balancer.failures().filter(|attempt| attempt.span.start >= excused).collect();
    let failures = failed.first().and_then(|first| first.failure.as_ref()).map(|first| {
        let when = if excused.is_zero() { "" } else { " after the outage" };
        format!(
            "{} of {} requests through the load balancer failed{when}, the first with {first}",
            failed.len(),
            balancer.attempts.len()
        )
    });
    // The excused time may be longer than the drill.
    let last_failure = balancer.attempts.last().and_then(|last| last.failure.as_ref());
    let failures = failures.or_else(|| {
        last_failure.map(|last| format!("requests through the load balancer still failed at the end, with {last}"))
    });
    let silence = (balancer.feed_gap > feed_gap_max).then(|| {
        format!("the live feed through the load balancer was silent for {}", format_seconds(balancer.feed_gap))
    });
    let login = (balancer.login == LoginState::Lost).then(|| "the login was lost".to_owned());
    [failures, silence, login].into_iter().flatten().collect()
}

/// A span as every output of a drill writes it.
#[must_use]
pub fn format_seconds(span: Duration) -> String {
    format!("{:.2} s", span.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::balancer::Attempt;
    use crate::outcome::tests::outcome;
    use crate::{Load, RequestCounts};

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
            leaderless: Duration::ZERO..Duration::from_millis(2_350),
            attached: None,
            stop_reason: Some(StopReason::WorkerLost),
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
    fn a_run_that_ends_in_the_drill_shows_nothing() {
        let ended = DrillOutcome { stop_reason: Some(StopReason::Requested), ..outcome(Drill::QuorumLoss) };
        assert_eq!(GOALS.missed_by(&ended), ["the run ended before the drill did: use a run that lasts longer"]);
    }

    #[test]
    fn a_run_whose_load_is_unknown_does_not_pass() {
        let unknown = DrillOutcome { load: None, ..outcome(Drill::KillLeader) };
        assert_eq!(GOALS.missed_by(&unknown).len(), 1);
        assert_eq!(GOALS.missed_by(&DrillOutcome { run: None, ..unknown }), [""; 0]);
    }

    #[test]
    fn requests_through_a_balancer_may_fail_only_without_a_quorum() {
        let judge = |drill, leaderless_s, failed_at_s| {
            let [fault, leaderless, failed_at] = [6, leaderless_s, failed_at_s].map(Duration::from_secs);
            let mut attempts = vec![Attempt { span: failed_at..failed_at, failure: Some("status 503".to_owned()) }];
            attempts.extend((failed_at_s != 5).then_some(Attempt { span: failed_at..failed_at, failure: None }));
            let balancer = Some(BalancerOutcome { attempts, feed_gap: fault, login: LoginState::Survived });
            GOALS.missed_by(&DrillOutcome { fault, leaderless: Duration::ZERO..leaderless, balancer, ..outcome(drill) })
        };
        let failed = ["1 of 2 requests through the load balancer failed, the first with status 503"];
        assert_eq!(judge(Drill::PauseLeader, 1, 0), failed);
        assert_eq!(judge(Drill::QuorumLoss, 7, 7), [""; 0]);
        let never_back = "requests through the load balancer still failed at the end, with status 503";
        assert_eq!(judge(Drill::QuorumLoss, 7, 5), [never_back]);
        assert_eq!(
            judge(Drill::QuorumLoss, 7, 8),
            failed.map(|text| text.replace("failed", "failed after the outage"))
        );
        assert_eq!(judge(Drill::QuorumLoss, 9, 0), ["no leader for 9.00 s, goal 8.00 s"]);
        assert_eq!(judge(Drill::QuorumLoss, 1, 0), ["a master went on leading without a quorum"]);
    }

    #[test]
    fn a_drill_passes_at_its_limits_and_fails_beyond_them() {
        for (drill, leader_ms, least) in
            [(Drill::KillLeader, 2_000, 0.98), (Drill::QuorumLoss, 8_000, 0.98), (Drill::KillWorker, 2_000, 0.73)]
        {
            let at = |leaderless_ms, delivered| DrillOutcome {
                fault: Duration::from_secs(6),
                leaderless: Duration::ZERO..Duration::from_millis(leaderless_ms),
                load: outcome(drill).load.map(|load| Load { delivered: Some(delivered), ..load }),
                ..outcome(drill)
            };
            let note = at(leader_ms, least).note(&GOALS);
            let limits = note.limits.expect("limits");
            assert_eq!((note.passed, limits.leader_within_ms, limits.load_at_least()), (true, leader_ms, Some(least)));
            assert_eq!(GOALS.missed_by(&at(leader_ms + 1, least - 0.001)).len(), 2, "{drill}");
        }
    }

    #[test]
    fn a_killed_worker_may_take_its_last_samples_along_and_no_other_drill_may() {
        let lossy =
            |drill| DrillOutcome { counted: RequestCounts { lost: 90, ..RequestCounts::default() }, ..outcome(drill) };
        assert_eq!(GOALS.missed_by(&lossy(Drill::KillWorker)), Vec::<String>::new());
        assert_eq!(GOALS.missed_by(&lossy(Drill::KillFollower)), ["90 samples were lost"]);
    }
}
