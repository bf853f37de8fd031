//! Lets the middle of a long body collect in the socket, so that its reader wakes once for many segments.
//!
//! The first and the last byte are read as soon as they arrive, so no measured time changes.

use std::io;
use std::os::fd::AsFd;

use super::wire::INPUT_BYTES;

const MARK_BYTES: usize = 64 * 1024;

/// Unread bytes take room in the receive window, which is small at first.
const READ_BYTES_MIN: u64 = 128 * 1024;

/// Whatever the next read takes, and with the unfinished record that TLS holds, enough is left to reach the mark.
const LEFT_BYTES_MIN: u64 = (INPUT_BYTES + 32 * 1024 + MARK_BYTES) as u64;

/// The mark of one response's socket.
#[derive(Debug, Default)]
pub(super) struct LowWaterMark {
    is_raised: bool,
}

impl LowWaterMark {
    /// To be called before each read of a body, of which so much has been read and is left.
    pub(super) fn adjust(&mut self, socket: &impl AsFd, read: u64, left: u64) -> io::Result<()> {
        let raises = read >= READ_BYTES_MIN && left >= LEFT_BYTES_MIN;
        if raises != self.is_raised {
            akrida_os::set_low_water_mark(socket, if raises { MARK_BYTES } else { 1 })?;
            self.is_raised = raises;
        }
        Ok(())
    }
}
