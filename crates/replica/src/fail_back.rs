//! Decides when a better master gets leadership back.
//!
//! raft-rs uses priorities only while it votes: a master that missed an election stays a follower, whatever its
//! priority. So the leader itself checks for better candidates. A fail-back is never urgent, so it waits until no run
//! is active.

use std::collections::BTreeMap;

use akrida_model::ids::RaftId;

/// How patient it is. Times in ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailBackRule {
    /// How long the better master must have been healthy and caught up.
    pub steady_ticks: u64,
    /// Least time between two transfers by this master.
    pub rest_ticks: u64,
    /// Least time since a run was active, in which clients fetch its reports and processes that ran it exit.
    pub idle_ticks: u64,
}

/// What the cluster is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    /// A run is active.
    Run,
    /// An entry is not applied yet, and may start a run.
    Unknown,
    /// No run is active.
    Idle,
}

/// A follower as the leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    pub id: RaftId,
    pub priority: i64,
    /// Whether it is healthy and caught up.
    pub is_fit: bool,
    /// Whether it was present at the election a moment ago. If it is better, it lost only because its log was behind, and
    /// need not prove to be steady.
    pub was_present: bool,
}

/// What a leader remembers of better masters.
#[derive(Debug, Default)]
pub struct FailBack {
    fit_since: BTreeMap<RaftId, u64>,
    last_transfer: Option<u64>,
    last_run: Option<u64>,
}

impl FailBack {
    /// Leadership is lost: the next term as leader evaluates candidates from scratch. The time of the last transfer is
    /// kept.
    pub fn lost_lead(&mut self) {
        self.fit_since.clear();
    }

    /// The member to transfer leadership to now, if any. Called on every tick while this master is leader.
    pub fn decide(
        &mut self,
        rule: FailBackRule,
        now: u64,
        own: i64,
        activity: Activity,
        candidates: &[Candidate],
    ) -> Option<RaftId> {
        let is_better = |candidate: &&Candidate| candidate.is_fit && candidate.priority > own;
        let better: BTreeMap<RaftId, &Candidate> =
            candidates.iter().filter(is_better).map(|candidate| (candidate.id, candidate)).collect();
        self.fit_since.retain(|id, _| better.contains_key(id));
        for id in better.keys() {
            self.fit_since.entry(*id).or_insert(now);
        }
        if activity == Activity::Run {
            self.last_run = Some(now);
        }
        let is_within = |last: Option<u64>, ticks| last.is_some_and(|last| now - last < ticks);
        if activity != Activity::Idle
            || is_within(self.last_run, rule.idle_ticks)
            || is_within(self.last_transfer, rule.rest_ticks)
        {
            return None;
        }
        let is_steady =
            |candidate: &&Candidate| candidate.was_present || now - self.fit_since[&candidate.id] >= rule.steady_ticks;
        let best = better.into_values().filter(is_steady).max_by_key(|candidate| (candidate.priority, candidate.id))?;
        self.last_transfer = Some(now);
        Some(best.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RULE: FailBackRule = FailBackRule { steady_ticks: 30, rest_ticks: 300, idle_ticks: 5 };

    fn candidate(id: u64, priority: i64, is_fit: bool) -> Candidate {
        Candidate { id: RaftId(id), priority, is_fit, was_present: false }
    }

    /// The ticks at which a member gets leadership, with the follower fit or not at each tick.
    fn transfers(own: i64, ticks: u64, is_fit: impl Fn(u64) -> bool) -> Vec<u64> {
        let mut fail_back = FailBack::default();
        (0..ticks)
            .filter(|now| fail_back.decide(RULE, *now, own, Activity::Idle, &[candidate(7, 3, is_fit(*now))]).is_some())
            .collect()
    }

    #[test]
    fn a_better_master_gets_the_lead_after_it_was_fit_for_long_enough_and_seldom() {
        assert_eq!(transfers(2, 400, |_| true), [30, 330]);
    }

    #[test]
    fn it_waits_until_the_run_has_been_over_for_a_moment_and_the_log_is_applied() {
        let first = |activity: fn(u64) -> Activity| {
            let mut fail_back = FailBack::default();
            (0..400).find(|now| fail_back.decide(RULE, *now, 2, activity(*now), &[candidate(7, 3, true)]).is_some())
        };
        assert_eq!(first(|_| Activity::Run), None);
        assert_eq!(first(|now| if now <= 100 { Activity::Run } else { Activity::Idle }), Some(105));
        assert_eq!(first(|now| if now <= 100 { Activity::Unknown } else { Activity::Idle }), Some(101));
    }

    #[test]
    fn a_moment_of_weakness_begins_the_wait_anew() {
        assert_eq!(transfers(2, 60, |now| now != 20), [51]);
        assert_eq!(transfers(2, 400, |now| now % 30 != 0), [0_u64; 0]);
    }

    #[test]
    fn an_equal_or_worse_master_never_gets_it() {
        assert_eq!(transfers(3, 1_000, |_| true), [0_u64; 0]);
        assert_eq!(transfers(4, 1_000, |_| true), [0_u64; 0]);
    }

    #[test]
    fn the_best_of_several_gets_it() {
        let mut fail_back = FailBack::default();
        let all = [candidate(1, 5, true), candidate(2, 9, true), candidate(3, 7, true)];
        let chosen: Vec<RaftId> =
            (0..=30).filter_map(|now| fail_back.decide(RULE, now, 1, Activity::Idle, &all)).collect();
        assert_eq!(chosen, [RaftId(2)]);
    }
}
