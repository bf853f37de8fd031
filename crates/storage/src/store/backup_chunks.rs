//! The chunks of large files in a backup. They follow its snapshot, and are written and read one at a time.
//!
//! | bytes | what |
//! |---|---|
//! | 8 | `AKRIDA F` |
//! | 4 + … | for each chunk, its length (little-endian) and its content |
//! | 4 | zero |
//!
//! A chunk needs no checksum, because the state names its SHA-256. A backup without chunks has no such section.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

use akrida_model::chunks::ChunkHash;
use akrida_model::limits::CHUNK_BYTES;

use super::error::StoreError;

const MAGIC: &[u8; 8] = b"AKRIDA F";

/// Writes the section, unless there are no chunks.
pub(super) fn write(file: &mut impl Write, chunks: impl Iterator<Item = io::Result<Vec<u8>>>) -> io::Result<()> {
    let mut chunks = chunks.peekable();
    if chunks.peek().is_none() {
        return Ok(());
    }
    file.write_all(MAGIC)?;
    for chunk in chunks {
        let chunk = chunk?;
        file.write_all(&(chunk.len() as u32).to_le_bytes())?;
        file.write_all(&chunk)?;
    }
    file.write_all(&0_u32.to_le_bytes())
}

/// The rest of a backup whose snapshot has been read.
pub struct ChunkReader {
    path: PathBuf,
    /// At the first chunk; `None` if the backup has no such section.
    input: Option<File>,
}

impl ChunkReader {
    pub(super) fn open(path: &Path, mut input: File) -> Result<Self, StoreError> {
        let mut magic = Vec::new();
        (&mut input).take(MAGIC.len() as u64).read_to_end(&mut magic).map_err(StoreError::io("read", path))?;
        if !magic.is_empty() && magic != MAGIC {
            return Err(damaged(path, "there is more after its end"));
        }
        Ok(Self { path: path.to_owned(), input: (!magic.is_empty()).then_some(input) })
    }

    /// Hands each chunk to `store`, and returns those of the `expected` ones that the backup does not hold.
    ///
    /// # Errors
    /// When the section is cut off or holds another chunk, or when `store` fails.
    pub fn read<E: From<StoreError>>(
        self,
        mut expected: BTreeSet<ChunkHash>,
        mut store: impl FnMut(ChunkHash, &[u8]) -> Result<(), E>,
    ) -> Result<BTreeSet<ChunkHash>, E> {
        let (path, Some(mut input)) = (&self.path, self.input) else { return Ok(expected) };
        let unreadable = |error: io::Error| match error.kind() {
            ErrorKind::UnexpectedEof => damaged(path, "its data files are cut off"),
            _ => StoreError::io("read", path)(error),
        };
        loop {
            let mut length = [0; 4];
            input.read_exact(&mut length).map_err(unreadable)?;
            let length = u32::from_le_bytes(length) as usize;
            if length == 0 {
                let is_at_end = input.read(&mut [0]).map_err(unreadable)? == 0;
                return if is_at_end { Ok(expected) } else { Err(damaged(path, "there is more after its end").into()) };
            }
            let mut content = vec![0; length.min(CHUNK_BYTES)];
            input.read_exact(&mut content).map_err(unreadable)?;
            let chunk = ChunkHash::compute(&content);
            if length > CHUNK_BYTES || !expected.remove(&chunk) {
                return Err(damaged(path, "a part of its data files is damaged").into());
            }
            store(chunk, &content)?;
        }
    }
}

fn damaged(path: &Path, what: &str) -> StoreError {
    StoreError::BadBackup { path: path.to_owned(), what: what.to_owned() }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use akrida_model::ids::ClusterId;

    use super::*;
    use crate::store::StoredSnapshot;
    use crate::store::backup::{self, Origin};

    const CONTENTS: [&[u8]; 2] = [b"first", b"second"];

    fn restore(path: &Path) -> Result<(Vec<Vec<u8>>, usize), StoreError> {
        let (snapshot, _, chunks) = backup::open(path)?;
        assert_eq!(snapshot.data, b"state".as_slice());
        let (expected, mut stored) = (CONTENTS.map(ChunkHash::compute).into(), Vec::new());
        let missing = chunks.read(expected, |_, content| {
            stored.push(content.to_vec());
            Ok::<_, StoreError>(())
        })?;
        Ok((stored, missing.len()))
    }

    #[test]
    fn chunks_are_read_as_they_were_written_and_damage_is_found() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("backup");
        let snapshot = StoredSnapshot { index: 1, term: 1, conf_state: Default::default(), data: "state".into() };
        let origin = Origin { cluster: ClusterId(1), master: "m".to_owned(), made_unix_ms: 0, members: Vec::new() };
        let save = |count| {
            let chunks = CONTENTS.iter().take(count).map(|content| Ok(content.to_vec()));
            backup::write_with_chunks(&path, &snapshot, &origin, chunks).unwrap();
            fs::read(&path).unwrap()
        };
        let plain = save(0);
        assert_eq!(plain, backup::to_bytes(&snapshot, &origin).unwrap(), "an older build reads it");
        assert_eq!(restore(&path).unwrap(), (Vec::new(), 2));
        let whole = save(2);
        assert_eq!(restore(&path).unwrap(), (CONTENTS.map(<[u8]>::to_vec).into(), 0));

        let failing = [Ok(b"first".to_vec()), Err(io::Error::other("no master answers"))];
        assert!(backup::write_with_chunks(&path, &snapshot, &origin, failing.into_iter()).is_err());
        assert_eq!(fs::read(&path).unwrap(), whole, "the last backup stays");
        fs::write(&path, [&whole[..], &whole].concat()).unwrap();
        assert!(matches!(restore(&path), Err(StoreError::BadBackup { .. })), "a second backup is appended");
        for at in plain.len()..whole.len() {
            let mut flipped = whole.clone();
            flipped[at] ^= 1;
            for damaged in [&flipped[..], &whole[..at.max(plain.len() + 1)]] {
                fs::write(&path, damaged).unwrap();
                assert!(matches!(restore(&path), Err(StoreError::BadBackup { .. })), "at {at}");
            }
        }
    }
}
