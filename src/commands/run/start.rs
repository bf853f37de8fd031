//! Starts a run after its data files were sent, in the way that the cluster's version allows.

use std::time::Duration;

use akrida_api::StartRun;
use akrida_client::ClusterClient;
use akrida_kind::bundle_file::LargeFile;
use akrida_model::ids::RunId;
use akrida_state::command::Refusal;

use super::{upload, wait_for_idle};
use crate::commands::submission::{Interrupt, SubmitError, await_start};

/// Returns once the run has started, or is queued if it is detached.
pub(super) async fn start_in_turn(
    client: &ClusterClient,
    start: &StartRun,
    files: &[LargeFile],
    interrupt: &Interrupt,
) -> Result<RunId, SubmitError> {
    if start.shares_cluster() && !client.can_be_shared().await? {
        if start.workers.is_some() || start.detach {
            let flag = if start.workers.is_some() { "--workers" } else { "--detach" };
            return Err(SubmitError::Other(format!("{flag}: {}", Refusal::NotKnownToAll)));
        }
        let max_wait = Duration::from_millis(start.wait_for_turn_ms.unwrap_or(0));
        let start = StartRun { wait_for_turn_ms: None, ..start.clone() };
        return Ok(wait_for_idle::start(client, &start, files, max_wait, &interrupt.is_set).await?);
    }
    let run = upload::start(client, start, files).await?;
    if start.detach || start.queue_policy().is_none() { Ok(run) } else { await_start(client, run, interrupt).await }
}
