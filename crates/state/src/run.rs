//! A run in the replicated state.

use std::sync::Arc;

use akrida_criteria::search::Search;
use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::evaluate::{Observations, ThresholdWatch};
use akrida_criteria::threshold::result::{ThresholdResult, Verdict};
use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::Distribution;
use akrida_model::replay::Replay;
use akrida_model::settings::REPLAY;
use akrida_model::stats::run::RunStats;
use akrida_model::stop_reason::StopReason;
use serde::{Deserialize, Serialize};

use crate::command::RunSpec;
use crate::delivery::Delivery;
use crate::derived::DerivedSlot;
use crate::drill::DrillNote;
use crate::limits;
use crate::loads::LoadState;
use crate::master_side::MasterSide;
use crate::old_side::OldSide;
use crate::participant::{Participant, ParticipantState, WorkerLoss};
use crate::participants::Participants;
use crate::rows::FeederRows;
use crate::run_extension::Extension;
use crate::slots::Slots;

/// A run: its plan, its workers, its statistics and where it stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    pub(super) id: RunId,
    pub(super) spec: RunSpec,
    pub(super) created_unix_ms: u64,
    pub(super) launched_unix_ms: Option<u64>,
    pub(super) ended_unix_ms: Option<u64>,
    pub(super) stop_reason: Option<StopReason>,
    pub(super) participants: Participants,
    pub(super) slots: Slots,
    pub(super) stats: RunStats,
    pub(super) watch: ThresholdWatch,
    pub(super) missing: Vec<WorkerId>,
    pub(super) losses: Vec<WorkerLoss>,
    pub(super) elections_us: Vec<u64>,
    pub(super) idle_users_max: u64,
    /// By feeder; `None` for those that are not `unique`.
    pub(super) rows: Vec<Option<FeederRows>>,
    pub(super) burnt_rows: u64,
    /// Its size in a snapshot, once it is a run of the past; 0 before.
    #[serde(default)]
    pub(super) kept_bytes: u64,
    /// Requests in all deltas that were merged, whatever was reset since.
    #[serde(default)]
    pub(super) exchanges_merged: u64,
    #[serde(default)]
    pub(super) drills: Vec<DrillNote>,
    /// What people wrote about it.
    #[serde(default = "no_notes")]
    pub(super) notes: Arc<str>,
    #[serde(default)]
    pub(super) edited_at_us: u64,
    /// The segment of the statistics that ends by itself: the first one, or that of a reset before this end.
    #[serde(default)]
    pub(super) early_segment: u32,
    #[serde(default, skip_serializing_if = "Extension::is_empty")]
    pub(super) extension: Extension,
    #[serde(skip)]
    pub(super) derived: DerivedSlot,
}

fn no_notes() -> Arc<str> {
    "".into()
}

/// Where a run stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RunPhase {
    /// Its workers get ready.
    Preparing,
    /// Load is generated.
    Active,
    /// Users were ordered to stop; the last deltas are awaited.
    Stopping,
    /// All deltas are merged, or given up by name.
    Ended,
}

impl Run {
    /// A run whose slots are not dealt yet.
    pub(super) fn new(id: RunId, spec: RunSpec, participants: Vec<Participant>, time_ms: u64) -> Self {
        let rows = spec.distribution.unique_rows.iter().map(|unique| unique.map(FeederRows::new)).collect();
        let master_side = spec.distribution.master_side.map(|_| MasterSide::default());
        let hooks = (!spec.hooks.is_empty()).then(Box::default);
        let loads = vec![LoadState::default(); spec.plan.loads().len()];
        let old_side = spec.against.as_ref().map(|_| Box::new(OldSide::new()));
        let mut run = Self {
            id,
            spec,
            created_unix_ms: time_ms,
            launched_unix_ms: None,
            ended_unix_ms: None,
            stop_reason: None,
            participants: participants.into(),
            slots: Slots::default(),
            stats: RunStats::default(),
            watch: ThresholdWatch::default(),
            missing: Vec::new(),
            losses: Vec::new(),
            elections_us: Vec::new(),
            idle_users_max: 0,
            rows,
            burnt_rows: 0,
            kept_bytes: 0,
            exchanges_merged: 0,
            drills: Vec::new(),
            notes: no_notes(),
            edited_at_us: 0,
            early_segment: 0,
            derived: DerivedSlot::default(),
            extension: Extension { master_side, hooks, loads, old_side, ..Extension::default() },
        };
        run.extension.search = run.spec.search.as_ref().map(Search::new);
        if run.spec.distribution.requirements.is_some() {
            run.extension.placed_workers = run.participants.len() as u64;
        }
        run
    }

    #[must_use]
    pub fn id(&self) -> RunId {
        self.id
    }

    /// What it is; the plan includes all edits.
    #[must_use]
    pub fn spec(&self) -> &RunSpec {
        &self.spec
    }

    /// All who took part at any time. The place of each is its position.
    #[must_use]
    pub fn participants(&self) -> &[Participant] {
        &self.participants
    }

    /// Those who take part, with their positions.
    pub fn live(&self) -> impl Iterator<Item = (usize, &Participant)> {
        self.participants.iter().enumerate().filter(|(_, participant)| participant.is_live())
    }

    /// The latest place of an incarnation of a worker in the run.
    #[must_use]
    pub fn participant(&self, worker: &WorkerId, incarnation: Incarnation) -> Option<(usize, &Participant)> {
        self.participants.find(worker, incarnation)
    }

    /// The slot assignment; empty once the run has ended.
    #[must_use]
    pub fn slots(&self) -> &Slots {
        &self.slots
    }

    /// Its master side; `None` unless the run is hosted.
    #[must_use]
    pub fn master_side(&self) -> Option<&MasterSide> {
        self.extension.master_side.as_ref()
    }

    /// Whether its launch waits for the master side.
    #[must_use]
    pub fn awaits_host_setup(&self) -> bool {
        self.master_side().is_some_and(|side| !side.may_launch)
    }

    /// Its load.
    #[must_use]
    pub fn plan(&self) -> &Plan {
        &self.spec.plan
    }

    /// When the last change of its load by hand takes effect, in plan time; 0 without any.
    #[must_use]
    pub fn edited_at_us(&self) -> u64 {
        self.edited_at_us
    }

    /// The plan time at which the statistics are reset automatically, as known at `at_us`: after the warm-up, when all
    /// users are spawned, or the later of both. `None` if there is no such reset, or it has happened.
    #[must_use]
    pub fn fresh_start_us(&self, at_us: u64) -> Option<u64> {
        if self.stats.segment != self.early_segment {
            return None;
        }
        let warm_up_us = Some(self.spec.warm_up_ms * 1_000).filter(|us| *us > 0);
        let spawned_us = self.spec.reset_when_spawned.then(|| self.spec.plan.target_reached_us(at_us));
        warm_up_us.max(spawned_us)
    }

    /// The end of its warm-up, if that alone dates the automatic reset, and no later reset has happened.
    #[must_use]
    pub fn warm_up_end_us(&self) -> Option<u64> {
        let is_latest = !self.spec.reset_when_spawned && self.stats.segment <= self.early_segment + 1;
        Some(self.spec.warm_up_ms * 1_000).filter(|end_us| *end_us > 0 && is_latest)
    }

    /// Whether its statistics are still those of the warm-up.
    #[must_use]
    pub fn is_warming_up(&self) -> bool {
        self.spec.warm_up_ms > 0 && self.stats.segment == self.early_segment
    }

    /// Where it stands.
    #[must_use]
    pub fn phase(&self) -> RunPhase {
        match (self.ended_unix_ms, self.stop_reason, self.launched_unix_ms) {
            (Some(_), _, _) => RunPhase::Ended,
            (None, Some(_), _) => RunPhase::Stopping,
            (None, None, Some(_)) => RunPhase::Active,
            (None, None, None) => RunPhase::Preparing,
        }
    }

    /// Why it stops or stopped.
    #[must_use]
    pub fn stop_reason(&self) -> Option<StopReason> {
        self.stop_reason
    }

    /// What came of the thresholds, or would if the run ended now.
    #[must_use]
    pub fn threshold_results(&self) -> Vec<ThresholdResult> {
        if let Some(results) = self.search_threshold_results() {
            return results;
        }
        let (until_us, missed_arrivals) = (self.measured_until_us(), self.missed_arrivals());
        let figures = Observations { stats: &self.stats, until_us, missed_arrivals };
        let mut results = self.watch.results(&self.spec.thresholds, &figures);
        self.excuse_missing_samples(&mut results);
        if self.stop_reason != Some(StopReason::Threshold) {
            // What fails when the run stops already has not aborted it.
            let late = results.iter_mut().filter(|result| result.verdict == Verdict::Aborted);
            late.for_each(|result| result.verdict = Verdict::Failed);
        }
        results
    }

    /// Thresholds with `for` that are violated over the whole run and now, but not yet for that long.
    #[must_use]
    pub fn undecided_thresholds(&self) -> Vec<&Threshold> {
        let figures = Observations { stats: &self.stats, until_us: self.measured_until_us(), missed_arrivals: 0 };
        self.watch.find_undecided(&self.spec.thresholds, &figures).collect()
    }

    /// Rows that live workers held unused while users of others had none; known once the run has ended.
    #[must_use]
    pub fn stranded_rows(&self) -> u64 {
        self.extension.row_sharing.as_ref().map_or(0, |sharing| sharing.stranded_rows)
    }

    /// Arrivals of an open model that were due since the start of the statistics. With even gaps the plan determines
    /// their number; those of a Poisson process are counted as they come.
    #[must_use]
    pub fn arrivals_due(&self) -> u64 {
        match self.spec.plan.distribution() {
            Some(Distribution::Uniform) => self.planned_arrivals(),
            Some(Distribution::Poisson) => self.stats.total.arrivals().due,
            None => 0,
        }
    }

    /// An arrival that was served also counts as due, even if the plan does not contain it: workers receive a stop
    /// slightly late, and do not all reset their statistics at the same instant. So after a reset, only arrivals that
    /// all workers count in the new segment can be missed.
    fn planned_arrivals(&self) -> u64 {
        let RunStats { segment, since_us, until_us, .. } = self.stats;
        let apart_us = if segment == 0 { 0 } else { limits::HANDOVER_AHEAD.as_micros() as u64 };
        let counted = self.stats.total.arrivals();
        let spec = &self.spec;
        let planned = spec.plan.arrivals_due(since_us.saturating_add(apart_us), until_us);
        // The plan of a replay is exact only as a whole.
        let error = |replay: &Replay| {
            replay.plan_error * (u64::from(since_us > 0) + u64::from(!spec.plan.has_all_arrivals(until_us)))
        };
        let planned = planned.saturating_sub(spec.settings.get(REPLAY).as_ref().map_or(0, error));
        planned.max(counted.started.saturating_add(counted.dropped))
    }

    /// Arrivals of an open model that were due and that no worker reported as started or dropped. Until the run ends,
    /// this excludes those that wait for a user.
    #[must_use]
    pub fn missed_arrivals(&self) -> u64 {
        let arrivals = self.stats.total.arrivals();
        let waiting = if self.phase() == RunPhase::Ended { 0 } else { arrivals.late };
        self.arrivals_due().saturating_sub(arrivals.started).saturating_sub(arrivals.dropped).saturating_sub(waiting)
    }

    /// Planned and delivered load; `None` before cluster version 3.
    #[must_use]
    pub fn delivery(&self) -> Option<&Delivery> {
        self.extension.delivery.as_ref()
    }

    /// The state of each load of its plan.
    #[must_use]
    pub fn loads(&self) -> &[LoadState] {
        &self.extension.loads
    }

    /// Caches what is costly to derive from it. Only for a run that no longer changes.
    #[must_use]
    pub fn derived(&self) -> &DerivedSlot {
        &self.derived
    }

    /// Whether it started while another run was active.
    #[must_use]
    pub fn is_concurrent(&self) -> bool {
        self.extension.is_concurrent
    }

    /// What people wrote about it.
    #[must_use]
    pub fn notes(&self) -> &Arc<str> {
        &self.notes
    }

    /// Its statistics.
    #[must_use]
    pub fn stats(&self) -> &RunStats {
        &self.stats
    }

    /// Its start, milliseconds since the Unix epoch: plan time 0, which the launch is ahead of. Before the launch, when it
    /// was asked for.
    #[must_use]
    pub fn started_unix_ms(&self) -> u64 {
        let ahead_ms = limits::LAUNCH_AHEAD.as_millis() as u64;
        self.launched_unix_ms.map_or(self.created_unix_ms, |launched_ms| launched_ms.saturating_add(ahead_ms))
    }

    /// Whether its load has begun at any time.
    #[must_use]
    pub fn was_launched(&self) -> bool {
        self.launched_unix_ms.is_some()
    }

    #[must_use]
    pub fn ended_unix_ms(&self) -> Option<u64> {
        self.ended_unix_ms
    }

    /// Workers whose last deltas never came: their share of the last seconds is missing from the statistics.
    #[must_use]
    pub fn missing(&self) -> &[WorkerId] {
        &self.missing
    }

    /// Workers that were lost while there was load, at most `limits::INCIDENTS_KEPT_MAX`.
    #[must_use]
    pub fn losses(&self) -> &[WorkerLoss] {
        &self.losses
    }

    /// Workers that were left out, and why.
    pub fn excluded(&self) -> impl Iterator<Item = (&WorkerId, &Arc<str>)> {
        self.participants.iter().filter_map(|participant| match &participant.state {
            ParticipantState::Excluded(reason) => Some((&participant.worker, reason)),
            _ => None,
        })
    }

    /// When a master became leader while there was load, or went on after it had stalled, in plan time; at most
    /// `limits::INCIDENTS_KEPT_MAX`.
    #[must_use]
    pub fn elections_us(&self) -> &[u64] {
        &self.elections_us
    }

    /// Drills that were done while there was load, at most `limits::INCIDENTS_KEPT_MAX`.
    #[must_use]
    pub fn drills(&self) -> &[DrillNote] {
        &self.drills
    }

    /// Requests in all deltas that were merged, whatever was reset since.
    #[must_use]
    pub fn exchanges_merged(&self) -> u64 {
        self.exchanges_merged
    }

    /// What the workers themselves had counted up to their last deltas that are merged.
    #[must_use]
    pub fn exchanges_of_workers(&self) -> u64 {
        self.participants.iter().map(|participant| participant.exchanges).fold(0, u64::saturating_add)
    }

    /// The most users of the plan that no worker was to run at a time: because workers were lost and the others were not
    /// to take over, or because all have as many as they may.
    #[must_use]
    pub fn idle_users_max(&self) -> u64 {
        self.idle_users_max
    }

    /// Whether the run ends when the last row of this feeder is drawn.
    #[must_use]
    pub fn ends_with_last_row_of(&self, feeder: u32) -> bool {
        let feeder = self.spec.distribution.unique_rows.get(feeder as usize).and_then(Option::as_ref);
        feeder.is_some_and(|feeder| feeder.ends_with_last_row)
    }

    /// Rows of `unique` feeders that were leased to lost workers: whether they were used is unknown.
    #[must_use]
    pub fn burnt_rows(&self) -> u64 {
        self.burnt_rows + self.rows.iter().flatten().map(|feeder| feeder.leases().burnt()).sum::<u64>()
    }
}
