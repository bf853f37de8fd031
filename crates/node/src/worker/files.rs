//! Large data files on a worker: fetched from the masters in chunks, and kept, so that the next run with them needs no
//! transfer.

use std::io;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use akrida_cluster::limits::CHUNKS_AT_ONCE;
use akrida_kind::bundle_file::ReadLarge;
use akrida_model::bundle::Bundle;
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_transport::chunk_lines::ChunkLines;
use akrida_transport::chunks::store::ChunkStore;
use futures_util::stream::{StreamExt, TryStreamExt, iter};
use tokio::runtime::Handle;
use tokio::task::spawn_blocking;

/// The chunks that a worker has, and its way to others.
pub(super) struct WorkerFiles {
    directory: PathBuf,
    /// Opened when a file first needs it; `None` if the directory cannot be used.
    store: OnceLock<Option<Arc<ChunkStore>>>,
    lines: ChunkLines,
}

/// How the transfer of one file goes.
#[derive(Default)]
struct Transfer {
    /// Chunks that were not here.
    fetched: AtomicUsize,
    /// Whether the warning that its chunks cannot be stored was logged.
    has_warned: AtomicBool,
}

impl WorkerFiles {
    pub(super) fn new(directory: PathBuf, lines: ChunkLines) -> Self {
        Self { directory, store: OnceLock::new(), lines }
    }

    /// Reads files for a scenario. To be called on a thread that may wait.
    pub(super) fn reader(self: &Arc<Self>) -> ReadLarge {
        let files = Arc::clone(self);
        Arc::new(move |file| Handle::current().block_on(files.read(file)))
    }

    async fn read(&self, file: &ChunkedFile) -> io::Result<Vec<u8>> {
        let malformed = || io::Error::new(io::ErrorKind::InvalidData, "its size does not match its chunks");
        if !file.is_sound() {
            return Err(malformed());
        }
        let transfer = Transfer::default();
        let chunks = iter(&file.chunks).map(|chunk| self.chunk(*chunk, &transfer)).buffered(CHUNKS_AT_ONCE);
        let mut chunks = pin!(chunks);
        let mut content = Vec::with_capacity(file.bytes as usize);
        while let Some(chunk) = chunks.try_next().await? {
            content.extend(chunk);
        }
        let (fetched, of) = (transfer.fetched.load(Ordering::Relaxed), file.chunks.len());
        tracing::info!("a data file of {} bytes is ready; {fetched} of its {of} chunks were fetched", file.bytes);
        if content.len() as u64 == file.bytes { Ok(content) } else { Err(malformed()) }
    }

    async fn chunk(&self, chunk: ChunkHash, transfer: &Transfer) -> io::Result<Vec<u8>> {
        let store = self.store().cloned();
        if let Some(store) = store.clone()
            && let Ok(Ok(Some(content))) = spawn_blocking(move || store.read(chunk)).await
        {
            return Ok(content);
        }
        let content = self.lines.fetch(chunk).await.map_err(io::Error::other)?;
        transfer.fetched.fetch_add(1, Ordering::Relaxed);
        let Some(store) = store else { return Ok(content) };
        let keeping = spawn_blocking(move || (store.keep(chunk, &content), content));
        let (kept, content) = keeping.await.map_err(io::Error::other)?;
        if let Err(error) = kept
            && !transfer.has_warned.swap(true, Ordering::Relaxed)
        {
            tracing::warn!("{error}; what is missing of the data file is fetched again for the next run");
        }
        Ok(content)
    }

    /// Removes chunks that were not used for long, but none of this scenario.
    pub(super) fn tidy(&self, bundle: &Bundle) {
        if bundle.large_files.is_empty() {
            return;
        }
        let tidied = self.store().map(|store| store.tidy(&bundle.chunks().collect()));
        if let Some(Err(error)) = tidied {
            tracing::warn!(%error, "old data files cannot be removed");
        }
    }

    fn store(&self) -> Option<&Arc<ChunkStore>> {
        let open = || match ChunkStore::open(&self.directory) {
            Ok(store) => Some(Arc::new(store)),
            Err(error) => {
                let directory = self.directory.display();
                tracing::warn!(folder = %directory, %error, "data files cannot be kept; each run fetches them");
                None
            }
        };
        self.store.get_or_init(open).as_ref()
    }
}
