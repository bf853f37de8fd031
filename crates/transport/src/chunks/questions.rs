//! Questions about chunks that were asked and are not answered yet.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use akrida_wire::chunks::{ChunkContent, ChunkMessage};
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::limits;

/// Pending requests, identified by number.
#[derive(Debug, Default)]
pub struct Questions(Mutex<PendingRequest>);

#[derive(Debug, Default)]
struct PendingRequest {
    last: u64,
    askers: BTreeMap<u64, oneshot::Sender<ChunkContent>>,
}

impl Questions {
    /// Sends a request with `send`, which returns whether it was sent, and waits for the response; `None` on timeout.
    pub async fn ask(&self, content: ChunkContent, send: impl FnOnce(ChunkMessage) -> bool) -> Option<ChunkContent> {
        let (sender, answer) = oneshot::channel();
        let question = {
            let mut waiting = self.waiting();
            waiting.last += 1;
            let question = waiting.last;
            waiting.askers.insert(question, sender);
            question
        };
        let _forgotten = Forgotten { questions: self, question };
        if !send(ChunkMessage { question, content }) {
            return None;
        }
        timeout(limits::CHUNK_ANSWER_WAIT, answer).await.ok()?.ok()
    }

    /// Delivers a response. It is dropped if its caller has stopped waiting.
    pub fn answer(&self, ChunkMessage { question, content }: ChunkMessage) {
        if let Some(asker) = self.waiting().askers.remove(&question) {
            // It may have given up just now.
            let _ = asker.send(content);
        }
    }

    /// Fails all pending requests, because no more responses will arrive.
    pub fn give_up(&self) {
        self.waiting().askers.clear();
    }

    fn waiting(&self) -> MutexGuard<'_, PendingRequest> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Removes a pending request when its caller stops waiting.
struct Forgotten<'a> {
    questions: &'a Questions,
    question: u64,
}

impl Drop for Forgotten<'_> {
    fn drop(&mut self) {
        self.questions.waiting().askers.remove(&self.question);
    }
}
