//! The metrics of one drill.

use std::time::Duration;

use akrida_api::Drill;
use akrida_model::ids::RunId;
use akrida_state::drill::DrillNote;

use super::load::Load;

/// What was measured from the outside while one drill was done.
#[derive(Clone, Debug, PartialEq)]
pub struct DrillOutcome {
    /// Which drill.
    pub drill: Drill,
    /// In which round, from 1.
    pub round: u32,
    /// The master or worker that it was done to, or `all masters`.
    pub node: String,
    /// When it began, milliseconds since the Unix epoch.
    pub began_unix_ms: u64,
    /// Who led before and afterwards.
    pub leaders: [String; 2],
    /// The longest time without a master that leads.
    pub leaderless: Duration,
    /// When all workers were attached to the leader for good, after the last fault began; `None` if they never were.
    pub attached: Option<Duration>,
    /// The run that was measured.
    pub run: Option<RunId>,
    /// Whether that run ended for lack of workers.
    pub has_ended_run: bool,
    /// The load before and during the drill; `None` if no run went on.
    pub load: Option<Load>,
    /// The longest silence of the live feed before and during the drill, for a page on the master that it was done to.
    pub feed_gap: [Duration; 2],
    /// Samples, counted in two ways.
    pub counted: RequestCounts,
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
    /// The number of lost samples; `None` if it cannot be known. A killed worker's last count is lost with it, so only
    /// a target that counts requests reveals the loss.
    #[must_use]
    pub fn lost(&self) -> Option<u64> {
        let is_unknown = self.drill == Drill::KillWorker && self.load.is_some() && self.counted.received.is_none();
        (!is_unknown).then_some(self.counted.lost)
    }

    /// The same for the record of the run.
    #[must_use]
    pub fn note(&self, passed: bool) -> DrillNote {
        let permille = |share: f64| (share * 1_000.0).round() as u32;
        DrillNote {
            name: self.drill.as_str().into(),
            node: self.node.as_str().into(),
            began_unix_ms: self.began_unix_ms,
            leaderless_ms: self.leaderless.as_millis() as u64,
            attached_ms: self.attached.map(|span| span.as_millis() as u64),
            load_permille: self.load.as_ref().map(|load| permille(load.share())),
            lost: self.counted.lost,
            doubled: self.counted.doubled,
            passed,
            feed_gap_ms: Some(self.feed_gap[1].as_millis() as u64),
            lag_p99_us: self.load.as_ref().and_then(|load| load.lag_p99_us[1]),
            worst_second_permille: self.load.as_ref().and_then(Load::worst_share).map(permille),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::table::tests::outcome;
    use super::*;

    #[test]
    fn what_a_dead_worker_took_with_it_is_known_by_the_count_of_the_target_alone() {
        let without_count = |drill| DrillOutcome { counted: RequestCounts::default(), ..outcome(drill) };
        assert_eq!(outcome(Drill::KillWorker).lost(), Some(0));
        assert_eq!(without_count(Drill::KillWorker).lost(), None);
        assert_eq!(without_count(Drill::KillLeader).lost(), Some(0));
    }

    #[test]
    fn the_record_of_a_run_has_every_figure_of_a_drill() {
        let note = outcome(Drill::KillLeader).note(true);
        assert_eq!((note.load_permille, note.worst_second_permille), (Some(998), Some(960)));
        assert_eq!((note.feed_gap_ms, note.lag_p99_us), (Some(1_210), Some(2_020)));
    }
}
