//! Waits for a queued run.

use akrida_api::QueueStatus;
use akrida_api::queue::{QUEUED, STARTED};
use akrida_client::{ClientError, ClusterClient, limits};
use akrida_model::ids::RunId;
use tokio::time::{Instant, sleep};

/// Asks for the status of a run until it has left the queue. The inner error is why it will not start.
pub(super) async fn await_turn(
    client: &ClusterClient,
    run: RunId,
    ask: impl AsyncFn() -> Result<QueueStatus, ClientError>,
) -> Result<Result<(), String>, ClientError> {
    let (mut heard, mut position) = (Instant::now(), None);
    loop {
        match ask().await {
            Ok(status) if status.status == STARTED => return Ok(Ok(())),
            Ok(status) if status.status != QUEUED => return Ok(Err(status.reason.unwrap_or(status.status))),
            Ok(status) => {
                heard = Instant::now();
                if std::mem::replace(&mut position, status.position) != status.position {
                    let entry =
                        client.queue().await.unwrap_or_default().into_iter().find(|entry| entry.id == status.id);
                    tracing::info!(%run, position, reason = entry.and_then(|entry| entry.reason), "waiting in the queue");
                }
            }
            Err(ClientError::Unreachable { last, .. }) if heard.elapsed() < limits::CLIENT_RUN_LOST_AFTER => {
                tracing::warn!("no master answers ({last}); the run stays in the queue");
            }
            Err(error) => return Err(error),
        }
        sleep(limits::CLIENT_QUEUE_EVERY).await;
    }
}
