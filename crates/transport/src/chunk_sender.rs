//! Sends chunks of files to a worker, one after the other on its link. Other messages wait behind one chunk at most.

use std::sync::Arc;

use akrida_cluster::limits::CHUNKS_AT_ONCE;
use akrida_wire::body::{pack, unpack};
use akrida_wire::chunks::{ChunkContent, ChunkMessage};
use akrida_wire::frame::FrameKind;
use serde_bytes::ByteBuf;
use tokio::sync::Semaphore;

use crate::chunks::store::ChunkStore;
use crate::error::LinkError;
use crate::queue::FrameSender;

/// Answers one worker.
pub(super) struct ChunkSender {
    store: Option<Arc<ChunkStore>>,
    queue: FrameSender,
    /// Questions that are being answered.
    turns: Arc<Semaphore>,
}

impl ChunkSender {
    pub(super) fn new(store: Option<Arc<ChunkStore>>, queue: FrameSender) -> Self {
        Self { store, queue, turns: Arc::new(Semaphore::new(CHUNKS_AT_ONCE)) }
    }

    /// The worker asks for a chunk. One that asks for too many at once gets no answer. Does not wait for the disk.
    pub(super) fn receive(&self, body: &[u8]) -> Result<(), LinkError> {
        let ChunkMessage { question, content: ChunkContent::Give(chunk) } = unpack(body)? else {
            return Err(LinkError::NotAllowed(FrameKind::Chunks));
        };
        let Ok(turn) = Arc::clone(&self.turns).try_acquire_owned() else { return Ok(()) };
        let (store, queue) = (self.store.clone(), self.queue.clone());
        actix_rt::spawn(async move {
            let read = tokio::task::spawn_blocking(move || {
                let found = store.and_then(|store| {
                    store.read(chunk).unwrap_or_else(|error| {
                        tracing::warn!(%chunk, %error, "a chunk cannot be read");
                        None
                    })
                });
                let content = found.map_or_else(
                    || ChunkContent::Lacking(vec![chunk]),
                    |content| ChunkContent::Found(ByteBuf::from(content)),
                );
                pack(&ChunkMessage { question, content })
            });
            if let Ok(answer) = read.await {
                queue.push(FrameKind::Chunks, answer).await;
            }
            drop(turn);
        });
        Ok(())
    }
}
