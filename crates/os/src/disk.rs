//! Measures the space on a disk.

use std::path::Path;

use nix::sys::statvfs::statvfs;

/// The space of a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    /// What a user without privileges may still write.
    pub free_bytes: u64,
    pub size_bytes: u64,
}

/// The space on the file system that contains this path; `None` if the system does not report it.
#[must_use]
pub fn read_space(path: &Path) -> Option<Space> {
    let disk = statvfs(path).ok()?;
    #[allow(clippy::useless_conversion, reason = "macOS counts blocks in 32 bits")]
    let bytes = |blocks: nix::libc::fsblkcnt_t| u64::from(blocks).saturating_mul(disk.fragment_size());
    Some(Space { free_bytes: bytes(disk.blocks_available()), size_bytes: bytes(disk.blocks()) })
}
