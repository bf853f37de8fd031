//! Pipes and terminals that nobody reads.

use std::fs::OpenOptions;
use std::io::Write;
use std::os::fd::AsRawFd;
use std::os::unix::fs::OpenOptionsExt;

use nix::fcntl::OFlag;

/// Has the end that is written to take nothing more until somebody reads the other one.
pub fn fill(end: &impl AsRawFd) {
    // It is opened again, so that whoever else writes to it still waits there.
    let path = format!("/proc/self/fd/{}", end.as_raw_fd());
    let flags = OFlag::O_NONBLOCK | OFlag::O_NOCTTY;
    let opened = OpenOptions::new().write(true).custom_flags(flags.bits()).open(path);
    let mut opened = opened.expect("Linux has it");
    for bytes in [&[b'.'; 4_096][..], b"."] {
        while opened.write(bytes).is_ok() {}
    }
}
