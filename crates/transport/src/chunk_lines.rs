//! Fetches chunks of files for a worker: from all of its masters at the same time, but one after the other from each,
//! so that heartbeats wait behind one chunk at most.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use akrida_model::chunks::ChunkHash;
use akrida_wire::body::{pack, unpack};
use akrida_wire::chunks::ChunkContent;
use akrida_wire::frame::FrameKind;
use tokio::time::{Instant, sleep};

use crate::chunks::questions::Questions;
use crate::error::LinkError;
use crate::queue::FrameSender;
use crate::{LinkId, limits};

/// The links of a worker that are up, to fetch chunks on.
#[derive(Clone, Debug, Default)]
pub struct ChunkLines(Arc<Mutex<BTreeMap<LinkId, Arc<Line>>>>);

/// No master gave a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no master gave chunk {0} of a file within {wait} s", wait = limits::CHUNK_SEARCH_MAX.as_secs())]
pub struct ChunkUnavailable(ChunkHash);

/// One link.
#[derive(Debug)]
struct Line {
    queue: FrameSender,
    questions: Questions,
    /// Held while an answer is awaited.
    turn: tokio::sync::Mutex<()>,
}

/// A link that is up, until this is dropped.
pub(super) struct ChunkLine {
    link: LinkId,
    line: Arc<Line>,
    lines: ChunkLines,
}

impl ChunkLines {
    /// Gets a chunk from any master.
    ///
    /// # Errors
    /// When none gives it for too long.
    pub async fn fetch(&self, chunk: ChunkHash) -> Result<Vec<u8>, ChunkUnavailable> {
        let since = Instant::now();
        loop {
            let mut lines: Vec<_> = self.lines().values().cloned().collect();
            fastrand::shuffle(&mut lines);
            for line in lines {
                if let Some(content) = line.fetch(chunk).await {
                    return Ok(content);
                }
            }
            if since.elapsed() >= limits::CHUNK_SEARCH_MAX {
                return Err(ChunkUnavailable(chunk));
            }
            sleep(limits::CHUNK_ASKED_AGAIN).await;
        }
    }

    /// A link is up.
    pub(super) fn up(&self, link: LinkId, queue: FrameSender) -> ChunkLine {
        let line = Arc::new(Line { queue, questions: Questions::default(), turn: tokio::sync::Mutex::default() });
        self.lines().insert(link, Arc::clone(&line));
        ChunkLine { link, line, lines: self.clone() }
    }

    fn lines(&self) -> MutexGuard<'_, BTreeMap<LinkId, Arc<Line>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Line {
    /// A chunk from this master, if it is free and has it.
    async fn fetch(&self, chunk: ChunkHash) -> Option<Vec<u8>> {
        let _turn = self.turn.try_lock().ok()?;
        let send = |question| self.queue.try_push(FrameKind::Chunks, pack(&question)).is_ok();
        let ChunkContent::Found(content) = self.questions.ask(ChunkContent::Give(chunk), send).await? else {
            return None;
        };
        if ChunkHash::compute(&content) == chunk {
            return Some(content.into_vec());
        }
        tracing::warn!(%chunk, "a master returned the wrong chunk; retrying with the others");
        None
    }
}

impl ChunkLine {
    /// The master has answered.
    pub(super) fn answer(&self, body: &[u8]) -> Result<(), LinkError> {
        self.line.questions.answer(unpack(body)?);
        Ok(())
    }
}

impl Drop for ChunkLine {
    fn drop(&mut self) {
        self.lines.lines().remove(&self.link);
        self.line.questions.give_up();
    }
}
