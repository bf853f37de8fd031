//! The requests about the queue of a cluster.

use akrida_api::limits::{CLUSTER_VERSION_POLL, CLUSTER_VERSION_WAIT};
use akrida_api::{ApiError, ClusterStatus, QueueEntry, QueueStatus, paths};
use akrida_model::ids::RunId;
use akrida_state::cluster_version::{RELEASE_0_2, RELEASE_0_4, RELEASE_0_5};
use awc::http::Method;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::cluster_client::{ClusterClient, get, parsed};
use crate::error::ClientError;
use crate::exchange::Request;

impl ClusterClient {
    /// Whether all masters know the queue and concurrent runs. A new cluster gets a moment to find that out.
    ///
    /// # Errors
    /// When no master answers.
    pub async fn can_be_shared(&self) -> Result<bool, ClientError> {
        Ok(self.await_version(RELEASE_0_2).await?.can_be_shared())
    }

    /// Refuses a run that `is_paired` on earlier masters, which would skip its old side.
    ///
    /// # Errors
    /// Also when no master answers.
    pub async fn require_paired_runs(&self, is_paired: bool) -> Result<(), ClientError> {
        self.require(is_paired, "--against", (RELEASE_0_4, "0.4.0")).await
    }

    /// Refuses an option of 0.5.0 that `is_given` on earlier masters, which would skip it.
    ///
    /// # Errors
    /// Also when no master answers.
    pub async fn require_0_5(&self, is_given: bool, option: &str) -> Result<(), ClientError> {
        self.require(is_given, option, (RELEASE_0_5, "0.5.0")).await
    }

    async fn require(&self, is_given: bool, option: &str, (version, release): (u32, &str)) -> Result<(), ClientError> {
        if !is_given || self.await_version(version).await?.cluster_version >= version {
            return Ok(());
        }
        let error = ApiError::new("bad_request", format!("{option} needs version {release} or later on all masters"));
        Err(ClientError::Refused { status: 400, error })
    }

    /// The status once the cluster has this version, or after the moment that a new cluster takes to reach it.
    ///
    /// # Errors
    /// When no master answers.
    pub async fn await_version(&self, version: u32) -> Result<ClusterStatus, ClientError> {
        let mut deadline = None;
        loop {
            let status: ClusterStatus = parsed(&self.masters.send(&get(paths::CLUSTER)).await?)?;
            let deadline = *deadline.get_or_insert_with(|| Instant::now() + CLUSTER_VERSION_WAIT);
            if status.cluster_version >= version || Instant::now() >= deadline {
                return Ok(status);
            }
            sleep(CLUSTER_VERSION_POLL).await;
        }
    }

    /// The queued runs, in their order; none if the masters are too old for a queue.
    ///
    /// # Errors
    /// When the cluster cannot act.
    pub async fn queue(&self) -> Result<Vec<QueueEntry>, ClientError> {
        match self.masters.send(&get(paths::QUEUE)).await {
            Err(ClientError::Refused { status: 404, .. }) => Ok(Vec::new()),
            answer => parsed(&answer?),
        }
    }

    /// What has become of a run.
    ///
    /// # Errors
    /// When there is no such run, or the cluster cannot act.
    pub async fn queue_status(&self, run: RunId) -> Result<QueueStatus, ClientError> {
        parsed(&self.masters.send(&get(&paths::of_run(paths::QUEUED_RUN, &run.to_string()))).await?)
    }

    /// The same for the client that waits for the run, which keeps its place by that.
    ///
    /// # Errors
    /// As [`ClusterClient::queue_status`].
    pub async fn renew_queued(&self, run: RunId) -> Result<QueueStatus, ClientError> {
        let request = Request { method: Method::POST, ..get(&paths::of_run(paths::QUEUE_RENEW, &run.to_string())) };
        parsed(&self.masters.send(&request).await?)
    }

    /// Takes a run out of the queue.
    ///
    /// # Errors
    /// When it has started or is unknown, or the cluster cannot act.
    pub async fn cancel(&self, run: RunId) -> Result<(), ClientError> {
        self.change(paths::of_run(paths::QUEUE_CANCEL, &run.to_string()), &Value::Null).await
    }
}
