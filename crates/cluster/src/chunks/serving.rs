//! Answers the requests of other masters about chunks.

use std::io;

use akrida_model::chunks::ChunkHash;
use akrida_wire::chunks::ChunkContent;

/// The chunks on a master's disk.
pub trait ChunkDisk {
    /// Reads a chunk, if it is here.
    ///
    /// # Errors
    /// When the disk fails.
    fn read(&self, chunk: ChunkHash) -> io::Result<Option<Vec<u8>>>;

    /// Those of these chunks that are not here.
    fn find_missing(&self, chunks: &[ChunkHash]) -> Vec<ChunkHash>;

    /// Stores a chunk, and returns whether it is durable.
    fn store(&mut self, chunk: ChunkHash, content: &[u8]) -> bool;
}

/// The response to a request; `None` on a disk error, or if the message is not a request.
pub fn answer(request: ChunkContent, disk: &mut impl ChunkDisk) -> Option<ChunkContent> {
    match request {
        ChunkContent::Give(chunk) => Some(match disk.read(chunk).ok()? {
            Some(content) => ChunkContent::Found(content.into()),
            None => ChunkContent::Lacking(vec![chunk]),
        }),
        ChunkContent::Compare(chunks) => Some(ChunkContent::Lacking(disk.find_missing(&chunks))),
        ChunkContent::Keep(content) => {
            let chunk = ChunkHash::compute(&content);
            Some(ChunkContent::Lacking(if disk.store(chunk, &content) { Vec::new() } else { vec![chunk] }))
        }
        ChunkContent::Lacking(_) | ChunkContent::Found(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct BrokenDisk;

    impl ChunkDisk for BrokenDisk {
        fn read(&self, _: ChunkHash) -> io::Result<Option<Vec<u8>>> {
            Err(io::ErrorKind::Other.into())
        }

        fn find_missing(&self, _: &[ChunkHash]) -> Vec<ChunkHash> {
            Vec::new()
        }

        fn store(&mut self, _: ChunkHash, _: &[u8]) -> bool {
            false
        }
    }

    #[test]
    fn a_broken_disk_confirms_no_write_and_denies_no_chunk() {
        let chunk = ChunkHash::compute(b"x");
        let refused = answer(ChunkContent::Keep(b"x".to_vec().into()), &mut BrokenDisk);
        assert_eq!(refused, Some(ChunkContent::Lacking(vec![chunk])));
        assert_eq!(answer(ChunkContent::Give(chunk), &mut BrokenDisk), None);
    }
}
