//! Chunks on disk: a directory with a file for each, named by its hash. What is read is what was written, or is not
//! there.

use std::collections::BTreeSet;
use std::fs::{self, File, FileTimes, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use akrida_model::chunks::ChunkHash;
use akrida_model::limits::CHUNK_BYTES;
use akrida_os::durable_directory;

use super::free_space::FreeSpace;
use crate::limits;

/// What the names of unfinished files end with.
const UNFINISHED: &str = ".tmp";

/// The age at which an unfinished file counts as abandoned.
const GIVEN_UP_AFTER: Duration = Duration::from_secs(3_600);

/// The chunks in a directory. Several processes may share it. All calls wait for the disk.
#[derive(Debug)]
pub struct ChunkStore {
    directory: PathBuf,
    /// The size of what is there, as far as this process knows.
    bytes: AtomicU64,
    /// The size of what this process is writing.
    under_way: AtomicU64,
    damaged: AtomicU64,
}

/// Why a chunk is not kept.
#[derive(Debug, thiserror::Error)]
pub enum ChunkError {
    /// The content does not match the expected hash.
    #[error("the content is not that of chunk {0}")]
    Other(ChunkHash),
    /// There is no room for it.
    #[error("files of scenarios take {0} bytes on this disk, which is their limit")]
    Full(u64),
    /// The disk has no more room for it than must stay free.
    #[error("no space is left for data files, because the last {0} bytes of the disk are reserved for the log")]
    NoRoom(u64),
    /// The disk does not take it.
    #[error("a chunk cannot be kept in {directory}: {source}")]
    Disk { directory: PathBuf, source: io::Error },
}

impl ChunkStore {
    /// Those in this directory, which is made if it is not there. Only its owner may read it.
    ///
    /// # Errors
    /// When the directory cannot be made or read.
    pub fn open(directory: &Path) -> io::Result<Self> {
        durable_directory::make(directory)?;
        let (bytes, under_way, damaged) = Default::default();
        let store = Self { directory: directory.to_owned(), bytes, under_way, damaged };
        let bytes = store.list()?.iter().map(|stored| stored.bytes).sum();
        store.bytes.store(bytes, Ordering::Relaxed);
        Ok(store)
    }

    /// Those of these that are not here. The others count as used.
    #[must_use]
    pub fn lacking(&self, chunks: &[ChunkHash]) -> Vec<ChunkHash> {
        chunks.iter().filter(|chunk| !self.note_use(**chunk)).copied().collect()
    }

    /// Whether it is here; it is not removed for a while then.
    fn note_use(&self, chunk: ChunkHash) -> bool {
        let Ok(file) = File::open(self.path_of(chunk)) else { return false };
        // It is here all the same when its age cannot be changed.
        let _ = file.set_times(FileTimes::new().set_modified(SystemTime::now()));
        true
    }

    /// A chunk, if it is here. One that is damaged is removed, and counts as not here.
    ///
    /// # Errors
    /// When the disk does not give it.
    pub fn read(&self, chunk: ChunkHash) -> io::Result<Option<Vec<u8>>> {
        let path = self.path_of(chunk);
        let content = match fs::read(&path) {
            Ok(content) => content,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        };
        if ChunkHash::compute(&content) == chunk {
            return Ok(Some(content));
        }
        tracing::warn!(path = %path.display(), "a chunk of a file is damaged, and is fetched again");
        fs::remove_file(&path)?;
        self.damaged.fetch_add(1, Ordering::Relaxed);
        Ok(None)
    }

    /// How many damaged chunks were removed since this was opened. What was here before may be lacking when it has grown.
    #[must_use]
    pub fn damaged(&self) -> u64 {
        self.damaged.load(Ordering::Relaxed)
    }

    /// Keeps a chunk: it is on disk when this returns.
    ///
    /// # Errors
    /// When it is another one, when there is no room for it, or the disk does not take it.
    pub fn keep(&self, chunk: ChunkHash, content: &[u8]) -> Result<(), ChunkError> {
        if content.len() > CHUNK_BYTES || ChunkHash::compute(content) != chunk {
            return Err(ChunkError::Other(chunk));
        }
        if self.note_use(chunk) {
            return Ok(());
        }
        let (stored, bytes) = (self.bytes.load(Ordering::Relaxed), content.len() as u64);
        if stored + bytes > limits::CHUNKS_STORED_BYTES_MAX {
            return Err(ChunkError::Full(stored));
        }
        // Those that are written at the same time need room as well.
        let under_way = self.under_way.fetch_add(bytes, Ordering::Relaxed) + bytes;
        let kept = match FreeSpace::under(&self.directory) {
            Some(room) if !room.has(under_way) => Err(ChunkError::NoRoom(room.reserve_bytes)),
            _ => self
                .write(chunk, content)
                .map_err(|source| ChunkError::Disk { directory: self.directory.clone(), source }),
        };
        self.under_way.fetch_sub(bytes, Ordering::Relaxed);
        kept?;
        self.bytes.fetch_add(bytes, Ordering::Relaxed);
        Ok(())
    }

    fn write(&self, chunk: ChunkHash, content: &[u8]) -> io::Result<()> {
        let unfinished = self.directory.join(format!("{chunk}-{:016x}{UNFINISHED}", fastrand::u64(..)));
        let written =
            OpenOptions::new().write(true).create_new(true).mode(0o600).open(&unfinished).and_then(|mut file| {
                file.write_all(content)?;
                file.sync_all()
            });
        let written = written.and_then(|()| fs::rename(&unfinished, self.path_of(chunk)));
        if written.is_err() {
            // The reason that counts is the first one.
            let _ = fs::remove_file(&unfinished);
        }
        written.and_then(|()| File::open(&self.directory)?.sync_all())
    }

    /// Removes unneeded chunks that have been unused for too long or exceed the size limit, least recently used first.
    /// The retention time is shorter when disk space is low. Returns how many were removed.
    ///
    /// # Errors
    /// When the directory cannot be read, or a file not be removed.
    pub fn tidy(&self, needed: &BTreeSet<ChunkHash>) -> io::Result<usize> {
        let unused_for =
            FreeSpace::under(&self.directory).map_or(limits::CHUNKS_KEPT_UNUSED, FreeSpace::keeps_unused_for);
        self.tidy_to(needed, unused_for, limits::CHUNKS_UNUSED_BYTES_MAX)
    }

    fn tidy_to(&self, needed: &BTreeSet<ChunkHash>, unused_for: Duration, bytes_max: u64) -> io::Result<usize> {
        let mut stored = self.list()?;
        let all: u64 = stored.iter().map(|stored| stored.bytes).sum();
        stored.retain(|stored| !stored.chunk.is_some_and(|chunk| needed.contains(&chunk)));
        stored.sort_by_key(|stored| stored.unused_for);
        let (mut kept_bytes, mut removed_bytes, mut removed) = (0, 0, 0);
        for unneeded in stored {
            let is_old = unneeded.unused_for >= if unneeded.chunk.is_some() { unused_for } else { GIVEN_UP_AFTER };
            if !is_old && kept_bytes + unneeded.bytes <= bytes_max {
                kept_bytes += unneeded.bytes;
                continue;
            }
            match fs::remove_file(self.directory.join(&unneeded.name)) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                done => done?,
            }
            (removed_bytes, removed) = (removed_bytes + unneeded.bytes, removed + 1);
        }
        self.bytes.store(all - removed_bytes, Ordering::Relaxed);
        Ok(removed)
    }

    fn list(&self) -> io::Result<Vec<Stored>> {
        let now = SystemTime::now();
        let mut all = Vec::new();
        for entry in fs::read_dir(&self.directory)? {
            let entry = entry?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            let chunk = name.parse().ok();
            if chunk.is_none() && !name.ends_with(UNFINISHED) {
                continue;
            }
            // It may have gone meanwhile.
            let Ok(metadata) = entry.metadata() else { continue };
            let unused_for = now.duration_since(metadata.modified()?).unwrap_or_default();
            all.push(Stored { name, chunk, bytes: metadata.len(), unused_for });
        }
        Ok(all)
    }

    fn path_of(&self, chunk: ChunkHash) -> PathBuf {
        self.directory.join(chunk.to_string())
    }
}

/// A file of the directory.
struct Stored {
    name: String,
    /// `None` for a file that was never finished.
    chunk: Option<ChunkHash>,
    bytes: u64,
    unused_for: Duration,
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    const FOREVER: Duration = Duration::MAX;

    fn store() -> (tempfile::TempDir, ChunkStore) {
        let directory = tempfile::tempdir().unwrap();
        let store = ChunkStore::open(&directory.path().join("files")).unwrap();
        (directory, store)
    }

    #[test]
    fn what_is_read_is_what_was_kept() {
        let (directory, store) = store();
        let (one, other) = (ChunkHash::compute(b"one"), ChunkHash::compute(b"other"));
        assert!(matches!(store.keep(one, b"other"), Err(ChunkError::Other(chunk)) if chunk == one));
        let too_large = vec![0; CHUNK_BYTES + 1];
        assert!(matches!(store.keep(ChunkHash::compute(&too_large), &too_large), Err(ChunkError::Other(_))));
        assert_eq!(store.lacking(&[one, other]), [one, other]);
        store.keep(one, b"one").unwrap();
        store.keep(one, b"one").unwrap();
        let store = ChunkStore::open(&directory.path().join("files")).unwrap();
        assert_eq!((store.lacking(&[one, other]), store.read(one).unwrap()), (vec![other], Some(b"one".to_vec())));
        assert_eq!(store.bytes.load(Ordering::Relaxed), 3);
        fs::write(store.path_of(one), b"on3").unwrap();
        assert_eq!((store.read(one).unwrap(), store.lacking(&[one])), (None, vec![one]), "it is damaged");
        assert_eq!(store.damaged(), 1);
        store.keep(one, b"one").unwrap();
        assert_eq!(store.read(one).unwrap(), Some(b"one".to_vec()));
    }

    #[test]
    fn only_what_nothing_needs_is_removed() {
        let (_directory, store) = store();
        let kept = [b"1", b"2", b"3"].map(|content| {
            let chunk = ChunkHash::compute(content);
            store.keep(chunk, content).unwrap();
            chunk
        });
        let needed = [kept[0]].into();
        assert_eq!(store.tidy(&BTreeSet::new()).unwrap(), 0, "they were just used");
        assert_eq!(
            store.tidy_to(&needed, FOREVER, 1).unwrap(),
            1,
            "there is room for one beside those that are needed"
        );
        assert_eq!(store.tidy_to(&needed, Duration::ZERO, 1).unwrap(), 1);
        assert_eq!(store.lacking(&kept), kept[1..]);
        assert_eq!(store.bytes.load(Ordering::Relaxed), 1);
    }
}
