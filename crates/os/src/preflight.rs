//! Checks before a run whether there are enough file descriptors and ports.

use std::fs::File;
use std::io;

use nix::fcntl::{FcntlArg, fcntl};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::unistd::close;

use crate::system::descriptors_max;
pub use crate::system::{PORT_RANGE_SETTING, PORT_RANGE_WIDEST, local_ports};

/// Descriptors that the program needs beside its users' connections.
const DESCRIPTORS_BESIDE_USERS: u64 = 128;

/// Descriptors for which there is room from the start. They take half a megabyte of the kernel's memory.
const DESCRIPTORS_AT_ONCE: u64 = 65_536;

/// Raises the soft limit of open files to the hard one, and makes room for them.
///
/// Returns the limit that holds now.
pub fn raise_descriptor_limit() -> io::Result<u64> {
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    let limit = descriptors_max(hard);
    if soft < limit {
        setrlimit(Resource::RLIMIT_NOFILE, limit, hard)?;
    }
    if let Err(error) = make_room_for_descriptors(limit.min(DESCRIPTORS_AT_ONCE)) {
        tracing::debug!(%error, "the table of open files grows with them");
    }
    Ok(limit)
}

/// Does so for those that need not know the limit.
pub fn allow_many_descriptors() {
    if let Err(error) = raise_descriptor_limit() {
        tracing::warn!(%error, "cannot read the limit of open files");
    }
}

/// Has the kernel make its table of open files as large at once.
///
/// It doubles the table whenever one more file does not fit, and lets the thread that opens it wait until no other thread
/// uses the old one (`expand_fdtable` in Linux): some 20 ms in which none of the thread's users can do anything.
fn make_room_for_descriptors(descriptors: u64) -> io::Result<()> {
    let last = i32::try_from(descriptors.saturating_sub(1)).unwrap_or(i32::MAX);
    let file = File::open("/dev/null")?;
    Ok(close(fcntl(&file, FcntlArg::F_DUPFD_CLOEXEC(last))?)?)
}

/// What this number of users, each with a connection of its own, will run into.
pub fn warnings(users: u64, descriptors: u64, ports: Option<u64>) -> Vec<String> {
    let mut warnings = Vec::new();
    let needed = users.saturating_add(DESCRIPTORS_BESIDE_USERS);
    if needed > descriptors {
        warnings.push(format!(
            "{users} users need about {needed} open files, the limit is {descriptors}: raise it with 'ulimit -n', or \
             requests beyond it count as generator errors"
        ));
    }
    if let Some(ports) = ports.filter(|ports| users > *ports) {
        warnings.push(format!(
            "{users} users need as many local ports to one target, the system has {ports}: widen \
             {PORT_RANGE_SETTING}, or requests beyond it count as generator errors"
        ));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn the_table_of_open_files_has_room_from_the_start() {
        let limit = raise_descriptor_limit().unwrap();
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let size = status.lines().find_map(|line| line.strip_prefix("FDSize:")).unwrap();
        assert!(size.trim().parse::<u64>().unwrap() >= limit.min(DESCRIPTORS_AT_ONCE), "{size}");
    }

    #[test]
    fn few_users_need_no_warning() {
        assert!(warnings(1_000, 20_000, Some(28_232)).is_empty());
    }

    #[test]
    fn too_many_users_are_warned_of_each_limit() {
        let found = warnings(30_000, 20_000, Some(28_232));
        assert_eq!(found.len(), 2);
        assert!(found[0].contains("30128 open files, the limit is 20000"), "{}", found[0]);
        assert!(found[1].contains("28232"), "{}", found[1]);
    }

    #[test]
    fn a_system_that_does_not_say_its_ports_gives_no_warning() {
        assert!(warnings(50_000, 100_000, None).is_empty());
    }
}
