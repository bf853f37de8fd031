//! The course of a run, from its launch to its end: what entries of the log change in it.

use akrida_criteria::search::Search;
use akrida_criteria::threshold::evaluate::ThresholdWatch;
use akrida_model::ids::WorkerId;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::REPLAY;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;

use crate::cluster_version::RELEASE_0_5;
use crate::command::Refusal;
use crate::drill::DrillNote;
use crate::packed_size::packed_size;
use crate::participant::{Participant, ParticipantState};
use crate::run::{Run, RunPhase};
use crate::slots::Slots;
use crate::{Effect, limits};

impl Run {
    pub(super) fn launch(&mut self, time_ms: u64) -> Result<Vec<Effect>, Refusal> {
        if self.phase() != RunPhase::Preparing {
            return Err(Refusal::NoSuchRun);
        }
        if self.awaits_host_setup() || self.awaits_setup() {
            return Err(Refusal::RunIsPreparing);
        }
        self.launched_unix_ms = Some(time_ms);
        self.note_idle_users();
        self.begin_first_loads();
        Ok(vec![Effect::LaunchRun(self.id, self.live().map(|(position, _)| position).collect())])
    }

    pub(super) fn edit(&mut self, at_us: u64, users: u64, rate: SpawnRate) -> Result<Vec<Effect>, Refusal> {
        if self.stop_reason.is_some() {
            return Err(Refusal::RunIsStopping);
        }
        self.refuse_if_searching()?;
        self.refuse_if_segmented()?;
        if !self.spec.plan.loads().is_empty() || self.spec.settings.has(REPLAY) {
            return Err(Refusal::PlanIsFixed);
        }
        self.spec.plan = self.spec.plan.edited(at_us, users, rate);
        self.edited_at_us = at_us;
        Ok(self.plan_changed())
    }

    pub(super) fn edit_by_operator(&mut self, at_us: u64, users: u64, rate: SpawnRate) -> Result<Vec<Effect>, Refusal> {
        let effects = self.edit(at_us, users, rate)?;
        if let Some(side) = &mut self.extension.master_side {
            side.operator_edits += 1;
        }
        if self.rules_version() >= RELEASE_0_5 && self.extension.edits.len() < limits::INCIDENTS_KEPT_MAX {
            self.extension.edits.push((at_us, users, rate));
        }
        Ok(effects)
    }

    /// When people changed its load, in microseconds of plan time, and to which users and rate.
    #[must_use]
    pub fn edits(&self) -> &[(u64, u64, SpawnRate)] {
        &self.extension.edits
    }

    pub(super) fn plan_changed(&mut self) -> Vec<Effect> {
        let mut effects = vec![Effect::UpdateRun(self.id)];
        effects.extend(self.keep_within_bounds());
        if self.spec.gate.is_some() {
            // More users may lack a worker although no slot has moved.
            self.note_idle_users();
        }
        effects
    }

    /// An operator's reset clears the exceptions too, as in Locust.
    pub(super) fn reset_on_command(&mut self, at_us: u64, keep_series: bool) -> Result<Vec<Effect>, Refusal> {
        let is_automatic = self.fresh_start_us(at_us).is_some_and(|fresh_us| at_us >= fresh_us);
        let effects = self.reset(at_us, keep_series)?;
        if !is_automatic {
            self.stats.total.exceptions.clear();
        }
        if (keep_series || !is_automatic) && self.rules_version() >= RELEASE_0_5 {
            // Exceptions from before may still be on their way.
            self.extension.exceptions_since_segment = self.stats.segment;
        }
        Ok(effects)
    }

    /// Exceptions stay unless a warm-up ends: users that they have ended are still missing.
    pub(super) fn reset(&mut self, at_us: u64, keep_series: bool) -> Result<Vec<Effect>, Refusal> {
        if self.phase() == RunPhase::Preparing {
            return Err(Refusal::RunIsPreparing);
        }
        self.refuse_if_searching()?;
        self.refuse_if_segmented()?;
        // An automatic reset is dated back, and another one may have been applied since it was proposed.
        let at_us = if self.keeps_evidence() { at_us.max(self.stats.since_us) } else { at_us };
        let next = self.stats.segment + 1;
        if self.fresh_start_us(at_us).is_some_and(|fresh_us| at_us < fresh_us) {
            // What is measured from now on is still to be forgotten.
            self.early_segment = next;
        }
        self.watch = ThresholdWatch::default();
        self.reset_load(at_us);
        if self.keeps_evidence() {
            self.extension.earlier_names.add(&self.stats.total);
        }
        self.reset_breakdown(next, keep_series);
        self.extension.old_side.iter_mut().for_each(|old| old.reset(next, at_us, keep_series));
        // A session may end in the warm-up.
        let responses = std::mem::take(&mut self.stats.total.response_history);
        if keep_series {
            self.stats.reset_totals(next, at_us)
        } else {
            let exceptions = std::mem::take(&mut self.stats.total.exceptions);
            self.stats.reset(next, at_us);
            if self.keeps_evidence() {
                self.stats.total.exceptions = exceptions;
            }
        }
        self.stats.total.response_history = responses;
        Ok(vec![Effect::UpdateRun(self.id)])
    }

    /// Ends the plan. A run that was not launched is over then.
    pub(super) fn stop(&mut self, at_us: u64, reason: StopReason, time_ms: u64) -> Vec<Effect> {
        let was_preparing = self.phase() == RunPhase::Preparing;
        self.spec.plan = self.spec.plan.ended_at(at_us);
        let is_interrupted = reason == StopReason::Interrupted;
        if is_interrupted && self.stop_reason.is_none() {
            self.spec.gate.iter_mut().for_each(|gate| gate.may_be_stopped = true);
        }
        self.stop_reason.get_or_insert(if is_interrupted { StopReason::Requested } else { reason });
        if was_preparing {
            return self.end(time_ms, &[]);
        }
        let mut effects = vec![Effect::UpdateRun(self.id)];
        effects.extend(self.dismiss_joiners());
        // The joiners may have been the only participants.
        effects.extend(self.end_if_nobody_is_left(time_ms));
        effects
    }

    /// Merges intervals and judges the thresholds behind the watermark. Gives what follows if one of them stops the run.
    pub(super) fn merge(&mut self, intervals: &MergedIntervals, version: u32) -> Vec<Effect> {
        self.exchanges_merged = self.exchanges_merged.saturating_add(intervals.exchanges());
        self.add_load(intervals);
        self.stats.merge(intervals);
        if self.keeps_evidence() {
            for (_, late) in intervals.seconds.range(..(self.stats.segment, 0)) {
                self.extension.earlier_names.add(&late.measurements);
                self.stats.total.response_history.merge(&late.measurements.response_history);
            }
            let before_reset = intervals.seconds.range(..(self.stats.series_since_segment, 0));
            let uncleared =
                before_reset.filter(|((segment, _), _)| *segment >= self.extension.exceptions_since_segment);
            uncleared.for_each(|(_, interval)| self.stats.total.merge_exceptions(&interval.measurements));
        }
        if self.spec.gate.is_some() && self.stats.segment == 0 {
            // Workers that launch late have missed the first arrivals, and have reset nothing.
            self.stats.since_us = 0;
        }
        self.add_to_breakdown(intervals);
        self.extension.old_side.iter_mut().for_each(|old| old.merge(intervals, &self.stats));
        self.watch.observe(&self.spec.thresholds, &self.stats, intervals);
        let complete_s = self.stats.complete_s(self.live().map(|(_, participant)| &participant.worker));
        self.compare_load(complete_s);
        self.judge(complete_s);
        if self.search().is_some() {
            return self.advance_search(intervals, complete_s, version);
        }
        if self.phase() != RunPhase::Active {
            return Vec::new();
        }
        if self.watch.aborting(&self.spec.thresholds).is_none() {
            return self.finish_loads();
        }
        self.stop(self.stats.until_us, StopReason::Threshold, 0)
    }

    /// Judges the thresholds, once so many seconds of plan time are complete.
    fn judge(&mut self, complete_s: u64) {
        self.stats.total.sources.follow(&self.spec.plan);
        let end_s = self.spec.plan.ends_at_us().map_or(u64::MAX, |end_us| end_us / 1_000_000);
        self.watch.advance(&self.spec.thresholds, &self.stats, complete_s, end_s);
    }

    /// When it ended, as the clock of the launch would have it: the clock may have jumped since, or be another master's.
    /// Where it does not fit what was measured, the end of that counts.
    fn sensible_end_ms(&self, time_ms: u64) -> u64 {
        if !self.was_launched() {
            return time_ms.max(self.created_unix_ms);
        }
        let measured_ms = self.started_unix_ms().saturating_add(self.stats.until_us / 1_000);
        let waits_ms = (limits::LOST_AFTER + limits::LAST_DELTAS_WAIT).as_millis() as u64 + self.spec.stop_timeout_ms;
        let is_sensible = (measured_ms..=measured_ms.saturating_add(waits_ms)).contains(&time_ms);
        if is_sensible { time_ms } else { measured_ms }
    }

    /// The last entry of a run: its result is final. What only a run that goes on needs is dropped.
    pub(super) fn end(&mut self, time_ms: u64, missing: &[WorkerId]) -> Vec<Effect> {
        // The run no longer waits for any worker.
        self.judge(self.stats.complete_s([]));
        self.watch.close();
        self.extension.search.iter_mut().for_each(Search::stop);
        self.compare_last_load();
        self.finish_breakdown();
        self.extension.old_side.iter_mut().for_each(|old| old.finish());
        let mut effects = self.dismiss_joiners();
        let left_over = |participant: &&Participant| participant.is_live();
        let leave = |participant: &Participant| Effect::Leave { run: self.id, worker: participant.worker.clone() };
        effects.extend(self.participants.iter().filter(left_over).map(leave));
        self.ended_unix_ms = Some(self.sensible_end_ms(time_ms));
        self.stop_reason.get_or_insert(StopReason::RunTime);
        self.missing = missing.to_vec();
        self.burnt_rows = self.burnt_rows();
        self.finish_row_sharing();
        self.rows = Vec::new();
        self.slots = Slots::default();
        // A teardown still needs the scenario.
        self.spec.bundle = self.spec.bundle.take().filter(|_| !self.is_over());
        self.spec.plan.loads_mut().iter_mut().for_each(|load| load.homes = Vec::new());
        effects.push(Effect::RunEnded(self.id));
        effects
    }

    pub(super) fn note_election(&mut self, at_us: u64) -> Result<Vec<Effect>, Refusal> {
        if self.phase() == RunPhase::Preparing {
            return Err(Refusal::RunIsPreparing);
        }
        if self.elections_us.len() < limits::INCIDENTS_KEPT_MAX {
            self.elections_us.push(at_us);
        }
        Ok(Vec::new())
    }

    pub(super) fn note_drill(&mut self, drill: &DrillNote) -> Vec<Effect> {
        if self.drills.len() < limits::INCIDENTS_KEPT_MAX {
            self.drills.push(drill.clone());
        }
        Vec::new()
    }

    /// Keeps of an ended run what is looked up later.
    pub(super) fn thin(&mut self) {
        self.stats.recent.clear();
        self.extension.old_side.iter_mut().for_each(|old| old.stats.recent.clear());
        if let Some(side) = &mut self.extension.master_side {
            side.fallback = None;
        }
        self.kept_bytes = packed_size(self);
    }

    fn dismiss_joiners(&mut self) -> Vec<Effect> {
        let (run, mut effects) = (self.id, Vec::new());
        for participant in self.participants.iter_mut() {
            if participant.state == ParticipantState::Joining {
                participant.state = ParticipantState::Dismissed;
                effects.push(Effect::Leave { run, worker: participant.worker.clone() });
            }
        }
        effects
    }
}
