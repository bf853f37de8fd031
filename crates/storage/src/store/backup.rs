//! Backups of the replicated state: one file with a snapshot and where it comes from, in the checked format of snapshots.
//!
//! The data of the snapshot is the state alone. Who belonged to the group does not matter: a restored cluster begins with
//! one master.

use std::fs::{self, File, OpenOptions};
use std::io::{self, IsTerminal, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use akrida_model::ids::ClusterId;
use akrida_state::member::Member;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::backup_chunks::ChunkReader;
use super::error::StoreError;
use super::snapshot_file::{self, Kind, Unusable};
use super::{StoredSnapshot, backup_chunks, durable_file};

/// The name of standard input or output, in place of a file.
pub const STANDARD_STREAM: &str = "-";

/// Where a backup comes from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    pub cluster: ClusterId,
    /// The master whose state it is.
    pub master: String,
    /// When it was made, by that master's clock, in milliseconds since the Unix epoch.
    pub made_unix_ms: u64,
    /// The masters then.
    pub members: Vec<Member>,
}

/// The content of a backup file.
///
/// # Errors
/// When a part of it is too long.
pub fn to_bytes(snapshot: &StoredSnapshot, origin: &Origin) -> Result<Vec<u8>, StoreError> {
    let origin = rmp_serde::to_vec_named(origin).expect("names and numbers can be written");
    snapshot_file::to_bytes(Kind::Backup, snapshot, &origin)
}

/// Checks the content of a backup file that is to become this one, and reads it.
///
/// # Errors
/// When it is not what was written.
pub fn of_bytes(path: &Path, bytes: Bytes) -> Result<(StoredSnapshot, Origin), StoreError> {
    let (snapshot, origin) = snapshot_file::of_bytes(bytes, Kind::Backup).map_err(unusable(path))?;
    Ok((snapshot, origin_of(path, &origin)?))
}

/// Reads a backup up to its large files. It is read once, from start to end, so it may be a pipe or [`STANDARD_STREAM`].
///
/// # Errors
/// When it cannot be read, or is not what was written.
pub fn open(path: &Path) -> Result<(StoredSnapshot, Origin, ChunkReader), StoreError> {
    let (snapshot, origin, chunks) = open_with_raw_origin(path)?;
    Ok((snapshot, origin_of(path, &origin)?, chunks))
}

fn open_with_raw_origin(path: &Path) -> Result<(StoredSnapshot, Bytes, ChunkReader), StoreError> {
    let file = if path == STANDARD_STREAM { duplicate(io::stdin()) } else { File::open(path) };
    let mut file = file.map_err(StoreError::io("read", path))?;
    if path.is_dir() {
        return Err(StoreError::BadBackup { path: path.to_owned(), what: "it is a directory".to_owned() });
    }
    let (snapshot, origin) = snapshot_file::read_start(&mut file).map_err(unusable(path))?;
    Ok((snapshot, origin, ChunkReader::open(path, file)?))
}

/// A standard stream as a file. `/dev/stdout` would not do: in a container, the pipe behind it belongs to another user.
fn duplicate(stream: impl AsFd) -> io::Result<File> {
    let file = File::from(stream.as_fd().try_clone_to_owned()?);
    if file.is_terminal() {
        return Err(io::Error::other("it is a terminal, and a backup is binary; use a file or a pipe"));
    }
    Ok(file)
}

/// Writes a backup, as a whole or not at all, in place of what had the name. Only the owner may read the file: it holds
/// scenarios and hashes of sessions.
///
/// What has the name and is no plain file (a pipe, `/dev/stdout`, a symbolic link) is written to as it is: a file in place
/// of `/dev/stdout` would break other programs.
///
/// # Errors
/// When it cannot be written.
pub fn write(path: &Path, snapshot: &StoredSnapshot, origin: &Origin) -> Result<(), StoreError> {
    write_with_chunks(path, snapshot, origin, std::iter::empty())
}

/// The same, followed by the chunks of large files.
///
/// # Errors
/// When it cannot be written, or a chunk is an error.
pub fn write_with_chunks(
    path: &Path,
    snapshot: &StoredSnapshot,
    origin: &Origin,
    chunks: impl Iterator<Item = io::Result<Vec<u8>>>,
) -> Result<(), StoreError> {
    let content = to_bytes(snapshot, origin)?;
    write_file(path, |file| file.write_all(&content).and_then(|()| backup_chunks::write(file, chunks)))
}

/// Writes a backup whose origin is any bytes.
///
/// # Errors
/// When it cannot be written.
pub fn write_backup(path: &Path, snapshot: &StoredSnapshot, origin: &[u8]) -> Result<(), StoreError> {
    let content = snapshot_file::to_bytes(Kind::Backup, snapshot, origin)?;
    write_file(path, |file| file.write_all(&content))
}

fn write_file(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> Result<(), StoreError> {
    if path == STANDARD_STREAM || fs::symlink_metadata(path).is_ok_and(|found| !found.is_file()) {
        return write_into(path, fill).map_err(StoreError::io("write", path));
    }
    durable_file::write(path, fill)
}

/// Writes to what has the name. A symbolic link may lead to a file that is not there yet.
fn write_into(path: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let mut file = if path == STANDARD_STREAM {
        duplicate(io::stdout())?
    } else {
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(path)?
    };
    fill(&mut file)?;
    // Nothing else can be synced.
    if file.metadata()?.is_file() { file.sync_all() } else { Ok(()) }
}

/// Reads a backup whose origin is any bytes.
///
/// # Errors
/// When it cannot be read, or is not what was written.
pub fn read_backup(path: &Path) -> Result<(StoredSnapshot, Bytes), StoreError> {
    open_with_raw_origin(path).map(|(snapshot, origin, _)| (snapshot, origin))
}

fn origin_of(path: &Path, bytes: &[u8]) -> Result<Origin, StoreError> {
    rmp_serde::from_slice(bytes).map_err(|_| StoreError::BadBackup {
        path: path.to_owned(),
        what: "where it comes from cannot be read".to_owned(),
    })
}

fn unusable(path: &Path) -> impl FnOnce(Unusable) -> StoreError {
    let path = path.to_owned();
    move |unusable| match unusable {
        Unusable::Io(source) => StoreError::io("read", &path)(source),
        Unusable::Newer(found) => StoreError::Newer { path, found, supported: snapshot_file::VERSION },
        Unusable::Damaged(what) => StoreError::BadBackup { path, what },
    }
}
