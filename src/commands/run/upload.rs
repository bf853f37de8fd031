//! Sends the large data files of a scenario to a cluster, before the scenario itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::{ClusterStatus, StartRun, WorkerStatus};
use akrida_client::{ClientError, ClusterClient};
use akrida_cluster::limits::CHUNKS_AT_ONCE;
use akrida_kind::bundle_file::{LargeFile, Packed};
use akrida_kind::logging::log_notices;
use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use akrida_notice::Notices;
use akrida_run::secret_parts;
use akrida_state::cluster_version::RELEASE_0_3;
use futures_util::stream::{StreamExt, TryStreamExt, iter};

/// How often files are sent again that the cluster has lost since.
const ATTEMPTS_MAX: usize = 3;

/// Encrypts the large files of a test that has secrets in them, or logs a notice if the cluster could not read them then.
pub(super) async fn protect(client: &ClusterClient, packed: Packed) -> Result<Packed, ClientError> {
    let Some(notice) = secret_parts::find_unprotected(&packed.bundle, &packed.scenario) else { return Ok(packed) };
    if reads_encrypted_files(&client.await_version(RELEASE_0_3).await?) {
        return packed.encrypt().map_err(ClientError::File);
    }
    log_notices(&Notices::from_iter([notice]));
    Ok(packed)
}

/// An earlier worker that connects later is excluded from the run.
fn reads_encrypted_files(status: &ClusterStatus) -> bool {
    let is_earlier = |worker: &WorkerStatus| worker.is_present() && worker.version.starts_with("0.2.");
    status.cluster_version >= RELEASE_0_3 && !status.workers.iter().any(is_earlier)
}

/// Sends what the cluster lacks of the files, and starts the run.
pub(super) async fn start(client: &ClusterClient, start: &StartRun, files: &[LargeFile]) -> Result<RunId, ClientError> {
    after_files(client, files, async || client.start(start).await).await
}

/// Sends what the cluster lacks of the files, and has the masters keep the scenario.
pub(super) async fn keep(client: &ClusterClient, bundle: &Arc<Bundle>, files: &[LargeFile]) -> Result<(), ClientError> {
    after_files(client, files, async || client.keep_scenario(bundle).await).await
}

/// Sends what the cluster lacks of the files, then makes a request that needs them.
pub(super) async fn after_files<T>(
    client: &ClusterClient,
    files: &[LargeFile],
    ask: impl AsyncFn() -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    let mut attempts = 1;
    loop {
        send(client, files).await?;
        match ask().await {
            // Masters that had them are gone since.
            Err(error) if error.is_files_lacking() && attempts < ATTEMPTS_MAX => attempts += 1,
            done => return done,
        }
    }
}

async fn send(client: &ClusterClient, files: &[LargeFile]) -> Result<(), ClientError> {
    if files.is_empty() {
        return Ok(());
    }
    let places =
        files.iter().flat_map(|file| (0..).zip(&file.chunked.chunks).map(move |(at, chunk)| (*chunk, (file, at))));
    let places: BTreeMap<ChunkHash, (&LargeFile, usize)> = places.collect();
    let lacking = client.lacking_chunks(places.keys().copied().collect()).await?;
    let (lacks, of) = (lacking.len(), places.len());
    match lacks {
        0 => tracing::info!("the cluster already has the data files"),
        _ => tracing::info!(
            "the data files have {of} chunks of up to 1 MiB; uploading the {lacks} that the cluster does not have"
        ),
    }
    let lacking: Vec<_> = lacking.iter().filter_map(|chunk| Some((*chunk, *places.get(chunk)?))).collect();
    let sent = iter(lacking).map(|(chunk, (file, at))| async move {
        let content = file.read(at).map_err(ClientError::File)?;
        client.keep_chunk(chunk, content.into()).await
    });
    sent.buffer_unordered(CHUNKS_AT_ONCE).try_collect().await
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn files_stay_plain_for_earlier_masters_and_present_workers() {
        let reads = |cluster_version: u32, version: &str, state: &str| {
            let workers = json!([{"name": "w", "state": state, "version": version}]);
            let status = json!({
                "cluster_id": "c", "name": "m", "role": "leader", "term": 1,
                "cluster_version": cluster_version, "workers": workers,
            });
            reads_encrypted_files(&serde_json::from_value(status).unwrap())
        };
        assert!(reads(6, "0.3.0", "ready") && reads(6, "0.2.0", "missing"));
        assert!(!reads(5, "0.3.0", "ready") && !reads(6, "0.2.0", "ready"));
    }
}
