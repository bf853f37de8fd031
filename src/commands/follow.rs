//! `akrida runs follow`: watches a run that another process has started, and exits with its verdict.

use std::rc::Rc;
use std::sync::Arc;

use akrida_client::{ClientError, ClusterClient, Detail, limits};
use akrida_cluster::exit::Exit;
use akrida_model::ids::RunId;
use akrida_notice::selector::Selector;
use akrida_os::stdio::print_to_stderr;
use akrida_results::check::Evidence;
use akrida_results::verdict::evaluate;
use akrida_results::view::RunView;
use akrida_run::follow::watch;
use akrida_run::outcome::announce;
use akrida_run::outputs::print_summary;
use akrida_state::gate::Gate;
use anyhow::ensure;

use super::queue::await_turn;
use crate::cli::{FollowArgs, GateFlags};

/// Follows a run from the queue to its end. It never changes the run, and does not keep its place in the queue.
pub(super) async fn follow(client: &Rc<ClusterClient>, run: RunId, arguments: &FollowArgs) -> anyhow::Result<Exit> {
    match await_turn(client, run, async || client.queue_status(run).await).await {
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
    let mut view = Arc::unwrap_or_clone(view);
    // Its locustfile may still set the exit code.
    while view.verdict.exit_code.is_none() {
        tokio::time::sleep(limits::CLIENT_VIEW_EVERY).await;
        view = client.view(run, Detail::Brief).await?;
    }
    check_codes(&view, &arguments.gate)?;
    let gate =
        arguments.gate.add_to_stored(view.gate.clone().unwrap_or(Gate { may_be_stopped: false, ..Gate::default() }));
    if view.gate.as_ref() != Some(&gate) {
        view.verdict = evaluate(&view, &gate, view.locustfile_code());
    }
    print_summary(&view, &akrida_report::percentiles::Columns::default());
    Ok(announce(&view.verdict))
}

/// A run of an earlier release would pass `--fail-on` with a later code, whatever has happened in it.
fn check_codes(view: &RunView, flags: &GateFlags) -> anyhow::Result<()> {
    for code in flags.fail_on.iter().map(Selector::code) {
        let version = view.evidence.as_ref().map_or(0, Evidence::rules_version);
        let (run, name) = (view.run.id, code.as_str());
        ensure!(code.row().since <= version, "--fail-on {name}: run {run} is of a release without that code");
    }
    Ok(())
}

pub(super) fn fail(reason: &str) -> Exit {
    print_to_stderr(&format!("akrida: {reason}\n"));
    Exit::Failed { code: 1 }
}
