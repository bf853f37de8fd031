//! The setup, refreshes and teardown of a run: one job at a time, each assigned to one incarnation of a worker.
//!
//! They outlive the end of the run: its statistics are final when the teardown starts, and its workers stay its own until then.

use std::sync::Arc;

use akrida_model::chunks::ChunkedFile;
use akrida_model::hooks::{Hook, HookEnd, HookOutcome, HookValues};
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_model::stop_reason::StopReason;
use akrida_notice::{Code, Notice};
use serde::{Deserialize, Serialize};

use crate::run::{Run, RunPhase};
use crate::{Effect, limits};

/// The progress of a run's hooks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HookState {
    /// The number of the last job that was assigned; 0 before the first.
    pub last_seq: u32,
    /// The job that has no result yet.
    pub job: Option<HookJob>,
    /// The result of the setup.
    pub setup: Option<HookRecord>,
    /// The result of the teardown.
    pub teardown: Option<HookRecord>,
    /// Refreshes that succeeded.
    pub refreshes: u64,
    /// Refreshes that failed or were lost.
    pub failed_refreshes: u64,
    /// When the next refresh is due, in plan time.
    pub refresh_due_us: u64,
    /// The current values; erased when the hooks are over.
    pub values: HookValues,
    /// The number of the job that produced them.
    pub version: u32,
    /// Whether the run has ended and no hook is left to run.
    pub is_over: bool,
    /// The encrypted values, if they are too large for the log. `values` then holds their key.
    #[serde(default)]
    pub chunked: Option<Arc<ChunkedFile>>,
}

akrida_model::layout!(HookState {
    last_seq, job, setup, teardown, refreshes, failed_refreshes, refresh_due_us, values, version, is_over
} since 8 {
    chunked
});

/// A hook that one incarnation of a worker is to run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookJob {
    /// 1, 2, 3, … within the run.
    pub seq: u32,
    pub hook: Hook,
    pub worker: WorkerId,
    pub incarnation: Incarnation,
    /// When it was assigned, in plan time.
    pub at_us: u64,
}

/// The result of a setup or a teardown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HookRecord {
    /// Where it ran; `None` if no worker was left for it.
    pub worker: Option<WorkerId>,
    pub end: HookEnd,
}

/// A change of a run's hooks. Applied a second time, it is rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HookChange {
    /// Assigns the next job.
    Assign(HookJob),
    /// Records the result of the current job.
    Finish {
        /// Its number.
        seq: u32,
        /// Its result.
        outcome: HookOutcome,
    },
    /// Gives up the teardown, because no worker is left for it.
    SkipTeardown,
}

impl Run {
    /// The progress of its hooks; `None` if it has none.
    #[must_use]
    pub fn hooks(&self) -> Option<&HookState> {
        self.extension.hooks.as_deref()
    }

    /// Whether it has ended, teardown included.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.phase() == RunPhase::Ended && self.hooks().is_none_or(|hooks| hooks.is_over)
    }

    /// Whether its launch waits for a setup that has not succeeded.
    #[must_use]
    pub fn awaits_setup(&self) -> bool {
        let setup = self.hooks().and_then(|hooks| hooks.setup.as_ref());
        self.spec.hooks.timeout(Hook::Setup).is_some() && setup.is_none_or(|setup| setup.end != HookEnd::Succeeded)
    }

    /// The hook that may be assigned next. A refresh also waits for [`HookState::refresh_due_us`].
    #[must_use]
    pub fn next_hook(&self) -> Option<Hook> {
        let hooks = self.hooks().filter(|hooks| hooks.job.is_none() && !hooks.is_over)?;
        let skips_teardown = self.spec.script_rules().is_some_and(|rules| !rules.runs_teardown_after_failed_setup);
        let next = match self.phase() {
            RunPhase::Preparing => hooks.setup.is_none().then_some(Hook::Setup),
            RunPhase::Active | RunPhase::Stopping => Some(Hook::Refresh),
            RunPhase::Ended if skips_teardown && self.awaits_setup() => None,
            // A setup that failed half-way may have left fixtures behind.
            RunPhase::Ended => {
                (hooks.teardown.is_none() && (hooks.setup.is_some() || self.was_launched())).then_some(Hook::Teardown)
            }
        };
        next.filter(|hook| self.spec.hooks.timeout(*hook).is_some())
    }

    pub(super) fn finish_job(&mut self, outcome: HookOutcome) {
        let HookOutcome { end, values, has_recorded, measurements, chunked } = outcome;
        let Some(hooks) = &mut self.extension.hooks else { return };
        let Some(HookJob { seq, hook, worker, at_us, .. }) = hooks.job.take() else { return };
        if let Some(mut measured) = measurements {
            let now_us = self.stats.until_us;
            let of_groups = measured.failure_groups.0.values_mut().map(|group| &mut group.count);
            for count in measured.errors.values_mut().chain(of_groups) {
                (count.first_seen_us, count.last_seen_us) = (now_us, now_us);
            }
            self.stats.total.merge(&measured);
        }
        // The steps of a scenario file were found before the run; code in Rust shows only now.
        if has_recorded && !self.has_unchecked_part() {
            let text = format!("no threshold sees what the {} has recorded", hook.as_str());
            self.raise(None, Notice::new(Code::PartUnchecked, text));
        }
        let Some(hooks) = &mut self.extension.hooks else { return };
        let every_us = self.spec.hooks.refresh_every_ms.unwrap_or(0).saturating_mul(1_000);
        if hook == Hook::Setup || (hook == Hook::Refresh && end == HookEnd::Succeeded) {
            (hooks.values, hooks.version, hooks.refresh_due_us) = (values, seq, at_us.saturating_add(every_us));
            hooks.chunked = chunked;
        }
        match (hook, end) {
            (Hook::Setup, end) => hooks.setup = Some(HookRecord { worker: Some(worker), end }),
            (Hook::Teardown, end) => hooks.teardown = Some(HookRecord { worker: Some(worker), end }),
            (Hook::Refresh, HookEnd::Succeeded) => hooks.refreshes += 1,
            (Hook::Refresh, HookEnd::Interrupted) => {}
            (Hook::Refresh, end) => {
                hooks.failed_refreshes += 1;
                hooks.refresh_due_us = at_us.saturating_add(every_us.min(limits::REFRESH_RETRY.as_micros() as u64));
                let failure = HookRecord { worker: Some(worker), end }.failure(hook).unwrap_or_default();
                let text = format!("{failure}; users keep the previous values");
                let known = self.list_notices().find(|known| *known.notice.text == *text);
                let notice = Notice::verbatim(Code::RefreshFailed, &text);
                self.raise(None, notice.with_count(known.map_or(0, |known| known.count()) + 1));
            }
        }
    }

    pub(super) fn has_pending_hooks(&self) -> bool {
        self.hooks().is_some_and(|hooks| !hooks.is_over)
    }

    pub(super) fn advance_hooks(&mut self, time_ms: u64) -> Vec<Effect> {
        let has_failed = self.awaits_setup() && self.hooks().is_some_and(|hooks| hooks.setup.is_some());
        let mut effects = Vec::new();
        if has_failed && self.phase() == RunPhase::Preparing {
            // Clients of 0.1.0 decode the reason, and take this one for a run that failed to start.
            effects = self.stop(0, StopReason::NoWorkerReady, time_ms);
        }
        let is_last = self.phase() == RunPhase::Ended && self.next_hook().is_none();
        if let Some(hooks) = self.extension.hooks.as_mut().filter(|hooks| is_last && hooks.job.is_none()) {
            (hooks.values, hooks.is_over, self.spec.bundle) = (HookValues::default(), true, None);
            hooks.chunked = None;
        }
        effects
    }

    pub(super) fn skip_teardown(&mut self) -> bool {
        let is_due = self.next_hook() == Some(Hook::Teardown);
        if let Some(hooks) = self.extension.hooks.as_mut().filter(|_| is_due) {
            hooks.teardown = Some(HookRecord { worker: None, end: HookEnd::Lost });
        }
        is_due
    }
}

impl HookRecord {
    /// What went wrong, as one line; `None` if the hook succeeded or was interrupted.
    #[must_use]
    pub fn failure(&self, hook: Hook) -> Option<String> {
        let hook = hook.as_str();
        match (&self.end, &self.worker) {
            (HookEnd::Succeeded | HookEnd::Interrupted, _) => None,
            (HookEnd::Failed(reason), _) => Some(format!("the {hook} failed: {reason}")),
            (HookEnd::Lost, Some(worker)) => {
                Some(format!("the {hook} may be incomplete: its worker {worker} was lost"))
            }
            (HookEnd::Lost, None) => Some(format!("the {hook} did not run: no worker was left")),
        }
    }
}
