//! Large files, split into chunks that are identified by their hash.
//!
//! The log identifies a data file by its size and the hashes of its chunks. Each process that needs the bytes stores
//! them outside the log, and may fetch a missing chunk from any peer, because the hash verifies it.

use std::fmt;
use std::str::FromStr;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest, Sha256};

use crate::limits::{CHUNK_BYTES, DATA_BYTES_MAX};

/// The SHA-256 of a chunk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ChunkHash([u8; 32]);

impl ChunkHash {
    #[must_use]
    pub fn compute(content: &[u8]) -> Self {
        Self(Sha256::digest(content).into())
    }
}

/// Text that is no hash of a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the hash of a chunk has 64 hexadecimal digits")]
pub struct NoHash;

impl fmt::Display for ChunkHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for ChunkHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for ChunkHash {
    type Err = NoHash;

    /// Reads what [`Display`](fmt::Display) writes, and nothing else: a hash has one name.
    fn from_str(text: &str) -> Result<Self, NoHash> {
        let digits = text.as_bytes();
        let is_written_so = digits.len() == 64 && digits.iter().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
        if !is_written_so {
            return Err(NoHash);
        }
        let mut hash = [0; 32];
        for (byte, pair) in hash.iter_mut().zip(digits.chunks(2)) {
            let pair = std::str::from_utf8(pair).map_err(|_| NoHash)?;
            *byte = u8::from_str_radix(pair, 16).map_err(|_| NoHash)?;
        }
        Ok(Self(hash))
    }
}

impl Serialize for ChunkHash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() { serializer.collect_str(self) } else { serializer.serialize_bytes(&self.0) }
    }
}

impl<'de> Deserialize<'de> for ChunkHash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if deserializer.is_human_readable() {
            return String::deserialize(deserializer)?.parse().map_err(D::Error::custom);
        }
        let bytes = serde_bytes::ByteArray::<32>::deserialize(deserializer)?;
        Ok(Self(bytes.into_array()))
    }
}

/// A file as the log names it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChunkedFile {
    /// Its size.
    pub bytes: u64,
    /// Its chunks in order: each of [`CHUNK_BYTES`], the last one as long as the rest.
    pub chunks: Vec<ChunkHash>,
}

impl ChunkedFile {
    #[must_use]
    pub fn from_content(content: &[u8]) -> Self {
        Self { bytes: content.len() as u64, chunks: content.chunks(CHUNK_BYTES).map(ChunkHash::compute).collect() }
    }

    /// Whether it has as many chunks as a file of its size, and is not too large.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.bytes <= DATA_BYTES_MAX as u64 && self.chunks.len() as u64 == self.bytes.div_ceil(CHUNK_BYTES as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_is_read_as_it_is_written_and_only_so() {
        let hash = ChunkHash::compute(b"abc");
        assert!(hash.to_string().starts_with("ba7816bf8f01cfea"), "{hash}");
        assert_eq!(hash.to_string().parse(), Ok(hash));
        assert_eq!(serde_json::from_str::<ChunkHash>(&format!("\"{hash}\"")).expect("a hash"), hash);
        assert_eq!(
            rmp_serde::from_slice::<ChunkHash>(&rmp_serde::to_vec(&hash).expect("bytes")).expect("a hash"),
            hash
        );
        for bad in ["", "ba", &hash.to_string().to_uppercase(), &"+1".repeat(32), &format!("{hash}0")] {
            assert_eq!(bad.parse::<ChunkHash>(), Err(NoHash), "{bad}");
        }
    }

    #[test]
    fn a_file_has_as_many_chunks_as_its_size_says() {
        let file = ChunkedFile::from_content(&vec![7; 2 * CHUNK_BYTES + 1]);
        assert_eq!((file.chunks.len(), file.is_sound()), (3, true));
        assert_eq!(file.chunks[0], file.chunks[1]);
        assert!(!ChunkedFile { bytes: 1, ..file.clone() }.is_sound());
        assert!(!ChunkedFile { bytes: u64::MAX, ..file }.is_sound());
        assert!(ChunkedFile::from_content(b"").is_sound());
    }
}
