//! Chooses the plan time at which a command takes effect.
//!
//! A command that is dated too early rewrites the past: a stop erases an outage from the plan, an edit skips its ramp, and
//! a reset dilutes the rates. So commands wait until workers have confirmed plan time. Only a stop can do without.

use akrida_model::stop_reason::StopReason;
use akrida_state::command::Command;
use akrida_state::run::{Run, RunPhase};

use super::due::is_over;
use super::plan_clock::Reading;
use super::{At, Coordinator};
use crate::limits;

impl Coordinator {
    /// Plan time, once it is confirmed.
    pub(super) fn confirmed_us(&self, run: &Run, at: At<'_>) -> Option<u64> {
        match self.runs.get(&run.id())?.clock.read(run.id(), at.now.mono_us) {
            Reading::Confirmed(plan_us) => Some(plan_us.max(0) as u64),
            Reading::Estimated(_) | Reading::Unknown => None,
        }
    }

    /// Plan time, or a lower bound of it. For what changes neither the plan nor the statistics.
    pub(super) fn lower_bound_us(&self, run: &Run, at: At<'_>) -> u64 {
        self.plan_now_us(run.id(), at).unwrap_or(run.stats().until_us)
    }

    /// The timestamp of a command that takes effect now; `None` if it has to wait.
    pub(super) fn instant_us(&self, run: &Run, at: At<'_>) -> Option<u64> {
        match run.phase() {
            RunPhase::Active => self.confirmed_us(run, at),
            RunPhase::Preparing | RunPhase::Stopping | RunPhase::Ended => Some(self.lower_bound_us(run, at)),
        }
    }

    /// The same for a change of the plan, which workers must receive in advance.
    pub(super) fn edit_instant_us(&self, run: &Run, at: At<'_>) -> Option<u64> {
        match run.phase() {
            RunPhase::Preparing => Some(0),
            _ => Some(self.instant_us(run, at)?.saturating_add(limits::EDIT_AHEAD.as_micros() as u64)),
        }
    }

    /// The same for a stop, which waits only while the leader is new. Without workers, only the wall clock has measured
    /// the outage.
    pub(super) fn stop_instant_us(&self, run: &Run, at: At<'_>) -> Option<u64> {
        let by_wall_clock = || {
            let least_us = self.lower_bound_us(run, at);
            let most_us = least_us.saturating_add(limits::ESTIMATED_OUTAGE_MAX.as_micros() as u64);
            at.now.unix_ms.saturating_sub(run.started_unix_ms()).saturating_mul(1_000).clamp(least_us, most_us)
        };
        self.instant_us(run, at).or_else(|| is_over(self.led_us, limits::COMMAND_HOLD, at).then(by_wall_clock))
    }

    /// Moves a stop that a fast wall clock has dated in the future to the present, or the load would continue until then.
    pub(super) fn correct_stop(&self, run: &Run, at: At<'_>) -> Option<Command> {
        let reason = run.stop_reason()?;
        let may_be_estimated = reason == StopReason::Requested || run.master_side().is_some();
        let at_us = self.confirmed_us(run, at)?.max(run.stats().until_us);
        let ahead_us = run.plan().ends_at_us()?.saturating_sub(at_us);
        let is_ahead = ahead_us > limits::PLAN_TIME_BEHIND_MAX.as_micros() as u64;
        (may_be_estimated && is_ahead).then_some(Command::StopRun { run: run.id(), at_us, reason })
    }
}
