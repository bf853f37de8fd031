//! `akrida runs follow`: watches a run that another process has started, and exits with its verdict.

use std::rc::Rc;

use akrida_client::{ClientError, ClusterClient, Detail};
use akrida_cluster::verdict::{Circumstances, Exit, ExitPolicy, Verdict, evaluate};
use akrida_model::ids::RunId;
use akrida_os::stdio::print_to_stderr;
use akrida_run::follow::watch;
use akrida_run::outputs::summary_text;

use super::queue::await_turn;
use crate::cli::FollowArgs;

/// Follows a run from the queue to its end. It never changes the run, and does not keep its place in the queue.
pub(super) async fn follow(client: &Rc<ClusterClient>, run: RunId, arguments: &FollowArgs) -> anyhow::Result<Exit> {
    match await_turn(run, async || client.queue_status(run).await).await {
        Ok(Err(reason)) => return Ok(fail(&format!("run {run} was not started: {reason}"))),
        // Older masters have no queue.
        Err(error @ ClientError::Refused { status: 404, .. }) if !error.is_no_such_run() => {}
        Err(error) => return Err(error.into()),
        Ok(Ok(())) => {}
    }
    let followed = akrida_client::follow(Rc::clone(client), run, Detail::Brief);
    let view = match (watch(followed.views(), !arguments.only_summary).await, followed.lost()) {
        (Err(_), Some(reason)) => return Ok(fail(&format!("run {run} could not be followed to its end: {reason}"))),
        (view, _) => view?,
    };
    print_to_stderr(&summary_text(&view));
    let FollowArgs { exit_code_on_error, fail_on_invalid, .. } = *arguments;
    let circumstances = Circumstances {
        policy: ExitPolicy { exit_code_on_error, fail_on_invalid },
        locustfile_code: view.master_side.as_ref().and_then(|side| side.finished?.exit_code),
        may_be_stopped: false,
    };
    let Verdict { exit, reason } = evaluate(&view, circumstances);
    reason.iter().for_each(|reason| print_to_stderr(&format!("akrida: {reason}\n")));
    Ok(exit)
}

pub(super) fn fail(reason: &str) -> Exit {
    print_to_stderr(&format!("akrida: {reason}\n"));
    Exit::Failed { code: 1 }
}
