//! Joins the host of master-side code with a run.

use akrida_kind::host::{Ending, Host, HostedRun};
use akrida_model::bundle::Bundle;
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_results::view::RunView;
use akrida_results::view::master_side::MasterSideView;
use akrida_state::gate::NOT_JUDGED;

use crate::run_group::RunGroup;

/// Offers a run to the host, if there is one. Without a bundle it is the run that the command line asks for.
pub async fn attach(
    host: Option<&dyn Host>,
    group: &impl RunGroup,
    id: RunId,
    bundle: Option<&Bundle>,
) -> anyhow::Result<()> {
    let Some(host) = host else { return Ok(()) };
    host.attach(HostedRun { id, bundle, views: group.views(), link: group.host_link(id).await }).await
}

/// The attached run has ended, and the host is to quit. Returns the exit code that it gives the run, if any.
pub async fn judge(host: Option<&dyn Host>, view: &RunView) -> Option<u8> {
    let host = host?;
    // A master that runs the users itself leaves no part to a client.
    let is_foreign =
        |side: &MasterSideView| side.epoch == 1 && side.owner.as_ref().is_some_and(|owner| owner.kind != host.kind());
    let ending = if view.master_side.as_ref().is_none_or(is_foreign) { Ending::Replay } else { Ending::Quit };
    unless_interrupted(host.finish(ending)).await
}

/// Waits for a host's exit code, or for a second signal.
pub async fn unless_interrupted(verdict: impl Future<Output = Option<u8>>) -> Option<u8> {
    let Ok(mut signals) = Signals::listen() else { return verdict.await };
    tokio::select! {
        code = verdict => code,
        () = signals.next_repeated() => {
            tracing::error!("the locustfile did not report an exit code: it was interrupted");
            Some(NOT_JUDGED)
        }
    }
}
