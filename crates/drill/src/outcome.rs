//! The metrics of one drill.

use std::ops::Range;
use std::time::Duration;

use akrida_api::Drill;
use akrida_model::ids::RunId;
use akrida_model::stop_reason::StopReason;
use akrida_results::view::RunView;
use akrida_state::drill::{DrillNote, hides_loss};

use crate::balancer::BalancerOutcome;
use crate::load::{Checkpoint, Load};
use crate::verdict::Goals;

/// What was measured from the outside while one drill was done. Spans count from its first fault.
#[derive(Clone, Debug, PartialEq)]
pub struct DrillOutcome {
    pub drill: Drill,
    /// In which round, from 1.
    pub round: u32,
    /// The masters or the worker that it was done to.
    pub node: String,
    /// When it began, milliseconds since the Unix epoch.
    pub began_unix_ms: u64,
    /// From the first fault to the end of the last one.
    pub fault: Duration,
    /// When the last fault began.
    pub last_fault_at: Duration,
    /// How long the cluster was observed.
    pub observed: Duration,
    /// Who led before and afterwards.
    pub leaders: [String; 2],
    /// The longest time without a master that leads.
    pub leaderless: Range<Duration>,
    /// When all workers were attached to the leader for good, after the last fault began; `None` if they never were.
    pub attached: Option<Duration>,
    /// The run that was measured.
    pub run: Option<RunId>,
    /// Why that run ended during the drill, if it did.
    pub stop_reason: Option<StopReason>,
    /// The load before and during the drill; `None` if it is unknown.
    pub load: Option<Load>,
    /// The longest silence of the live feed before and during the drill, for a page on the master that it was done to.
    pub feed_gap: [Duration; 2],
    /// Samples, counted in two ways.
    pub counted: RequestCounts,
    pub balancer: Option<BalancerOutcome>,
}

/// Requests as their sender and the result of the run count them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    /// Sent, and not in the result.
    pub lost: u64,
    /// In the result more often than they were sent.
    pub doubled: u64,
    /// What the target received, where there is one that counts.
    pub received: Option<u64>,
}

impl DrillOutcome {
    /// A drill of which nothing is measured yet.
    #[must_use]
    pub fn new(drill: Drill, node: String, began_unix_ms: u64) -> Self {
        Self {
            drill,
            round: 1,
            node,
            began_unix_ms,
            fault: Duration::ZERO,
            last_fault_at: Duration::ZERO,
            observed: Duration::ZERO,
            leaders: Default::default(),
            leaderless: Range::default(),
            attached: None,
            run: None,
            stop_reason: None,
            load: None,
            feed_gap: Default::default(),
            counted: RequestCounts::default(),
            balancer: None,
        }
    }

    /// Adds what a run shows after `observed`. The checkpoints are from before the control window, and before the fault.
    pub fn measure_run(&mut self, checkpoints: &[Checkpoint; 2], end: &RunView) {
        let audit = end.incidents.audit;
        self.run = Some(end.run.id);
        self.stop_reason = end.run.stop_reason;
        self.load = Load::measure(checkpoints, end, self.observed);
        self.counted = RequestCounts { lost: audit.lost(), doubled: audit.doubled(), received: None };
    }

    #[must_use]
    pub fn time_without_leader(&self) -> Duration {
        self.leaderless.end.saturating_sub(self.leaderless.start)
    }

    /// How long the drill itself took the quorum away: there can be no leader, no feed and no answer then.
    pub(crate) fn outage(&self) -> Duration {
        if self.drill == Drill::QuorumLoss { self.fault } else { Duration::ZERO }
    }

    /// The number of lost samples; `None` if the drill hides it from the run, and no target has counted.
    #[must_use]
    pub fn lost(&self) -> Option<u64> {
        let is_unknown = hides_loss(self.drill.as_str()) && self.run.is_some() && self.counted.received.is_none();
        (!is_unknown).then_some(self.counted.lost)
    }

    /// The drill with its verdict, for the record of the run.
    #[must_use]
    pub fn note(&self, goals: &Goals) -> DrillNote {
        let permille = |share: f64| (share * 1_000.0).round() as u32;
        DrillNote {
            name: self.drill.as_str().into(),
            node: self.node.as_str().into(),
            began_unix_ms: self.began_unix_ms,
            leaderless_ms: self.time_without_leader().as_millis() as u64,
            attached_ms: self.attached.map(|span| span.as_millis() as u64),
            load_permille: self.load.as_ref().map(|load| permille(load.share())),
            lost: self.counted.lost,
            doubled: self.counted.doubled,
            passed: goals.missed_by(self).is_empty(),
            feed_gap_ms: Some(self.feed_gap[1].as_millis() as u64),
            lag_p99_us: self.load.as_ref().and_then(|load| load.lag_p99_us[1]),
            worst_second_permille: self.load.as_ref().and_then(Load::worst_share).map(permille),
            limits: Some(goals.derive_limits(self)),
        }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn outcome(drill: Drill) -> DrillOutcome {
        DrillOutcome {
            leaderless: Duration::ZERO..Duration::from_millis(110),
            attached: Some(Duration::from_millis(152)),
            run: Some(RunId(1)),
            load: Some(Load {
                delivered: Some(0.998),
                before_per_s: 300.0,
                during_per_s: 299.4,
                worst_per_s: 288.0,
                lag_p99_us: [Some(1_240), Some(2_020)],
                ..Load::default()
            }),
            feed_gap: [Duration::from_secs(1), Duration::from_millis(1_210)],
            counted: RequestCounts { received: Some(3_000), ..RequestCounts::default() },
            ..DrillOutcome::new(drill, "master-1".to_owned(), 0)
        }
    }

    #[test]
    fn what_a_dead_worker_took_with_it_is_known_by_the_count_of_the_target_alone() {
        let without_count = |drill| DrillOutcome { counted: RequestCounts::default(), ..outcome(drill) };
        assert_eq!(outcome(Drill::KillWorker).lost(), Some(0));
        assert_eq!(without_count(Drill::KillWorker).lost(), None);
        assert_eq!(without_count(Drill::KillLeader).lost(), Some(0));
    }

    #[test]
    fn the_record_of_a_run_has_every_figure_of_a_drill() {
        let note = outcome(Drill::KillLeader).note(&Goals::default());
        assert_eq!((note.load_permille, note.worst_second_permille), (Some(998), Some(960)));
        assert_eq!((note.feed_gap_ms, note.lag_p99_us), (Some(1_210), Some(2_020)));
    }

    #[test]
    fn the_record_of_a_run_has_the_loss_that_the_drill_knows_while_the_run_is_active() {
        for drill in Drill::ALL {
            let measured =
                DrillOutcome { counted: RequestCounts { lost: 7, doubled: 0, received: None }, ..outcome(drill) };
            let expected = (drill != Drill::KillWorker).then_some(7);
            assert_eq!([measured.lost(), measured.note(&Goals::default()).known_loss()], [expected; 2], "{drill}");
        }
    }
}
