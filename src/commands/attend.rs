//! Attends a run that this process has started from a stored scenario: by its name, or as a repeat.

use std::pin::pin;
use std::rc::Rc;

use akrida_api::{Started, run_id};
use akrida_client::ClusterClient;
use akrida_cluster::exit::Exit;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_all;

use super::follow::{fail, follow};
use super::submission::{Interrupt, SubmitError, SubmittedRun, await_start, submit};
use crate::cli::{FollowArgs, GateFlags, TurnArgs};

/// Refuses flags that the masters would skip in the start of a stored scenario or run.
pub(super) async fn require_gate(client: &ClusterClient, flags: &GateFlags) -> Result<(), akrida_client::ClientError> {
    let newer = flags.find_newer();
    client.require_0_5(newer.is_some(), newer.unwrap_or_default()).await
}

/// Keeps the run's place in the queue and follows it to its end, unless it is detached. As in `akrida run`, a signal stops
/// the run, also one that came while it was submitted, and a second one leaves at once.
pub(super) async fn attend(
    client: &Rc<ClusterClient>,
    start: impl Future<Output = Result<Started, akrida_client::ClientError>>,
    turn: &TurnArgs,
) -> anyhow::Result<Exit> {
    let mut signals = Signals::listen()?;
    let start_in_turn = async |interrupt: &Interrupt| {
        let Started { run, queue_position } = start.await?;
        let invalid = || SubmitError::Other(format!("the cluster returned an invalid run id {run:?}"));
        let run = run_id(&run).ok_or_else(invalid)?;
        if turn.detach || queue_position.is_none() { Ok(run) } else { await_start(client, run, interrupt).await }
    };
    let SubmittedRun { run, is_unwanted } = match submit(&mut signals, start_in_turn).await {
        Ok(submitted) => submitted,
        Err(exit) => return Ok(exit),
    };
    if turn.detach && !is_unwanted {
        print_all(format!("{run}\n"))?;
        return Ok(Exit::Passed);
    }
    tracing::info!(%run, "started on the cluster");
    let arguments = FollowArgs { run: run.to_string(), only_summary: turn.only_summary, gate: turn.gate.clone() };
    let mut following = pin!(follow(client, run, &arguments));
    if !is_unwanted {
        tokio::select! {
            exit = &mut following => return exit,
            () = signals.next() => tracing::info!("stopping the run; interrupt again to exit immediately"),
        }
    }
    let stopping = async {
        client.stop(run).await?;
        following.await
    };
    tokio::select! {
        exit = stopping => exit,
        () = signals.next() => Ok(fail(&format!("exiting; 'akrida runs stop {run}' stops the run if it is still active"))),
    }
}
