//! Keeps the chunks on this master's disk that the state names, and no others for long.

use std::collections::BTreeSet;
use std::sync::Arc;

use akrida_cluster::chunks::Reconciler;
use akrida_model::chunks::ChunkHash;
use akrida_web::ControlError;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use crate::limits;
use crate::master::control::Control;
use crate::master::files::Files;

/// Maintains a master's large files until it is dropped.
#[derive(Debug)]
pub(crate) struct FilesReconciler(JoinHandle<()>);

impl FilesReconciler {
    /// Starts on the calling thread's runtime.
    pub(crate) fn start(control: Arc<Control>) -> Self {
        Self(actix_rt::spawn(reconcile(control)))
    }
}

impl Drop for FilesReconciler {
    fn drop(&mut self) {
        self.0.abort();
    }
}

async fn reconcile(control: Arc<Control>) {
    let (mut reconciler, since) = (Reconciler::default(), Instant::now());
    loop {
        sleep(limits::CHUNKS_POLL_INTERVAL).await;
        let Ok(needed) = control.inspect(|snapshot| snapshot.state.chunks()).await else { continue };
        if let Some(inventory) = reconciler.plan(&needed, control.files().damaged()) {
            match control.files().gather(&inventory.chunks).await {
                Ok(()) => reconciler.confirm(inventory),
                Err(ControlError::FilesLacking) => gather_the_rest(control.files(), inventory.chunks).await,
                Err(error) => tracing::debug!(%error, "fetching data files will be retried"),
            }
        }
        if reconciler.poll_tidy(since.elapsed()) {
            let Ok(repeatable) = control.inspect(|snapshot| snapshot.state.repeatable_chunks()).await else { continue };
            control.files().tidy(&needed | &repeatable).await;
        }
    }
}

/// Fetches the chunks that some master has: a file that is lost must not keep those of other scenarios from replicating.
async fn gather_the_rest(files: &Files, mut chunks: Vec<ChunkHash>) {
    let Ok(lost) = files.lacking(&chunks).await else { return };
    let lost: BTreeSet<_> = lost.into_iter().collect();
    chunks.retain(|chunk| !lost.contains(chunk));
    if let Err(error) = files.gather(&chunks).await {
        tracing::debug!(%error, "fetching data files will be retried");
    }
}
