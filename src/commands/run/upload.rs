//! Sends the large data files of a scenario to a cluster, before the scenario itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_api::StartRun;
use akrida_client::{ClientError, ClusterClient};
use akrida_cluster::limits::CHUNKS_AT_ONCE;
use akrida_kind::bundle_file::LargeFile;
use akrida_model::bundle::Bundle;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::RunId;
use futures_util::stream::{StreamExt, TryStreamExt, iter};

/// How often files are sent again that the cluster has lost since.
const ATTEMPTS_MAX: usize = 3;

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
    tracing::info!(
        "the data files have {of} chunks of up to 1 MiB; uploading the {lacks} that the cluster does not have"
    );
    let lacking: Vec<_> = lacking.iter().filter_map(|chunk| Some((*chunk, *places.get(chunk)?))).collect();
    let sent = iter(lacking).map(|(chunk, (file, at))| async move {
        let content = file.read(at).map_err(ClientError::File)?;
        client.keep_chunk(chunk, content.into()).await
    });
    sent.buffer_unordered(CHUNKS_AT_ONCE).try_collect().await
}
