//! Writes the replicated state as bytes, and reads it.

use crate::ClusterState;
use crate::format::{Format, FormatError};

/// The format of snapshots: the first byte of each.
pub const VERSION: u8 = 1;

const FORMAT: Format = Format { what: "snapshot", version: VERSION };

impl ClusterState {
    /// The state as bytes: the same for every master that has applied the same entries.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        FORMAT.write(self)
    }

    /// The state from bytes.
    ///
    /// # Errors
    /// When they are none of this format.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, FormatError> {
        FORMAT.read(bytes)
    }
}
