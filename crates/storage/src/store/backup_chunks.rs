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
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::Path;

use akrida_model::chunks::ChunkHash;
use akrida_model::limits::CHUNK_BYTES;

use super::error::StoreError;
use super::snapshot_file;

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

/// Where the section of a backup begins; `None` if it has none.
pub(super) fn find(mut file: &File) -> io::Result<Option<u64>> {
    let Some(start) = snapshot_file::announced_bytes(file)? else { return Ok(None) };
    let mut magic = [0; MAGIC.len()];
    let is_within = start.saturating_add(MAGIC.len() as u64) <= file.metadata()?.len();
    if is_within {
        file.seek(SeekFrom::Start(start))?;
        file.read_exact(&mut magic)?;
    }
    Ok((magic == *MAGIC).then_some(start))
}

/// Hands each chunk of a backup to `store`, and returns those of the `expected` ones that it does not hold.
///
/// # Errors
/// When the section is cut off or holds another chunk, or when `store` fails.
pub fn read<E: From<StoreError>>(
    path: &Path,
    mut expected: BTreeSet<ChunkHash>,
    mut store: impl FnMut(ChunkHash, &[u8]) -> Result<(), E>,
) -> Result<BTreeSet<ChunkHash>, E> {
    let damaged = |what: &str| StoreError::BadBackup { path: path.to_owned(), what: what.to_owned() };
    let unreadable = |error: io::Error| match error.kind() {
        ErrorKind::UnexpectedEof => damaged("its data files are cut off"),
        _ => StoreError::io("read", path)(error),
    };
    let mut file = File::open(path).map_err(unreadable)?;
    if find(&file).map_err(unreadable)?.is_none() {
        return Ok(expected);
    }
    loop {
        let mut length = [0; 4];
        file.read_exact(&mut length).map_err(unreadable)?;
        let length = u32::from_le_bytes(length) as usize;
        if length == 0 {
            let is_at_end = file.read(&mut [0]).map_err(unreadable)? == 0;
            return if is_at_end { Ok(expected) } else { Err(damaged("there is more after its end").into()) };
        }
        let mut content = vec![0; length.min(CHUNK_BYTES)];
        file.read_exact(&mut content).map_err(unreadable)?;
        let chunk = ChunkHash::compute(&content);
        if length > CHUNK_BYTES || !expected.remove(&chunk) {
            return Err(damaged("a part of its data files is damaged").into());
        }
        store(chunk, &content)?;
    }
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
        assert_eq!(backup::read(path)?.0.data, b"state".as_slice());
        let (expected, mut stored) = (CONTENTS.map(ChunkHash::compute).into(), Vec::new());
        let missing = read(path, expected, |_, content| {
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
