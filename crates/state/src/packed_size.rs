//! The size of values as they are written in the log and in snapshots.

use std::io;

use serde::Serialize;

/// How many bytes a value takes in MessagePack.
pub fn packed_size(value: &impl Serialize) -> u64 {
    let mut size = ByteCounter(0);
    // Counting does not fail; whatever cannot be written here cannot be written to the log or a snapshot either.
    let _ = rmp_serde::encode::write(&mut size, value);
    size.0
}

/// Counts what is written.
struct ByteCounter(u64);

impl io::Write for ByteCounter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
