//! Ends the runs that a killed master has left in the data directory of one that is started for a run of its own.

use std::time::Duration;

use akrida_model::stop_reason::StopReason;
use akrida_state::command::Command;
use akrida_state::run::{Run, RunPhase};
use tokio::time::sleep;

use crate::master::control::Control;

const POLL_EVERY: Duration = Duration::from_millis(20);

/// Returns once this master leads and no run is active.
pub(crate) async fn end_all(control: &Control) {
    loop {
        let next = control
            .inspect(|snapshot| snapshot.core.map(|_| snapshot.state.active_runs().next().map(|run| to_end(run))));
        match next.await {
            Ok(Some(None)) => return,
            Ok(Some(Some(command))) => {
                if let Command::StopRun { run, .. } = &command {
                    tracing::warn!(%run, "ending the run that an earlier master has left in the data directory");
                }
                if let Err(error) = control.propose(command).await {
                    tracing::debug!(%error, "retrying");
                }
            }
            Ok(None) | Err(_) => {}
        }
        sleep(POLL_EVERY).await;
    }
}

fn to_end(run: &Run) -> Command {
    if run.phase() == RunPhase::Stopping {
        Command::EndRun {
            run: run.id(),
            missing: run.live().map(|(_, participant)| participant.worker.clone()).collect(),
        }
    } else {
        Command::StopRun { run: run.id(), at_us: run.stats().until_us, reason: StopReason::WorkerLost }
    }
}
