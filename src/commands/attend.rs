//! Attends a run that this process has started from a stored scenario: by its name, or as a repeat.

use std::pin::pin;
use std::rc::Rc;

use akrida_api::{Started, run_id};
use akrida_client::ClusterClient;
use akrida_cluster::verdict::Exit;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_all;
use anyhow::Context;

use super::follow::{fail, follow};
use super::queue::await_turn;
use crate::cli::{FollowArgs, TurnArgs};

/// Keeps the run's place in the queue and follows it to its end, unless it is detached. As in `akrida run`, a signal stops
/// the run, also one that came while it was submitted, and a second one leaves at once.
pub(super) async fn attend(
    client: &Rc<ClusterClient>,
    start: impl Future<Output = Result<Started, akrida_client::ClientError>>,
    turn: TurnArgs,
) -> anyhow::Result<Exit> {
    let mut signals = Signals::listen()?;
    let (mut start, mut is_unwanted) = (pin!(start), false);
    let started = loop {
        tokio::select! {
            started = &mut start => break started?,
            () = signals.next() => if std::mem::replace(&mut is_unwanted, true) {
                return Ok(fail("exiting; the run may have started, see 'akrida runs list'"));
            },
        }
    };
    let run =
        run_id(&started.run).with_context(|| format!("the cluster returned an invalid run id {:?}", started.run))?;
    if turn.detach && !is_unwanted {
        print_all(format!("{run}\n"))?;
        return Ok(Exit::Passed);
    }
    tracing::info!(%run, "submitted to the cluster");
    let TurnArgs { only_summary, fail_on_invalid, .. } = turn;
    let arguments = FollowArgs { run: started.run, only_summary, exit_code_on_error: 1, fail_on_invalid };
    let mut following = pin!(async {
        if started.queue_position.is_some() {
            // Following reports why it has left the queue.
            let _ = await_turn(run, async || client.renew_queued(run).await).await?;
        }
        follow(client, run, &arguments).await
    });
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
