//! Turns the orders of operators into commands.

use akrida_state::command::{Command, Refusal, RunSpec, StopReason};
use akrida_state::run::{Run, RunPhase};
use akrida_state::{ClusterState, cluster_version};

use super::{At, Coordinator, Now, OperatorCommand};
use crate::limits;

impl Coordinator {
    /// The command that an operator's order comes to.
    ///
    /// # Errors
    /// Why the order cannot be carried out now. Nothing is to be proposed then.
    pub fn order(&self, order: OperatorCommand, now: Now, state: &ClusterState) -> Result<Command, Refusal> {
        let at = At { now, state };
        match order {
            OperatorCommand::Start(run, mut spec) => {
                may_start(&spec, at)?;
                if state.cluster_version() < cluster_version::MASTER_SIDE {
                    // A master of 0.1.0 may be among us. The run goes ahead as it would there.
                    spec.distribution.master_side = None;
                }
                Ok(Command::StartRun { run, spec })
            }
            OperatorCommand::Edit { users, rate } => {
                let run = running(at)?;
                Ok(Command::EditRun { run: run.id(), at_us: self.edit_instant_us(run, at), users, rate })
            }
            OperatorCommand::Reset => {
                let run = running(at)?;
                if run.phase() == RunPhase::Preparing {
                    return Err(Refusal::RunIsPreparing);
                }
                Ok(Command::ResetStatistics { run: run.id(), at_us: self.instant_us(run, at), keep_series: false })
            }
            OperatorCommand::Stop => {
                let run = running(at)?;
                let at_us = self.instant_us(run, at);
                Ok(Command::StopRun { run: run.id(), at_us, reason: StopReason::Requested })
            }
            OperatorCommand::SetScenario(bundle) => Ok(Command::SetScenario { bundle, replaces: true }),
            OperatorCommand::Describe(run, words) => match state.find_run(run) {
                Some(_) => Ok(Command::DescribeRun { run, words }),
                None => Err(Refusal::NoSuchRun),
            },
            OperatorCommand::Readmit(worker) => match state.worker(&worker) {
                Some(_) => Ok(Command::ReadmitWorker { worker }),
                None => Err(Refusal::NoSuchWorker { worker }),
            },
            OperatorCommand::To(run, order) => match state.run() {
                Some(active) if active.id() == run && !active.is_over() => self.order(*order, now, state),
                _ => Err(Refusal::NoSuchRun),
            },
        }
    }

    /// When a change of the plan takes effect that is proposed now.
    pub(super) fn edit_instant_us(&self, run: &Run, at: At<'_>) -> u64 {
        match run.phase() {
            RunPhase::Preparing => 0,
            _ => self.instant_us(run, at).saturating_add(limits::EDIT_AHEAD.as_micros() as u64),
        }
    }

    /// The instant of plan time that it is, or the latest that is known of.
    pub(super) fn instant_us(&self, run: &Run, at: At<'_>) -> u64 {
        self.plan_now_us(run.id(), at).unwrap_or(run.stats().until_us)
    }
}

/// One worker is enough. To wait for more is up to whoever starts a run.
fn may_start(spec: &RunSpec, at: At<'_>) -> Result<(), Refusal> {
    if at.state.has_active_run() {
        return Err(Refusal::RunIsActive);
    }
    let tags = &spec.distribution.select_tags;
    if at.state.selected(tags).next().is_some() {
        return Ok(());
    }
    match at.state.selected(&[]).count() as u64 {
        0 => Err(Refusal::NoWorkers),
        connected => Err(Refusal::NoWorkerHasTags { tags: tags.join(", "), connected }),
    }
}

/// The run that goes on and was not told to stop.
fn running(at: At<'_>) -> Result<&Run, Refusal> {
    match at.run() {
        Some(run) if run.phase() == RunPhase::Stopping => Err(Refusal::RunIsStopping),
        Some(run) => Ok(run),
        // Its teardown runs.
        None if at.state.has_active_run() => Err(Refusal::RunIsStopping),
        None => Err(Refusal::NoSuchRun),
    }
}
