//! Large files of scenarios, which masters keep beside the log: the log names their chunks.
//!
//! Before anything is committed that names a chunk, a majority of the masters has it on disk. The others get it as soon as
//! they have applied that, and so do masters that come later.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use akrida_cluster::wire::body::{pack, unpack};
use akrida_cluster::wire::chunks::{ChunkContent, ChunkMessage};
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_run::bundle_file::LargeFile;
use akrida_storage::status::{MemberStatus, RaftStatus};
use akrida_transport::chunks::questions::Questions;
use akrida_transport::chunks::store::{ChunkError, ChunkStore};
use akrida_transport::limits::CHUNKS_AT_ONCE;
use akrida_transport::peers::{PeerFrameKind, Peers};
use akrida_web::ControlError;
use bytes::Bytes;
use futures_util::stream::{FuturesUnordered, StreamExt, TryStreamExt, iter};
use serde_bytes::ByteBuf;
use tokio::sync::{Semaphore, watch};
use tokio::task::spawn_blocking;

use crate::limits;

/// Why another master does not have chunks that it was given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NotGiven {
    /// It does not answer.
    Silent,
    /// It has no room for them, or cannot write them.
    Refused,
}

/// The chunks of a master, and its way to those of the others.
pub(super) struct Files {
    store: Arc<ChunkStore>,
    peers: Peers,
    raft: watch::Receiver<RaftStatus>,
    questions: Questions,
    /// Questions of others that are being answered.
    turns: Arc<Semaphore>,
}

impl Files {
    pub(super) fn new(store: Arc<ChunkStore>, peers: Peers, raft: watch::Receiver<RaftStatus>) -> Self {
        let turns = Arc::new(Semaphore::new(limits::CHUNK_QUESTIONS_MAX));
        Self { store, peers, raft, questions: Questions::default(), turns }
    }

    /// The content of a file whose chunks are here.
    pub(super) fn read(&self, file: &ChunkedFile) -> io::Result<Vec<u8>> {
        file_of(file, |chunk| self.store.read(chunk))
    }

    /// Takes in the files of this machine that the scenario of this master names.
    pub(super) async fn take_in(&self, files: Vec<LargeFile>) -> anyhow::Result<()> {
        let store = Arc::clone(&self.store);
        let taken = spawn_blocking(move || -> anyhow::Result<()> {
            for file in &files {
                for (at, chunk) in file.chunked.chunks.iter().enumerate() {
                    if !store.lacking(&[*chunk]).is_empty() {
                        store.keep(*chunk, &file.read(at)?)?;
                    }
                }
            }
            Ok(())
        });
        taken.await?
    }

    /// Those of these chunks that no master has which answers.
    pub(super) async fn lacking(&self, chunks: &[ChunkHash]) -> Result<Vec<ChunkHash>, ControlError> {
        let mut lacking = self.lacking_here(chunks).await?;
        for master in self.others(|_| true) {
            if lacking.is_empty() {
                break;
            }
            if let Some(there) = self.lacking_at(&master, &lacking).await {
                lacking = there;
            }
        }
        Ok(lacking)
    }

    /// Keeps a chunk. A majority of the masters has it on disk when this returns.
    pub(super) async fn keep(&self, chunk: ChunkHash, content: Bytes) -> Result<(), ControlError> {
        self.keep_here(chunk, content).await?;
        self.secure(&[chunk]).await
    }

    /// Has a majority of the masters, this one among them, have these chunks on disk.
    pub(super) async fn secure(&self, chunks: &[ChunkHash]) -> Result<(), ControlError> {
        if chunks.is_empty() {
            return Ok(());
        }
        self.gather(chunks).await?;
        let voters = self.others(|member| member.is_voter);
        // This master votes too, or it would not be asked.
        let needed = voters.len().div_ceil(2);
        let mut given = FuturesUnordered::new();
        for master in &voters {
            given.push(self.give(master, chunks));
        }
        let (mut have, mut refuse) = (0, 0);
        while have < needed {
            match given.next().await {
                Some(Ok(())) => have += 1,
                Some(Err(NotGiven::Refused)) => refuse += 1,
                Some(Err(NotGiven::Silent)) => {}
                None if refuse + needed > voters.len() => {
                    let reason = "too few masters have room on their disks for the data files; their logs say more";
                    return Err(ControlError::Impossible(reason.to_owned()));
                }
                None => return Err(ControlError::Unavailable),
            }
        }
        Ok(())
    }

    /// How many damaged chunks were removed here.
    pub(super) fn damaged(&self) -> u64 {
        self.store.damaged()
    }

    /// Fetches those of these chunks from other masters that are not here.
    pub(super) async fn gather(&self, chunks: &[ChunkHash]) -> Result<(), ControlError> {
        let lacking = self.lacking_here(chunks).await?;
        let fetched = iter(lacking).map(|chunk| self.fetch(chunk));
        fetched.buffer_unordered(CHUNKS_AT_ONCE).try_collect().await
    }

    async fn fetch(&self, chunk: ChunkHash) -> Result<(), ControlError> {
        for master in self.others(|_| true) {
            if let Some(ChunkContent::Found(content)) = self.ask(&master, ChunkContent::Give(chunk)).await {
                match self.keep_here(chunk, content.into_vec().into()).await {
                    Err(ControlError::OtherContent) => {
                        tracing::warn!(%master, %chunk, "another master gave another chunk than it was asked for");
                    }
                    kept => return kept,
                }
            }
        }
        Err(ControlError::FilesLacking)
    }

    /// Gives another master those of these chunks that it lacks. It has all of them on disk then.
    async fn give(&self, master: &str, chunks: &[ChunkHash]) -> Result<(), NotGiven> {
        let lacking = self.lacking_at(master, chunks).await.ok_or(NotGiven::Silent)?;
        let given = iter(lacking).map(|chunk| async move {
            let store = Arc::clone(&self.store);
            let read = spawn_blocking(move || store.read(chunk)).await;
            let Ok(Ok(Some(content))) = read else { return Err(NotGiven::Silent) };
            match self.ask(master, ChunkContent::Keep(ByteBuf::from(content))).await {
                Some(ChunkContent::Lacking(lacking)) if lacking.is_empty() => Ok(()),
                Some(_) => Err(NotGiven::Refused),
                None => Err(NotGiven::Silent),
            }
        });
        given.buffer_unordered(CHUNKS_AT_ONCE).try_collect().await
    }

    async fn lacking_at(&self, master: &str, chunks: &[ChunkHash]) -> Option<Vec<ChunkHash>> {
        let mut lacking = Vec::new();
        for some in chunks.chunks(limits::CHUNKS_COMPARED_MAX) {
            match self.ask(master, ChunkContent::Compare(some.to_vec())).await {
                Some(ChunkContent::Lacking(there)) => lacking.extend(there),
                _ => return None,
            }
        }
        Some(lacking)
    }

    async fn lacking_here(&self, chunks: &[ChunkHash]) -> Result<Vec<ChunkHash>, ControlError> {
        let (store, chunks) = (Arc::clone(&self.store), chunks.to_vec());
        spawn_blocking(move || store.lacking(&chunks)).await.map_err(|_| ControlError::Unavailable)
    }

    async fn keep_here(&self, chunk: ChunkHash, content: Bytes) -> Result<(), ControlError> {
        let store = Arc::clone(&self.store);
        let kept = spawn_blocking(move || store.keep(chunk, &content)).await;
        kept.map_err(|_| ControlError::Unavailable)?.map_err(|error| match error {
            ChunkError::Other(_) => ControlError::OtherContent,
            error => ControlError::Impossible(format!("{}: {error}", self.raft.borrow().name)),
        })
    }

    /// Removes chunks that nothing needs any more.
    pub(super) async fn tidy(&self, needed: BTreeSet<ChunkHash>) {
        let store = Arc::clone(&self.store);
        match spawn_blocking(move || store.tidy(&needed)).await {
            Ok(Ok(removed)) if removed > 0 => tracing::info!(removed, "chunks of files that nothing needs are removed"),
            Ok(Err(error)) => tracing::warn!(%error, "chunks of files that nothing needs cannot be removed"),
            Ok(Ok(_)) | Err(_) => {}
        }
    }

    async fn ask(&self, master: &str, content: ChunkContent) -> Option<ChunkContent> {
        let send = |message| self.peers.send(master, PeerFrameKind::Chunks, pack(&message));
        self.questions.ask(content, send).await
    }

    /// The names of other masters of the group.
    fn others(&self, are_meant: impl Fn(&MemberStatus) -> bool) -> Vec<Arc<str>> {
        let status = self.raft.borrow();
        let members = status.group.iter().flat_map(|group| &group.members);
        let others = members.filter(|member| member.id != status.id && are_meant(member));
        // One whose name is not known cannot be asked, and counts all the same.
        others.map(|member| member.name.clone().unwrap_or_default()).collect()
    }

    /// Another master has asked or answered. Called from the thread of the links, on which nothing may wait.
    pub(super) fn hear(self: &Arc<Self>, from: &Arc<str>, body: &[u8]) {
        let message: ChunkMessage = match unpack(body) {
            Ok(message) => message,
            Err(error) => return tracing::warn!(%from, %error, "another master asks what is not understood"),
        };
        if matches!(message.content, ChunkContent::Lacking(_) | ChunkContent::Found(_)) {
            return self.questions.answer(message);
        }
        let Ok(turn) = Arc::clone(&self.turns).try_acquire_owned() else { return };
        let (files, from) = (Arc::clone(self), Arc::clone(from));
        spawn_blocking(move || {
            let ChunkMessage { question, content } = message;
            if let Some(content) = files.answer(content) {
                // If it is lost, it is asked again.
                let _ = files.peers.send(&from, PeerFrameKind::Chunks, pack(&ChunkMessage { question, content }));
            }
            drop(turn);
        });
    }

    /// The answer to a question; none if there is nothing true to say.
    fn answer(&self, asked: ChunkContent) -> Option<ChunkContent> {
        match asked {
            ChunkContent::Give(chunk) => {
                let found = self.store.read(chunk).inspect_err(|error| tracing::warn!(%chunk, %error, "unreadable"));
                let content = found.ok()?.map(|content| ChunkContent::Found(ByteBuf::from(content)));
                Some(content.unwrap_or_else(|| ChunkContent::Lacking(vec![chunk])))
            }
            ChunkContent::Compare(chunks) => Some(ChunkContent::Lacking(self.store.lacking(&chunks))),
            ChunkContent::Keep(content) => {
                let chunk = ChunkHash::of(&content);
                let kept = self.store.keep(chunk, &content).inspect_err(|error| tracing::warn!("{error}"));
                Some(ChunkContent::Lacking(if kept.is_ok() { Vec::new() } else { vec![chunk] }))
            }
            ChunkContent::Lacking(_) | ChunkContent::Found(_) => None,
        }
    }
}

/// The content of a file, put together from its chunks.
fn file_of(file: &ChunkedFile, mut read: impl FnMut(ChunkHash) -> io::Result<Option<Vec<u8>>>) -> io::Result<Vec<u8>> {
    if !file.is_sound() {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "its size and its number of chunks do not fit"));
    }
    let mut content = Vec::with_capacity(file.bytes as usize);
    for chunk in &file.chunks {
        let lacking = || io::Error::new(io::ErrorKind::NotFound, "a part of it is on no master; start the run again");
        content.extend(read(*chunk)?.ok_or_else(lacking)?);
    }
    if content.len() as u64 == file.bytes {
        Ok(content)
    } else {
        Err(io::Error::new(io::ErrorKind::InvalidData, "it has another size than was said"))
    }
}
