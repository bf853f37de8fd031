//! Turns the orders of operators into commands.

use akrida_model::layout::Versioned;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::{Command, Refusal, RunSpec};
use akrida_state::queue::DequeueReason;
use akrida_state::run::{Run, RunPhase};
use akrida_state::{ClusterState, cluster_version};

use super::{At, Coordinator, Now, OperatorCommand};

/// What a leader does with an operator's command.
#[derive(Debug)]
pub enum Decision {
    Propose(Command),
    /// It does not know plan time yet. The command, bound to its run, is to be submitted again.
    Hold(OperatorCommand),
}

impl Coordinator {
    /// The command that an operator's order comes to.
    ///
    /// # Errors
    /// Why the order cannot be executed now. Nothing is to be proposed then.
    pub fn order(&self, order: OperatorCommand, now: Now, state: &ClusterState) -> Result<Decision, Refusal> {
        let at = At { now, state };
        let command = match order {
            OperatorCommand::Start(run, mut spec) => {
                spec.distribution.downgrade(state.cluster_version());
                may_start(&spec, at)?;
                if state.cluster_version() < cluster_version::RELEASE_0_5 {
                    spec.downgrade_notices();
                }
                if state.cluster_version() < cluster_version::RELEASE_0_3 {
                    // Its client judges it. A strict run is refused, since it must not pass unchecked.
                    spec.gate.take_if(|gate| !gate.is_strict && gate.accept_gaps.is_empty() && gate.fail_on.is_empty());
                    spec.storage_warning = None;
                }
                Ok(Command::StartRun { run, spec })
            }
            OperatorCommand::Edit { .. }
            | OperatorCommand::Reset
            | OperatorCommand::Stop
            | OperatorCommand::Interrupt => {
                return self.order_run(only_active_run(state)?, order, at);
            }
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
                return self.order_run(active.ok_or(Refusal::NoSuchRun)?, *order, at);
            }
        };
        command.map(Decision::Propose)
    }

    /// The same for an order to an active run.
    fn order_run(&self, active: &Run, order: OperatorCommand, at: At<'_>) -> Result<Decision, Refusal> {
        let run = active.id();
        let command = match (&order, active.phase()) {
            // It has ended if its teardown runs.
            (_, RunPhase::Stopping | RunPhase::Ended) => return Err(Refusal::RunIsStopping),
            (&OperatorCommand::Edit { users, rate }, _) => {
                self.edit_instant_us(active, at).map(|at_us| Command::EditRun { run, at_us, users, rate })
            }
            (OperatorCommand::Reset, RunPhase::Preparing) => return Err(Refusal::RunIsPreparing),
            (OperatorCommand::Reset, _) => {
                self.instant_us(active, at).map(|at_us| Command::ResetStatistics { run, at_us, keep_series: false })
            }
            (OperatorCommand::Stop | OperatorCommand::Interrupt, _) => {
                let is_own = matches!(order, OperatorCommand::Interrupt) && active.spec().gate.is_some();
                let reason = if is_own { StopReason::Interrupted } else { StopReason::Requested };
                self.stop_instant_us(active, at).map(|at_us| Command::StopRun { run, at_us, reason })
            }
            _ => return self.order(order, at.now, at.state),
        };
        Ok(command.map_or_else(|| Decision::Hold(OperatorCommand::To(run, Box::new(order))), Decision::Propose))
    }
}

/// One worker is enough. To wait for more is up to the client that starts a run.
fn may_start(spec: &RunSpec, at: At<'_>) -> Result<(), Refusal> {
    let tags = &spec.distribution.select_tags;
    match (at.state.check_start(spec), at.state.select_workers(&[]).count() as u64) {
        (Err(Refusal::NoWorkers), connected @ 1..) if at.state.select_workers(tags).next().is_none() => {
            Err(Refusal::NoWorkerHasTags { tags: tags.join(", "), connected })
        }
        (checked, _) => checked,
    }
}

/// The target of a command that names no run. With several active runs the command is ambiguous.
fn only_active_run(state: &ClusterState) -> Result<&Run, Refusal> {
    let active: Vec<_> = state.active_runs().collect();
    match active[..] {
        [] => Err(Refusal::NoSuchRun),
        [run] => Ok(run),
        _ => Err(Refusal::several_runs(active.iter().map(|run| run.id()))),
    }
}
