//! What a leader keeps of each open run beside the replicated state.

use std::collections::BTreeMap;

use akrida_model::ids::RunId;
use akrida_model::rows::exchange::ExchangeId;
use akrida_state::run::{Run, RunPhase};

use super::deltas::Deltas;
use super::hooks::HookTimers;
use super::hosts::HostWatch;
use super::plan_clock::PlanClock;
use super::{At, Coordinator, Now};

/// The clock, buffers and timers of one run. Instants are of the leader's monotonic clock.
#[derive(Debug)]
pub(super) struct RunControl {
    pub(super) clock: PlanClock,
    pub(super) deltas: Deltas,
    /// Whether this master became leader in mid-run, or resumed after a pause, until that is recorded.
    pub(super) took_over: bool,
    /// Since when the participants get ready.
    pub(super) preparing_since_us: u64,
    /// When worker loads were last checked for balance.
    pub(super) balanced_us: u64,
    /// When a worker last got rows of unique data, or found none left.
    pub(super) rows_moved_us: u64,
    /// When recent prompts about rows were sent, by request and by whether they are recalls.
    pub(super) row_prompts_us: BTreeMap<(ExchangeId, bool), u64>,
    pub(super) hook_timers: HookTimers,
    pub(super) host: HostWatch,
}

impl RunControl {
    /// For a run that begins under a master that has led since `led_us`.
    pub(super) fn new(led_us: u64, now: Now) -> Self {
        Self {
            clock: PlanClock::default(),
            deltas: Deltas::default(),
            took_over: false,
            preparing_since_us: now.mono_us,
            balanced_us: now.mono_us,
            rows_moved_us: 0,
            row_prompts_us: BTreeMap::new(),
            hook_timers: HookTimers::default(),
            host: HostWatch::new(led_us, now.mono_us),
        }
    }

    /// For a run that a new leader finds.
    pub(super) fn take_over(run: &Run, now: Now) -> Self {
        let took_over = run.was_launched() && run.phase() != RunPhase::Ended;
        let clock = if took_over { PlanClock::unknown(run.id(), now) } else { PlanClock::default() };
        Self { clock, took_over, ..Self::new(now.mono_us, now) }
    }
}

impl Coordinator {
    /// What is kept of an open run.
    pub(super) fn control(&mut self, run: RunId, at: At<'_>) -> &mut RunControl {
        self.runs.entry(run).or_insert_with(|| RunControl::new(self.led_us, at.now))
    }

    /// Plan time of a run, or a lower bound of it; negative before its first user, `None` as long as it is not known.
    pub(super) fn plan_us(&self, run: RunId, mono_us: u64) -> Option<i64> {
        self.runs.get(&run)?.clock.read(run, mono_us).lower_bound_us()
    }
}
