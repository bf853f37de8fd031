//! Starts a run on a busy cluster that has no queue, because not all of its masters are upgraded.

use std::cell::Cell;
use std::time::Duration;

use akrida_api::StartRun;
use akrida_client::{ClientError, ClusterClient, limits};
use akrida_kind::bundle_file::LargeFile;
use akrida_model::ids::RunId;
use akrida_results::view::Status;
use tokio::time::{Instant, sleep};

use super::upload;

/// Starts a run after its data files were sent. While another one goes on, it waits for the end of that: no longer than
/// `max_wait`, and only until this one `is_unwanted`. Who comes first of several that wait is up to chance.
pub(super) async fn start(
    client: &ClusterClient,
    start: &StartRun,
    files: &[LargeFile],
    max_wait: Duration,
    is_unwanted: &Cell<bool>,
) -> Result<RunId, ClientError> {
    let since = Instant::now();
    let may_wait = || !is_unwanted.get() && since.elapsed() < max_wait;
    loop {
        let refused = match upload::start(client, start, files).await {
            Err(error) if error.is_run_active() && may_wait() => error,
            done => return done,
        };
        tracing::info!("another run is active; waiting for its end, in no order, as not all masters support the queue");
        loop {
            // First, so that a cluster which refuses the run without being busy is not asked without a pause.
            sleep(limits::CLIENT_TURN_EVERY).await;
            if !may_wait() || !is_busy(client).await? {
                break;
            }
        }
        if is_unwanted.get() {
            return Err(refused);
        }
    }
}

async fn is_busy(client: &ClusterClient) -> Result<bool, ClientError> {
    Ok(client.status().await?.run.is_some_and(|run| run.status != Status::Stopped.as_str()))
}
