//! Applies the commands of a run's master side: claims, actions and losses of its hosts.

use akrida_model::ids::RunId;
use akrida_model::limits::USERS_MAX;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::{Plan, classes};
use akrida_model::stop_reason::StopReason;
use akrida_notice::Notice;

use crate::command::Refusal;
use crate::gate::NOT_JUDGED;
use crate::master_side::{Fallback, Finished, HostAction, HostFailure, HostId, HostKind, HostLoss, MasterSide};
use crate::run::{Run, RunPhase};
use crate::{ClusterState, Effect, limits};

impl ClusterState {
    /// Changes an open run and its master side, which outlives the end of the run.
    pub(super) fn change_hosted(
        &mut self,
        id: RunId,
        change: impl FnOnce(&mut Run, &mut MasterSide) -> Result<Vec<Effect>, Refusal>,
    ) -> Result<Vec<Effect>, Refusal> {
        let run = self.open_run_mut(id)?;
        let mut side = run.extension.master_side.take().ok_or(Refusal::NoSuchRun)?;
        let effects = change(run, &mut side);
        run.extension.master_side = Some(side);
        effects
    }
}

impl MasterSide {
    /// Whether `host` gets the epoch after `after_epoch` of this run.
    #[must_use]
    pub fn grants(&self, run: &Run, host: &HostId, after_epoch: u64) -> bool {
        let kind = if self.epoch == 0 { run.spec.distribution.master_side } else { Some(HostKind::Master) };
        // A client that was only unreachable for a while still has the code and its state.
        let is_back = self.losses.last().is_some_and(|loss| loss.host == *host);
        let may_claim = kind == Some(host.kind) || is_back;
        self.owner.is_none() && self.finished.is_none() && self.epoch == after_epoch && may_claim
    }

    /// Whether the run cannot be launched until a host claims it.
    #[must_use]
    pub fn blocks_launch_without_host(&self, run: &Run) -> bool {
        self.owner.is_none() && !self.may_launch && run.phase() == RunPhase::Preparing
    }

    /// Whether the run is over, and has no verdict until a host claims it.
    #[must_use]
    pub fn blocks_verdict_without_host(&self, run: &Run) -> bool {
        let is_unhosted = self.owner.is_none() && self.finished.is_none() && self.failure.is_none();
        is_unhosted && run.is_over() && run.spec.gate.is_some()
    }

    pub(super) fn claim(
        &mut self,
        run: &Run,
        host: &HostId,
        after_epoch: u64,
        at_us: u64,
    ) -> Result<Vec<Effect>, Refusal> {
        if !self.grants(run, host, after_epoch) {
            return Err(Refusal::WrongHostEpoch);
        }
        if let Some(loss) = self.losses.last_mut().filter(|loss| loss.epoch == after_epoch) {
            loss.successor = Some((host.clone(), at_us));
        }
        (self.epoch, self.owner, self.applied) = (after_epoch + 1, Some(host.clone()), 0);
        Ok(Vec::new())
    }

    /// Whether action `seq` of `epoch` is the next one. `false` for a duplicate.
    ///
    /// # Errors
    /// When the epoch has no owner any more, or an earlier action is missing.
    pub(super) fn advance(&mut self, epoch: u64, seq: u64) -> Result<bool, Refusal> {
        if epoch != self.epoch || self.owner.is_none() {
            return Err(Refusal::WrongHostEpoch);
        }
        if seq > self.applied + 1 {
            return Err(Refusal::HostActionOutOfOrder);
        }
        let is_next = seq > self.applied;
        self.applied += u64::from(is_next);
        Ok(is_next)
    }

    /// An action that does not fit the phase of the run does nothing: the host could not know of the change yet.
    pub(super) fn act(&mut self, run: &mut Run, action: &HostAction, at_us: u64, time_ms: u64) -> Vec<Effect> {
        let phase = run.phase();
        let is_running = matches!(phase, RunPhase::Preparing | RunPhase::Active);
        match *action {
            _ if self.finished.is_some() => Vec::new(),
            HostAction::BeginSetup => {
                self.has_begun_setup = true;
                Vec::new()
            }
            HostAction::Launch { users, rate, run_time_ms, has_fallback } if is_running && !self.may_launch => {
                let live_end_us = run_time_ms.map(|ms| ms.saturating_mul(1_000));
                let live = match run.spec.plan.arrivals() {
                    // Arrivals start the users of an open model, and the host does not.
                    Some(_) => run.spec.plan.with_end(live_end_us),
                    None => Plan::new(capped(run, users), rate, live_end_us),
                };
                let plan = std::mem::replace(&mut run.spec.plan, live);
                run.spec.run_time_ms = run_time_ms;
                self.fallback = has_fallback.then_some(Fallback { plan, live_end_us, is_in_use: false });
                self.may_launch = true;
                run.plan_changed()
            }
            HostAction::Edit { users, rate } if is_running && self.may_launch => self.edit(run, at_us, users, rate),
            HostAction::Reset if phase == RunPhase::Active => run.reset(at_us, false).unwrap_or_default(),
            HostAction::Stop(reason) if is_running => run.stop(at_us, reason, time_ms),
            HostAction::Finish { exit_code } => {
                (self.finished, self.fallback) = (Some(Finished { exit_code }), None);
                // No host is left to launch or control the run.
                if is_running { run.stop(at_us, StopReason::Quit, time_ms) } else { Vec::new() }
            }
            HostAction::Warn(ref text) => {
                run.raise(None, Notice::from_released_text(text, false));
                Vec::new()
            }
            HostAction::Notice(ref notice) => {
                run.raise(None, notice.clone());
                Vec::new()
            }
            HostAction::Launch { .. } | HostAction::Edit { .. } | HostAction::Reset | HostAction::Stop(_) => Vec::new(),
        }
    }

    fn edit(&mut self, run: &mut Run, at_us: u64, users: u64, rate: SpawnRate) -> Vec<Effect> {
        // Workers that have reached the end do not start again.
        if is_over(run, at_us) {
            return Vec::new();
        }
        if let Some(fallback) = self.fallback.as_mut().filter(|fallback| fallback.is_in_use) {
            fallback.is_in_use = false;
            run.spec.plan = run.spec.plan.with_end(fallback.live_end_us.map(|end_us| end_us.max(at_us)));
        }
        run.edit(at_us, capped(run, users), rate).unwrap_or_default()
    }

    pub(super) fn lose(&mut self, run: &mut Run, epoch: u64, at_us: u64, time_ms: u64) -> Result<Vec<Effect>, Refusal> {
        let is_due = epoch == self.epoch && self.finished.is_none();
        let host = self.owner.take_if(|_| is_due).ok_or(Refusal::WrongHostEpoch)?;
        let phase = run.phase();
        if !self.may_launch {
            let is_fatal = self.has_begun_setup && phase == RunPhase::Preparing;
            return Ok(if is_fatal { self.fail(run, HostFailure::LostInSetup(host), time_ms) } else { Vec::new() });
        }
        if self.losses.len() < limits::INCIDENTS_KEPT_MAX {
            let at_us = (phase != RunPhase::Ended).then_some(at_us);
            self.losses.push(HostLoss { host, epoch, at_us, successor: None });
        }
        let goes_on = run.stop_reason.is_none() && !is_over(run, at_us);
        let Some(fallback) = self.fallback.as_mut().filter(|fallback| goes_on && !fallback.is_in_use) else {
            return Ok(Vec::new());
        };
        fallback.is_in_use = true;
        run.spec.plan = run.spec.plan.continued_by(at_us, &fallback.plan);
        run.edited_at_us = at_us;
        Ok(run.plan_changed())
    }

    pub(super) fn time_out(&mut self, run: &mut Run, epoch: u64, time_ms: u64) -> Result<Vec<Effect>, Refusal> {
        if epoch == self.epoch && self.blocks_verdict_without_host(run) {
            self.finished = Some(Finished { exit_code: self.may_launch.then_some(NOT_JUDGED) });
            return Ok(Vec::new());
        }
        if epoch != self.epoch || !self.blocks_launch_without_host(run) {
            return Err(Refusal::WrongHostEpoch);
        }
        Ok(self.fail(run, HostFailure::NoHost, time_ms))
    }

    fn fail(&mut self, run: &mut Run, failure: HostFailure, time_ms: u64) -> Vec<Effect> {
        self.failure = Some(failure);
        // Clients of 0.1.0 decode the reason, and this is the one that they take for a run that failed to start.
        run.stop(0, StopReason::NoWorkerReady, time_ms)
    }
}

fn is_over(run: &Run, at_us: u64) -> bool {
    run.was_launched() && run.plan().ends_at_us().is_some_and(|end_us| at_us >= end_us)
}

/// No more users than the fixed counts of the classes allow.
fn capped(run: &Run, users: u64) -> u64 {
    users.min(USERS_MAX).min(classes::users_max(&run.spec.shares).unwrap_or(u64::MAX))
}
