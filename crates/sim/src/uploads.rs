//! Runs with a large data file: the client uploads its chunks to any master, and the leader secures them again before
//! it proposes the run.

use std::sync::Arc;

use akrida_cluster::chunks::ChunkDisk;
use akrida_cluster::master::CommandError;
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_model::limits::CHUNK_BYTES;

use crate::bugs::Bug;
use crate::master::chunks::{JobResult, Purpose};
use crate::message::ActionId;
use crate::world::World;

/// The data file of a run, as its client has it.
#[derive(Debug)]
pub(crate) struct Upload {
    /// A few bytes stand for each chunk.
    contents: Vec<[u8; 8]>,
    is_acknowledged: bool,
}

impl Upload {
    /// A new file of one to six chunks.
    pub(crate) fn some(random: &mut fastrand::Rng) -> Self {
        let contents = (0..random.usize(1..=6)).map(|_| random.u64(..).to_le_bytes()).collect();
        Self { contents, is_acknowledged: false }
    }

    fn chunks(&self) -> Vec<ChunkHash> {
        self.contents.iter().map(|content| ChunkHash::compute(content)).collect()
    }

    /// A scenario that names the file.
    pub(crate) fn bundle(&self) -> Arc<Bundle> {
        let file = ChunkedFile { bytes: (self.contents.len() * CHUNK_BYTES) as u64, chunks: self.chunks() };
        Arc::new(Bundle {
            name: "simulated".into(),
            kind: BundleKind::Program,
            text: "".into(),
            files: [].into(),
            selection: BundleSelection::default(),
            large_files: [("data.csv".into(), file)].into(),
        })
    }
}

impl World {
    /// An attempt to start a run with a file has reached a master: the upload if that is due, otherwise the start.
    pub(crate) fn start_with_file(&mut self, at: usize, action: ActionId) {
        let master = &mut self.masters[at];
        let (Some(process), Some(upload)) = (&master.process, self.clients.upload_mut(action)) else { return };
        let chunks = upload.chunks();
        if self.bug == Some(Bug::SkipUpload) || (upload.is_acknowledged && process.leads().is_none()) {
            return self.submit(at, action);
        }
        if upload.is_acknowledged {
            return self.begin_chunk_job(at, Purpose::Start(action), chunks);
        }
        let is_voter = process.replica.status().members.iter().any(|member| member.id == master.id && member.is_voter);
        let is_stored =
            is_voter && chunks.iter().zip(&upload.contents).all(|(chunk, content)| master.disk.store(*chunk, content));
        self.note_chunks_of(at);
        if is_stored {
            self.begin_chunk_job(at, Purpose::Upload(action), chunks);
        } else {
            self.ask_to_retry(at, action);
        }
    }

    pub(crate) fn end_upload(&mut self, at: usize, action: ActionId, result: JobResult) {
        if let Some(upload) = self.clients.upload_mut(action) {
            upload.is_acknowledged |= result == JobResult::Done;
        }
        self.ask_to_retry(at, action);
    }

    /// The leader has secured the chunks of a run, or failed to.
    pub(crate) fn end_securing(&mut self, at: usize, action: ActionId, result: JobResult) {
        // A request ends with the connection of its client.
        if self.clients.outcome(action).is_some() {
            return;
        }
        if result == JobResult::Done {
            return self.submit(at, action);
        }
        if let Some(upload) = self.clients.upload_mut(action) {
            upload.is_acknowledged &= result != JobResult::Missing;
        }
        self.ask_to_retry(at, action);
    }

    /// The run is not started yet, so the client makes its next attempt.
    fn ask_to_retry(&mut self, at: usize, action: ActionId) {
        self.answer_client(at, action, Err(CommandError::Unknown));
    }
}
