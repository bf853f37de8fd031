//! Turns the orders of operators into commands.

use akrida_state::command::{Command, Refusal, RunSpec, StopReason};
use akrida_state::queue::DequeueReason;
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
                if state.cluster_version() < cluster_version::SHARED_CLUSTER {
                    spec.provenance = None;
                }
                if state.cluster_version() < cluster_version::RELEASE_0_3 {
                    // Its client judges it. A strict run is refused, since it must not pass unchecked.
                    spec.gate.take_if(|gate| !gate.is_strict);
                }
                Ok(Command::StartRun { run, spec })
            }
            OperatorCommand::Edit { .. }
            | OperatorCommand::Reset
            | OperatorCommand::Stop
            | OperatorCommand::Interrupt => self.order_run(only_active_run(state)?, order, at),
            OperatorCommand::Cancel(run) => {
                state.find_queued(run).map(|_| Command::Dequeue { run, reason: DequeueReason::Cancelled })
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
            // It may start before this is applied, and is stopped then.
            OperatorCommand::To(run, order)
                if matches!(*order, OperatorCommand::Stop | OperatorCommand::Interrupt)
                    && state.queued(run).is_some() =>
            {
                Ok(Command::StopRun { run, at_us: 0, reason: StopReason::Requested })
            }
            OperatorCommand::To(run, order) => {
                let active = state.open_run(run).filter(|run| !run.is_over());
                self.order_run(active.ok_or(Refusal::NoSuchRun)?, *order, at)
            }
        }
    }

    /// The same for an order to an active run.
    fn order_run(&self, active: &Run, order: OperatorCommand, at: At<'_>) -> Result<Command, Refusal> {
        let run = active.id();
        match (order, active.phase()) {
            // It has ended if its teardown runs.
            (_, RunPhase::Stopping | RunPhase::Ended) => Err(Refusal::RunIsStopping),
            (OperatorCommand::Edit { users, rate }, _) => {
                Ok(Command::EditRun { run, at_us: self.edit_instant_us(active, at), users, rate })
            }
            (OperatorCommand::Reset, RunPhase::Preparing) => Err(Refusal::RunIsPreparing),
            (OperatorCommand::Reset, _) => {
                Ok(Command::ResetStatistics { run, at_us: self.instant_us(active, at), keep_series: false })
            }
            (OperatorCommand::Interrupt, _) if active.spec().gate.is_some() => {
                Ok(Command::StopRun { run, at_us: self.instant_us(active, at), reason: StopReason::Interrupted })
            }
            (OperatorCommand::Stop | OperatorCommand::Interrupt, _) => {
                Ok(Command::StopRun { run, at_us: self.instant_us(active, at), reason: StopReason::Requested })
            }
            (other, _) => self.order(other, at.now, at.state),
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
    let tags = &spec.distribution.select_tags;
    match (at.state.check_start(spec), at.state.selected(&[]).count() as u64) {
        (Err(Refusal::NoWorkers), connected @ 1..) => {
            Err(Refusal::NoWorkerHasTags { tags: tags.join(", "), connected })
        }
        (checked, _) => checked,
    }
}

/// The run of an order that names none. Of several, nobody knows which one is meant.
fn only_active_run(state: &ClusterState) -> Result<&Run, Refusal> {
    let active: Vec<_> = state.active_runs().collect();
    match active[..] {
        [] => Err(Refusal::NoSuchRun),
        [run] => Ok(run),
        _ => Err(Refusal::several_runs(active.iter().map(|run| run.id()))),
    }
}
